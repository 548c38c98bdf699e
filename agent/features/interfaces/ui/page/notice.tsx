import type { ComponentChildren, JSX } from 'preact';
import type { Message } from '../panels/protocol.ts';
import { Prose } from './cell.tsx';

export function NoticeView({ tone, text, next, children }: Message & { children?: ComponentChildren }): JSX.Element {
  return (
    <div class={`notice ${tone}`}>
      <p>
        <strong>
          <Prose text={text} />
        </strong>{' '}
        <Prose text={next} />
      </p>
      {children}
    </div>
  );
}

export function Folded({ lines = [] }: { lines: readonly string[] | undefined }): JSX.Element | null {
  if (lines.length === 0) return null;
  return (
    <details class="folded">
      <summary>Details</summary>
      <pre>{lines.join('\n')}</pre>
    </details>
  );
}
