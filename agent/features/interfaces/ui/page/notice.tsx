import type { ComponentChildren, JSX } from 'preact';
import type { Notice } from '../panels/protocol.ts';
import { Prose } from './cell.tsx';

export function NoticeView({ tone, text, next, children }: Notice & { children?: ComponentChildren }): JSX.Element {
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
