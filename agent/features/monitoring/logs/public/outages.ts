import { momentWords } from '#agent/platform/contract/answers.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import type { Line } from './line.ts';

/** The tolerance when outages are compared, because nodes notice the same change at different times. */
const NOTICE_MS = 5_000;
/** How long before or after a node logs its start the other nodes may see it online again. */
export const START_MS = 60_000;

export interface Outage {
  readonly node: string;
  readonly from: number;
  to: number | undefined;
  readonly wasStopped: boolean;
  readonly observers: Set<string>;
}

export const textOf = ({ code, text }: Line): string =>
  code !== null && text.startsWith(`${code}: `) ? text.slice(`${code}: `.length) : text;

/**
 * Derives the nodes' outages from their membership events. A node that was cut off reports all other nodes as down, so
 * the larger side is believed, or the side of `self` if both are equal.
 */
export function outagesOf(lines: readonly Line[], self: string): readonly Outage[] {
  const outages: Outage[] = [];
  for (const line of lines) {
    const [, node, state] =
      line.code?.startsWith('MEMBER_') === true ? (/^(.+?) is (down|stopped|up):/.exec(textOf(line)) ?? []) : [];
    if (node === undefined) continue;
    const open = outages.findLast((outage) => outage.node === node && outage.to === undefined);
    if (state === 'up') {
      if (open !== undefined) open.to = line.at;
    } else if (open !== undefined) open.observers.add(line.node);
    else
      outages.push({
        node,
        from: line.at,
        to: undefined,
        wasStopped: state === 'stopped',
        observers: new Set([line.node]),
      });
  }
  const weightOf = ({ observers }: Outage): number => observers.size + (observers.has(self) ? 0.5 : 0);
  const overlaps = (a: Outage, b: Outage): boolean =>
    a.from <= (b.to ?? Infinity) + NOTICE_MS && b.from <= (a.to ?? Infinity) + NOTICE_MS;
  const isContradicted = (outage: Outage): boolean =>
    [...outage.observers].every((observer) =>
      outages.some((other) => other.node === observer && overlaps(outage, other) && weightOf(other) > weightOf(outage)),
    );
  return outages.filter((outage) => !isContradicted(outage));
}

export function episodeWords({ node, from, to, wasStopped }: Outage): string {
  const state = wasStopped ? 'stopped' : 'offline';
  return to === undefined
    ? `${node} was ${state} from ${momentWords(from)}, with no return in this period`
    : `${node} was ${state} for ${formatDuration(to - from)} from ${momentWords(from)}`;
}
