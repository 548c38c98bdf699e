/** The next step of a holder that keeps its lease, and of a standby that may take over. Pure. */
import { isRecent, type StandbyCopy } from './choices.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import { parseSnapshot } from '../public/snapshot-id.ts';
import type { VolumeSet } from '../public/records.ts';
import { compareSnapshots, newestOf } from '../model/snapshots.ts';

export interface RenewalFacts {
  readonly record: Pick<VolumeSet, 'isDegraded' | 'isPinned' | 'waitMs'>;
  /** The time until every earlier holder has been fenced. */
  readonly waitLeftMs: number;
  /** A standby knows of a later holder. */
  readonly isSuperseded: boolean;
  /** This agent wrote the present revision, so promises count. */
  readonly isConfirmed: boolean;
  /** The record differs from the one that the holder wants. */
  readonly isOutdated: boolean;
  readonly isRenewedByFence: boolean;
  readonly isDiskHung: boolean;
  /** The devices that renew the lease are unplugged, and a standby's promise is overdue. */
  readonly lacksOtherRenewal: boolean;
  /** The node from which this one took over, if it is reachable and its last changes may still be fetched. */
  readonly formerHolder: string | undefined;
}

export type RenewalStep =
  | { readonly kind: 'none' | 'read' | 'write' }
  | { readonly kind: 'fetch'; readonly from: string }
  | { readonly kind: 'wait'; readonly ms: number };

export function decideRenewal(facts: RenewalFacts): RenewalStep {
  const { record, formerHolder, waitLeftMs } = facts;
  if (facts.isSuperseded) return { kind: 'none' };
  if (record.waitMs > 0 && formerHolder !== undefined) return { kind: 'fetch', from: formerHolder };
  if (waitLeftMs > LIMITS.roundMs) return { kind: 'none' };
  if (waitLeftMs > 0) return { kind: 'wait', ms: waitLeftMs };
  if (!facts.isConfirmed) return { kind: 'write' };
  // The standbys respond to the fence, so it is this agent that is slow. Its view of the other nodes may be wrong.
  if (facts.isRenewedByFence && !record.isDegraded) return { kind: 'none' };
  if (facts.isOutdated) return { kind: 'write' };
  const needsRead = facts.lacksOtherRenewal || (record.isDegraded && !record.isPinned);
  return { kind: needsRead && !facts.isDiskHung ? 'read' : 'none' };
}

/** What the other nodes reported to a standby, after a read with a quorum. */
export interface Survey {
  readonly revision: number;
  readonly at: number;
  readonly holderResponds: boolean;
  readonly isMissedByOther: boolean;
  /** The copies on the standbys that can run the service, the preferred standby first. */
  readonly copies: readonly StandbyCopy[];
}

export interface StandbyFacts {
  readonly self: string;
  readonly now: number;
  readonly record: Pick<VolumeSet, 'isDegraded' | 'isPaused' | 'isPinned' | 'rebootSnapshot' | 'standbys'>;
  readonly revision: number;
  /** This agent has read the record with a quorum, so it can promise. */
  readonly isCurrent: boolean;
  /** The service is meant to run, or its holder's disk has failed and this copy lacks nothing. */
  readonly isWanted: boolean;
  /** The standbys whose takeover would lose no more than the service allows. */
  readonly eligible: readonly string[];
  /**
   * The holder's state. `failed`: it has left the mesh, or reports that its disk has failed. Otherwise the failure
   * detector's verdict.
   */
  readonly holder: 'up' | 'down' | 'failed';
  /** The time since this node last promised not to take over, or first saw this revision. */
  readonly silenceMs: number;
  /** This node was cut off itself, and its links may not all be back. */
  readonly isReconnecting: boolean;
  readonly survey: Survey | undefined;
}

export type StandbyStep =
  | { readonly kind: 'none' | 'read' | 'survey' }
  | { readonly kind: 'prepare'; readonly ms: number }
  | { readonly kind: 'take-over'; readonly ifRevision: number };

export function decideStandby(facts: StandbyFacts): StandbyStep {
  const { self, record, revision, survey } = facts;
  if (!record.standbys.includes(self)) return { kind: 'none' };
  if (!facts.isCurrent) return { kind: 'read' };
  if (!facts.isWanted || !facts.eligible.includes(self) || record.isPinned || record.isPaused) return { kind: 'none' };
  // The fence of a holder whose agent waits for its disk still renews the lease, whatever the failure detector says.
  const silenceMsMin = record.rebootSnapshot === undefined ? LIMITS.silenceMsMin : LIMITS.rebootWaitMs;
  const isSilent = facts.silenceMs >= silenceMsMin && !facts.isReconnecting;
  if (facts.holder !== 'failed' && !isSilent) return { kind: 'none' };
  if (survey?.revision !== revision) return { kind: 'survey' };
  const copies = survey.copies.filter(({ node }) => facts.eligible.includes(node));
  const rank = successorsAmong(copies.filter((copy) => isUsable(copy, record))).indexOf(self);
  const dueAt = lostAt(facts, survey);
  if (rank < 0 || dueAt === undefined) return { kind: 'none' };
  // Standbys can disagree about the order, so the others follow the preferred one after a while.
  const ms = dueAt + rank * LIMITS.successorStepMs - facts.now;
  return ms > 0 ? { kind: 'prepare', ms } : { kind: 'take-over', ifRevision: revision };
}

/** Returns the time at which the holder counts as lost unless it renews its lease. Undefined if it may be working. */
function lostAt({ record, holder, silenceMs, now }: StandbyFacts, survey: Survey): number | undefined {
  // A holder that reboots runs nothing until it has changed the record.
  if (holder === 'failed' || record.rebootSnapshot !== undefined) return survey.at;
  // A holder with a quorum would mark the record as degraded. The wait counts from the last promise, so an earlier
  // takeover would start nothing sooner, and would kill a service that may yet go on.
  if (!record.isDegraded)
    return survey.holderResponds ? undefined : Math.max(survey.at, now - silenceMs + LIMITS.leaseMs);
  if (survey.isMissedByOther) return survey.at;
  // A working holder leaves a degraded record unchanged, so the failure detector gets some time to find it again.
  return holder === 'down' ? survey.at + LIMITS.responseMsMax : undefined;
}

/** Whether the copy lacks nothing of a holder that reboots. Its age then does not matter. */
export function hasRebootSnapshot(
  { newest }: Pick<StandbyCopy, 'newest'>,
  { rebootSnapshot }: Pick<VolumeSet, 'rebootSnapshot'>,
): boolean {
  if (newest === undefined || rebootSnapshot === undefined) return false;
  const last = parseSnapshot(rebootSnapshot);
  return newest.epoch === last.epoch && compareSnapshots(newest, last) >= 0;
}

/** Whether a standby may take over by itself with this copy. */
export const isUsable = (copy: Omit<StandbyCopy, 'node'>, record: Pick<VolumeSet, 'rebootSnapshot'>): boolean =>
  record.rebootSnapshot === undefined ? isRecent(copy) : hasRebootSnapshot(copy, record);

/** The nodes that have the newest of these copies, in the given order. */
function successorsAmong(copies: readonly StandbyCopy[]): readonly string[] {
  const best = newestOf(copies.flatMap(({ newest }) => newest?.id ?? []));
  return copies.flatMap(({ node, newest }) => (newest !== undefined && newest.id === best?.id ? [node] : []));
}
