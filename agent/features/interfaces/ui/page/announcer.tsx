/** Announces to screen readers each problem that appears while the page is open. */
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { Page } from '../panels/protocol.ts';

export function Announcer({ problems }: { problems: Page['problems'] }): JSX.Element {
  const known = useRef(problems);
  const [announced, setAnnounced] = useState<Page['problems']>([]);
  useEffect(() => {
    const added = problems.filter(({ id }) => !known.current.some((other) => other.id === id));
    known.current = problems;
    setAnnounced((before) => [...before.filter(({ id }) => problems.some((other) => other.id === id)), ...added]);
  }, [problems]);
  return (
    <div class="hidden" role="log" aria-label="New problems">
      {announced.map(({ id, text }) => (
        <p key={id}>New problem: {text.replaceAll('`', '')}</p>
      ))}
    </div>
  );
}
