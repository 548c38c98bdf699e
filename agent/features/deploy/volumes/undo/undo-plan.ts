/** Chooses the snapshot to which `sentinel undo` returns a service's data. Pure. */
import { isInSpan, type Span } from '#agent/platform/definitions/undo-points.ts';
import type { VolumeSet } from '../public/records.ts';

/**
 * Returns the snapshot from before a node's changes to a service's data, or why the data is kept. Undefined if the node
 * did not change the data.
 */
export function snapshotBefore(
  service: string,
  { dataPoints = [] }: Pick<VolumeSet, 'dataPoints'>,
  span: Span,
): { readonly snapshot: string; readonly at: number } | { readonly whyKept: string } | undefined {
  const points = dataPoints.filter((point) => isInSpan(point, span));
  const first = points.find(({ replacedBy }) => replacedBy === undefined) ?? points[0];
  if (first === undefined) return undefined;
  const { snapshot, at, replacedBy } = first;
  if (snapshot === null) return { whyKept: 'its volumes had no snapshot; if their data was changed, restore a backup' };
  const restore = `run \`robonet volume restore ${service} --snapshot ${snapshot}\``;
  if (replacedBy !== undefined)
    return { whyKept: `${replacedBy} replaced its data afterwards; to discard that, ${restore}` };
  if (at < span.since)
    return { whyKept: `the node began to change its data earlier; use a longer --since, or ${restore}` };
  return { snapshot, at };
}
