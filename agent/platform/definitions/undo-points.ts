/** A bounded list of the states from before the changes that members made without a key. Pure. */
import * as z from 'zod';
import { DAY, type Millis } from '#core/time/time.ts';

/** How long `sentinel undo` can reach back. */
export const UNDO_KEPT_MS = 30 * DAY;
/** The most undo points that are kept for each node. */
const POINTS_MAX = 8;

/** An undo point: the state before the changes that `node` made between the times `at` and `until`. */
export const undoPoint = z.object({ node: z.string(), at: z.number(), until: z.number() });
type UndoPoint = Readonly<z.infer<typeof undoPoint>>;

export interface Span {
  readonly node: string;
  readonly since: Millis;
}

/**
 * Adds an undo point and drops expired ones. Over the limit, the node's two closest points merge, so a flood of changes
 * never displaces the state before it.
 */
export function withPoint<Point extends UndoPoint>(points: readonly Point[], added: Point): readonly Point[] {
  const all = [...points.filter(({ until }) => added.at - until < UNDO_KEPT_MS), added];
  const own = all.filter(({ node }) => node === added.node);
  if (own.length <= POINTS_MAX) return all;
  const pauses = own.map(({ at }, index) => at - (own[index - 1]?.until ?? -Infinity));
  const closest = pauses.lastIndexOf(Math.min(...pauses));
  const dropped = own[closest] ?? added;
  return all
    .filter((point) => point !== dropped)
    .map((point) => (point === own[closest - 1] ? { ...point, until: dropped.until } : point));
}

/**
 * Whether the point covers changes that the node made since the given time. A merged point may have begun before that
 * time.
 */
export function isInSpan(point: UndoPoint, { node, since }: Span): boolean {
  return point.node === node && point.until >= since;
}
