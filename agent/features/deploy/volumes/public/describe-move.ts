import { describeDataAge } from '#agent/features/cluster/status/public/data-age.ts';
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';

export type Move = OutputOf<Api['volumes.move']>;

/** Returns the clause that gives the age of the data with which a moved service goes on, or '' if it loses nothing. */
export function describeMovedData({ from, lostSince, behindMs }: Move): string {
  if (lostSince === null) return '';
  return `, with its data from ${describeDataAge(lostSince, behindMs, `${from} was last seen`)}, and without any later changes, even those that it had confirmed`;
}
