/** How an update changes the record of its volumes (docs/internals/updates.md). Pure. */
import type { Update } from '../public/interfaces.ts';
import {
  type KeptUpdate,
  type Mark,
  type UpdateScope,
  type VolumeSet,
  withMark,
  withoutTrial,
  withoutUpdate,
} from '../public/records.ts';

/**
 * Returns the record with which a version starts. A trial leaves an earlier kept update open, so that its failure does
 * not bring an older version onto that data either.
 */
export function withBegunUpdate(before: VolumeSet, mark: Mark, { isTrial, deployment }: Update): VolumeSet {
  const record = withMark(before, mark);
  if (!isTrial) return { ...withoutUpdate(record), version: mark.to };
  const { group } = mark;
  const trial = group === undefined ? { trial: { ...mark, epoch: record.epoch } } : { groupTrial: { ...mark, group } };
  const kept = record.keptUpdate;
  if (kept === undefined) return { ...record, ...trial };
  const starts = kept.deployment === deployment ? kept.starts + 1 : 1;
  const keptUpdate = { ...widened(kept, mark), to: mark.to, deployment, starts, hasFailed: false };
  return { ...record, ...trial, keptUpdate };
}

/** Returns the kept update with a scope that also covers a further version on its data. */
function widened({ changed, group, ...kept }: KeptUpdate, next: UpdateScope): KeptUpdate {
  const union = (a: readonly string[], b: readonly string[]): readonly string[] => [...new Set([...a, ...b])];
  const scope: UpdateScope = {};
  if (changed !== undefined && next.changed !== undefined) scope.changed = union(changed, next.changed);
  if (group !== undefined && next.group !== undefined)
    scope.group = {
      containers: union(group.containers, next.group.containers),
      volumes: union(group.volumes, next.group.volumes),
    };
  return { ...kept, ...scope };
}

/** Returns the record in which what `mark.to` has written since the mark is no longer undone by itself. */
export function withKeptUpdate(record: VolumeSet, mark: Mark, deployment: string): VolumeSet {
  const { snapshot, from, to, changed, group } = mark;
  const scope = { ...(changed && { changed }), ...(group && { group }) };
  const keptUpdate = record.keptUpdate ?? { snapshot, from, to, ...scope, deployment, starts: 1, hasFailed: false };
  return { ...withoutTrial(record), version: to, keptUpdate };
}

/**
 * Returns the record after the version of a kept update has failed and stopped. If it has changed no data, the owner has
 * nothing to choose.
 */
export function withFailedUpdate(record: VolumeSet, hasChangedData: boolean, hasReachedOthers = false): VolumeSet {
  const kept = record.keptUpdate;
  if (kept === undefined) return record;
  if (!hasChangedData && kept.from !== null) return withoutUpdate(record);
  return { ...record, keptUpdate: { ...kept, hasFailed: true, ...(hasReachedOthers && { hasReachedOthers }) } };
}
