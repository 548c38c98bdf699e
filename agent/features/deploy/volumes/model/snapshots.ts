/** Names, order and thinning of snapshots. Pure. */
import { DAY, HOUR, MINUTE } from '#core/time/time.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import { type Label, parseSnapshot, type Snapshot } from '../public/snapshot-id.ts';

export const compareSnapshots = (a: Snapshot, b: Snapshot): number => a.epoch - b.epoch || a.sequence - b.sequence;

/** Returns the snapshots oldest first, without those of unreplicated changes. */
export function historyOf(ids: readonly string[]): readonly Snapshot[] {
  return ids
    .map(parseSnapshot)
    .filter(({ label }) => label !== 'unreplicated')
    .sort(compareSnapshots);
}

/**
 * Returns the newest snapshot that is not of unreplicated changes. Avoids parsing and sorting all IDs, because every
 * round calls it several times for each volume.
 */
export function newestOf(ids: readonly string[]): Snapshot | undefined {
  const sequenceOf = (id: string): number => Number.parseInt(id.slice(id.indexOf('-') + 1), 10);
  const isBefore = (a: string, b: string): boolean =>
    (Number.parseInt(a, 10) - Number.parseInt(b, 10) || sequenceOf(a) - sequenceOf(b)) < 0;
  const history = ids.filter((id) => !id.endsWith('-unreplicated'));
  if (history.length === 0) return undefined;
  return parseSnapshot(history.reduce((newest, id) => (isBefore(id, newest) ? newest : id)));
}

/** Whether a standby's newest snapshot is from this epoch, and the holder no longer has it or any later snapshot. */
export function isAhead(theirs: string | undefined, own: string | undefined, epoch: number): boolean {
  if (theirs === undefined || theirs === own || parseSnapshot(theirs).epoch !== epoch) return false;
  return own === undefined || compareSnapshots(parseSnapshot(theirs), parseSnapshot(own)) >= 0;
}

/**
 * Returns the snapshot with the latest date that is not after `time`. A snapshot that a wrong clock has dated too early
 * does not hide the others.
 */
export function snapshotAsOf(ids: readonly string[], time: number): Snapshot | undefined {
  return historyOf(ids)
    .toSorted((a, b) => a.at - b.at)
    .findLast(({ at }) => at <= time);
}

/** An epoch that began from `base`, although the data had changed since: after a failover, or an undone update. */
export interface Fork {
  readonly epoch: number;
  readonly base: string;
}

/** Whether the service went on without the changes in this snapshot. */
export function isAbandoned(snapshot: Snapshot, forks: readonly Fork[] = []): boolean {
  return (
    snapshot.label === 'unreplicated' ||
    forks.some(({ epoch, base }) => snapshot.epoch < epoch && compareSnapshots(snapshot, parseSnapshot(base)) > 0)
  );
}

/**
 * Returns the snapshot to restore for `time`: the nearest on any node, unless the holder's newest snapshot fits.
 * Restoring that snapshot is how the owner rejects a standby that is ahead.
 */
export function snapshotToRestore(own: readonly string[], all: readonly string[], time: number): Snapshot | undefined {
  const ofHolder = snapshotAsOf(own, time);
  return ofHolder !== undefined && ofHolder.id === newestOf(own)?.id ? ofHolder : snapshotAsOf(all, time);
}

/**
 * Returns a snapshot whose date and order disagree with those of `chosen`, so that either could be right for `time`.
 * That is an earlier snapshot dated after `time`, or a later snapshot dated before `chosen` that precedes all snapshots
 * dated after `time`. Dates after `now` are certainly wrong.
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

/** How many periods of each length keep a snapshot. */
export type Retention = Readonly<Record<'tenMinutely' | 'hourly' | 'daily' | 'weekly', number>>;

export const DEFAULT_RETENTION: Retention = {
  tenMinutely: LIMITS.tenMinutelySnapshots,
  hourly: LIMITS.hourlySnapshots,
  daily: LIMITS.dailySnapshots,
  weekly: 0,
};

/**
 * Returns the last snapshot before each jump in epochs. The service continued from other data there, such as a backup,
 * so these may hold the newest data that is left.
 */
function lastBeforeSkippedEpochs(history: readonly Snapshot[]): readonly Snapshot[] {
  return history.filter(({ epoch }, index) => (history[index + 1]?.epoch ?? epoch) - epoch >= LIMITS.forcedEpochStep);
}

/**
 * Returns the snapshots that no lack of space deletes: the newest, and those from which the service did not continue.
 */
export function irreplaceableSnapshots(ids: readonly string[], forks?: readonly Fork[]): readonly string[] {
  const history = historyOf(ids);
  const setAside = ids.map(parseSnapshot).filter((each) => each.label !== null || isAbandoned(each, forks));
  return [...setAside, ...lastBeforeSkippedEpochs(history), ...history.slice(-1)].map(({ id }) => id);
}

/** Returns the snapshots between `after` and `before`, except the irreplaceable snapshots. */
export function snapshotsIn(
  ids: readonly string[],
  { after, before }: { readonly after: string | null; readonly before: string },
  forks?: readonly Fork[],
): readonly string[] {
  const precedes = (a: string, b: string): boolean => compareSnapshots(parseSnapshot(a), parseSnapshot(b)) < 0;
  const between = ids.filter((id) => precedes(id, before) && (after === null || precedes(after, id)));
  const kept = between.length === 0 ? [] : irreplaceableSnapshots(ids, forks);
  return between.filter((id) => !kept.includes(id));
}

/**
 * Returns the snapshots that thinning deletes. Counts periods that have a snapshot and never reads the clock, so an
 * idle volume and a wrong date delete nothing.
 */
export function surplusSnapshots(
  ids: readonly string[],
  needed: readonly (string | null | undefined)[],
  retention: Retention = DEFAULT_RETENTION,
): readonly string[] {
  const history = historyOf(ids);
  const firstOfEach = (periodMs: number): readonly Snapshot[] =>
    history.filter(
      ({ at }, index) => Math.floor(at / periodMs) !== Math.floor((history[index - 1]?.at ?? -Infinity) / periodMs),
    );
  // A clock that jumps back and forth begins the same periods again and again, and each counts only once here.
  const lastPeriods = (count: number, periodMs: number): readonly Snapshot[] => {
    const firsts = firstOfEach(periodMs);
    const byPeriod = Map.groupBy(firsts, ({ at }) => Math.floor(at / periodMs));
    const distinct = [...byPeriod.values()].flatMap((own) => own.slice(0, 1));
    return [...last(count, firsts), ...last(count, distinct)];
  };
  const labelled = (label: Label): readonly Snapshot[] =>
    ids
      .map(parseSnapshot)
      .filter((each) => each.label === label)
      .sort(compareSnapshots);
  const unchangedFor = (ms: number): readonly Snapshot[] =>
    history.filter(({ at }, index) => (history[index + 1]?.at ?? at) - at >= ms);
  const last = (count: number, snapshots: readonly Snapshot[]): readonly Snapshot[] =>
    count === 0 ? [] : snapshots.slice(-count);
  // Use the earlier of the last two days with a snapshot, so that one wrong date does not end the period.
  const today = Math.min(...last(2, firstOfEach(DAY)).map(({ at }) => at), history.at(-1)?.at ?? 0);
  const recent = (snapshots: readonly Snapshot[], periodMs: number): readonly Snapshot[] =>
    snapshots.filter(({ at }) => at >= today - periodMs);
  const kept = [
    history.slice(-LIMITS.latestSnapshots),
    last(LIMITS.minutelySnapshots, firstOfEach(MINUTE)),
    last(retention.tenMinutely, firstOfEach(10 * MINUTE)),
    lastPeriods(retention.hourly, HOUR),
    lastPeriods(retention.daily, DAY),
    lastPeriods(retention.weekly, 7 * DAY),
    // Otherwise a restore to a time within a pause would lack the last changes before it.
    unchangedFor(LIMITS.pauseMs).slice(-LIMITS.minutelySnapshots),
    last(Math.min(retention.daily, LIMITS.dailySnapshots), unchangedFor(HOUR)),
    // A series of imports or restores loses its middle, never the data from before it.
    recent(labelled('undo'), LIMITS.recentUndoMs).slice(0, LIMITS.recentUndoSnapshots),
    // A series of forced takeovers likewise loses only its middle.
    recent(lastBeforeSkippedEpochs(history), LIMITS.recentFailoverMs).slice(0, LIMITS.labelledSnapshots),
    labelled('undo').slice(-LIMITS.labelledSnapshots),
    // Only the owner deletes these.
    labelled('unreplicated'),
    lastBeforeSkippedEpochs(history).slice(-LIMITS.labelledSnapshots),
  ].flatMap((group) => group.map(({ id }) => id));
  return ids.filter((id) => !kept.includes(id) && !needed.includes(id));
}
