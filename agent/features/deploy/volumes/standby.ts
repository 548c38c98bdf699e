/** The standby's side: it makes promises to the holder, and takes over when the holder is lost. */
import { sinceBoot } from '#agent/platform/workloads/fence.ts';
import { chooseSuccessor, type StandbyCopy } from './choices.ts';
import { refused } from './public/errors.ts';
import { takenOver, termsOf, type Versioned, withLoss } from './lease.ts';
import { VOLUME_LIMITS as LIMITS } from './limits.ts';
import type { LocalSet } from './local-set.ts';
import { isAbsent, memberOf, nameOf, reportOf } from './parts.ts';
import { newestOf } from './snapshots.ts';
import type { Renewal } from './contract.ts';
import { takeOverCommand } from './placement.ts';
import { volumesOfKind } from './records.ts';
import type { ParsedInputOf, Rpc } from '#agent/platform/contract/contract.ts';
import { Receiver } from './receiver.ts';

export class Standby {
  readonly receiver: Receiver;
  readonly #set: LocalSet;
  /** The epoch whose holder says that its disk has failed. */
  #brokenEpoch: number | undefined;
  /** The revision of the record whose holder has fallen silent. */
  #silentRevision: number | undefined;
  /** When this node first had a quorum while the holder of this revision was lost. */
  #confirmation: { readonly revision: number; readonly at: number } | undefined;

  constructor(set: LocalSet) {
    this.#set = set;
    this.receiver = new Receiver(set);
  }

  /** The holder is down, or has not called for a whole lease. */
  get missesHolder(): boolean {
    return this.#isHolderDown() || this.#set.lease.silenceMs(sinceBoot()) >= LIMITS.leaseMs;
  }

  renew(from: string, request: ParsedInputOf<Rpc['volumes.renew']>): Renewal {
    const { entry, lease, parts, guard, service } = this.#set;
    const isFromHolder = entry.value.holder === from && entry.value.epoch === request.epoch;
    if (isFromHolder) this.#silentRevision = undefined;
    if (isFromHolder) this.#brokenEpoch = request.isBroken ? request.epoch : undefined;
    const terms = termsOf(entry.value);
    const promiseToFence = (): boolean => {
      const own = parts.sets.local.get(service);
      return own !== undefined && lease.promiseToFence(own, terms, sinceBoot());
    };
    const isPromised = lease.promise(entry, from, request.revision, sinceBoot());
    if (isFromHolder) guard.confirm();
    return {
      isPromised,
      isSuperseded: entry.value.holder !== from && entry.value.epoch >= request.epoch,
      ticket: isPromised && !entry.value.isPinned ? parts.promises.issue(service, terms, promiseToFence) : undefined,
      ...this.receiver.onRenewal(request, isFromHolder),
      wall: parts.platform.clock.now().wall,
    };
  }

  /** Runs on every node but the holder, and never waits for the disk. */
  async watch(): Promise<void> {
    const { record, lease, self } = this.#set;
    this.#set.applyLease();
    if (record.standbys.includes(self) && !this.#isHolderDown()) this.#silentRevision = await this.#findSilence();
    // A stream from a dead node stays open for a minute.
    if (this.#isHolderLost()) this.receiver.interrupt('the holder is unreachable');
    if (record.standbys.includes(self) && !lease.isCurrent) await this.#set.read();
  }

  /** Runs on every node but the holder. */
  async round(): Promise<void> {
    await this.receiver.round();
    if (!this.#set.record.standbys.includes(this.#set.self)) return;
    if (!(await this.#isTakeoverDue())) return;
    // A standby that is cut off also finds the holder lost and itself the successor. This read then waits for its return.
    const entry = await this.#set.read();
    if ((await this.#isTakeoverDue()) && this.#isLossConfirmed(entry))
      await this.takeOver(entry.value.epoch, false, entry.revision);
  }

  /**
   * Returns the time after which changes are lost. `isHolderOff` is the owner's word, which overrides a pin. An automatic
   * takeover names the revision for which it was decided.
   */
  takeOver(epoch: number, isHolderOff = false, decidedFor?: number): Promise<number> {
    const { parts, copy, disk, self, service } = this.#set;
    this.receiver.interrupt('this node takes over');
    return disk.run(async () => {
      await copy.load();
      const { value, revision } = await this.#set.read();
      const newest = newestOf(copy.snapshots);
      const name = nameOf(parts, self);
      const holder = nameOf(parts, value.holder);
      if (value.epoch !== epoch) throw refused(`the volumes of ${service} have just moved to ${holder}`);
      const isOutdated = decidedFor !== undefined && (revision !== decidedFor || !this.#isHolderLost());
      if (isOutdated) throw refused(`${holder} has renewed its lease on the volumes of ${service}`);
      if (newest === undefined || !value.standbys.includes(self))
        throw refused(`${name} has no copy of the volumes of ${service}`);
      if (value.isPinned && memberOf(parts, value.holder) !== undefined) this.#requireOverride(isHolderOff);
      const { ageMs, since } = this.receiver.lagOf(newest);
      const next = takenOver(value, self, newest.id);
      // The former holder may write until its lease ends.
      const maxMs = Math.max(next.waitMs, ageMs + next.waitMs - this.#set.lease.beforeTakeover(value, sinceBoot()));
      this.#set.guard.confirm();
      // No client has reached the service since the snapshot of an update that is on trial.
      const isLossless = value.trial?.snapshot === newest.id;
      const loss = { node: value.holder, since, maxMs, ...(value.isPinned && { until: null }) };
      await this.#set.swap(revision, isLossless ? next : withLoss(next, loss));
      parts.platform.node.record({
        code: 'VOLUME_MOVED',
        severity: 'warning',
        text: `${name} takes over the volumes of ${service} from ${holder}`,
      });
      return since;
    });
  }

  #requireOverride(isHolderOff: boolean): void {
    const { parts, service, record } = this.#set;
    const holder = nameOf(parts, record.holder);
    const text = `${service} is pinned to ${holder}, and may still be running there`;
    if (volumesOfKind(record, 'local').length > 0)
      throw refused(text, `If that node is gone for good, run \`robonet node forget ${holder}\` first.`);
    if (!isHolderOff || !isAbsent(parts, record.holder))
      throw refused(text, `Switch ${holder} off, and run ${takeOverCommand(parts, record.holder)}.`);
  }

  async #isTakeoverDue(): Promise<boolean> {
    const isDue = this.#isHolderLost() && (await this.#successor()) === this.#set.self;
    if (!isDue) this.#confirmation = undefined;
    return isDue;
  }

  /**
   * Call it after a read with a quorum. A working holder leaves a degraded record unchanged, so this node's own failure
   * detector then gets some time to find the holder again.
   */
  #isLossConfirmed({ value, revision }: Versioned): boolean {
    if (!value.isDegraded || this.#silentRevision === revision) return true;
    if (this.#confirmation?.revision !== revision) this.#confirmation = { revision, at: sinceBoot() };
    return sinceBoot() - this.#confirmation.at >= LIMITS.responseMsMax;
  }

  #isHolderLost(): boolean {
    const { value, revision } = this.#set.entry;
    return this.#brokenEpoch === value.epoch || this.#silentRevision === revision || this.#isHolderDown();
  }

  #isHolderDown(): boolean {
    const { parts, record, lease } = this.#set;
    if (memberOf(parts, record.holder) === undefined) return true;
    // The fence of a holder whose agent waits for its disk still renews the lease.
    return parts.platform.members.hasFailed(record.holder) && lease.silenceMs(sinceBoot()) >= LIMITS.silenceMsMin;
  }

  /**
   * The failure detector of a node that has just returned or stalled can take a minute, and the copy would then be too old. A silent
   * holder is therefore also lost once its lease has certainly ended, or another standby misses it too.
   */
  async #findSilence(): Promise<number | undefined> {
    const { parts, service, lease, entry, self } = this.#set;
    const { holder, standbys, isPinned, isPaused, isDegraded } = entry.value;
    const isSilentFor = (ms: number): boolean => lease.silenceMs(sinceBoot()) >= ms;
    if (isPinned || isPaused || !isSilentFor(LIMITS.roundMs + LIMITS.promiseMsMax)) return undefined;
    if (isDegraded) {
      const reports = await Promise.all(
        standbys.filter((node) => node !== self).map((node) => reportOf(parts, node, service)),
      );
      return reports.some((report) => report?.missesHolder === true) && isSilentFor(LIMITS.roundMs)
        ? entry.revision
        : undefined;
    }
    if (!isSilentFor(LIMITS.leaseMs - LIMITS.responseMsMax) || (await reportOf(parts, holder, service)) !== undefined)
      return undefined;
    // A holder that still has a quorum would have marked the record as degraded, which ends the silence.
    await this.#set.read();
    return isSilentFor(LIMITS.leaseMs) ? entry.revision : undefined;
  }

  async #successor(): Promise<string | undefined> {
    const { parts, service, record } = this.#set;
    const plan = parts.plans.get(service);
    if (plan?.use !== 'running') return undefined;
    const copyOn = async (node: string): Promise<StandbyCopy> => {
      const report = await reportOf(parts, node, service);
      return {
        node,
        newest: newestOf(report?.snapshots ?? []),
        ageMs: report?.isDiskFull === true ? null : (report?.ageMs ?? null),
        windowMs: report?.windowMs,
      };
    };
    return chooseSuccessor(record, await Promise.all((plan.layout?.successors ?? []).map(copyOn)));
  }
}
