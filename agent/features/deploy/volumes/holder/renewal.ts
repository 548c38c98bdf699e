/** How the holder of one epoch keeps its lease. */
import { Mutex } from 'async-mutex';
import { isDeepStrictEqual } from 'node:util';
import { systemClock } from '#agent/platform/time/clock.ts';
import { sinceBoot } from '#agent/platform/workloads/fence.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { fetchLastChanges } from './last-changes.ts';
import { needsNoLease } from '../lease/lease.ts';
import { decideRenewal, type RenewalFacts, type RenewalStep } from '../lease/lease-steps.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import type { LocalSet } from '../sets/local-set.ts';
import { isDiskHung, isOnline, nameOf } from '../sets/parts.ts';
import type { Ticket } from '../lease/promise-server.ts';
import type { VolumeSet } from '../public/records.ts';
import type { Replicator } from '../replication/replicator.ts';

/** A revision that no record has, so that a standby responds to it without a promise. */
const NO_REVISION = -1;
const FETCH_RETRY_MS = 500;

export class LeaseRenewal {
  readonly #set: LocalSet;
  readonly #epoch: number;
  readonly #replicator: Replicator;
  readonly #wanted: (record: VolumeSet) => VolumeSet;
  /** The ticket for the fence from each standby's last response. */
  readonly #tickets = new Map<string, Ticket | undefined>();
  /** When all standbys last promised, and when that was last overdue. */
  #promisedAt = sinceBoot();
  #overdueAt = -Infinity;
  /** The revision for which promises last renewed the lease. */
  #renewedRevision: number | undefined;
  readonly #steps = new Mutex();
  /** When a standby was last offline. */
  #offlineAt = -Infinity;

  constructor(set: LocalSet, replicator: Replicator, wanted: (record: VolumeSet) => VolumeSet) {
    this.#set = set;
    this.#epoch = set.record.epoch;
    this.#replicator = replicator;
    this.#wanted = wanted;
  }

  get hasDiskFailed(): boolean {
    return this.#replicator.brokenSince !== undefined || isDiskHung(this.#set.parts);
  }

  /**
   * Requests a standby's promise not to take over, and returns whether it was given. Throws if the standby does not
   * respond.
   */
  async ask(node: string, revision = this.#set.entry.revision): Promise<boolean> {
    const { parts, service, guard } = this.#set;
    const { fields, onResponse } = this.#replicator.announce(node);
    const isBroken =
      isDiskHung(parts) || sinceBoot() - (this.#replicator.brokenSince ?? Infinity) >= LIMITS.diskFailureMs;
    const finalSnapshot = isBroken && !parts.pool.isDiskFull ? this.#set.finalSnapshot : undefined;
    const request = { ...fields, service, revision, epoch: this.#epoch, isBroken, finalSnapshot, holdsAllSyncs: true };
    const response = await parts.leases.renew(node, request);
    const { record } = this.#set;
    if (record.epoch === this.#epoch) guard.onResponse(record, node, response.isSuperseded === true);
    this.#tickets.set(node, response.ticket);
    onResponse(response);
    return response.isPromised;
  }

  /** Renews the lease through the standbys, which needs no quorum. Late promises count, but delay no further round. */
  async askStandbys(): Promise<void> {
    const { lease, guard, entry, parts } = this.#set;
    this.#set.noteSnapshots();
    // A change of any service's record starts a round for all.
    if (this.#renewedRevision === entry.revision && sinceBoot() - this.#promisedAt < LIMITS.roundMs / 4) return;
    const overdue = Promise.withResolvers<boolean>();
    const timer = systemClock.after(LIMITS.responseMsMax, () => overdue.resolve(false));
    const race = Promise.race([isDiskHung(parts) ? this.#reportHungDisk() : this.#collectPromises(), overdue.promise]);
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
    if (lease.hasWritten(entry.revision)) {
      this.#renewedRevision = entry.revision;
      this.#set.delegate(new Map(entry.value.standbys.map((node) => [node, this.#tickets.get(node)])));
    }
    this.#set.applyLease();
    return true;
  }

  /** Lets the lease run out, and reports the hung disk to the standbys. */
  async #reportHungDisk(): Promise<false> {
    const { record, parts } = this.#set;
    this.#set.delegate(new Map());
    // No promise is overdue, because none is requested.
    this.#promisedAt = sinceBoot();
    const reachable = record.standbys.filter((node) => isOnline(parts, node));
    await Promise.allSettled(reachable.map((node) => this.ask(node, NO_REVISION)));
    return false;
  }

  /** Ends a takeover's wait, keeps the record up to date, and renews the lease through the quorum while a standby does not respond. */
  step(): Promise<void> {
    return this.#steps.runExclusive(async () => {
      await this.#set.publish();
      while (this.#set.record.epoch === this.#epoch) {
        const step = decideRenewal(this.#observe());
        await this.#perform(step);
        if (step.kind !== 'wait' && step.kind !== 'fetch') return;
      }
    });
  }

  #observe(): RenewalFacts {
    const { entry, lease, fence, guard, parts, succession } = this.#set;
    const { value: record, revision } = entry;
    const now = sinceBoot();
    const mayFetch = succession?.epoch === this.#epoch && succession.lastChanges === undefined;
    return {
      record,
      waitLeftMs: lease.waitLeftMs(record, now),
      isSuperseded: guard.supersededBy(record) !== undefined,
      isConfirmed: (lease.hasWritten(revision) || this.#set.isSoleWriter) && lease.isPinned === needsNoLease(record),
      isOutdated: !isDeepStrictEqual(this.#wanted(record), record),
      isRenewedByFence: now < fence.renewedUntil - LIMITS.leaseMs + LIMITS.promiseMsMax,
      isDiskHung: isDiskHung(parts),
      lacksOtherRenewal: lease.lacksDevices && now - this.#promisedAt > LIMITS.promiseMsMax,
      formerHolder: mayFetch && isOnline(parts, succession.loss.node) ? succession.loss.node : undefined,
    };
  }

  async #perform(step: RenewalStep): Promise<void> {
    if (step.kind === 'wait') await systemClock.sleep(Math.ceil(step.ms));
    else if (step.kind === 'fetch') await this.#fetch(step.from);
    else if (step.kind === 'write') await this.#set.write(this.#wanted);
    else if (step.kind === 'read') await this.#set.read();
  }

  async #fetch(from: string): Promise<void> {
    const { parts, service, succession } = this.#set;
    if (succession === undefined) return;
    succession.lastChanges = await fetchLastChanges(this.#set, from).catch(async (error: unknown) => {
      // A link that has just returned can break once more. Another attempt within the wait delays nothing.
      if (this.#set.lease.waitLeftMs(this.#set.record, sinceBoot()) > FETCH_RETRY_MS) {
        await systemClock.sleep(FETCH_RETRY_MS);
        return undefined;
      }
      const text = `the last changes to the volumes of ${service} were not fetched from ${nameOf(parts, from)}`;
      parts.platform.log('warning', `${text}: ${messageOf(error)}`);
      return null;
    });
  }

  /**
   * Whether the lease must be renewed through the quorum, because a standby is offline or late. A standby that was slow
   * must promise steadily again. A standby that was offline counts from its first promise.
   */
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
