/** A text to paste elsewhere, with a button that copies it. */
import type { JSX } from 'preact';
import { useRef, useState } from 'preact/hooks';

export function Copyable({ text }: { text: string }): JSX.Element {
  const shown = useRef<HTMLPreElement>(null);
  const [label, setLabel] = useState('Copy');
  const copy = (): void => {
    if (shown.current === null) return;
    getSelection()?.selectAllChildren(shown.current);
    // oxlint-disable-next-line typescript/no-deprecated -- a page on plain HTTP has no `navigator.clipboard`
    setLabel(document.execCommand('copy') ? 'Copied' : 'Selected: copy it by hand');
  };
  return (
    <>
      <pre class="copyable" ref={shown}>
        {text}
      </pre>
      <button onClick={copy}>{label}</button>
    </>
  );
}
