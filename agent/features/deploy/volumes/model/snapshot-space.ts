/** The space that snapshots hold, and which of them to delete for it. Pure, given their differences. */

/** The bytes that the snapshot `id` has and `other` lacks. */
export type Difference = (id: string, other: string) => Promise<number>;

/** The snapshots between two snapshots that stay. `after` is null if the range begins with the oldest snapshot. */
export interface SnapshotRange {
  readonly after: string | null;
  readonly before: string;
  /** The bytes that deleting the range frees. */
  readonly bytes: number;
}

interface Request {
  readonly kept: readonly (string | null | undefined)[];
  /** The bytes to free. The range frees more only if a single deletion of files was larger. */
  readonly wantedBytes: number;
  /** If set, the range frees only what was deleted just before this snapshot. */
  readonly before?: string | undefined;
}

/** The share of the wanted space that a range must free. The last tenth is not worth a longer gap in the history. */
const SHARE = 0.9;

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

async function differencesToNext(ids: readonly string[], difference: Difference): Promise<number[]> {
  const sizes: number[] = [];
  for (const [index, next] of ids.slice(1).entries()) sizes.push(await difference(ids[index] ?? next, next));
  return sizes;
}

/** Returns the bytes that the snapshots hold beyond the last of them. */
export async function heldBytes(ids: readonly string[], difference: Difference): Promise<number> {
  return sum(await differencesToNext(ids, difference));
}

/**
 * Returns a short range of snapshots that frees the wanted space, if any. `history` is oldest first, and its newest
 * snapshot always stays.
 */
export async function rangeToDelete(
  history: readonly string[],
  difference: Difference,
  { kept, wantedBytes, before }: Request,
): Promise<SnapshotRange | undefined> {
  const ids = before === undefined ? history : history.slice(0, history.indexOf(before) + 1);
  const released = await differencesToNext(ids, difference);
  // Of the data that disappears between the two indexes, the snapshot at `start` keeps what it already had.
  const between = async (start: number, end: number): Promise<SnapshotRange> => {
    const bounds = { after: ids[start] ?? null, before: ids[end] ?? '' };
    const staying = bounds.after === null ? 0 : await difference(bounds.after, bounds.before);
    return { ...bounds, bytes: sum(released.slice(Math.max(0, start), end)) - staying };
  };
  const staying = [...ids.keys()].filter((index) => index === ids.length - 1 || kept.includes(ids[index]));
  const gaps = staying.map((end, index) => ({ start: staying[index - 1] ?? -1, end }));
  let best = { start: 0, end: 0, bytes: 0 };
  for (const gap of before === undefined ? gaps : gaps.slice(-1)) {
    const { bytes } = await between(gap.start, gap.end);
    if (bytes > best.bytes) best = { ...gap, bytes };
  }
  let { start, end } = best;
  const deletions = released.slice(start + 1, end);
  const goal = before === undefined ? Math.max(wantedBytes, ...deletions) : (deletions.at(-1) ?? 0);
  const target = SHARE * Math.min(best.bytes, goal);
  if (target === 0) return undefined;
  if (before === undefined) while ((await between(start, end - 1)).bytes >= target) end -= 1;
  while ((await between(start + 1, end)).bytes >= target) start += 1;
  return between(start, end);
}
