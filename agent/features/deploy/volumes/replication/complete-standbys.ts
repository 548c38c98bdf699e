/** Decides, on the holder, which standbys the record lists as complete. */
import { sinceBoot } from '#agent/platform/workloads/fence.ts';
import type { GateState } from '#agent/platform/workloads/sync-gate/calls.ts';
import { completeStandbysOf } from '../lease/completeness.ts';
import { isCardWindow, SyncBudget } from '../model/sync-budget.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import type { VolumeSet } from '../public/records.ts';
import type { WaitCause } from '../public/schemas.ts';
import type { LocalSet } from '../sets/local-set.ts';
import { isAbsent, isOnline } from '../sets/parts.ts';
import type { Replicator } from './replicator.ts';

/**
 * The greatest lag, beyond its replication window, with which a standby begins to join the list. The copy of an unchanged
 * volume lags two rounds at each review: one round finds no change, and the standby confirms that in the next. The third
 * round allows for late timers.
 */
const JOIN_LAG_MS_MAX = 3 * LIMITS.roundMs;

interface Candidate {
  readonly budget: SyncBudget;
  /** Until when it stays off the list, after it last failed to keep up. */
  droppedUntil: number;
  /**
   * Set from when syncs begin to wait for it until the record lists it. `catching-up`: a round has begun since then.
   * `caught-up`: it has that round's snapshot, and so has everything that was synced.
   */
  joining?: 'new' | 'catching-up' | 'caught-up' | undefined;
}

export class CompleteStandbys {
  readonly #set: LocalSet;
  readonly #replicator: Replicator;
  readonly #candidates = new Map<string, Candidate>();
  /** The gate's count of syncs, and the time, at the last `review`. */
  #reviewed: { readonly syncs: number; readonly at: number } | undefined;

  constructor(set: LocalSet, replicator: Replicator) {
    this.#set = set;
    this.#replicator = replicator;
  }

  /**
   * The standbys that must have a sync before it returns: those that the stored record may list, and those that are
   * joining. Undefined until this agent knows what the record may list.
   */
  get awaited(): readonly string[] | undefined {
    const listed = this.#set.lease.completeStandbys;
    const joining = [...this.#candidates].flatMap(([node, each]) => (each.joining === undefined ? [] : [node]));
    return listed && [...new Set([...listed, ...joining])];
  }

  get hasNewJoiner(): boolean {
    return this.#joining('new').length > 0;
  }

  /**
   * Whether the change that follows a sync gets a round of its own. Between SSDs the next regular round is early enough,
   * so there it may not use up the budget.
   */
  get mayFollowUp(): boolean {
    return (this.awaited ?? []).some((node) => {
      const { windowMs } = this.#replicator.statusOf(node);
      return isCardWindow(windowMs) || this.#candidate(node).budget.isMostlyUnused(sinceBoot(), windowMs);
    });
  }

  /** Returns the list that the record should have, provided that nothing else pins it. */
  wanted(record: VolumeSet, standbys: readonly string[]): readonly string[] {
    // After a quorum repair, the record can list a standby for which syncs have not waited.
    const awaited = this.#set.lease.completeStandbys ?? standbys;
    const listed = completeStandbysOf(record).filter((node) => awaited.includes(node));
    const complete = [...listed, ...this.#joining('caught-up')];
    if (this.#obstacle() !== undefined) return [];
    return standbys.filter((node) => complete.includes(node) && !this.isDropped(node));
  }

  /**
   * Drops the standbys that have failed, and lets those join that can keep up. `isListWanted` is false if the record is
   * pinned anyway, or the app accepts a loss. Call this in every round, and then make the gate hold for `awaited`.
   */
  review(gate: GateState, isListWanted: boolean): void {
    const { record, lease } = this.#set;
    const now = sinceBoot();
    for (const node of this.#candidates.keys()) if (!record.standbys.includes(node)) this.#candidates.delete(node);
    this.#observeDemand(gate.syncs, now);
    const isOnTrial = record.trial !== undefined;
    const mayJoin = isListWanted && !isOnTrial && this.#obstacle() === undefined;
    for (const node of record.standbys) {
      const candidate = this.#candidate(node);
      if (this.#hasFailed(node)) this.drop(node);
      const isListed = completeStandbysOf(record).includes(node) && lease.completeStandbys?.includes(node) === true;
      if (!mayJoin || isListed || lease.completeStandbys === undefined) candidate.joining = undefined;
      else if (this.#canKeepUp(node, now)) candidate.joining ??= 'new';
    }
  }

  /** Pays for a round to this standby, or drops it if its budget is used up. */
  charge(node: string): void {
    const { windowMs } = this.#replicator.statusOf(node);
    if (!this.#candidate(node).budget.take(sinceBoot(), windowMs)) this.drop(node);
  }

  /** The same for a sync of which this standby lacked nothing. */
  chargeCheck(node: string, waitedMs: number): void {
    if (!this.#candidate(node).budget.takeCheck(sinceBoot(), waitedMs)) this.drop(node);
  }

  /** Takes a standby off the wanted list. Syncs wait for it until a write of the record has succeeded. */
  drop(node: string): void {
    // A holder that was cut off itself has learned nothing about the standby.
    const quietMs = this.#set.parts.leases.isReconnecting ? LIMITS.roundMs : LIMITS.rejoinQuietMs;
    Object.assign(this.#candidate(node), { droppedUntil: sinceBoot() + quietMs, joining: undefined });
  }

  /** Call this before a round takes its snapshot. */
  beginRound(): void {
    for (const node of this.#joining('new')) this.#candidate(node).joining = 'catching-up';
  }

  /** Call this once every awaited standby has the round's snapshot. */
  endRound(): void {
    for (const node of this.#joining('catching-up')) this.#candidate(node).joining = 'caught-up';
  }

  /** Makes the joining standbys begin again, because a sync returns without them. */
  cancelJoins(): void {
    for (const candidate of this.#candidates.values()) candidate.joining = undefined;
  }

  /** Returns why no standby is complete now, or usually. Undefined if one is. */
  waitCause(): WaitCause | undefined {
    const { record } = this.#set;
    const obstacle = this.#obstacle();
    if (obstacle !== undefined) return obstacle;
    const isListed = completeStandbysOf(record).length > 0;
    const isTooBusy = (node: string): boolean => {
      const { budget } = this.#candidate(node);
      const hasRoom = isListed || budget.hasRoom(sinceBoot(), this.#replicator.statusOf(node).windowMs);
      return budget.isUsuallyExceeded || !hasRoom;
    };
    if (record.standbys.length === 0 || !record.standbys.every(isTooBusy))
      return isListed ? undefined : { kind: 'catching-up' };
    const hasOnlyCards = record.standbys.every((node) => isCardWindow(this.#replicator.statusOf(node).windowMs));
    const isUsual = record.standbys.every((node) => this.#candidate(node).budget.isUsuallyExceeded);
    return { kind: hasOnlyCards ? 'busy-card' : 'busy', isUsual };
  }

  /** Returns what keeps every standby off the list. */
  #obstacle(): WaitCause | undefined {
    const { parts, workload } = this.#set;
    const { gap } = parts.gates.state(workload);
    return gap === undefined ? undefined : { kind: 'gap', gap };
  }

  #observeDemand(syncs: number, now: number): void {
    const earlier = this.#reviewed ?? { syncs, at: now };
    this.#reviewed = { syncs, at: now };
    const elapsedMs = now - earlier.at;
    // The gate's count is up to a second old, so its syncs may belong to a change of the round before.
    const hasChanged = this.#replicator.changedAt >= earlier.at - LIMITS.roundMs;
    const rounds = hasChanged ? Math.max(syncs - earlier.syncs, elapsedMs / LIMITS.unsyncedRoundMs) : 0;
    const { record } = this.#set;
    for (const node of record.standbys) {
      const { windowMs } = this.#replicator.statusOf(node);
      this.#candidate(node).budget.observe(now, elapsedMs, rounds, windowMs, completeStandbysOf(record).includes(node));
    }
  }

  #hasFailed(node: string): boolean {
    return isAbsent(this.#set.parts, node) || this.#replicator.hasDiskFailed(node);
  }

  #canKeepUp(node: string, now: number): boolean {
    const { ageMs, lagMs, windowMs, failure } = this.#replicator.statusOf(node);
    const isCurrent = ageMs !== null && lagMs <= JOIN_LAG_MS_MAX && failure === undefined;
    const isSteady = isOnline(this.#set.parts, node) && !this.isDropped(node);
    return isCurrent && isSteady && this.#candidate(node).budget.hasRoom(now, windowMs);
  }

  isDropped(node: string): boolean {
    return sinceBoot() < this.#candidate(node).droppedUntil;
  }

  #joining(stage: Candidate['joining']): readonly string[] {
    return [...this.#candidates].flatMap(([node, { joining }]) => (joining === stage ? [node] : []));
  }

  #candidate(node: string): Candidate {
    const candidate = this.#candidates.get(node) ?? { budget: new SyncBudget(), droppedUntil: -Infinity };
    this.#candidates.set(node, candidate);
    return candidate;
  }
}
