/**
 * The standby's side of a service's volumes: it promises the holder not to take over, and takes over when the holder is
 * lost.
 */
import { forgetRemedy } from '#agent/platform/health/common-remedies.ts';
import { sinceBoot } from '#agent/platform/workloads/fence.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { advise } from '#core/errors/advice.ts';
import { assert } from '#core/errors/assert.ts';
import type { StandbyCopy } from '../lease/choices.ts';
import { acceptsLoss, COMPLETE_LAG_MS_MAX, completeStandbysOf } from '../lease/completeness.ts';
import { withUnawareHolder } from '../lease/device-lease.ts';
import { decideStandby, hasRebootSnapshot, isUsable, type StandbyFacts, type Survey } from '../lease/lease-steps.ts';
import { refused } from '../public/errors.ts';
import { takenOver, termsOf, type Versioned, withLoss } from '../lease/lease.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import type { LocalSet } from '../sets/local-set.ts';
import { isAbsent, memberOf, nameOf, reportOf } from '../sets/parts.ts';
import { isCardWindow } from '../model/sync-budget.ts';
import { newestOf } from '../model/snapshots.ts';
import type { Renewal, RenewalRequest, Report } from '../public/schemas.ts';
import { canFollowDevices, takeOverCommand } from '../sets/placement.ts';
import { type VolumeSet, volumesOfKind } from '../public/records.ts';
import { Receiver } from '../replication/receiver.ts';

export class Standby {
  readonly receiver: Receiver;
  readonly #set: LocalSet;
  /** The epoch whose holder reports that its disk has failed. */
  #brokenEpoch: number | undefined;
  #finalSnapshot: string | undefined;
  /** Whether the holder has stated that a complete standby lacks no sync. */
  #holdsAllSyncs = false;

  constructor(set: LocalSet) {
    this.#set = set;
    this.receiver = new Receiver(set);
  }

  /** Whether the holder is down, or has not renewed for a whole lease. */
  get missesHolder(): boolean {
    const { parts, record, lease } = this.#set;
    if (memberOf(parts, record.holder) === undefined) return true;
    const isDown = parts.platform.members.hasFailed(record.holder);
    return lease.silenceMs(sinceBoot()) >= (isDown ? LIMITS.silenceMsMin : LIMITS.leaseMs);
  }

  renew(from: string, request: RenewalRequest): Renewal {
    const { entry, lease, parts, guard, service } = this.#set;
    const isFromHolder = entry.value.holder === from && entry.value.epoch === request.epoch;
    if (isFromHolder) this.#brokenEpoch = request.isBroken ? request.epoch : undefined;
    if (isFromHolder) this.#finalSnapshot = request.finalSnapshot;
    if (isFromHolder) this.#holdsAllSyncs = request.holdsAllSyncs === true;
    const terms = termsOf(entry.value);
    const promiseToFence = (): boolean => {
      const own = parts.sets.local.get(service);
      if (own === undefined) return false;
      // The holder's agent does not run, and so can neither send the changes nor take this node off the list.
      const wouldFallBehind = (this.receiver.ageMs ?? 0) > COMPLETE_LAG_MS_MAX - LIMITS.transitMs;
      if (wouldFallBehind && completeStandbysOf(own.value).includes(this.#set.self)) return false;
      return lease.promiseToFence(own, terms, sinceBoot());
    };
    // A holder that is back from its reboot must not delay the takeover unless it can open its volumes.
    const mayPromise = entry.value.rebootSnapshot === undefined;
    const isPromised = mayPromise && lease.promise(entry, from, request.revision, sinceBoot());
    assert(!isPromised || (lease.deadline ?? 0) === 0, 'a node that promises has no lease');
    if (isFromHolder) guard.confirm();
    return {
      isPromised,
      heedsList: true,
      isSuperseded: entry.value.holder !== from && entry.value.epoch >= request.epoch,
      ticket: isPromised && !entry.value.isPinned ? parts.promises.issue(service, terms, promiseToFence) : undefined,
      ...this.receiver.onRenewal(request, isFromHolder),
      wall: parts.platform.clock.now().wall,
    };
  }

  /**
   * Applies the lease, and interrupts a transfer from a lost holder. Call this in every round on every node but the
   * holder.
   */
  watch(): void {
    const { parts, record } = this.#set;
    this.#set.applyLease();
    // A stream from a dead node stays open for a minute.
    if (isAbsent(parts, record.holder) && this.missesHolder) this.receiver.interrupt('the holder is unreachable');
  }

  /** Takes over if the holder is lost. It waits for the quorum, for the disk and for the end of the holder's lease. */
  async step(): Promise<void> {
    let survey: Survey | undefined;
    while (!this.#set.parts.platform.signal.aborted) {
      const step = decideStandby(this.#observe(survey));
      if (step.kind === 'none') return;
      if (step.kind === 'take-over') return this.#succeed(step.ifRevision, survey);
      if (step.kind === 'prepare') await this.#prepare(step.ms);
      else if (step.kind === 'survey') survey = await this.#survey();
      else await this.#set.read();
    }
  }

  /**
   * Takes over at the owner's request. Returns the time after which changes are lost. `isHolderOff` overrides a pin. If
   * another node has the devices that renew the holder's lease, the request confirms that they were moved.
   */
  takeOver(epoch: number, isHolderOff = false): Promise<number> {
    const { parts, service } = this.#set;
    return this.#withCopy(async (entry) => {
      const { holder, isPinned } = entry.value;
      if (entry.value.epoch !== epoch)
        throw refused(`the volumes of ${service} have just moved to ${nameOf(parts, holder)}`);
      const needsOverride = isPinned && memberOf(parts, holder) !== undefined && !this.#followsDevices(entry.value);
      if (needsOverride) this.#requireOverride(isHolderOff);
      return this.#replaceHolder(entry, false);
    });
  }

  #observe(survey: Survey | undefined): StandbyFacts {
    const { parts, lease, entry, self } = this.#set;
    const { value: record, revision } = entry;
    const now = sinceBoot();
    const hasFailed = this.#brokenEpoch === record.epoch || memberOf(parts, record.holder) === undefined;
    const liveness = parts.platform.members.hasFailed(record.holder) ? 'down' : 'up';
    const hasFinalSnapshot = hasFailed && this.receiver.report().snapshots.some((id) => id === this.#finalSnapshot);
    return {
      self,
      now,
      record,
      revision,
      isCurrent: lease.isCurrent,
      isWanted: parts.plans.get(this.#set.service)?.use === 'running' || hasFinalSnapshot,
      eligible: hasFinalSnapshot ? record.standbys : this.#eligible(now),
      holder: hasFailed ? 'failed' : liveness,
      silenceMs: lease.silenceMs(now),
      isReconnecting: parts.leases.isReconnecting,
      survey,
    };
  }

  #eligible(now: number): readonly string[] {
    const { record, lease, self } = this.#set;
    if (acceptsLoss(record) || record.rebootSnapshot !== undefined) return record.standbys;
    // A holder without a quorum cannot take this node off the list. A failed disk has accepted no writes meanwhile.
    const lagMs = (this.receiver.ageMs ?? Infinity) - lease.silenceMs(now);
    const hasKeptUp = lagMs <= COMPLETE_LAG_MS_MAX || this.#brokenEpoch === record.epoch;
    return completeStandbysOf(record).filter((node) => node !== self || hasKeptUp);
  }

  async #survey(): Promise<Survey> {
    const { parts, service, self } = this.#set;
    // A standby that is cut off also finds the holder lost and itself the successor. This read then waits for its return.
    const { value: record, revision } = await this.#set.read();
    const ask = async (node: string): Promise<[string, Report | undefined]> => [
      node,
      await reportOf(parts, node, service),
    ];
    const reports = new Map(await Promise.all([record.holder, ...record.standbys].map(ask)));
    const copyOn = (node: string): StandbyCopy => {
      const { snapshots = [], isDiskFull, ageMs = null, windowMs } = reports.get(node) ?? {};
      return isDiskFull === true
        ? { node, newest: undefined, ageMs: null, windowMs }
        : { node, newest: newestOf(snapshots), ageMs, windowMs };
    };
    const successors = parts.plans.get(service)?.layout?.successors ?? [];
    // On a card the service would wear it out, and be less likely to have a complete standby.
    const isOnCard = ({ windowMs = LIMITS.roundMs }: StandbyCopy): boolean => isCardWindow(windowMs);
    return {
      revision,
      at: sinceBoot(),
      holderResponds: reports.get(record.holder) !== undefined,
      isMissedByOther: record.standbys.some((node) => node !== self && reports.get(node)?.missesHolder === true),
      copies: successors.map(copyOn).toSorted((a, b) => Number(isOnCard(a)) - Number(isOnCard(b))),
    };
  }

  /** Loads the copy while the holder's lease runs out. */
  async #prepare(ms: number): Promise<void> {
    const { copy, disk } = this.#set;
    this.receiver.interrupt('the holder is unreachable');
    await Promise.all([
      disk.runExclusive(() => copy.load()),
      systemClock.sleep(Math.min(Math.ceil(ms), LIMITS.roundMs)),
    ]);
  }

  #succeed(ifRevision: number, survey: Survey | undefined): Promise<void> {
    return this.#withCopy(async (entry) => {
      // The disk or the quorum may have taken long, and a promise changes no revision.
      const facts = this.#observe(survey);
      const isDue = entry.revision === ifRevision && decideStandby(facts).kind === 'take-over';
      const copy = { ...this.receiver.report(), newest: newestOf(this.#set.copy.snapshots) };
      if (isDue && isUsable(copy, entry.value)) await this.#replaceHolder(entry, true);
    });
  }

  /** Runs `work` on the disk queue, with the copy loaded and the record read with a quorum. */
  #withCopy<Result>(work: (entry: Versioned) => Promise<Result>): Promise<Result> {
    this.receiver.interrupt('this node takes over');
    return this.#set.disk.runExclusive(async () => {
      await this.#set.copy.load();
      return work(await this.#set.read());
    });
  }

  async #replaceHolder({ value, revision }: Versioned, isAutomatic: boolean): Promise<number> {
    const { parts, copy, lease, guard, self, service } = this.#set;
    const newest = newestOf(copy.snapshots);
    const name = nameOf(parts, self);
    if (newest === undefined || !value.standbys.includes(self))
      throw refused(`${name} has no copy of the volumes of ${service}`);
    assert(!isAutomatic || !value.isPinned, 'only the owner overrides a pin');
    const { ageMs, since } = this.receiver.lagOf(newest);
    const taken = takenOver(value, self, newest.id);
    const next = this.#followsDevices(value) ? withUnawareHolder(taken, value) : taken;
    // The former holder may write until its lease ends.
    const maxMs = Math.max(next.waitMs, ageMs + next.waitMs - lease.beforeTakeover(value, sinceBoot()));
    guard.confirm();
    // No client has reached the service since the snapshot of an update that is on trial.
    const isLossless = value.trial?.snapshot === newest.id || hasRebootSnapshot({ newest }, value);
    const plan = parts.plans.get(service);
    const hasAllSyncs = isAutomatic && this.#holdsAllSyncs && completeStandbysOf(value).includes(self);
    // What the holder's own programs sync in a live folder passes no gate.
    const isUnsynced = hasAllSyncs && plan?.folderNode !== value.holder;
    // A service with files beside a mounted file has no complete standby. Otherwise only the holder knows of them.
    const mayLackFilesBeside = !hasAllSyncs && plan?.mountsFile === true;
    const loss = {
      node: value.holder,
      since,
      maxMs,
      snapshot: newest.id,
      ...(value.isPinned && { until: null }),
      ...(!isAutomatic && { isAccepted: true }),
      ...(isUnsynced && { isUnsynced }),
      ...(mayLackFilesBeside && { mayLackFilesBeside }),
    };
    // An owner who asks for this copy may not want the holder's.
    const mayFetch = isAutomatic && !isLossless;
    this.#set.succession = mayFetch ? { epoch: next.epoch, loss } : undefined;
    this.#set.replacedRevision = revision;
    const isBroken = this.#brokenEpoch === value.epoch;
    this.#set.brokenHolder = isBroken ? { epoch: next.epoch, node: value.holder } : undefined;
    await this.#set.swap(revision, isLossless ? next : withLoss(next, loss));
    const cause = isBroken ? ', whose disk has failed' : '';
    parts.platform.node.record({
      code: 'VOLUME_MOVED',
      severity: 'warning',
      text: `${name} takes over the volumes of ${service} from ${nameOf(parts, value.holder)}${cause}`,
    });
    return since;
  }

  #followsDevices(record: VolumeSet): boolean {
    return canFollowDevices(this.#set.parts, this.#set.service, record);
  }

  #requireOverride(isHolderOff: boolean): void {
    const { parts, service, record } = this.#set;
    const holder = nameOf(parts, record.holder);
    const text = `${service} is pinned to ${holder}, and may still be running there`;
    if (volumesOfKind(record, 'local').length > 0)
      throw refused(text, advise`If that node is gone for good, run ${forgetRemedy(holder)} first.`);
    if (!isHolderOff || !isAbsent(parts, record.holder))
      throw refused(text, `Switch ${holder} off, and run ${takeOverCommand(parts, record.holder)}.`);
  }
}
