/** Names, order and thinning of snapshots. Pure. */
import { HOUR, MINUTE } from '#core/time/time.ts';
import { VOLUME_LIMITS as LIMITS } from './limits.ts';

/** `EPOCH-SEQUENCE-SECONDS[-LABEL]`. The time is only shown and searched; it does not order them. */
export const SNAPSHOT_ID = /^(\d+)-(\d+)-(\d+)(?:-(undo|unreplicated))?$/;

/** `undo`: taken before a restore or an import. `unreplicated`: the last state of a former holder, which is outside the history. */
export type Label = 'undo' | 'unreplicated';

export interface Snapshot {
  readonly id: string;
  readonly epoch: number;
  readonly sequence: number;
  readonly at: number;
  readonly label: Label | null;
}

export function parseSnapshot(id: string): Snapshot {
  const [, epoch, sequence, seconds, label] = SNAPSHOT_ID.exec(id) ?? [];
  return {
    id,
    epoch: Number(epoch),
    sequence: Number(sequence),
    at: 1_000 * Number(seconds),
    label: (label as Label | undefined) ?? null,
  };
}

export const compareSnapshots = (a: Snapshot, b: Snapshot): number => a.epoch - b.epoch || a.sequence - b.sequence;

/** Oldest first, without unreplicated changes. */
export function historyOf(ids: readonly string[]): readonly Snapshot[] {
  return ids
    .map(parseSnapshot)
    .filter(({ label }) => label !== 'unreplicated')
    .sort(compareSnapshots);
}

export const newestOf = (ids: readonly string[]): Snapshot | undefined => historyOf(ids).at(-1);

/** Whether a standby's newest snapshot is from this epoch, and one that the holder no longer knows of. */
export function isAhead(theirs: string | undefined, own: string | undefined, epoch: number): boolean {
  if (theirs === undefined || theirs === own || parseSnapshot(theirs).epoch !== epoch) return false;
  return own === undefined || compareSnapshots(parseSnapshot(theirs), parseSnapshot(own)) >= 0;
}

/** The one with the latest time that is not after `time`. One that a wrong clock has dated too early does not hide the others. */
export function snapshotAsOf(ids: readonly string[], time: number): Snapshot | undefined {
  return historyOf(ids)
    .toSorted((a, b) => a.at - b.at)
    .findLast(({ at }) => at <= time);
}

/**
 * Prefers the holder's, since nodes keep snapshots of slightly different times, unless it lacks that period because it was offline or is new.
 * The holder's newest always counts: restoring it is how the owner rejects a standby that is ahead.
 */
export function snapshotToRestore(own: readonly string[], all: readonly string[], time: number): Snapshot | undefined {
  const ofHolder = snapshotAsOf(own, time);
  const best = snapshotAsOf(all, time);
  if (ofHolder === undefined || best === undefined) return ofHolder ?? best;
  return ofHolder.id === newestOf(own)?.id || best.at - ofHolder.at <= MINUTE ? ofHolder : best;
}

/**
 * A snapshot whose date and order disagree with the chosen one's, so that either could be the right one for `time`: an earlier one that is dated
 * after `time`, or a later one that is dated before the chosen one and precedes all that are dated after `time`. Dates after `now` are certainly wrong.
 */
export function contradictionOf(
  chosen: Snapshot,
  ids: readonly string[],
  time: number,
  now: number,
): Snapshot | undefined {
  const history = historyOf(ids);
  const later = history.filter((other) => compareSnapshots(other, chosen) > 0);
  const end = later.findIndex(({ at }) => at > time && at <= now);
  return (
    history.findLast((other) => compareSnapshots(other, chosen) < 0 && other.at > time + MINUTE && other.at <= now) ??
    later.slice(0, end < 0 ? undefined : end).find(({ at }) => at < chosen.at - MINUTE || at > now + MINUTE)
  );
}

export function nextSnapshotId(ids: readonly string[], epoch: number, wall: number, label?: Label): string {
  const sequences = ids.map(parseSnapshot).map((each) => (each.epoch === epoch ? each.sequence : 0));
  return [
    epoch,
    Math.max(0, ...sequences) + 1,
    Math.max(0, Math.floor(wall / 1_000)),
    ...(label === undefined ? [] : [label]),
  ].join('-');
}

/** It counts periods that have a snapshot and never reads the clock, so an idle volume and a wrong date delete nothing. */
export function surplusSnapshots(
  ids: readonly string[],
  needed: readonly (string | null | undefined)[],
): readonly string[] {
  const history = historyOf(ids);
  const firstOfEach = (periodMs: number): readonly Snapshot[] =>
    history.filter(
      ({ at }, index) => Math.floor(at / periodMs) !== Math.floor((history[index - 1]?.at ?? -Infinity) / periodMs),
    );
  const labelled = (label: Label): readonly Snapshot[] =>
    ids
      .map(parseSnapshot)
      .filter((each) => each.label === label)
      .sort(compareSnapshots);
  const unchangedFor = (ms: number): readonly Snapshot[] =>
    history.filter(({ at }, index) => (history[index + 1]?.at ?? at) - at >= ms);
  const kept = [
    history.slice(-LIMITS.latestSnapshots),
    firstOfEach(MINUTE).slice(-LIMITS.minutelySnapshots),
    firstOfEach(HOUR).slice(-LIMITS.hourlySnapshots),
    firstOfEach(24 * HOUR).slice(-LIMITS.dailySnapshots),
    // Otherwise a restore to a time within a pause would lack the last changes before it.
    unchangedFor(LIMITS.pauseMs).slice(-LIMITS.minutelySnapshots),
    unchangedFor(HOUR).slice(-LIMITS.dailySnapshots),
    labelled('undo').slice(-LIMITS.labelledSnapshots),
    labelled('unreplicated').slice(-LIMITS.labelledSnapshots),
  ].flatMap((group) => group.map(({ id }) => id));
  return ids.filter((id) => !kept.includes(id) && !needed.includes(id));
}
