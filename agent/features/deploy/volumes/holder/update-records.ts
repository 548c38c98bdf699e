/** How an update changes the record of its volumes (docs/internals/updates.md). Pure. */
import type { Update } from '../public/interfaces.ts';
import { type Mark, type VolumeSet, withMark, withoutTrial, withoutUpdate } from '../public/records.ts';

/**
 * Returns the record with which a version starts. A trial leaves an earlier kept update open, so that its failure does
 * not bring an older version onto that data either.
 */
export function withBegunUpdate(before: VolumeSet, mark: Mark, { isTrial, deployment }: Update): VolumeSet {
  const record = withMark(before, mark);
  if (!isTrial) return { ...withoutUpdate(record), version: mark.to };
  const trial = { ...mark, epoch: record.epoch };
  const kept = record.keptUpdate;
  if (kept === undefined) return { ...record, trial };
  const starts = kept.deployment === deployment ? kept.starts + 1 : 1;
  return { ...record, trial, keptUpdate: { ...kept, to: mark.to, deployment, starts, hasFailed: false } };
}

/** Returns the record in which what `mark.to` has written since the mark is no longer undone by itself. */
export function withKeptUpdate(record: VolumeSet, { snapshot, from, to }: Mark, deployment: string): VolumeSet {
  const keptUpdate = record.keptUpdate ?? { snapshot, from, to, deployment, starts: 1, hasFailed: false };
  return { ...withoutTrial(record), version: to, keptUpdate };
}

/**
 * Returns the record after the version of a kept update has failed and stopped. `present` is a snapshot of its data. If
 * that has not changed, the owner has nothing to choose.
 */
export function withFailedUpdate(record: VolumeSet, present: string): VolumeSet {
  const kept = record.keptUpdate;
  if (kept === undefined) return record;
  if (present === kept.snapshot && kept.from !== null) return withoutUpdate(record);
  return { ...record, keptUpdate: { ...kept, hasFailed: true } };
}
