/**
 * What follows a takeover from a pinned holder. No lease has stopped that holder, so both nodes may have run the
 * service, and after a quorum repair either may adopt the other's log. Pure.
 */
import { SECOND } from '#core/time/time.ts';
import { lossesOf } from './describe.ts';
import { handedOver, withLoss } from './lease.ts';
import { VOLUME_LIMITS as LIMITS } from './limits.ts';
import { type Loss, type VolumeSet, withFork } from './records.ts';
import { historyOf, isAbandoned, parseSnapshot } from './snapshots.ts';

/** The changes that `node` made as the holder of `epoch`, if such a takeover has left them behind. */
export function divergenceOf(
  record: VolumeSet,
  node: string,
  epoch: number,
  snapshots: readonly string[],
): Loss | undefined {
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

/** Replaces the takeover's own estimate. If that was dismissed, the loss is reported again. */
export function withDivergence(record: VolumeSet, loss: Loss): VolumeSet {
  const isReplaced = ({ node, until }: Loss): boolean => node === loss.node && (until === null || until === loss.until);
  const others = lossesOf(record).filter((each) => !isReplaced(each));
  return withLoss({ ...record, loss: others.at(-1) ?? null, earlierLosses: others.slice(0, -1) }, loss);
}

/** Begins an epoch after those of a takeover that was undone, whose snapshots would otherwise count as the newest. */
export function pastUndoneTakeover(record: VolumeSet, base: string): VolumeSet {
  return withFork({ ...handedOver(record, record.holder, base), epoch: record.epoch + 2 * LIMITS.forcedEpochStep });
}
