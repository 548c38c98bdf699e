/**
 * Which standbys may take over by themselves. A standby is complete if it has everything that the app has synced, and
 * everything older than `unsyncedMsMax`. Pure; docs/internals/volumes.md gives the argument.
 */
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import type { VolumeSet } from '../public/records.ts';

/** The greatest age of a complete copy at the moment when its holder renews the lease, and so may write for longer. */
export const COMPLETE_LAG_MS_MAX = LIMITS.unsyncedMsMax - LIMITS.leaseMs;

export const completeStandbysOf = ({ completeStandbys = [] }: Pick<VolumeSet, 'completeStandbys'>): readonly string[] =>
  completeStandbys;

export const acceptsLoss = ({ policy }: Pick<VolumeSet, 'policy'>): boolean => policy?.acceptsLoss === true;

/** Returns the record with this list. An empty list is left out, as in a record from an agent that keeps no list. */
export function withCompleteStandbys(record: VolumeSet, nodes: readonly string[]): VolumeSet {
  const { completeStandbys: _earlier, ...others } = record;
  return nodes.length === 0 ? others : { ...others, completeStandbys: nodes };
}

/** Returns the holder's next record without the standbys that this change leaves incomplete. */
export function withValidList(before: VolumeSet, next: VolumeSet): VolumeSet {
  // What a version wrote on trial reached no standby, and is now permanent.
  const endsTrial = before.trial !== undefined && next.trial === undefined;
  // A pinned holder lets syncs pass, also after a restart.
  const isValid = !endsTrial && !next.isPinned;
  const listed = isValid ? completeStandbysOf(next) : [];
  return withCompleteStandbys(
    next,
    listed.filter((node) => next.standbys.includes(node)),
  );
}
