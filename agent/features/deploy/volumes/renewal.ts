/** How the holder of one epoch keeps its lease. */
import { isDeepStrictEqual } from 'node:util';
import { systemClock } from '#agent/platform/time/clock.ts';
import { sinceBoot } from '#agent/platform/workloads/fence.ts';
import { VOLUME_LIMITS as LIMITS } from './limits.ts';
import type { LocalSet } from './local-set.ts';
import { isOnline } from './parts.ts';
import type { Ticket } from './promise-server.ts';
import type { VolumeSet } from './records.ts';
import type { Replicator } from './replicator.ts';

export class LeaseRenewal {
  readonly #set: LocalSet;
  readonly #epoch: number;
  readonly #replicator: Replicator;
  readonly #wanted: (record: VolumeSet) => VolumeSet;
  /** From each standby's last response. */
  readonly #tickets = new Map<string, Ticket | undefined>();
  /** When all standbys last promised, and when that was last overdue. */
  #promisedAt = sinceBoot();
  #overdueAt = -Infinity;
  /** When a standby was last offline. */
  #offlineAt = -Infinity;

  constructor(set: LocalSet, replicator: Replicator, wanted: (record: VolumeSet) => VolumeSet) {
    this.#set = set;
    this.#epoch = set.record.epoch;
    this.#replicator = replicator;
    this.#wanted = wanted;
  }

  get hasDiskFailed(): boolean {
    return this.#replicator.brokenSince !== undefined;
  }

  /** Returns whether the standby has promised. Throws if it does not respond. */
  async ask(node: string, revision = this.#set.entry.revision): Promise<boolean> {
    const { parts, service, guard } = this.#set;
    const { fields, onResponse } = this.#replicator.announce(node);
    const isBroken = sinceBoot() - (this.#replicator.brokenSince ?? Infinity) >= LIMITS.diskFailureMs;
    const request = { ...fields, service, revision, epoch: this.#epoch, isBroken };
    const response = await parts.platform.rpc.call(node, 'volumes.renew', request, {
      timeoutMs: LIMITS.latePromiseMsMax,
    });
    const { record } = this.#set;
    if (record.epoch === this.#epoch) guard.onResponse(record, node, response.isSuperseded === true);
    this.#tickets.set(node, response.ticket);
    onResponse(response);
    return response.isPromised;
  }

  /** Renews the lease through the standbys, which needs no quorum. Late promises count, but delay no further round. */
  async askStandbys(): Promise<void> {
    const { lease, guard } = this.#set;
    const overdue = Promise.withResolvers<boolean>();
    const timer = systemClock.after(LIMITS.responseMsMax, () => overdue.resolve(false));
    const race = Promise.race([this.#collectPromises(), overdue.promise]);
    const isRenewed = await race.finally(() => clearTimeout(timer));
    if (!isRenewed) this.#set.applyLease();
    if (this.#set.record.epoch === this.#epoch) guard.review(this.#set.record, lease.isCurrent);
  }

  async #collectPromises(): Promise<boolean> {
    const { entry, lease, parts } = this.#set;
    const askedAt = sinceBoot();
    const ask = async (node: string): Promise<boolean> =>
      isOnline(parts, node) && this.ask(node, entry.revision).catch(() => false);
    if (!(await Promise.all(entry.value.standbys.map(ask))).every(Boolean)) return false;
    lease.onPromised(entry, askedAt);
    this.#promisedAt = Math.max(this.#promisedAt, askedAt);
    if (lease.hasWritten(entry.revision))
      this.#set.delegate(new Map(entry.value.standbys.map((node) => [node, this.#tickets.get(node)])));
    this.#set.applyLease();
    return true;
  }

  /** Keeps the record up to date, and renews the lease through the quorum while a standby does not respond. */
  async step(): Promise<void> {
    const { entry, lease, fence } = this.#set;
    if (!lease.hasWaited(entry.value, sinceBoot()) || this.#set.guard.supersededBy(entry.value) !== undefined) return;
    const isConfirmed = lease.hasWritten(entry.revision) && lease.isPinned === entry.value.isPinned;
    // The standbys answer the fence, so it is this agent that is slow. Its view of the others may be wrong.
    const isRenewedByFence = sinceBoot() < fence.renewedUntil - LIMITS.leaseMs + LIMITS.promiseMsMax;
    if (isConfirmed && isRenewedByFence && !entry.value.isDegraded) return;
    if (!isConfirmed || !isDeepStrictEqual(this.#wanted(entry.value), entry.value))
      await this.#set.write((record) => this.#wanted(record));
    else if (entry.value.isDegraded && !lease.isPinned) await this.#set.read();
  }

  /** A standby that was slow must promise steadily again. One that was offline counts from its first promise. */
  isDegraded(record: VolumeSet, standbys: readonly string[]): boolean {
    const now = sinceBoot();
    const isOffline = standbys.some((node) => !isOnline(this.#set.parts, node));
    if (isOffline) this.#offlineAt = now;
    if (isOffline || now - this.#promisedAt > LIMITS.promiseMsMax) {
      this.#overdueAt = now;
      return true;
    }
    const hasReturned = now - this.#offlineAt < LIMITS.steadyMs;
    return record.isDegraded && !hasReturned && now - this.#overdueAt < LIMITS.steadyMs;
  }
}
