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
