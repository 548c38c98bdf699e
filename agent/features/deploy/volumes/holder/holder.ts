/**
 * The holder's side of a service's volumes, for one epoch. It follows the plan, and stops the service for a move, a
 * restore or an import.
 */
import type { AttachedVolumes } from '#agent/platform/workloads/workloads.ts';
import { sinceBoot } from '#agent/platform/workloads/fence.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { isLiveLost, openLive, pathOf, prepare } from '../sets/contents.ts';
import type { HeldFolder, Update, VolumeLayout, VolumePlan } from '../public/interfaces.ts';
import { isBoundToDevices } from '../lease/device-lease.ts';
import { DeviceTerms, withTerms } from './device-terms.ts';
import { classOf } from '#agent/platform/peers/node-class.ts';
import { refused, unavailable } from '../public/errors.ts';
import { fetchSnapshot } from '../replication/fetch.ts';
import { packFolder } from '../storage/folders.ts';
import { acceptsLoss, completeStandbysOf, withCompleteStandbys } from '../lease/completeness.ts';
import { isNodeSet } from '../public/node-sets.ts';
import { GroupUpdates } from './group-updates.ts';
import { HeldSyncs } from './held-syncs.ts';
import { awaitingReboot, handedOver, needsNoLease } from '../lease/lease.ts';
import type { Gap } from '#agent/platform/workloads/sync-gate/calls.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import type { LocalSet } from '../sets/local-set.ts';
import { canReplicate, isLeftOver, isOnline, nameOf, whileFoldersClosed } from '../sets/parts.ts';
import { POOL } from '../disk/calls.ts';
import {
  displacedSnapshot,
  trialOf,
  type VolumeSet,
  volumesOfKind,
  withBrokenHolders,
  withFork,
  type Mark,
  withoutTrial,
  withoutUpdate,
  withRequestedSnapshot,
} from '../public/records.ts';
import { parseSnapshot } from '../public/snapshot-id.ts';
import { postponementOfMove } from './postponed-move.ts';
import type { Postponement } from '#agent/features/cluster/holds/public/schemas.ts';
import { withBegunUpdate, withFailedUpdate, withKeptUpdate } from './update-records.ts';
import { LeaseRenewal } from './renewal.ts';
import { Replicator } from '../replication/replicator.ts';
import { hasVotersForFailover } from '../sets/placement.ts';
import { pastUndoneTakeover } from '../lease/split-brain.ts';
import { assert } from '#core/errors/assert.ts';
import { type HolderFacts, nextHolderStep } from './holder-step.ts';
import { copiesWanted } from '../public/copies.ts';
import { type GatingFacts, mainSiteSize, mayHaveCompleteStandby } from '../public/gating.ts';
import { Wait } from '../public/wait.ts';

export const canMove = (record: VolumeSet): boolean => volumesOfKind(record, 'local').length === 0;
const isReplicated = (record: VolumeSet): boolean => volumesOfKind(record, 'replicated').length > 0;

/** The activity of a holder whose service has been stopped, or whose node shuts down. */
const STOPPING = 'stopping';

interface StopOptions {
  readonly keepsFence?: boolean;
  readonly keepsContainers?: boolean;
  /** True if the live folders stay open, because the data stays as it is. */
  readonly keepsFolders?: boolean;
}

export class Holder {
  readonly epoch: number;
  readonly replicator: Replicator;
  readonly renewal: LeaseRenewal;
  readonly deviceTerms: DeviceTerms;
  readonly syncs: HeldSyncs;
  /** A move, restore or import in progress. */
  activity: string | null = null;
  /** Why the last round failed. */
  failure: { readonly text: string; readonly next: string | undefined } | undefined;
  readonly #set: LocalSet;
  readonly #groups: GroupUpdates;
  /** Resolves when the latest activity has ended, whether or not it has failed. */
  #activityEnded: Promise<unknown> = Promise.resolve();
  #target: string | undefined;
  #isStopped = false;
  #mayHaveFence = true;
  #isSyncedSinceStop = false;
  #moveFailedAt = -Infinity;
  /** True once this agent has opened the volumes on a working disk, so that the wait for its reboot can end. */
  #isReady = false;
  /** True once this agent has begun to record its node's reboot. */
  #isRebooting = false;
  readonly #createdAt = sinceBoot();
  readonly #predecessor: string | undefined;

  constructor(set: LocalSet) {
    this.#set = set;
    this.epoch = set.record.epoch;
    // A move puts the former holder first among the standbys.
    this.#predecessor = set.record.standbys[0];
    this.deviceTerms = new DeviceTerms(set);
    this.replicator = new Replicator(set, this.epoch, (node) => this.renewal.ask(node));
    this.renewal = new LeaseRenewal(set, this.replicator, (record) => this.#wanted(record));
    this.syncs = new HeldSyncs(set, this.replicator, {
      isListWanted: () => this.#isListWanted(this.#wantedWithoutList(set.record)),
      needsFilter: () => mayHaveCompleteStandby(this.#gating),
      updateRecord: () => this.renewal.step(),
    });
    this.#groups = new GroupUpdates(set, {
      replicator: this.replicator,
      flattenWithin: async (volumes) => {
        if (await set.disk.runExclusive(() => this.#hasNested(volumes)))
          await this.#whileStopped(() => this.snapshotOfStopped());
      },
    });
  }

  /** Whether this agent has only just learned that this node holds the volumes in this epoch. */
  get isNew(): boolean {
    return sinceBoot() - this.#createdAt < LIMITS.returnDelayMs;
  }

  /** The node that held the volumes before, for as long as this holder is new. */
  get arrivedFrom(): string | undefined {
    return this.isNew ? this.#predecessor : undefined;
  }

  /** Whether this node has the newest data and a lease, so that its own programs may write to the volumes. */
  get mayWrite(): boolean {
    return this.#leaseObstacle() === null && this.replicator.standbyAhead() === undefined;
  }

  async reviewStandbys(): Promise<void> {
    if (this.#isGated) await this.syncs.review();
  }

  /**
   * Stops depending on a node that shuts down. Resolves once the record needs neither its promises nor its vote, and
   * throws if the record cannot be written.
   */
  async doWithout(node: string): Promise<void> {
    if (this.#set.record.standbys.length === 0) return;
    if (this.#set.record.standbys.includes(node)) this.syncs.standbys.drop(node);
    await this.renewal.step();
    this.syncs.applyGate();
  }

  /** The gap of a service that could otherwise get complete standbys. */
  get gapBeforeFailover(): Gap | undefined {
    const { parts, workload } = this.#set;
    return this.#isGated && mayHaveCompleteStandby(this.#gating) ? parts.gates.state(workload).gap : undefined;
  }

  get #gating(): GatingFacts {
    const { parts, service, record } = this.#set;
    const members = mainSiteSize(parts.platform.members.list());
    return {
      ...(parts.plans.get(service) ?? record.policy),
      members,
      hasLocalVolume: !canMove(record),
    };
  }

  get #isGated(): boolean {
    const { record, service } = this.#set;
    return isReplicated(record) && !isNodeSet(service);
  }

  async replicate(): Promise<void> {
    const { record, disk, parts, service } = this.#set;
    if (!isReplicated(record) || record.waitMs > 0) return;
    try {
      await disk.runExclusive(async () => {
        if (this.#set.record.epoch !== this.epoch) return;
        await openLive(this.#set);
        this.#isReady ||= !parts.pool.isDiskFull;
        const isIdle = !this.#mayHaveFence && parts.plans.get(service)?.use !== 'running' && record.standbys.length > 0;
        // Unlike a round's snapshot, this one syncs, and does not wait for the write budget of an SD card.
        if (isIdle && !this.#isSyncedSinceStop) await this.snapshotOfStopped();
        this.#isSyncedSinceStop = isIdle;
        const current = await this.replicator.round();
        this.#set.finalSnapshot = isIdle ? current : undefined;
        this.#requireNewest();
        // After the transfer, so that the standby that takes over has all that could be written.
        if (parts.pool.isDiskFull) throw unavailable('the disk that holds volumes is full', 'Free space on it.');
      });
      this.replicator.brokenSince = undefined;
      this.failure = undefined;
    } catch (error) {
      this.failure = { text: messageOf(error), next: isFault(error) ? error.next : undefined };
      const isDiskFailure = isFault(error, ERROR_CODE.volumeDataUnavailable) || parts.pool.isDiskFull;
      if (isDiskFailure) this.replicator.brokenSince ??= sinceBoot();
      throw error;
    }
  }

  /**
   * Performs the holder's next step, such as moving the volumes off a node that drains, shuts down or may no longer run
   * the service.
   */
  async follow(): Promise<void> {
    const step = nextHolderStep(this.#observe());
    switch (step.kind) {
      case 'none':
        return;
      case 'skip-epochs':
        return this.#passUndoneTakeover();
      case 'hand-over':
        // The next round repeats a move that was postponed.
        await this.handOver(step.to).catch((error: unknown) => {
          this.#moveFailedAt = sinceBoot();
          throw error;
        });
        return;
      case 'shut-down':
        return this.#shutDown(step.to);
      case 'close-fence':
        this.#mayHaveFence = await this.#set.fence.isActive();
        if (this.#observe().hasIdleFence) await this.#closeFence();
    }
  }

  #observe(): HolderFacts {
    const { parts, service, record, fence, self } = this.#set;
    const plan = parts.plans.get(service);
    const { use, candidates = [], awaitingDevice = [] } = plan ?? {};
    const canTakeOver = (node: string): boolean =>
      candidates.includes(node) &&
      !awaitingDevice.includes(node) &&
      canReplicate(parts, node) &&
      !parts.departures.isLeaving(node);
    // A failed file system can be mounted again only when no service uses it.
    const isUnused = use === 'stopped' || isLeftOver(plan) || parts.pool.hasFailed;
    return {
      self,
      standbys: canMove(record) && record.policy?.isManual !== true ? record.standbys.filter(canTakeOver) : [],
      layout: this.#layout(),
      isBusy: this.activity !== null || record.waitMs > 0,
      isShuttingDown: fence.isStopping,
      refusesWork: !parts.platform.settings.tasks,
      hasMoveJustFailed: sinceBoot() - this.#moveFailedAt < LIMITS.retryMs,
      isNew: this.isNew,
      isChosen: record.chosenHolder === self,
      hasUndoneTakeover: this.replicator.hasUndoneTakeover,
      hasIdleFence: isUnused && this.#mayHaveFence && isReplicated(record),
    };
  }

  #closeFence(): Promise<void> {
    return this.#exclusive(STOPPING, () => this.#whileStopped(() => Promise.resolve(), { keepsFolders: true }));
  }

  async folderOf(name: string): Promise<string> {
    const kind = this.#set.record.volumes[name];
    if (kind === undefined) throw refused(`${this.#set.service} has no volume ${name}`);
    if (kind === 'replicated') await this.#set.disk.runExclusive(() => openLive(this.#set));
    return pathOf(this.#set, name, kind);
  }

  async attach(volumes: VolumePlan['volumes']): Promise<AttachedVolumes | Wait> {
    // A start may follow a stop at once, while the holder still ends the fence.
    if (this.activity === STOPPING && !this.#set.fence.isStopping) await this.#activityEnded;
    const { lease, entry } = this.#set;
    const needsWrite = !lease.hasWritten(entry.revision) || entry.value.rebootSnapshot !== undefined;
    if (needsWrite && !lease.isPinned && lease.binding === undefined) await this.renewal.step().catch(() => undefined); // reported below
    return (
      this.#obstacle() ??
      this.#set.disk.runExclusive(async () => {
        const paths = this.#obstacle() ?? (await prepare(this.#set, volumes));
        if (paths instanceof Wait) return paths;
        if (!isReplicated(this.#set.record)) return { paths };
        this.#requireNewest();
        const isResumed = this.replicator.isResumed && canMove(this.#set.record);
        if (isResumed && !this.replicator.hasCompared && sinceBoot() - this.#createdAt < LIMITS.compareMs)
          return new Wait('standby', 'comparing its volumes with their copies');
        this.#set.applyLease();
        this.#mayHaveFence = true;
        this.#isSyncedSinceStop = false;
        this.#set.finalSnapshot = undefined;
        if (this.#isGated) await this.syncs.attach();
        await this.#set.fence.start(POOL);
        return this.#obstacle() ?? { paths, fence: this.#set.fence.unit };
      })
    );
  }

  async detach(): Promise<Wait | undefined> {
    if (!this.#mayHaveFence || !isReplicated(this.#set.record)) return undefined;
    if (this.activity !== null) return new Wait('busy', `its former volumes are busy: ${this.activity}`);
    this.#mayHaveFence = await this.#set.fence.isActive();
    if (this.#mayHaveFence) await this.#closeFence();
    return undefined;
  }

  /**
   * Moves the volumes to the node `to`. The service keeps running until that node has nearly everything, and starts
   * here again if the move fails. Returns null once the volumes have moved, or else the hold that keeps them here. A
   * shutdown of the node waits for no hold. `isChosen` is true if the owner asks for the move. The owner may also
   * choose this node, which then only becomes the app's home.
   */
  async handOver(to: string, isChosen = false): Promise<Postponement | null> {
    const { parts, service, disk, fence } = this.#set;
    if (to === this.#set.self) {
      // A move that is under way would undo the choice.
      await this.#exclusive('choosing their node', () =>
        this.#set.write((record) => ({ ...record, chosenHolder: to })),
      );
      return null;
    }
    const name = nameOf(parts, to);
    const checkHolds = async (): Promise<Postponement | null> =>
      fence.isStopping ? null : postponementOfMove(this.#set);
    const requireMovable = (): void => {
      if (!canMove(this.#set.record)) throw refused(`${service} has a local volume, and cannot move`);
    };
    requireMovable();
    await this.#requireNoFilesBeside();
    const beforeCopy = await checkHolds();
    if (beforeCopy !== null) return beforeCopy;
    return this.#exclusive(`moving to ${name}`, async () => {
      requireMovable();
      this.#target = to;
      if (!this.#set.record.standbys.includes(to)) await this.#set.write((record) => this.#wanted(record));
      // The second pass sends what was written during a long first one.
      for (let pass = 0; pass < 2 && !this.#set.fence.isStopping; pass += 1) {
        await disk.runExclusive(() => this.#snapshot()).then(() => this.replicator.flushPatiently(to));
        if (pass === 0) await this.#verifyCopyOn(to);
      }
      const afterCopy = await checkHolds();
      if (afterCopy !== null) return afterCopy;
      const move = async (): Promise<void> => {
        await this.#requireNoFilesBeside();
        const base = await this.snapshotOfStopped();
        await this.replicator.flush(to);
        await this.#set.write(({ chosenHolder: _earlier, ...record }) => ({
          ...handedOver(record, to, base),
          ...(isChosen && { chosenHolder: to }),
        }));
      };
      await this.#whileStopped(move, { keepsFence: fence.isStopping, keepsContainers: this.#set.mayHaveFilesBeside });
      parts.platform.node.record({
        code: 'VOLUME_MOVED',
        severity: 'info',
        text: `the volumes of ${service} moved to ${name}`,
      });
      return null;
    }).finally(() => {
      this.#target = undefined;
    });
  }

  async #requireNoFilesBeside(): Promise<void> {
    const { service } = this.#set;
    const file = await this.#set.findFileBeside();
    if (file === undefined) return;
    throw refused(
      `${service} has saved files beside a mounted file that could not be copied into its volume, such as ${file}, and a move would leave them behind`,
      advise`Mount a folder that contains ${file}. ${inTerminal('If you do not need that file, delete it with `robonet app exec`.')} After a crash, start the app once, and try again.`,
    );
  }

  /**
   * Restores a snapshot, and sets the present contents aside. Returns the snapshot that undoes the restore, or null if
   * the present contents were lost.
   */
  restore(snapshot: string): Promise<string | null> {
    return this.#exclusive('restoring a snapshot', async () => {
      await fetchSnapshot(this.#set, snapshot);
      return this.#whileStopped(async () => {
        const undo = isLiveLost(this.#set) ? null : await this.snapshotOfStopped('undo');
        await this.#set.write((record) => handedOver(withoutUpdate(record), this.#set.self, snapshot));
        const setAside = await this.#set.retireLives();
        return undo === null ? null : (setAside ?? undo);
      });
    }).finally(this.replicator.hold(snapshot));
  }

  /** Takes the snapshot that precedes an update, and records the update; see `Volumes.beginUpdate`. */
  async beginUpdate(update: Update): Promise<void> {
    const { from, to, scope, restore, restoredGroup } = update;
    const set = this.#set;
    const begin = async (snapshot: string): Promise<void> => {
      const mark = { snapshot, from, to, ...scope };
      // A standby accepts the snapshot only in this epoch. A standby that misses it shows as lagging.
      if (restore !== undefined)
        await Promise.allSettled(set.record.standbys.map((node) => this.replicator.flush(node)));
      // A standby that takes over during the trial of a group undoes it from this snapshot.
      else if (scope?.group !== undefined)
        await Promise.allSettled(completeStandbysOf(set.record).map((node) => this.replicator.flush(node)));
      await set.edit((record) =>
        withBegunUpdate(restore === undefined ? record : handedOver(record, set.self, restore), mark, update),
      );
      if (restore === undefined) this.replicator.sendAll();
      else await set.retireLives(update.setsAside === true ? [] : [mark.snapshot]);
    };
    if (update.isTrial) await set.parts.folders?.watch(set.id);
    const beginStopped = (): Promise<void> => this.#whileStopped(async () => begin(await this.snapshotOfStopped()));
    if (restore === undefined) {
      const hasBegun = await set.disk.runExclusive(async () => {
        if (await this.#hasNested(scope?.group?.volumes)) return false;
        await begin(await this.#snapshot());
        return true;
      });
      // The containers that the update leaves alone still run, and may write.
      if (!hasBegun) await this.#exclusive('turning subvolumes into folders', beginStopped);
      return;
    }
    return this.#exclusive('restoring a snapshot', async () => {
      if (restoredGroup !== undefined) return this.#groups.beginOn(restore, restoredGroup, update);
      await fetchSnapshot(set, restore);
      await beginStopped();
    }).finally(this.replicator.hold(restore));
  }

  /** Makes the data of a version on trial permanent; see `Volumes.commitUpdate`. */
  commitUpdate(version: string): Promise<void> {
    return this.#set.edit((record) => {
      const { to = version } = trialOf(record) ?? {};
      const isUndone = to !== version || (record.trial !== undefined && record.trial.epoch !== record.epoch);
      if (isUndone) throw refused(`the volumes of ${this.#set.service} are from before this update`);
      return { ...withoutUpdate(record), version };
    });
  }

  /** Returns volumes that are on trial to their snapshot from before the update; see `Volumes.undoUpdate`. */
  async undoUpdate(): Promise<void> {
    const set = this.#set;
    if (trialOf(set.record) === undefined) return;
    // After a restart, the local copy of the store may show a trial that has been committed.
    if (!set.isSoleWriter && trialOf((await set.read()).value) === undefined) return;
    if (set.record.groupTrial !== undefined) return this.#exclusive('undoing an update', () => this.#groups.undo());
    const undo = (record: VolumeSet): VolumeSet => {
      const { trial, epoch } = record;
      // A node that took over has received nothing from the trial.
      if (trial?.epoch !== epoch) return withoutTrial(record);
      return withFork(handedOver(withoutTrial(record), set.self, trial.snapshot));
    };
    await this.#exclusive('undoing an update', () =>
      this.#whileStopped(async () => {
        await set.copy.load();
        await set.edit(undo);
        await set.retireLives([], 'undo');
      }),
    );
  }

  /** Ends the undo of an update's data; see `Volumes.keepUpdate`. */
  keepUpdate(deployment: string, isCommitted: boolean): Promise<void> {
    return this.#set.edit((record) => {
      // The trial may have ended meanwhile, and a node that took over has received nothing from it.
      const trial = record.trial?.epoch === record.epoch ? record.trial : record.groupTrial;
      const mark = isCommitted ? record.marks?.at(-1) : trial;
      return mark === undefined ? record : withKeptUpdate(record, mark, deployment);
    });
  }

  /** See `Volumes.reopenUpdate`. */
  reopenUpdate(mark: Mark, deployment: string): Promise<void> {
    return this.#set.edit((record) => withFailedUpdate(withKeptUpdate(record, mark, deployment), true));
  }

  /** Stops the version of a kept update; see `Volumes.failUpdate`. */
  failUpdate(hasReachedOthers = false): Promise<void> {
    const activity = 'stopping a failed update';
    const changed = this.#set.record.keptUpdate?.changed;
    if (changed !== undefined) return this.#exclusive(activity, () => this.#groups.fail(changed, hasReachedOthers));
    return this.whileStopped(activity, async () => {
      const present = await this.snapshotOfStopped();
      await this.#set.edit((record) => withFailedUpdate(record, present !== record.keptUpdate?.snapshot));
    });
  }

  /** Runs `work` on the disk queue, while the service cannot run. */
  whileStopped<Result>(activity: string, work: () => Promise<Result>): Promise<Result> {
    return this.#exclusive(activity, () => this.#whileStopped(work));
  }

  /** Streams a volume as a tar archive. A replicated volume is read from a new snapshot. */
  async *pack(name: string): AsyncGenerator<Uint8Array> {
    if (this.#set.record.volumes[name] !== 'local') {
      yield* this.packSnapshot(name, await this.checkpoint());
      return;
    }
    const { pool } = this.#set.parts;
    const release = pool.beginRead();
    try {
      yield* packFolder(pool.disk, pathOf(this.#set, name, 'local'));
    } finally {
      release();
    }
  }

  /**
   * Returns a snapshot of the present contents, which is protected from thinning for a while. Reading it includes
   * nested subvolumes.
   */
  checkpoint(): Promise<string> {
    return this.#set.disk.runExclusive(() => this.#checkpoint(false));
  }

  /** Makes every write until now durable on this node. Returns a snapshot that has them. */
  sync(): Promise<string> {
    return this.#set.disk.runExclusive(() => this.#snapshot());
  }

  /** Takes a snapshot that a person has asked for. Returns it with the earlier such snapshot that it has displaced. */
  async takeRequestedSnapshot(): Promise<{ snapshot: string; displaced: string | null }> {
    const set = this.#set;
    const snapshot = await set.disk.runExclusive(() => {
      // What a version on trial writes may be undone, so no snapshot may keep it.
      if (set.record.trial?.epoch === this.epoch || set.record.groupTrial !== undefined)
        throw refused(`${set.service} is being updated`, 'Take the snapshot when the update has ended.');
      return this.#checkpoint(true);
    });
    this.replicator.sendAll();
    const displaced = displacedSnapshot(set.record, parseSnapshot(snapshot).at) ?? null;
    await set.edit((record) => withRequestedSnapshot(record, snapshot));
    return { snapshot, displaced };
  }

  /** With `isAlwaysNew`, unchanged contents get a new snapshot too. Call this on the disk queue. */
  async #checkpoint(isAlwaysNew: boolean): Promise<string> {
    const nested = this.#set.record.trial?.epoch === this.epoch ? [] : await this.#findNested();
    // No comparison shows a change within a nested subvolume.
    const snapshot = await this.#snapshot(isAlwaysNew || nested.length > 0);
    if (nested.length > 0) await this.#set.copy.makeWhole(this.epoch, snapshot, nested);
    this.replicator.hold(snapshot)();
    await this.#groups.onCheckpoint(snapshot);
    return snapshot;
  }

  /**
   * Takes a snapshot that, unlike other snapshots, has the contents of nested subvolumes. Call this on the disk queue,
   * while the service cannot run.
   */
  async snapshotOfStopped(label?: 'undo'): Promise<string> {
    await this.#openLive();
    await this.#set.copy.flatten(this.epoch, (work) => whileFoldersClosed(this.#set, false, work));
    return this.replicator.snapshot(label);
  }

  holdFolder(name: string, snapshot: string | undefined): HeldFolder {
    const { record, copy, service } = this.#set;
    const kind = record.volumes[name];
    if (kind === 'local' && snapshot === undefined)
      return { path: pathOf(this.#set, name, kind), release: this.#set.parts.pool.beginRead() };
    const source = snapshot && this.#groups.sourceOf(name, snapshot);
    if (kind !== 'replicated' || snapshot === undefined || source === undefined || !copy.snapshots.includes(source))
      throw refused(`the holder of ${service} has no such volume or snapshot`, 'Try again.');
    return this.#holdVolume(name, snapshot);
  }

  /** The snapshot is held even if this volume is read from another one, because its reader needs the other volumes next. */
  #holdVolume(name: string, snapshot: string): Required<HeldFolder> {
    const source = this.#groups.sourceOf(name, snapshot);
    const releases = [snapshot, source].map((id) => this.replicator.hold(id));
    const release = (): void => {
      for (const each of releases) each();
    };
    return { path: `${this.#set.copy.readPath(source)}/${name}`, release };
  }

  async *packSnapshot(name: string, snapshot: string, path?: string): AsyncGenerator<Uint8Array> {
    const held = this.#holdVolume(name, snapshot);
    try {
      yield* packFolder(this.#set.parts.pool.disk, held.path, path);
    } finally {
      held.release();
    }
  }

  /**
   * Marks the record as paused when the agent shuts down cleanly. The service keeps running under the longer lease, and
   * no standby takes over by itself, so its syncs need not wait for the next agent.
   */
  async pause(): Promise<void> {
    const { record } = this.#set;
    if (needsNoLease(record) || !this.#mayPause || record.rebootSnapshot !== undefined) return;
    await this.#set.write((record) => ({ ...withCompleteStandbys(record, []), isPaused: true }));
    this.syncs.applyGate();
  }

  #obstacle(): Wait | null {
    const { record } = this.#set;
    if (this.#isStopped || record.epoch !== this.epoch)
      return new Wait('busy', `its volumes are busy: ${this.activity ?? 'moving'}`);
    if (this.#set.fence.isStopping) return new Wait('shutdown', 'this node is shutting down');
    return this.#leaseObstacle();
  }

  #leaseObstacle(): Wait | null {
    const { guard, parts, lease, record } = this.#set;
    const successor = guard.supersededBy(record);
    if (successor !== undefined)
      return new Wait('holder', `its volumes were taken over, according to ${nameOf(parts, successor)}`);
    const [awaited] = guard.awaited({ ...record, isPinned: record.isPinned || lease.isPinned }, lease.isCurrent);
    if (awaited !== undefined)
      return new Wait('standby', `waiting for ${nameOf(parts, awaited)} to confirm that it has not taken over`);
    if (lease.mayStart(record, sinceBoot())) return null;
    if (record.waitMs > 0) return new Wait('lease', "waiting until the lease of its volumes' former holder has ended");
    if (record.rebootSnapshot !== undefined && !this.#isReady)
      return new Wait('busy', 'opening its volumes after the reboot');
    const [unaware] = record.unawareHolders ?? [];
    if (unaware !== undefined && lease.lacksDevices) {
      const name = nameOf(parts, unaware);
      return new Wait('holder', `it needs all of its devices until ${name} returns or is forgotten`);
    }
    return isBoundToDevices(record) && !lease.lacksDevices
      ? new Wait('lease', 'waiting until no other node can still be running it with its devices')
      : new Wait('quorum', 'waiting for a quorum to confirm that this node holds its volumes');
  }

  /** Devices renew the lease without the agent. A longer lease would only delay their move after a shutdown. */
  get #mayPause(): boolean {
    return !this.#followsDevices();
  }

  #followsDevices(): boolean {
    const { devices = [] } = this.#set.parts.plans.get(this.#set.service) ?? {};
    return devices.length > 0;
  }

  async #passUndoneTakeover(): Promise<void> {
    const set = this.#set;
    // The service must not stop unless the record can be written.
    const { value } = await set.read();
    if (value.epoch !== this.epoch || value.trial !== undefined) return;
    await this.#exclusive('undoing a takeover', () =>
      this.#whileStopped(async () => {
        const base = await this.snapshotOfStopped();
        await set.write((record) => pastUndoneTakeover(record, base));
      }),
    );
  }

  #layout(): VolumeLayout | undefined {
    const plan = this.#set.parts.plans.get(this.#set.service);
    return plan?.epoch === this.epoch ? plan.layout : undefined;
  }

  /**
   * Hands the volumes over, or sends their last changes, when the node shuts down. The fence delays the shutdown until
   * it is closed.
   */
  async #shutDown(to: string | undefined): Promise<void> {
    try {
      if (to === undefined) return await this.#sendLastChanges();
      if ((await this.#set.findFileBeside()) !== undefined) return;
      if (await this.#waitsForReboot()) return await this.#awaitReboot();
      await this.handOver(to);
      // The new holder may need this node's vote to confirm its epoch and to be assigned the service.
      const { parts, record } = this.#set;
      if (!hasVotersForFailover(parts, record)) await parts.platform.clock.sleep(LIMITS.roundMs + LIMITS.responseMsMax);
    } finally {
      await this.#closeFence();
    }
  }

  /** No standby may take over by itself from a holder with devices, so such volumes move now if they can. */
  async #waitsForReboot(): Promise<boolean> {
    const { plans, platform } = this.#set.parts;
    if (plans.get(this.#set.service)?.waitsForReboot !== true) return false;
    if (this.renewal.hasDiskFailed || this.#followsDevices()) return false;
    return platform.workloads.services.isSystemRebooting();
  }

  /** Keeps the volumes through a reboot, and lets a standby with every change take over if this node stays away. */
  async #awaitReboot(): Promise<void> {
    const set = this.#set;
    const { parts, self } = set;
    const send = async (): Promise<void> => {
      const snapshot = await this.snapshotOfStopped();
      const reachable = set.record.standbys.filter((node) => isOnline(parts, node));
      await Promise.allSettled(reachable.map((node) => this.replicator.flush(node)));
      const hasSuccessor = reachable.some((node) => this.replicator.has(node, snapshot));
      // Otherwise nobody could take over, and a pinned record lets the service start without a quorum.
      if (!hasSuccessor || !hasVotersForFailover(parts, { holder: self, standbys: [] })) return;
      this.#isRebooting = true;
      await set.write((record) => awaitingReboot(record, snapshot));
    };
    await this.#exclusive(STOPPING, () => this.#whileStopped(send, { keepsFence: true }));
  }

  /**
   * Sends every change to the standbys at a shutdown, for volumes that stay with their devices, in case the owner moves
   * the devices next.
   */
  async #sendLastChanges(): Promise<void> {
    const { parts, record } = this.#set;
    const reachable = record.standbys.filter((node) => isOnline(parts, node));
    if (!this.#followsDevices() || reachable.length === 0) return;
    const send = async (): Promise<void> => {
      await this.snapshotOfStopped();
      await Promise.allSettled(reachable.map((node) => this.replicator.flush(node)));
    };
    await this.#exclusive(STOPPING, () => this.#whileStopped(send, { keepsFence: true }));
  }

  #wanted(stored: VolumeSet): VolumeSet {
    const { rebootSnapshot, ...record } = stored;
    // If the disk is missing after the reboot, a standby can still take over.
    if (rebootSnapshot !== undefined && (this.#isRebooting || !this.#isReady)) return stored;
    const { brokenHolder } = this.#set;
    const replaced = brokenHolder?.epoch === this.epoch ? brokenHolder.node : undefined;
    const next = this.#wantedWithoutList(withBrokenHolders(record, replaced));
    const complete = this.#isListWanted(next) ? this.syncs.standbys.wanted(record, next.standbys) : [];
    // Nobody would take over, so a lease could only stop the service. The owner may still replace a failed disk's data.
    const isPinned = next.isPinned || (complete.length === 0 && !acceptsLoss(next) && !this.renewal.hasDiskFailed);
    const isDegraded = this.renewal.isDegraded(record, next.standbys) && !isPinned;
    return { ...withCompleteStandbys(next, complete), isPinned, isDegraded };
  }

  #isListWanted(next: VolumeSet): boolean {
    return !next.isPinned && !next.isPaused && !acceptsLoss(next) && mayHaveCompleteStandby(this.#gating);
  }

  /** Returns the wanted record, pinned only for reasons other than the lack of a complete standby. */
  #wantedWithoutList(record: VolumeSet): VolumeSet {
    const { parts, service, self } = this.#set;
    const plan = parts.plans.get(service);
    const copies = copiesWanted(record.volumes, plan?.volumes ?? {});
    // The target of a move needs a copy whatever the plan says, and displaces no standby before the move.
    const planned = this.#target === undefined ? this.#layout()?.standbys : [...record.standbys, this.#target];
    const standbys = [...new Set(planned ?? record.standbys)].sort();
    assert(!standbys.includes(self), 'the holder is not its own standby');
    // A holder whose disk has failed serves nothing, but still votes.
    const mayFailOver = this.renewal.hasDiskFailed || hasVotersForFailover(parts, { holder: self, standbys });
    const terms = this.deviceTerms.wanted(record);
    // A robot must not pause when out of range, even if another USB device could have the same name as its own.
    const isEdgeWithSharedNames =
      this.#followsDevices() && terms.devices.length === 0 && classOf(parts.platform.members.self()) === 'edge';
    const isManual = (plan ?? record.policy)?.isManual === true || isEdgeWithSharedNames;
    const staysHere = isManual || standbys.length === 0 || !canMove(record);
    const devices = staysHere && terms.unawareHolders.length === 0 ? [] : terms.devices;
    const failover = { ...(isManual && { isManual }), ...(plan?.acceptsLoss === true && { acceptsLoss: true }) };
    // A device on another node may be a twin, so only the owner has a standby take over.
    const isPinned = staysHere || this.#followsDevices() || devices.length > 0 || !mayFailOver;
    return {
      ...withTerms(record, { ...terms, devices }),
      ...(plan !== undefined && copies > 1 && { policy: { on: plan.on, copies, ...failover } }),
      standbys,
      waitMs: 0,
      isPinned,
      isPaused: parts.platform.signal.aborted && this.#mayPause,
    };
  }

  #requireNewest(): void {
    const { parts, service } = this.#set;
    const node = this.replicator.standbyAhead();
    if (node === undefined) return;
    const name = nameOf(parts, node);
    throw unavailable(
      `the holder of ${service} has lost changes that the copy on ${name} has`,
      inTerminal(
        `Use that copy with \`robonet volume move ${service} --to ${name} --accept-loss\`, or the holder's with \`robonet volume restore ${service} --at 0s\`.`,
      ),
    );
  }

  /**
   * Has a standby check its copy for damage. A damaged standby then offers no parent, and so gets a full snapshot.
   * Failures are only logged, so that a check that times out does not prevent the move.
   */
  async #verifyCopyOn(node: string): Promise<void> {
    const { parts, service, fence } = this.#set;
    if (fence.isStopping) return;
    await parts.platform.rpc
      .call(node, 'volumes.verify-here', { service }, { timeoutMs: LIMITS.verifyBeforeMoveMs })
      .catch((error: unknown) =>
        parts.platform.log(
          'info',
          `${nameOf(parts, node)} has not verified its copy of ${service}: ${messageOf(error)}`,
        ),
      );
  }

  async #findNested(): Promise<readonly string[]> {
    await this.#openLive();
    return this.#set.copy.findNested(this.epoch);
  }

  /** Whether one of these volumes, by default any, contains a subvolume. Call this on the disk queue. */
  async #hasNested(volumes?: readonly string[]): Promise<boolean> {
    const nested = await this.#findNested();
    return nested.some((path) => volumes === undefined || volumes.some((name) => path.startsWith(`${name}/`)));
  }

  async #snapshot(isChanged = false): Promise<string> {
    await this.#openLive();
    return this.replicator.snapshot(undefined, isChanged);
  }

  async #openLive(): Promise<void> {
    const { epoch, waitMs } = this.#set.record;
    if (epoch !== this.epoch || waitMs > 0)
      throw refused(`the volumes of ${this.#set.service} are changing their holder`, 'Try again.');
    await openLive(this.#set);
  }

  /**
   * Runs one activity at a time, and refuses a second one. A stop is awaited instead, because the holder begins it by
   * itself, possibly after the command that stopped the service has ended.
   */
  async #exclusive<Result>(activity: string, work: () => Promise<Result>): Promise<Result> {
    while (this.activity === STOPPING) await this.#activityEnded;
    if (this.activity !== null)
      throw refused(`the volumes of ${this.#set.service} are busy: ${this.activity}`, 'Try again when that has ended.');
    this.activity = activity;
    const result = work().finally(() => {
      this.activity = null;
    });
    this.#activityEnded = Promise.allSettled([result]);
    return result;
  }

  /** Stops the service in order, and then ends the fence, which also kills a start that was under way. `work` runs on the disk queue. */
  #whileStopped<Result>(work: () => Promise<Result>, options: StopOptions = {}): Promise<Result> {
    const stop = (): Promise<Result> => this.#stopFor(work, options);
    return options.keepsFolders === true ? stop() : whileFoldersClosed(this.#set, this.#set.fence.isStopping, stop);
  }

  async #stopFor<Result>(work: () => Promise<Result>, options: StopOptions): Promise<Result> {
    const set = this.#set;
    const { services } = set.parts.platform.workloads;
    const keepsContainers = options.keepsContainers === true || set.parts.plans.get(set.service)?.use === 'stopped';
    this.#isStopped = true;
    try {
      await services.stop(set.workload, keepsContainers);
      return await set.disk.runExclusive(async () => {
        if (options.keepsFence === true) return work();
        set.isClosed = true;
        if (set.hasSystemd && isReplicated(set.record)) await set.fence.revoke();
        else await services.stop(set.workload, keepsContainers);
        this.#mayHaveFence = false;
        return work();
      });
    } finally {
      set.isClosed = false;
      this.#isStopped = false;
    }
  }
}
