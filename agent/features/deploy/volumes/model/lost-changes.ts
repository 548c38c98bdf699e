/** What a move or a takeover loses when the holder cannot hand over. */
import type { DataLoss } from '#core/errors/loss.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';

interface Move {
  readonly service: string;
  readonly from: string;
  readonly to: string;
  readonly lostSince: number | null;
}

export function lostChangesOf({ service, from, to, lostSince }: Move): readonly DataLoss[] {
  if (lostSince === null) return [];
  const text = `${from} cannot hand over ${service}, and the copy on ${to} lacks any changes after ${formatTimestamp(lostSince)}`;
  return [{ id: `changes:${service}@${from}`, text }];
}
