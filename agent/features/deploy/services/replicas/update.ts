/**
 * The steps of one replica's change of version, which `nextStep` orders (docs/internals/updates.md).
 * No data enters or leaves the update's group while its volumes are on trial.
 */
import type { OutsideTraffic } from '#agent/platform/workloads/outside-traffic.ts';
import { publishedPorts, writesToShare } from '#agent/platform/workloads/container-spec.ts';
import type { Hold, PortHolds } from '#agent/platform/workloads/port-hold.ts';
import { isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { effectiveContainers } from '../public/containers.ts';
import type { ReplicaStatus } from '../public/schemas.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import type { Parts } from '../cluster/parts.ts';
import { type Assignment, INTERRUPTED_UPDATE, type PlacedReplica } from '../records/records.ts';
import type { ProcessState } from './supervisor.ts';
import { Baseline } from './baseline.ts';
import { usesHostNetwork } from '../cluster/endpoints.ts';
import { PageFinder } from './web-page.ts';
import { writtenPathsOf } from '../public/host-data.ts';
import { Trial, type Verdict } from './trial.ts';
import { AWAITING_CHOICE, type Restore, UpdateData } from './update-data.ts';
import { othersOf, partOf, scopeOf, withoutUnchangedFaults } from './update-group.ts';
import { frontendsAreAmong, frontendsWork } from '../cluster/serving.ts';
import type { UpdateGroup, UpdateScope } from '#agent/features/deploy/volumes/public/records.ts';
import { Wait } from '#agent/features/deploy/volumes/public/wait.ts';
import { assert } from '#core/errors/assert.ts';
import type { UpdateFacts, UpdatePhase } from './next-step.ts';

interface Rejection {
  readonly detail: string;
  /** True if the version was not at fault. */
  readonly isInterrupted: boolean;
}

const STOPPED: Rejection = {
  detail: `${INTERRUPTED_UPDATE}, because its node restarted or its volumes moved`,
  isInterrupted: true,
};

const GIVEN_UP: Rejection = { detail: 'it did not pass its trial', isInterrupted: false };

const RETURNING = new Wait('rollback', 'returning its data to the state before the update');

const SET_ASIDE =
  '; the earlier version returns on its data from before the update, and newer data is set aside as a snapshot';

/** Returns the containers that differ between an earlier version and the assigned one, as this node would run them. */
type FindChanged = (earlier: string, assignment: Assignment) => Promise<readonly string[]>;

interface Attempt {
  readonly assignment: Assignment;
  /** The version that returns if the new version fails. */
  readonly earlier: ServiceSpec;
  readonly baseline: Baseline;
  /** Fixed before clients are held. */
  readonly scope: UpdateScope;
  /** An error since the trial was last judged. It is reported as the cause if the containers turn out to be gone. */
  error?: Rejection | undefined;
  isMarked?: boolean;
  blockedCount?: number;
  /** The trial of the new version. Undefined until that version starts. */
  trial?: Trial;
  detail?: string;
  /** True once `holdClients` has succeeded, which shows that this node can make connections wait. */
  hasHeld?: boolean;
  /**
   * Why connections cannot be made to wait. The data is then never restored, because clients may have written to it.
   */
  holdFailure?: string;
  /** Why the attempt has failed. The replica then waits for another version. */
  rejection?: Rejection;
}

export class Update {
  readonly pages: PageFinder;
  readonly data: UpdateData;
  readonly #parts: Parts;
  readonly #name: string;
  readonly #hold: PortHolds;
  readonly #ownReplica: () => PlacedReplica | undefined;
  readonly #findChanged: FindChanged;
  #attempt: Attempt | undefined;
  /** The group of the last hold, which lasts until the earlier version is back if the attempt fails. */
  #heldGroup: UpdateGroup | undefined;
  /**
   * The attempt of a version that was committed before it was ready. Kept until it responds as well as the earlier
   * version.
   */
  #overdue: Attempt | undefined;
  /** The last version that passed its trial, until one of its changed containers fails. */
  #passed: { readonly version: string; readonly scope: UpdateScope; hasUnchangedFailed: boolean } | undefined;
  /** True while the ports are open again, but the proxies still wait for the replica to count as healthy. */
  #isSettling = false;

  constructor(
    parts: Parts,
    name: string,
    hold: PortHolds,
    traffic: OutsideTraffic,
    ownReplica: () => PlacedReplica | undefined,
    findChanged: FindChanged,
  ) {
    this.#findChanged = findChanged;
    this.data = new UpdateData(parts, name, traffic, ownReplica);
    this.#ownReplica = ownReplica;
    this.#parts = parts;
    this.#name = name;
    this.#hold = hold;
    this.pages = new PageFinder(parts.platform.workloads, name);
  }

  get phase(): UpdatePhase {
    const attempt = this.#attempt;
    if (attempt === undefined) return 'none';
    if (attempt.rejection !== undefined) return 'rejected';
    if (attempt.trial !== undefined) return 'trial';
    return attempt.isMarked === true ? 'marked' : 'begun';
  }

  /** The milliseconds until the trial must be judged again, or 0 if there is none. */
  get trialDelayMs(): number {
    const trial = this.phase === 'trial' ? this.#attempt?.trial : undefined;
    return trial?.delayMs(this.#parts.platform.clock.mono()) ?? 0;
  }

  /**
   * Returns the fields that override the replica's own status during an update. A rejection also sets `failures`,
   * so that the replica counts as crash-looping. `ownDetail` is the detail of the replica's own status.
   */
  statusOf(version: string, ownDetail: string | null): Partial<ReplicaStatus> {
    const { rejection, trial, detail = null } = this.#attempt?.assignment.version === version ? this.#attempt : {};
    if (rejection !== undefined)
      return {
        state: 'failing',
        ...rejection,
        ...(this.data.isUnattended && { detail: rejection.detail + SET_ASIDE }),
        failures: LIMITS.crashLoopFailures,
        isRejected: true,
        isUpdating: true,
      };
    if (trial !== undefined) {
      const isSlow = detail !== null && trial.isSlow(this.#parts.platform.clock.mono());
      const exit = `; to end this update now, roll ${this.#name} back`;
      return { state: 'starting', detail: isSlow ? detail + exit : detail, isUpdating: true };
    }
    const { kept } = this.#versions();
    if (kept?.hasFailed === true && this.data.awaitsChoice(version) && !this.data.isUnattended)
      return { state: 'failing', detail: AWAITING_CHOICE.detail, awaitsChoiceAfter: kept.deployment };
    // The replica keeps the detail of its last wait until it starts, which may take a while after the choice.
    const hasChosen = ownDetail === AWAITING_CHOICE.detail && !this.data.awaitsChoice(version);
    const isUpdating = this.#hold.isActive(this.#name) || this.#isSettling;
    return { ...(hasChosen && { detail: 'its data is being prepared' }), ...(isUpdating && { isUpdating }) };
  }

  /** Whether clients are held, but none of those that use the service's name. */
  sparesFrontends(spec: ServiceSpec): boolean {
    const isHeld = this.#hold.isActive(this.#name) || this.#isSettling;
    return isHeld && frontendsAreAmong(spec, othersOf(spec, this.#heldGroup), this.pages.page?.port);
  }

  /** Whether containers that an update has left alone serve the service's name, during that update or after its failure. */
  keepsServing(spec: ServiceSpec, running: ProcessState | undefined): boolean {
    const runsInPart = this.data.failedContainers !== undefined && !this.#hold.isActive(this.#name);
    const mayServe = running !== undefined && (runsInPart || this.sparesFrontends(spec));
    return mayServe && frontendsWork(spec, running, this.pages.page?.port);
  }

  /** Returns the facts about the update, and discards the attempt of any other version. Call this before each step. */
  async observe(assignment: Assignment): Promise<UpdateFacts> {
    const { version } = assignment;
    await this.data.observe(assignment);
    if (this.#attempt?.assignment.version !== version) this.#attempt = undefined;
    const { id, onTrial, kept } = this.#versions();
    const current = this.#current();
    const keptState = kept?.hasFailed === true ? 'failed' : 'open';
    const isOtherVersion = current === null ? id !== undefined : current !== version;
    const tried = onTrial === version ? 'assigned' : 'other';
    return {
      update: this.phase,
      dataOnTrial: onTrial === undefined ? 'none' : tried,
      keptUpdate: kept === undefined ? 'none' : keptState,
      awaitsChoice: this.data.awaitsChoice(version),
      sparesContainers: kept?.changed !== undefined,
      areClientsHeld: this.#hold.isActive(this.#name),
      canReturn: this.#earlierOf(assignment) !== undefined,
      changesVersion: this.data.volumes !== undefined && (isOtherVersion || kept !== undefined),
    };
  }

  /**
   * Begins an update: measures the running version, and makes new connections wait. Open connections may finish while
   * the earlier version stops.
   */
  async begin(assignment: Assignment, running: ProcessState | undefined): Promise<void> {
    // If nothing runs here, as after a move, every container starts with this version, and must pass its trial.
    this.#attempt = this.#attemptOf(assignment, running === undefined ? {} : await this.#scopeOf(assignment));
    if (running !== undefined) await this.#attempt?.baseline.measure(running, running.version === this.#lastHealthy());
    this.#heldGroup = this.#attempt?.scope.group;
    if (!this.#hold.isActive(this.#name)) await this.holdClients('new');
  }

  /** Takes the snapshot to which a failed trial, or a later rollback, returns. */
  async markData(assignment: Assignment): Promise<Wait | undefined> {
    const { version, spec } = assignment;
    const attempt = this.#attempt;
    const data = this.data;
    const { volumes, set } = data;
    assert(volumes !== undefined, 'only volumes are marked');
    await this.holdClients('all');
    const isTrial = attempt !== undefined && attempt.holdFailure === undefined;
    const isIsolated = isTrial && (await data.isolate(spec, attempt.scope.group));
    // The snapshot must contain the volumes that this version adds.
    const attached = await volumes.attach(set, spec.volumes ?? {});
    if (attached instanceof Wait) return attached;
    await this.#parts.volumes.moveIntoVolumes(assignment, attached);
    // Attaching reads the record with a quorum, so only now is it certainly current.
    const { id, onTrial, kept } = this.#versions();
    if (onTrial !== undefined) return RETURNING;
    const from = this.#current();
    if (id === undefined || (from === version && kept === undefined)) return undefined;
    assert(!isTrial || this.#hold.isActive(this.#name), 'clients are held before data goes on trial');
    let restore = this.#restoreFor(assignment);
    if (restore === undefined && !isTrial && data.isOfFailedStage) restore = await data.settleFailedStage(assignment);
    if (data.awaitsChoice(version)) return AWAITING_CHOICE;
    if (restore === undefined) data.onStartWithPresentData(version);
    await volumes.beginUpdate(set, {
      from,
      to: version,
      isTrial,
      deployment: data.deployment,
      ...(isTrial ? { scope: attempt.scope } : { restoredGroup: restore?.group }),
      ...(restore && { restore: restore.snapshot, setsAside: restore.setsAside }),
    });
    if (isIsolated) data.watch();
    else await data.keep();
    if (attempt !== undefined) attempt.isMarked = true;
    return undefined;
  }

  /** Starts the trial. Call this just before the new version starts. */
  beginTrial(): void {
    const attempt = this.#attempt;
    if (attempt === undefined) return;
    const { spec } = attempt.assignment;
    const { onTrial, kept } = this.#versions();
    const hasSnapshot = onTrial !== undefined || kept !== undefined;
    const isRestorable = canRestore(partOf(spec, attempt.scope.group), hasSnapshot);
    attempt.trial = new Trial(spec, attempt.earlier, this.#parts.platform.clock.mono(), isRestorable);
  }

  /** Continues the trial of an earlier agent, with the scope that the volumes have recorded. */
  async resumeTrial(assignment: Assignment): Promise<void> {
    const { scope, kept } = this.#versions();
    this.#attempt = this.#attemptOf(assignment, scope ?? kept ?? (await this.#scopeOf(assignment)));
    this.#heldGroup = this.#attempt?.scope.group;
    this.data.watch();
    this.beginTrial();
  }

  /**
   * Commits the data of a version that is on trial, by default whichever is. Returns what to wait for if that is not
   * possible now.
   */
  async commitData(version?: string): Promise<Wait | undefined> {
    const { volumes, set, versions } = this.data;
    const tried = versions.onTrial ?? versions.kept?.to;
    return tried === undefined ? undefined : waitOf(volumes?.commitUpdate(set, version ?? tried));
  }

  async undoData(assignment: Assignment): Promise<Wait> {
    const wasOnTrial = this.#versions().onTrial === assignment.version;
    const rejection = this.#attempt?.rejection ?? STOPPED;
    const wait = await waitOf(this.data.undo(this.#hold.isActive(this.#name)));
    const attempt = this.#attemptOf(assignment);
    const isUndone = this.#versions().onTrial === undefined;
    if (wasOnTrial && isUndone && attempt !== undefined) this.#attempt = { ...attempt, rejection };
    return wait ?? RETURNING;
  }

  /** Stops the changed containers of a version that has not passed its trial, and whose data stays. */
  stopFailed({ spec }: Assignment): Promise<Wait | undefined> {
    return waitOf(this.data.fail(spec));
  }

  /** Waits for the owner. The failed version is rejected again if the leader still assigns it, as after a restart. */
  async awaitChoice(assignment: Assignment): Promise<Wait> {
    const attempt = this.#versions().kept?.to === assignment.version ? this.#attemptOf(assignment) : undefined;
    this.#attempt = attempt && { ...attempt, rejection: GIVEN_UP };
    await this.#hold.release(this.#name);
    return AWAITING_CHOICE;
  }

  /**
   * Records that the volumes could not be prepared. The earlier version is down, so the update is abandoned after a few
   * such calls.
   */
  onBlocked(reason: string): void {
    const attempt = this.#attempt;
    if (attempt === undefined) return;
    attempt.blockedCount = (attempt.blockedCount ?? 0) + 1;
    if (attempt.blockedCount >= LIMITS.crashLoopFailures)
      attempt.rejection = { detail: `${INTERRUPTED_UPDATE}: ${reason}`, isInterrupted: true };
  }

  /**
   * Judges the trial; call this in each of its rounds. Returns the verdict once the version is committed and clients
   * reach it. Returns undefined before that, or if the regular checks must still decide about its health.
   */
  async judge(running: ProcessState, failure: string | null): Promise<Verdict | undefined> {
    const attempt = this.#attempt;
    assert(attempt?.trial !== undefined, 'only a trial is judged');
    await this.holdClients('all');
    attempt.error = undefined;
    const ofChanged = withoutUnchangedFaults(running, attempt.scope) ?? running;
    const judged = attempt.baseline.withoutImpaired(ofChanged) ?? ofChanged;
    const newFailure = judged === running ? failure : (judged.unready ?? null);
    const isReady = judged.pid !== 0 && newFailure === null;
    const shortfalls = isReady ? await attempt.baseline.compare(attempt.assignment.spec, judged) : [];
    const verdict = attempt.trial.observe(judged, newFailure, this.#parts.platform.clock.mono(), shortfalls);
    if (verdict.state === 'failed') this.reject({ detail: verdict.detail, isInterrupted: false });
    const isKept = verdict.state === 'passed' || verdict.state === 'overdue';
    const obstacle = isKept ? await this.commitData(attempt.assignment.version) : verdict;
    if (obstacle !== undefined) {
      attempt.detail = obstacle.detail;
      return undefined;
    }
    assert(this.#versions().onTrial === undefined, 'clients reach only committed data');
    this.#attempt = undefined;
    this.#passed = { version: attempt.assignment.version, scope: attempt.scope, hasUnchangedFailed: false };
    this.#overdue = verdict.state === 'overdue' ? attempt : undefined;
    await this.data.release(attempt.assignment.spec);
    await this.#hold.release(this.#name);
    if (failure === null) return verdict;
    // The regular checks await an unchanged container that is still starting, as at any start.
    const isOnlyStarting = verdict.state === 'passed' && running.unready === failure && !hasFaultyContainer(running);
    return isOnlyStarting ? undefined : { state: 'overdue', detail: failure };
  }

  /**
   * Whether, since this version passed its trial, only containers that it has not changed have been at fault. A rollback
   * would then not help. Call this at each check.
   */
  failsInUnchanged({ version }: Assignment, running: ProcessState): boolean {
    const passed = this.#passed;
    if (passed?.version !== version) return false;
    const ofChanged = withoutUnchangedFaults(running, passed.scope);
    const { pid, restarts, containers = [] } = ofChanged ?? running;
    const hasChangedFailed = pid === 0 || restarts > 0 || containers.some(({ state }) => state === 'unhealthy');
    if (hasChangedFailed) this.#passed = undefined;
    passed.hasUnchangedFailed ||= ofChanged !== undefined;
    return passed.hasUnchangedFailed && !hasChangedFailed;
  }

  /** Whether a rollback or a restart could interrupt a migration of data that cannot be restored. */
  mayBeMigrating({ version, spec }: Assignment, running: ProcessState): boolean {
    const last = this.#lastHealthy() ?? version;
    const earlier = last === version ? undefined : this.#parts.records.placementOf(this.#name).versions[last];
    return earlier !== undefined && !canRestore(spec, true) && new Trial(spec, earlier, 0).mayBeMigrating(running);
  }

  /** Returns how a version whose trial was overdue still responds worse than the earlier version, or null. */
  async regressionOf({ version, spec }: Assignment, running: ProcessState): Promise<string | null> {
    if (this.#overdue?.assignment.version !== version) return null;
    const shortfalls = await this.#overdue.baseline.compare(spec, running);
    const regression = shortfalls.find(({ earlier }) => earlier === 'better');
    if (regression === undefined) this.#overdue = undefined;
    return regression?.detail ?? null;
  }

  /**
   * Handles an error during a trial, which normally rejects the version. A trial whose data cannot be restored
   * continues, because a migration can keep the node too busy to inspect it.
   */
  onTrialError(detail: string): void {
    const error = { detail, isInterrupted: false };
    if (this.#attempt?.trial?.canRestore === false) Object.assign(this.#attempt, { error, detail });
    else this.reject(error);
  }

  /** Ends the trial as failed, by default because its containers are gone. */
  reject({ detail, isInterrupted }: Rejection = this.#attempt?.error ?? STOPPED): void {
    const attempt = this.#attempt;
    assert(attempt?.trial !== undefined, 'only a trial is rejected');
    const { committed, kept } = this.#versions();
    const keepsData = committed === attempt.assignment.version && kept === undefined;
    const why = attempt.holdFailure === undefined ? '' : `, because clients could not be held (${attempt.holdFailure})`;
    attempt.rejection = { detail: keepsData ? `${detail}; its data was not restored${why}` : detail, isInterrupted };
  }

  /** Lets waiting connections through. Call this when a version that is not on trial is ready, or has failed. */
  async admitClients(state: ReplicaStatus['state']): Promise<void> {
    if (this.#attempt !== undefined || this.#versions().onTrial !== undefined) return;
    this.#isSettling = state === 'starting' && (this.#isSettling || this.#hold.isActive(this.#name));
    await this.#hold.release(this.#name);
  }

  /**
   * Ends the update, and undoes data that is on trial. Call this when the replica has stopped. If the undo fails, the
   * next start repeats it.
   */
  async end(): Promise<void> {
    const wasHeld = this.#hold.isActive(this.#name);
    this.#attempt = undefined;
    await this.#hold.release(this.#name);
    await waitOf(this.data.undo(wasHeld));
  }

  /**
   * Makes clients' connections wait, during an update that can be undone. The update proceeds without this only on a
   * node where it has never succeeded.
   */
  async holdClients(connections: Hold['connections']): Promise<void> {
    const attempt = this.#attempt;
    if (attempt === undefined || attempt.holdFailure !== undefined) return;
    try {
      await this.#applyHold(holdOf(attempt, connections));
      attempt.hasHeld = true;
    } catch (error) {
      // The firewall rules from before the start still apply, and the next round tries again.
      if (attempt.trial !== undefined) return;
      if (attempt.hasHeld === true) throw error;
      attempt.holdFailure = messageOf(error);
      this.#parts.platform.log('warning', `the clients of service ${this.#name} cannot be held: ${messageOf(error)}`);
    }
  }

  async #applyHold(hold: Hold, triesLeft: number = LIMITS.holdTries): Promise<void> {
    try {
      await this.#hold.apply(this.#name, hold);
    } catch (error) {
      if (triesLeft === 1) throw error;
      await this.#parts.platform.clock.sleep(LIMITS.startingCheckMs);
      await this.#applyHold(hold, triesLeft - 1);
    }
  }

  /** Returns the containers that must stop, because this version may start on a snapshot instead of the present data. */
  containersToRestore(assignment: Assignment): readonly string[] | 'all' {
    const restore = this.#restoreFor(assignment);
    const endsFailedStage = this.data.isOfFailedStage && this.#current() !== assignment.version;
    if (restore === undefined && !endsFailedStage) return [];
    const { group } = restore ?? this.#versions().marks?.at(-1) ?? {};
    return this.#attempt === undefined && group !== undefined ? group.containers : 'all';
  }

  #restoreFor(assignment: Assignment): Restore | undefined {
    return this.#current() === assignment.version ? undefined : this.data.restoreFor(assignment);
  }

  /**
   * Determines what the update concerns. That is the whole service if it restores a snapshot, or if the earlier version's
   * values cannot be read. The containers of a kept update count as changed, because their data is.
   */
  async #scopeOf(assignment: Assignment): Promise<UpdateScope> {
    const earlier = this.#earlierOf(assignment);
    const { kept = { changed: [] } } = this.#versions();
    if (earlier === undefined || kept.changed === undefined || this.#restoreFor(assignment) !== undefined) return {};
    const changed = await this.#findChanged(this.#lastHealthy() ?? '', assignment).catch(() => undefined);
    return changed === undefined ? {} : scopeOf(earlier, assignment.spec, [...new Set([...changed, ...kept.changed])]);
  }

  /** Returns the last healthy version. Each node of a global service has its own. */
  #lastHealthy(): string | undefined {
    const { records } = this.#parts;
    if (!records.isGlobal(this.#name)) return records.placementOf(this.#name).proven[0];
    const own = this.#ownReplica();
    return own?.isMonitored === true ? (own.earlier ?? own.version) : own?.version;
  }

  #attemptOf(assignment: Assignment, scope: UpdateScope = {}): Attempt | undefined {
    const earlier = this.#earlierOf(assignment);
    return earlier && { assignment, earlier, scope, baseline: new Baseline(this.pages, earlier) };
  }

  #versions(): UpdateData['versions'] {
    return this.data.versions;
  }

  /** The version that clients last reached. */
  #current(): string | null {
    return this.#versions().committed ?? this.#lastHealthy() ?? null;
  }

  /** The last healthy version, if this start is an update of containers that could return to it. */
  #earlierOf({ name, version, spec }: Assignment): ServiceSpec | undefined {
    const { records, permissions } = this.#parts;
    const { versions, authors } = records.placementOf(name);
    const last = this.#lastHealthy() ?? version;
    const earlier = versions[last];
    const hasPassedTrial = this.#current() === version && this.#versions().kept === undefined;
    const isUpdate = last !== version && !hasPassedTrial;
    if (!isUpdate || earlier === undefined || spec.containers === undefined) return undefined;
    return permissions.refusal(name, earlier, authors[last], 1) === null ? earlier : undefined;
  }
}

const hasFaultyContainer = ({ containers = [], hasBrokenDns = false }: ProcessState): boolean =>
  hasBrokenDns || containers.some(({ state }) => ['unhealthy', 'restarting', 'failed'].includes(state));

function canRestore(spec: ServiceSpec, hasSnapshot: boolean): boolean {
  const restoresVolumes = Object.values(spec.volumes ?? {}).every(({ copies }) => hasSnapshot && copies !== 1);
  return restoresVolumes && writtenPathsOf(spec).length === 0 && !writesToShare(spec.containers);
}

function holdOf({ earlier, scope: { group }, assignment: { spec } }: Attempt, connections: Hold['connections']): Hold {
  const parts = [earlier, spec].map((each) => partOf(each, group));
  return {
    connections,
    published: parts.flatMap((each) => publishedPorts(effectiveContainers(each))),
    usesHostNetwork: parts.some(usesHostNetwork),
    probedPort: spec.port,
    others: othersOf(spec, group),
  };
}

/**
 * Awaits a change of the volumes, and converts a `Fault` to a `Wait`. A missing quorum or a busy volume is no fault of
 * the version.
 */
async function waitOf(work: Promise<void> | undefined): Promise<Wait | undefined> {
  try {
    await work;
    return undefined;
  } catch (error) {
    if (isFault(error)) return new Wait('quorum', error.message);
    throw error;
  }
}
