/** What the holder's and the standby's side share for one service on this node: the record, the lease, the fence and the copy. */
import { Mutex } from 'async-mutex';
import { join } from 'node:path';
import * as z from 'zod';
import { UNDO_KEPT_MS } from '#agent/platform/definitions/undo-points.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { fenceOf, type ServiceFence, sinceBoot } from '#agent/platform/workloads/fence.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { POOL } from '../disk/calls.ts';
import { Copy } from '../storage/copy.ts';
import { describeDamage } from '../model/describe.ts';
import { DeviceWatch } from './device-watch.ts';
import { refused } from '../public/errors.ts';
import { withValidList } from '../lease/completeness.ts';
import { Lease, termsOf, type Versioned } from '../lease/lease.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import { memberOf, nameOf, type Parts, whileFoldersClosed } from './parts.ts';
import { swapRecord } from './record-writes.ts';
import {
  folderNameOf,
  keptSnapshots,
  KEYS,
  retention,
  type SetIdentity,
  sizeLimit,
  type VolumeSet,
  isEmpty,
} from '../public/records.ts';
import type { Label } from '../public/snapshot-id.ts';
import { DEFAULT_RETENTION, newestOf, type Retention } from '../model/snapshots.ts';
import { type Ticket, tokensOf } from '../lease/promise-server.ts';
import {
  afterWait,
  divergenceOf,
  lossOfEpoch,
  type Succession,
  withCorrection,
  withDivergence,
  withLastWindow,
} from '../lease/split-brain.ts';
import { TakeoverGuard } from './takeover-guard.ts';
import { isNodeSet, serviceOfSet } from '../public/node-sets.ts';
import { LocalEdits } from './local-edits.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';

/**
 * Returns the folder of a service's local volumes. Without systemd nothing is mounted into a service's home, so they
 * are in that home.
 */
export function localFolderOf({ platform, pool }: Parts, service: string, set: SetIdentity): string {
  return platform.workloads.services.hasSystemd()
    ? join(pool.folder(), 'local', folderNameOf(service, set))
    : platform.workloads.services.homeOf(serviceOfSet(service));
}

export function retentionOf({ platform }: Parts, service: string, set: SetIdentity): Retention {
  return platform.store.at(KEYS.retention, retention).local.get(folderNameOf(service, set))?.value ?? DEFAULT_RETENTION;
}

export function limitOf(set: LocalSet, volume: string): number | null {
  const key = `${folderNameOf(set.service, set)}/${volume}`;
  const bytes = set.parts.platform.store.at(KEYS.limits, sizeLimit).local.get(key)?.value ?? 0;
  return bytes === 0 ? null : bytes;
}

export class LocalSet {
  readonly parts: Parts;
  readonly service: string;
  readonly id: string;
  readonly formerNames: SetIdentity['formerNames'];
  readonly self: string;
  readonly lease: Lease;
  readonly copy: Copy;
  readonly guard: TakeoverGuard;
  /** The disk queue, which serializes everything that changes the copy or the folders. */
  readonly disk = new Mutex();
  /** While true, the fence gets no lease. */
  isClosed = false;
  /** Files of this node's copy that cannot be read. */
  damage: readonly string[] = [];
  /**
   * The snapshot that has all that the stopped service wrote here. It stays set when the disk fails, and is cleared
   * before a start.
   */
  finalSnapshot: string | undefined;
  /** The revision that this agent's last takeover replaces. That write can take effect while the record has it. */
  replacedRevision: number | undefined;
  /** This agent's last automatic takeover. */
  succession: Succession | undefined;
  /** The node whose disk had failed at this agent's last takeover, and the epoch that the takeover began. */
  brokenHolder: { readonly epoch: number; readonly node: string } | undefined;
  /** The last snapshot that was added to the copy, and a time on this node's wall clock by which it was complete. */
  #lastSnapshot: { readonly id: string | undefined; readonly by: number } | undefined;
  #fence: { readonly workload: string; readonly calls: ServiceFence } | undefined;
  #isFenceAdopted = false;
  readonly #checks = new Mutex();
  #isRevoking = false;
  /** The deadline that the fence was last given, unless that had already passed. */
  #fencedAt = Infinity;
  readonly #writes = new Mutex();
  readonly #edits: LocalEdits;
  readonly #publications = new Mutex();
  readonly #devices: DeviceWatch;
  readonly #pin: StateFile;
  #isPinSaved: boolean;
  /** The standbys' tickets that the fence was last given, as JSON. */
  #delegated: string | undefined;

  constructor(parts: Parts, service: string, id: string, formerNames?: SetIdentity['formerNames']) {
    const { platform, pool } = parts;
    this.parts = parts;
    this.service = service;
    this.id = id;
    this.formerNames = formerNames;
    this.self = platform.members.self().aid;
    this.#pin = platform.state.file({ name: `pinned-${id}.json`, isCache: true });
    this.#isPinSaved = this.#pin.isInUse && this.#pin.readJson((json) => z.string().parse(json)).value === this.self;
    this.#devices = new DeviceWatch(parts, id);
    this.lease = new Lease(this.self, this.#isPinSaved, this.#devices.saved);
    this.#edits = new LocalEdits(parts, id);
    this.guard = new TakeoverGuard(parts, id);
    this.copy = new Copy(pool, folderNameOf(service, this), () => ({
      retention: retentionOf(parts, service, this),
      marked: keptSnapshots(this.record, platform.state.retention.cutoff(UNDO_KEPT_MS)),
    }));
  }

  /** The record from the local copy of the store, with this node's unpublished edits applied. */
  get entry(): Versioned {
    const entry = this.#edits.applyTo(this.#stored);
    this.lease.observe(entry, sinceBoot);
    return entry;
  }

  get #stored(): Versioned {
    const entry = this.parts.sets.local.get(this.service);
    if (entry?.value.id !== this.id) throw refused(`the volumes of ${this.service} were removed`);
    return entry;
  }

  /**
   * Whether this node has the only copy of the volumes of an app that is tied to it, and no other node may get a copy.
   */
  get isSoleWriter(): boolean {
    const { parts, service, record, lease } = this;
    const isOwnApp = isNodeSet(service) || isRemote(parts.platform.members.self());
    return isOwnApp && record.holder === this.self && record.standbys.length === 0 && lease.isPinned;
  }

  /**
   * The name of the workload that runs on these volumes here. Another node's set gets a placeholder name, so that it
   * cannot affect this node's replica of a global service.
   */
  get workload(): string {
    if (!isNodeSet(this.service)) return this.service;
    const isOwn = this.parts.sets.local.get(this.service)?.value.holder === this.self;
    return isOwn ? serviceOfSet(this.service) : `_${this.id}`;
  }

  get fence(): ServiceFence {
    const { workload, parts } = this;
    if (this.#fence?.workload !== workload)
      this.#fence = { workload, calls: fenceOf(parts.platform.machine, workload) };
    return this.#fence.calls;
  }

  /** Without a plan, as just after a boot, the service's mounts are unknown. */
  get mayHaveFilesBeside(): boolean {
    const { gates, plans } = this.parts;
    return plans.get(this.service)?.mountsFile !== false || gates.state(this.workload).gap?.isBesideFile === true;
  }

  /** Returns a file that the service's containers here have beside a mounted file, and that a move would leave behind. */
  async findFileBeside(): Promise<string | undefined> {
    return this.mayHaveFilesBeside ? this.parts.gates.findFileBeside(this.workload) : undefined;
  }

  /** Whether the service has saved files here that no snapshot has, so that snapshots cannot tell what it has lost. */
  async hasDataInContainers(): Promise<boolean> {
    // The kept containers come last, because a container may be renamed meanwhile.
    return (await this.hasFilesBeside()) || this.parts.gates.keptContainers(this.workload).length > 0;
  }

  /** Whether the service's containers here have saved files beside a mounted file. The search may begin the gap. */
  async hasFilesBeside(): Promise<boolean> {
    const file = await this.findFileBeside();
    return file !== undefined || this.parts.gates.state(this.workload).gap?.isBesideFile === true;
  }

  get hasSystemd(): boolean {
    return this.parts.platform.workloads.services.hasSystemd();
  }

  get record(): VolumeSet {
    return this.entry.value;
  }

  /**
   * The path of the data that the service would run on here: the holder's live subvolume, or a standby's newest
   * snapshot. Undefined if there is none.
   */
  get currentPath(): string | undefined {
    const { copy, self, record } = this;
    if (!copy.isLoaded) return undefined;
    if (record.holder === self) return copy.lives.includes(record.epoch) ? copy.livePath(record.epoch) : undefined;
    const newest = record.standbys.includes(self) ? newestOf(copy.snapshots) : undefined;
    return newest && copy.snapshotPath(newest.id);
  }

  /**
   * Reads these files, or all if none is given, and returns the damaged files. Do not call this on the `disk` queue.
   */
  findDamage(files: readonly string[]): Promise<readonly string[]> {
    return this.#checks.runExclusive(async () => {
      const isPrepared = await this.disk.runExclusive(async () => {
        const path = this.currentPath;
        if (path !== undefined) await this.copy.prepareCheck(path);
        return path !== undefined;
      });
      if (!isPrepared) return [];
      const { platform } = this.parts;
      const found = await this.copy.unreadable(files);
      const text = `${describeDamage(found)} in the copy of ${this.service}'s volumes on ${platform.members.self().name}`;
      if (found.length > 0 && this.damage.length === 0)
        platform.node.record({ code: 'VOLUME_DAMAGED', severity: 'warning', text });
      this.damage = found.slice(0, LIMITS.damagedFilesMax);
      return found;
    });
  }

  async recheckDamage(): Promise<void> {
    if (this.damage.length > 0) await this.findDamage(this.damage);
  }

  /** Reads the record with a quorum, and updates the lease from it. */
  async read(): Promise<Versioned> {
    const askedAt = sinceBoot();
    await this.parts.leases.read(this.service);
    const { entry } = this;
    this.lease.onRead(entry.value, askedAt);
    this.applyLease();
    return entry;
  }

  /** Changes the record for an update of the service. A sole writer saves the change locally, and needs no quorum. */
  async edit(change: (record: VolumeSet) => VolumeSet): Promise<void> {
    const isDone = await this.#writes.runExclusive(async () => {
      // Another node may replace an empty record, unless it is this node's own set.
      const mayBeReplaced = isEmpty(this.record) && !isNodeSet(this.service);
      if (!this.isSoleWriter || mayBeReplaced) return false;
      this.#edits.record(this.#stored.value, change(this.record));
      return true;
    });
    if (!isDone) await this.write(change);
  }

  /** Writes this node's edits to the store. It changes nothing else, so it may take effect late or twice. */
  publish(): Promise<void> {
    return this.#publications.runExclusive(async () => {
      if (this.#edits.lackedBy(this.#stored) === undefined) return;
      await this.read();
      const edits = this.#edits.lackedBy(this.#stored);
      if (edits === undefined) return;
      const { value, revision: before } = this.entry;
      const askedAt = sinceBoot();
      const revision = await this.swap(before, value);
      this.#edits.onPublished(edits, revision);
      this.lease.onWritten({ value, revision }, askedAt);
      await this.read();
    });
  }

  /** Changes the record with a compare-and-swap, as its holder. `change` may throw. */
  write(change: (record: VolumeSet) => VolumeSet): Promise<void> {
    return this.#writes.runExclusive(async () => {
      await this.publish();
      const { value, revision } = await this.read();
      if (value.holder !== this.self || this.lease.waitLeftMs(value, sinceBoot()) > 0)
        throw refused(`this node does not hold the volumes of ${this.service}`);
      // After a quorum repair its own quorum would let it begin an epoch, or hand over to a second writer.
      if (this.guard.supersededBy(value) !== undefined) throw refused(`the volumes of ${this.service} were taken over`);
      const followsTakeover = value.waitMs > 0;
      const changed = change(followsTakeover ? afterWait(value, this.succession) : value);
      const next = withValidList(value, { ...changed, waitMs: 0 });
      const askedAt = sinceBoot();
      if (termsOf(next) !== termsOf(value)) this.delegate(new Map());
      this.lease.beforeWrite(value, next, askedAt);
      this.applyLease();
      this.lease.onWritten({ value: next, revision: await this.swap(revision, next) }, askedAt);
      await this.read();
    });
  }

  /** Replaces the record if it is still at `revision`, and returns the new revision. Throws otherwise. */
  async swap(revision: number, value: VolumeSet): Promise<number> {
    const next = await swapRecord(this.parts, this.service, { revision, value });
    if (next === null) throw refused(`the volumes of ${this.service} were changed by another node`, 'Try again.');
    return next;
  }

  /**
   * Lets the fence renew the lease through these standbys. `tickets` must cover all standbys of the record, or be
   * empty.
   */
  delegate(tickets: ReadonlyMap<string, Ticket | undefined>): void {
    const reachable = [...tickets].flatMap(([node, ticket]) => {
      const [, host] = /^(\d+(?:\.\d+){3}):\d+$/.exec(memberOf(this.parts, node)?.address ?? '') ?? [];
      return ticket === undefined || host === undefined ? [] : [{ host, ...ticket }];
    });
    const all = reachable.length === tickets.size ? reachable : [];
    const text = JSON.stringify(all);
    if (text === this.#delegated || !this.hasSystemd) return;
    this.fence.setPromisers(
      all.map(({ host, port, seed }) => ({ host, port, tokens: tokensOf(seed) })),
      LIMITS.leaseMs,
    );
    this.#delegated = text;
  }

  async adoptFence(): Promise<void> {
    if (!this.#isFenceAdopted && this.hasSystemd) await this.fence.adopt(POOL);
    this.#isFenceAdopted = true;
  }

  /** Ends the fence, which kills the service, and closes the live folders. */
  async revoke(): Promise<void> {
    // During a shutdown, `applyLease` would otherwise keep extending the deadline.
    this.#isRevoking = true;
    await whileFoldersClosed(this, true, () => this.fence.revoke()).finally(() => {
      this.#isRevoking = false;
    });
    // Only now, because the syncs that wait would otherwise return.
    if (this.record.holder !== this.self) this.parts.gates.open(this.workload);
  }

  /**
   * Notes when the latest snapshot was first seen complete. The holder calls this in every round. A snapshot's own date
   * is from before it was taken, and so is no bound for a loss.
   */
  noteSnapshots(): void {
    const id = this.copy.snapshots.at(-1);
    if (id !== this.#lastSnapshot?.id) this.#lastSnapshot = { id, by: this.parts.platform.clock.now().wall };
  }

  /**
   * Returns a snapshot with the contents of a past epoch's subvolume, or undefined if one of the volumes is missing.
   * Call this on the `disk` queue, after `revoke`.
   */
  async snapshotOfPast(epoch: number, volumes: readonly string[]): Promise<string | undefined> {
    await this.copy.flatten(epoch);
    const { wall } = this.parts.platform.clock.now();
    return this.copy.snapshot({ epoch, wall, volumes, needed: this.copy.snapshots, label: undefined });
  }

  applyLease(): void {
    const { isPinned } = this.lease;
    const record = this.parts.sets.local.get(this.service)?.value;
    const awaited = record?.holder === this.self ? record.devices : undefined;
    this.#devices.renew(this.lease, this.hasSystemd ? this.fence : undefined, awaited);
    const deadline = this.#fenceDeadline();
    if (deadline !== undefined && this.hasSystemd) this.#setDeadline(deadline);
    this.#devices.save(this.lease.binding);
    if (isPinned === this.#isPinSaved) return;
    if (isPinned) this.#pin.writeJson(this.self);
    else this.#pin.remove();
    this.#isPinSaved = isPinned;
  }

  /**
   * Deletes the live subvolumes of past epochs, keeping their unreplicated changes as snapshots. `passedOn` names
   * snapshots that need no second copy. Returns the last snapshot that it has kept. Call this on the `disk` queue.
   */
  async retireLives(passedOn: readonly string[] = [], label: Label = 'unreplicated'): Promise<string | undefined> {
    const { platform } = this.parts;
    const { epoch, base, waitMs, forks = [] } = this.record;
    const continued = [base, ...forks.map((fork) => fork.base), ...passedOn];
    let lastKept: string | undefined;
    for (const past of this.copy.lives.filter((each) => each < epoch)) {
      // The successor may still fetch these changes.
      if (waitMs > 0 && past === epoch - 1) continue;
      await this.revoke();
      await this.#correctLoss(past);
      await this.#reportDivergence(past);
      const kept = await this.copy.retire(past, continued, platform.clock.now().wall, label);
      const text = `the unreplicated changes to the volumes of ${this.service} are kept on ${platform.members.self().name} as snapshot ${kept ?? ''}`;
      if (kept !== undefined && label === 'unreplicated')
        platform.node.record({ code: 'VOLUME_CHANGES_KEPT', severity: 'warning', text });
      lastKept = kept ?? lastKept;
    }
    return lastKept;
  }

  /** The snapshots of the record that this node does not delete by itself for their space. */
  keptOnFullDisk(): readonly (string | null | undefined)[] {
    const { holder, epoch, base, marks, requestedSnapshots = [], keptUpdate, dataPoints } = this.record;
    // Otherwise a member could erase the data from before its changes by filling the disk.
    const cutoff = this.parts.platform.state.retention.cutoff(LIMITS.recentUndoMs);
    const firstPoint = dataPoints?.find(({ at }) => at >= cutoff);
    const awaitsLive = holder === this.self && !this.copy.lives.includes(epoch);
    const forUndo = [marks?.at(-1)?.snapshot, keptUpdate?.snapshot, firstPoint?.snapshot];
    return [...forUndo, ...requestedSnapshots, awaitsLive ? base : null];
  }

  /** Ends the lease and deletes the local state, after the record has been removed. */
  forget(): void {
    if (this.hasSystemd) this.fence.setDeadline(0);
    this.#devices.forget(this.hasSystemd ? this.fence : undefined);
    if (this.#isPinSaved) this.#pin.remove();
    this.#edits.forget();
    this.guard.forget();
  }

  /**
   * Reduces the loss that the record states for a past epoch to what was really lost. The successor had to assume that
   * the service wrote until its lease ended.
   */
  async #correctLoss(epoch: number): Promise<void> {
    const { parts, copy, service } = this;
    const stated = lossOfEpoch(this.record, this.self, epoch);
    if (stated === undefined || (await this.hasDataInContainers())) return;
    const earlier = copy.snapshots;
    const last = await this.snapshotOfPast(epoch, []);
    if (last === undefined) return;
    // It is unknown when the changes after the last snapshot ended. `retire` keeps them.
    if (!earlier.includes(last)) return copy.drop([last]);
    const endedBy = this.#lastSnapshot?.id === last ? this.#lastSnapshot.by : Infinity;
    const isShorter = endedBy > stated.since && endedBy < stated.since + stated.maxMs;
    if (last !== stated.snapshot && !isShorter) return;
    const { value, revision } = await this.read();
    const corrected = withCorrection(value, stated, last === stated.snapshot ? 0 : endedBy - stated.since);
    const written = await swapRecord(parts, service, { revision, value: corrected }).catch((error: unknown) => {
      // If the leader refuses the correction, the stated loss stays.
      if (!isFault(error, ERROR_CODE.volumeChangeRefused)) throw error;
    });
    if (written === null) await this.#correctLoss(epoch);
  }

  /**
   * Records the changes of a past epoch that the successor lacks. Must succeed before that epoch's subvolume is
   * retired, which ends the retries.
   */
  async #reportDivergence(epoch: number): Promise<void> {
    const { snapshots } = this.copy;
    const inSnapshots = divergenceOf(this.record, this.self, epoch, snapshots);
    if (inSnapshots === undefined) return;
    const mayLackFilesBeside = await this.hasDataInContainers();
    const isComplete = !mayLackFilesBeside && (await this.copy.wasWritten(epoch)) === false;
    const loss = isComplete ? inSnapshots : withLastWindow(inSnapshots, this.parts.platform.clock.now().wall);
    const { value, revision } = await this.read();
    await this.swap(revision, withDivergence(value, { ...loss, ...(mayLackFilesBeside && { mayLackFilesBeside }) }));
  }

  #fenceDeadline(): number | undefined {
    const { deadline } = this.lease;
    const record = this.parts.sets.local.get(this.service)?.value;
    if (record !== undefined && this.guard.supersededBy(record) !== undefined) return 0;
    if (deadline === undefined) return undefined;
    if (this.isClosed || this.#isRevoking) return 0;
    // A fence that is stopping has no service left. It only holds up the shutdown, until the holder closes it.
    return this.fence.isStopping ? sinceBoot() + LIMITS.leaseMs : deadline;
  }

  /**
   * Sets the fence's deadline, and records an event if the previous deadline has passed. The service's own log shows
   * only a gap, so the timeline gives the reason.
   */
  #setDeadline(deadline: number): void {
    const { parts, service } = this;
    const now = sinceBoot();
    const earlier = this.#fencedAt;
    this.fence.setDeadline(deadline);
    if (now >= earlier && deadline > 0 && now < this.fence.renewedUntil) {
      this.#fencedAt = deadline;
      return;
    }
    this.#fencedAt = deadline > now ? deadline : Infinity;
    if (now < earlier || parts.plans.get(service)?.use !== 'running') return;
    const text = `service ${service} was paused on ${nameOf(parts, this.self)}, which could not confirm in time that it still holds the volumes`;
    parts.platform.node.record({ code: 'VOLUME_LEASE_ENDED', severity: 'warning', text });
  }
}
