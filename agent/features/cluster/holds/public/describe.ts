/** Holds in words, for the terminal and for sentences. */
import { formatDuration } from '#core/terminal/duration.ts';
import type { HoldsRow, HoldView } from './schemas.ts';

export function describeHold({ app, holder }: Pick<HoldView, 'app' | 'holder'>): string {
  return app === null ? holder : `${app} (${holder})`;
}

export function describeState({ state, endsInMs }: HoldView): string {
  if (state === 'expired') return ', which has passed its limit';
  if (state === 'overridden') return ', which an admin has overridden';
  return endsInMs === null ? '' : `, which counts for another ${formatDuration(endsInMs)}`;
}

/** One sentence for each hold, waiting change and window. */
export function describeNode({ node, error, holds, waiting, window }: HoldsRow): readonly string[] {
  if (error !== null) return [`${node} ${error}.`];
  return [
    ...holds.map((hold) => `${node}: ${describeHold(hold)} keeps a hold${describeState(hold)}.`),
    ...waiting.map(({ what, waitsFor }) => `${node}: ${what} waits for ${waitsFor}.`),
    ...(window === null ? [] : [`${node}: unattended changes start only in the window ${window}.`]),
  ];
}
