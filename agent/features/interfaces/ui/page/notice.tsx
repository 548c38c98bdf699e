import { withoutFullStop } from '#core/terminal/sentence.ts';
import type { ComponentChildren, JSX } from 'preact';
import type { Notice } from '#agent/platform/contract/panel.ts';
import type { Message } from '../panels/protocol.ts';
import { Prose } from './cell.tsx';

export function NoticeView({
  tone,
  text,
  next,
  inTerminal = [],
  children,
}: Message & { children?: ComponentChildren }): JSX.Element {
  return (
    <div class={`notice ${tone}`}>
      <p>
        <strong>
          <Prose text={text} />
        </strong>{' '}
        <Prose text={next} />
      </p>
      {children}
      {inTerminal.length > 0 && (
        <details class="consequences">
          <summary>In a terminal</summary>
          <p>
            <Prose text={inTerminal.join(' ')} />
          </p>
        </details>
      )}
    </div>
  );
}

/** What a plan loses for good. */
export function Losses({ lines = [] }: { lines: readonly string[] | undefined }): JSX.Element {
  return (
    <>
      {lines.map((text, index) => (
        <p key={index} class="notice loss">
          <strong>
            <Prose text={text} />
          </strong>
        </p>
      ))}
    </>
  );
}

export function Consequences({ lines = [] }: { lines: Notice['consequences'] }): JSX.Element | null {
  if (lines.length === 0) return null;
  return (
    <details class="consequences">
      <summary>Details</summary>
      <ul>
        {lines.map(({ text, next }, index) => (
          <li key={index}>
            <p>
              <Prose text={next === '' ? text : `${withoutFullStop(text)}. ${next}`} />
            </p>
          </li>
        ))}
      </ul>
    </details>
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
