/**
 * The changes that a takeover leaves behind. No lease stops a pinned holder, so both nodes may then have run the
 * service, and after a quorum repair either may adopt the other's log. Pure.
 */
import { SECOND } from '#core/time/time.ts';
import { lossesOf } from '../model/describe.ts';
import { handedOver, withLoss } from './lease.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import { type LostWrites, type VolumeSet, withFork } from '../public/records.ts';
import { parseSnapshot } from '../public/snapshot-id.ts';
import { historyOf, isAbandoned } from '../model/snapshots.ts';

/**
 * Returns the changes that `node` made as the holder of `epoch`, if a takeover from a pinned holder has left them
 * behind.
 */
export function divergenceOf(
  record: VolumeSet,
  node: string,
  epoch: number,
  snapshots: readonly string[],
): LostWrites | undefined {
  const { forks = [] } = record.waitMs > 0 ? withFork(record) : record;
  const forced = forks.filter((fork) => fork.epoch - parseSnapshot(fork.base).epoch >= LIMITS.forcedEpochStep);
  const history = historyOf(snapshots);
  const own = history.filter((each) => each.epoch === epoch && isAbandoned(each, forced));
  const [first] = own;
  const last = own.at(-1);
  if (first === undefined || last === undefined) return undefined;
  const shared = history.findLast((each) => each.at <= first.at && !isAbandoned(each, forced));
  const since = (shared ?? first).at;
  // A snapshot's date is rounded down, and changes may follow it for one round.
  const until = last.at + SECOND + LIMITS.roundMs;
  return { node, since, until, maxMs: Math.max(0, until - since) };
}

/** Extends a loss to cover changes after the last snapshot, which the write budget of an SD card may have delayed. */
export function withLastWindow(loss: LostWrites, wall: number): LostWrites {
  const known = loss.since + loss.maxMs;
  const until = Math.max(known, Math.min(wall, known + LIMITS.windowMsMax));
  return { ...loss, until, maxMs: until - loss.since };
}

/**
 * Returns the record with this loss in place of the takeover's own estimate. If that estimate was dismissed, the loss
 * is reported again.
 */
export function withDivergence(record: VolumeSet, loss: LostWrites): VolumeSet {
  const isReplaced = ({ node, until }: LostWrites): boolean =>
    node === loss.node && (until === null || until === loss.until);
  const others = lossesOf(record).filter((each) => !isReplaced(each));
  return withLoss(withLosses(record, others), loss);
}

function withLosses(record: VolumeSet, losses: readonly LostWrites[]): VolumeSet {
  return { ...record, loss: losses.at(-1) ?? null, earlierLosses: losses.slice(0, -1) };
}

/** Returns the loss that was recorded when `node` was replaced as the holder of `epoch`, unless it was dismissed. */
export function lossOfEpoch(record: VolumeSet, node: string, epoch: number): LostWrites | undefined {
  return lossesOf(record).find(
    (loss) => loss.node === node && loss.snapshot !== undefined && parseSnapshot(loss.snapshot).epoch === epoch,
  );
}

/** The loss whose changes are all in this snapshot of `node`. */
export function lossKeptIn(record: VolumeSet, node: string, snapshot: string): LostWrites | undefined {
  const { label, epoch, at } = parseSnapshot(snapshot);
  if (label !== 'unreplicated') return undefined;
  const spansIt = ({ since, until }: LostWrites): boolean => until != null && since <= at && at <= until;
  return lossOfEpoch(record, node, epoch) ?? lossesOf(record).find((loss) => loss.node === node && spansIt(loss));
}

/** Shortens a stated loss to `maxMs`, and withdraws it for 0. */
export function withCorrection(record: VolumeSet, stated: LostWrites, maxMs: number): VolumeSet {
  const correct = (loss: LostWrites): readonly LostWrites[] => {
    if (loss.node !== stated.node || loss.since !== stated.since) return [loss];
    return maxMs === 0 ? [] : [{ ...loss, maxMs: Math.min(loss.maxMs, maxMs) }];
  };
  return withLosses(record, lossesOf(record).flatMap(correct));
}

/** A takeover that a standby has decided by itself. */
export interface Succession {
  readonly epoch: number;
  readonly loss: LostWrites;
  /** The former holder's last snapshot, once the successor has it. Null if it could not be fetched. */
  lastChanges?: string | null | undefined;
}

/** The record with which a successor ends its wait. */
export function afterWait(record: VolumeSet, succession: Succession | undefined): VolumeSet {
  if (succession?.epoch !== record.epoch || typeof succession.lastChanges !== 'string') return withFork(record);
  return withFork({ ...withCorrection(record, succession.loss, 0), base: succession.lastChanges });
}

/** Begins an epoch after those of a takeover that was undone, whose snapshots would otherwise count as the newest. */
export function pastUndoneTakeover(record: VolumeSet, base: string): VolumeSet {
  return withFork({ ...handedOver(record, record.holder, base), epoch: record.epoch + 2 * LIMITS.forcedEpochStep });
}
