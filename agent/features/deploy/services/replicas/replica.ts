/** The controller of one service on this node: it observes the replica, calls `nextStep`, and performs that step. */
import { isDeepStrictEqual } from 'node:util';
import type { Postponement } from '#agent/features/cluster/holds/public/schemas.ts';
import { ControlLoop } from '#agent/platform/control/control-loop.ts';
import { type AttachedVolumes, PARTLY_STOPPED } from '#agent/platform/workloads/workloads.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { restartsWhenUnhealthy, startPeriodOf } from '../public/containers.ts';
import type { ReplicaStatus } from '../public/schemas.ts';
import { Health, type RestartRule } from './health.ts';
import { frontendsRun, frontendsWork, whyFrontendIsClosed } from '../cluster/serving.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import { probe } from './probe.ts';
import type { Assignment } from '../records/records.ts';
import type { ProcessState, Supervisor } from './supervisor.ts';
import { UsageMeter } from './usage-meter.ts';
import type { Update } from './update.ts';
import { assert } from '#core/errors/assert.ts';
import { beginsToInterrupt, type Facts, isUndisturbed, nextStep, type StartPhase, type Step } from './next-step.ts';
import { Wait } from '#agent/features/deploy/volumes/public/wait.ts';
import { wasPausedWithin } from '#agent/platform/workloads/pause.ts';

/**
 * The least pause after an inspection, as a multiple of the inspection's duration. The agent has priority for the
 * processor, so on a slow node frequent inspections would starve the replica.
 */
const PAUSE_PER_INSPECTION = 8;

const FROZEN = new Wait('lease', 'paused until this node can confirm that it still holds its volumes');

interface Host {
  readonly supervisor: Supervisor;
  readonly update: Update;
  readonly signal: AbortSignal;
  /** Throws if the assignment may not start on this node. */
  admit(assignment: Assignment): void;
  readSecrets(assignment: Assignment): Promise<Record<string, string>>;
  attachVolumes(assignment: Assignment): Promise<AttachedVolumes | Wait | undefined>;
  deviceObstacle?(assignment: Assignment, running: ProcessState | undefined): Promise<string | undefined>;
  /** Returns the hold or window that keeps this version from replacing the running version now, or null. */
  postponementOf?(assignment: Assignment): Promise<Postponement | null>;
  /** Another version as this node would run it. Undefined if the store no longer has it. */
  assignmentOf?(version: string): Assignment | undefined;
  /** The containers that must not run. */
  unstartedOf?(assignment: Assignment): readonly string[];
  /** Remembers the jobs that have finished, so that a later start need not run them. */
  recordFinished?(assignment: Assignment, containers: readonly string[]): Promise<void>;
  /** The version that was healthy on this node until the owner stopped it. Its first start needs no minimum uptime. */
  readonly resumedVersion?: string | undefined;
  lacksMemory?(): boolean;
  wasFrozenInLast?(ms: number): boolean;
  onFailing(detail: string): void;
  /** Called when the replica's status has changed in a way that the scheduler acts on. */
  onProgress?(): void;
  /** `wasHealthy` is true if the replica was healthy, and had no recent failure, when its stop began. */
  onStopped(wasHealthy: boolean): void;
}

/** A start that is under way. */
interface Start {
  readonly assignment: Assignment;
  readonly secrets: Record<string, string>;
  readonly preparedAt: number;
  phase: Exclude<StartPhase, 'none'>;
}

/**
 * The inputs of one step. The replica replaces `health` when its assignment changes, which marks the round as outdated.
 */
interface Round {
  readonly assignment: Assignment;
  readonly health: Health;
  readonly running: ProcessState | undefined;
  readonly facts: Facts;
}

/** The result of a step: the milliseconds until the next step, or what the next step waits for. */
type Outcome = number | Wait;

export class Replica {
  readonly loop: ControlLoop;
  assignment: Assignment;
  readonly #host: Host;
  #isWanted = true;
  /** True until the first start or change of the assignment, if that start is one of `Host.resumedVersion`. */
  #isResuming: boolean;
  /** Whether the replica was healthy at the last change of its assignment. */
  #wasHealthy = false;
  #health: Health;
  #running: ProcessState | undefined;
  #start: Start | undefined;
  /** What its containers were started with. Undefined if none run, or an update has begun to stop them. */
  #started: Assignment | undefined;
  /** `#repairEarlier` has run since the last change of its assignment or its devices. */
  #hasRepaired = false;
  /**
   * True while the replica serves clients, and only side containers keep it from being healthy. Stays true while they
   * restart.
   */
  #isServing = false;
  /** True while the containers behind its name run, whatever their checks say, and those checks only report. */
  #isReachable = false;
  /**
   * True once the containers behind the service's name have listened since it was assigned, so that their ports are no
   * longer optional.
   */
  #hasListened = false;
  /**
   * True while the replica may be migrating its data. Its failures are then hidden from the leader, which would stop it
   * for a rollback.
   */
  #mayBeMigrating = false;
  /** True while only containers that the last update has not changed are at fault, which must cause no rollback. */
  #failsInUnchanged = false;
  #progress = '';
  #failureReportedAt = -Infinity;
  /** The secret values that the running process was started with, for its health command and its repair. */
  #secrets: Record<string, string> | undefined;
  readonly #meter = new UsageMeter();
  /** The containers that must not run, as of the last assignment. */
  #unstarted: readonly string[] = [];

  constructor(assignment: Assignment, host: Host) {
    this.assignment = assignment;
    this.#host = host;
    this.#isResuming = host.resumedVersion === assignment.version;
    this.#unstarted = host.unstartedOf?.(assignment) ?? [];
    this.#health = new Health(startPeriodOf(assignment.spec));
    this.loop = new ControlLoop(() => this.#step(), host.signal);
  }

  get status(): ReplicaStatus {
    const { version, spec } = this.assignment;
    const { page } = this.#host.update.pages;
    const isHealthy = this.#health.status.state === 'healthy';
    const closedPort = isHealthy ? this.#running && whyFrontendIsClosed(spec, this.#running, page?.port) : undefined;
    const { version: runningVersion = version, withheld, restartsTogether } = this.#running ?? {};
    const stopped = this.#running === undefined ? this.#unstarted : (this.#running.unstarted ?? []);
    return {
      version,
      ...(runningVersion !== version && runningVersion !== PARTLY_STOPPED && { runningVersion }),
      ...this.#health.status,
      // The others may fail for lack of a stopped container, which must cause no rollback and no move.
      ...(stopped.length > 0 && { failures: 0, ...(this.#health.status.earlyFailures && { earlyFailures: 0 }) }),
      ...(this.#failsInUnchanged && { failures: 0, earlyFailures: 0 }),
      ...(this.#mayBeMigrating && { failures: 0, earlyFailures: 0, isLeftRunning: true }),
      ...this.#health.waitAt(systemClock.mono()),
      ...this.#host.update.statusOf(version, this.#health.status.detail),
      ...(this.#isServing && { isServing: true }),
      ...(this.#isReachable && !isHealthy && { isReachable: true }),
      ...(this.#host.update.keepsServing(spec, this.#running) && { isReachable: true }),
      ...(closedPort !== undefined && { closedPort }),
      ...(page && { page: { port: page.port, isTls: page.isTls, rejectsForwardedFor: page.rejectsForwardedFor } }),
      ...(this.#running && this.#meter.usage),
      ...(stopped.length > 0 && { stopped }),
      ...(withheld && { withheld }),
      ...(restartsTogether === true && { restartsTogether }),
      ...(this.#isWanted ? {} : { state: 'stopping' }),
    };
  }

  /** Returns `status` for a report. If a container has exited since the last check, it also triggers the next step. */
  currentStatus(): ReplicaStatus {
    const { status } = this;
    const exited = status.state === 'healthy' ? this.#running?.findExited?.() : undefined;
    if (exited === undefined) return status;
    this.loop.wake();
    return { ...status, state: 'starting', detail: `container ${exited} has exited` };
  }

  get started(): Assignment | undefined {
    return this.#started;
  }

  /** Changes the replica's assignment. Undefined stops the replica. */
  assign(next: Assignment | undefined): void {
    const isSame = next?.version === (this.#isWanted ? this.assignment.version : undefined);
    this.assignment = next ?? this.assignment;
    const unstarted = this.#host.unstartedOf?.(this.assignment) ?? [];
    const isStopOrStart = next !== undefined && !isDeepStrictEqual(unstarted, this.#unstarted);
    this.#unstarted = unstarted;
    if (isSame && !isStopOrStart) return;
    const { state, failures } = this.#health.status;
    this.#wasHealthy = state === 'healthy' && failures === 0;
    this.#isResuming = false;
    this.#isWanted = next !== undefined;
    this.#startOver();
  }

  /**
   * Resets the replica's health around a requested restart. Such a restart is no failure: the replica counts as
   * starting, and gets its start period again.
   */
  async expectRestart(restart: Promise<void>): Promise<void> {
    this.#startOver();
    await restart.finally(() => this.#startOver());
  }

  /** Restarts all containers with other variables of the same version. */
  async restartWith(next: Assignment): Promise<void> {
    const earlier = this.#started;
    this.assignment = next;
    this.#started = next;
    try {
      await this.expectRestart(this.#host.supervisor.stop(next.name));
    } catch (error) {
      this.#started = earlier;
      throw error;
    }
  }

  /**
   * Triggers the next step after the process has changed. A failing replica keeps its interval, which spaces its
   * restarts and paces its failed checks.
   */
  onProcessChange(): void {
    if (this.#health.status.state !== 'failing') this.loop.wake();
  }

  /** See `UpdateData.during`. */
  whileKeepingData<Item>(command: AsyncIterable<Item>): AsyncIterable<Item> {
    return this.#host.update.data.during(command);
  }

  onVolumesChange(): void {
    if (this.#health.isWaiting) this.loop.wake();
  }

  #startOver(): void {
    this.#isServing = false;
    this.#isReachable = false;
    this.#hasListened = false;
    this.#hasRepaired = false;
    this.#mayBeMigrating = false;
    this.#failsInUnchanged = false;
    this.#start = undefined;
    this.#failureReportedAt = -Infinity;
    this.#health = new Health(startPeriodOf(this.assignment.spec));
    this.loop.wake();
  }

  async #step(): Promise<number | null> {
    const health = this.#health;
    try {
      return await (this.#isWanted ? this.#advance(this.assignment, health) : this.#stop());
    } catch (error) {
      this.#start = undefined;
      // If systemd does not respond, the first error is the one to report.
      const isStopping = await this.#host.supervisor.isSystemStopping().catch(() => false);
      if (!isStopping && this.#host.update.phase === 'trial') {
        this.#host.update.onTrialError(messageOf(error));
        return LIMITS.firstCheckMs;
      }
      if (isStopping) health.wait(new Wait('shutdown', 'the node is shutting down'), systemClock.mono());
      else if (this.#running?.version !== this.assignment.version) health.failToStart(messageOf(error));
      else health.fail(messageOf(error), this.#isStarved() ? 0 : 1);
      return Math.max(LIMITS.checkMs, health.backoffMs);
    } finally {
      await this.#reportFailure();
      this.#reportProgress();
    }
  }

  /** Whether the node lacks memory. systemd may then respond too late, which is no fault of the running replica. */
  #isStarved(): boolean {
    return this.#host.lacksMemory?.() === true;
  }

  async #reportFailure(): Promise<void> {
    const { state, detail, isStable } = this.status;
    if (isStable === true) this.#failureReportedAt = -Infinity;
    if (
      state !== 'failing' ||
      this.#host.signal.aborted ||
      systemClock.mono() - this.#failureReportedAt < LIMITS.failureEventMs
    )
      return;
    // A shutdown stops the containers before it stops the agent.
    if (await this.#host.supervisor.isSystemStopping().catch(() => false)) return;
    this.#failureReportedAt = systemClock.mono();
    this.#host.onFailing(detail ?? 'the cause is unknown');
  }

  #reportProgress(): void {
    const { version, state, wait, isOnTrial, isRejected, failures = 0, earlyFailures = 0 } = this.status;
    const isPostponed = wait?.reason === 'hold';
    const keepsFailing = Math.max(failures, earlyFailures) >= LIMITS.crashLoopFailures;
    const progress = [version, state, isOnTrial, isRejected, keepsFailing, isPostponed].join();
    if (progress !== this.#progress && (state !== 'starting' || isPostponed)) this.#host.onProgress?.();
    this.#progress = progress;
  }

  async #advance(assignment: Assignment, health: Health): Promise<number> {
    const { supervisor, update } = this.#host;
    const askedAt = systemClock.mono();
    const running = await supervisor.inspect(assignment.name);
    const pauseMsMin = Math.min(PAUSE_PER_INSPECTION * (systemClock.mono() - askedAt), 2 * LIMITS.checkMs);
    this.#meter.observe(running, systemClock.mono());
    this.#running = running;
    const facts: Facts = {
      ...(await update.observe(assignment)),
      process: processOf(running, assignment),
      start: this.#start?.phase ?? 'none',
    };
    if (health !== this.#health) return 0;
    const isUp = running !== undefined && (facts.process === 'assigned' || facts.process === 'other');
    this.#isServing &&= isUp && frontendsWork(assignment.spec, running, update.pages.page?.port);
    this.#isReachable &&= facts.process === 'assigned';
    this.#noteStarted(running, assignment);
    const step = nextStep(facts);
    // If the assigned version is only partly stopped, its start is a repair, which never waits.
    const isPartlyStopped = running?.version === PARTLY_STOPPED;
    const earlier = this.#started?.version === assignment.version ? undefined : this.#started;
    const interruptsWork = isPartlyStopped
      ? earlier !== undefined && isUndisturbed(facts)
      : beginsToInterrupt(step, facts);
    const postponement = interruptsWork ? await this.#host.postponementOf?.(assignment) : null;
    if (health !== this.#health) return 0;
    // An app keeps a hold while it does work that must not be lost.
    if (postponement != null) await update.data.keep();
    if (postponement != null && isPartlyStopped && earlier !== undefined) await this.#repairEarlier(earlier);
    const outcome =
      postponement == null
        ? await this.#perform(step, { assignment, health, running, facts })
        : new Wait('hold', `waiting for ${postponement.text}`);
    if (outcome instanceof Wait) {
      const now = systemClock.mono();
      health.wait(outcome, now);
      if (now - (this.#start?.preparedAt ?? now) > LIMITS.preparedMs) this.#start = undefined;
      return LIMITS.startingCheckMs;
    }
    const isUrgent = outcome === 0 || facts.process !== 'assigned' || running?.pid === 0;
    return isUrgent ? outcome : Math.max(outcome, pauseMsMin);
  }

  #noteStarted(running: ProcessState | undefined, assignment: Assignment): void {
    if (running === undefined) this.#started = undefined;
    else if (running.version === PARTLY_STOPPED || running.version === this.#started?.version) return;
    else if (running.version === assignment.version) this.#started = assignment;
    else this.#started = this.#host.assignmentOf?.(running.version);
  }

  /**
   * Starts the stopped containers of the earlier version while its update is postponed, as when a device has returned.
   * It tries once, and an error does not count against the assigned version.
   */
  async #repairEarlier(earlier: Assignment): Promise<void> {
    if (this.#hasRepaired) return;
    this.#hasRepaired = true;
    const { supervisor } = this.#host;
    try {
      this.#host.admit(earlier);
      const secrets = await this.#secretsToStart(earlier);
      await supervisor.prepare(earlier);
      const volumes = await this.#host.attachVolumes(earlier);
      if (volumes instanceof Wait) this.#hasRepaired = false;
      else await supervisor.start(earlier, secrets, volumes);
    } catch (error) {
      this.#host.onFailing(`its stopped containers cannot start while its update waits: ${messageOf(error)}`);
    }
  }

  async #perform(step: Step, round: Round): Promise<Outcome> {
    const { update } = this.#host;
    switch (step) {
      case 'prepare':
        return this.#prepare(round);
      case 'hold-clients':
        await update.begin(round.assignment, round.running);
        return 0;
      case 'stop-earlier':
        return this.#stopEarlier();
      case 'mark-data':
        return this.#markData(round);
      case 'start':
        return this.#launch(round);
      case 'check':
        await this.#host.recordFinished?.(round.assignment, round.running?.finished ?? []);
        return (await this.#followStops(round)) ? 0 : this.#watch(step, round);
      case 'judge':
        return this.#watch(step, round);
      case 'resume-trial':
        await update.resumeTrial(round.assignment);
        return 0;
      case 'abandon-trial':
        update.reject();
        return 0;
      case 'commit-data':
        return (await update.commitData()) ?? 0;
      case 'undo-data':
        this.#start = undefined;
        return update.undoData(round.assignment);
      case 'stop-failed':
        this.#start = undefined;
        return (await update.stopFailed(round.assignment)) ?? 0;
      case 'await-choice':
        this.#start = undefined;
        await this.#startUnchanged(round);
        return update.awaitChoice(round.assignment);
      case 'await-stop':
        return new Wait('stopping', 'its containers are stopping');
      case 'await-lease':
        // Time without a lease does not count against a version.
        if (update.phase === 'trial') update.beginTrial();
        return FROZEN;
      case 'await-rollback':
        if (round.running === undefined) await this.#startUnchanged(round);
        return new Wait('rollback', 'waiting for the earlier version');
    }
  }

  /** Runs the containers that a failed update has not changed, also after a reboot or a move, while the others wait. */
  async #startUnchanged({ assignment, running }: Round): Promise<void> {
    const { supervisor, update } = this.#host;
    const failed = update.data.failedContainers;
    const all = Object.keys(assignment.spec.containers ?? {});
    const leftOut = all.filter((name) => failed?.includes(name) !== false || this.#unstarted.includes(name)).sort();
    const isStarted = running?.version === assignment.version && isDeepStrictEqual(running.unstarted ?? [], leftOut);
    if (failed === undefined || isStarted || (running === undefined && leftOut.length === all.length)) return;
    this.#host.admit(assignment);
    const secrets = await this.#host.readSecrets(assignment);
    await supervisor.prepare(assignment);
    const volumes = await this.#host.attachVolumes(assignment);
    if (!(volumes instanceof Wait)) await supervisor.start(assignment, secrets, volumes, { leftOut });
  }

  /**
   * Leaves the replica partly stopped if the owner has stopped or started a container, so that the next start follows.
   * Returns whether it did. As with a whole app, no hold delays a stop.
   */
  async #followStops({ assignment, running }: Round): Promise<boolean> {
    const present = running?.unstarted ?? [];
    if (isDeepStrictEqual(present, this.#unstarted)) return false;
    const stopping = this.#unstarted.filter((name) => !present.includes(name));
    await this.expectRestart(this.#host.supervisor.stopContainers(assignment.name, stopping));
    return true;
  }

  async #prepare({ assignment, health, running, facts }: Round): Promise<Outcome> {
    if (health.status.state === 'failing') await this.#host.update.admitClients('failing');
    this.#host.admit(assignment);
    const obstacle = await this.#host.deviceObstacle?.(assignment, running);
    // Only an update of a running version is at fault.
    const isUpdate = facts.process === 'other' && running?.version !== PARTLY_STOPPED;
    if (obstacle !== undefined && isUpdate) throw new Error(obstacle);
    if (obstacle !== undefined) return this.#block(health, obstacle);
    const secrets = await this.#secretsToStart(assignment);
    await this.#host.supervisor.prepare(assignment, (text) => this.#health.onDownload(text));
    if (health === this.#health)
      this.#start = { assignment, secrets, preparedAt: systemClock.mono(), phase: 'prepared' };
    return 0;
  }

  /** A changed secret replaces every container that reads it, so a repair during a hold keeps the earlier values. */
  async #secretsToStart(assignment: Assignment): Promise<Record<string, string>> {
    const current = await this.#host.readSecrets(assignment);
    const isRepair = this.#started?.version === assignment.version;
    const earlier = this.#secrets;
    if (!isRepair || earlier === undefined || isDeepStrictEqual(earlier, current)) return current;
    const postponement = await this.#host.postponementOf?.(assignment);
    return postponement == null ? current : earlier;
  }

  #prepared(): Start {
    assert(this.#start?.assignment.version === this.assignment.version, 'the assigned version is prepared');
    return this.#start;
  }

  async #stopEarlier(): Promise<Outcome> {
    const { supervisor, update } = this.#host;
    const start = this.#prepared();
    const { assignment, secrets } = start;
    const isRepair = this.#started?.version === assignment.version;
    if (!isRepair) this.#started = undefined;
    const restored = update.containersToRestore(assignment);
    const keepsServing = this.#isServing || update.sparesFrontends(assignment.spec);
    if (restored === 'all') await supervisor.stop(assignment.name);
    else await supervisor.stopChanged(assignment, secrets, keepsServing);
    if (restored !== 'all' && restored.length > 0) await supervisor.stopContainers(assignment.name, restored);
    if (!update.sparesFrontends(assignment.spec)) this.#running = undefined;
    start.phase = 'cleared';
    return 0;
  }

  async #markData({ assignment, health }: Round): Promise<Outcome> {
    const start = this.#prepared();
    try {
      const wait = await this.#host.update.markData(assignment);
      if (wait === undefined) start.phase = 'recorded';
      return wait ?? 0;
    } catch (error) {
      return this.#block(health, error);
    }
  }

  async #launch({ health, facts }: Round): Promise<Outcome> {
    const { supervisor, update } = this.#host;
    const { assignment, secrets } = this.#prepared();
    let volumes: AttachedVolumes | Wait | undefined;
    try {
      await update.holdClients('all');
      volumes = await this.#host.attachVolumes(assignment);
    } catch (error) {
      return this.#block(health, error);
    }
    if (volumes instanceof Wait) return volumes;
    // Attaching reads the record with a quorum, which may reveal a trial.
    const { dataOnTrial, keptUpdate } = await update.observe(assignment);
    if (health !== this.#health || dataOnTrial !== facts.dataOnTrial || keptUpdate !== facts.keptUpdate) return 0;
    assert(dataOnTrial === 'none' || update.phase === 'marked', 'only its own trial starts on data that can be undone');
    this.#host.admit(assignment);
    this.#start = undefined;
    update.beginTrial();
    // An update or a rollback may lead to the same version, after another has run elsewhere.
    const isResumed = this.#isResuming && update.phase === 'none' && !facts.changesVersion;
    this.#isResuming = false;
    await supervisor.start(assignment, secrets, volumes, { isResumed });
    this.#started = assignment;
    this.#secrets = secrets;
    health.onStarted(isResumed);
    return LIMITS.firstCheckMs;
  }

  /** Marks the replica as blocked, because its volumes, its devices or the firewall are unavailable. */
  #block(health: Health, error: unknown): Outcome {
    if (health !== this.#health) return 0;
    this.#start = undefined;
    health.block(messageOf(error));
    this.#host.update.onBlocked(messageOf(error));
    return LIMITS.checkMs;
  }

  async #watch(step: 'check' | 'judge', round: Round): Promise<Outcome> {
    const { assignment, health, running } = round;
    assert(running !== undefined, 'only a running version is checked');
    const { supervisor, update } = this.#host;
    const { name } = assignment;
    const readSecrets = async (): Promise<Record<string, string>> => {
      this.#secrets ??= await this.#host.readSecrets(assignment);
      return this.#secrets;
    };
    const askedAt = systemClock.mono();
    // The service's own check may need a container that is withheld or stopped.
    const isWhole = running.withheld === undefined && this.status.stopped === undefined;
    const ownCheck = async (): Promise<string | null> => (isWhole ? probe(assignment, supervisor, readSecrets) : null);
    // A trial awaits the minimum uptime itself, and checks the version meanwhile.
    const unready = step === 'judge' && running.awaitsOnlyUptime === true ? undefined : running.unready;
    const failure = running.pid === 0 ? null : (unready ?? (await ownCheck()));
    // A program that is starting may accept a request and not answer it, and clients would stay held meanwhile.
    const isStarting = unready !== undefined && running.containers?.some(({ state }) => state === 'starting') === true;
    if (step === 'check' || !isStarting) await update.pages.refresh(assignment.spec, running);
    // A move may have stopped the service since it was inspected.
    const isFirstFailure = failure !== null && health.status.state === 'healthy';
    if (isFirstFailure && processOf(await supervisor.inspect(name), assignment) !== 'assigned') return 0;
    if (health !== this.#health) return 0;
    if (failure !== null && this.#host.wasFrozenInLast?.(systemClock.mono() - askedAt) === true) return FROZEN;
    if (failure !== null && wasPausedWithin(name, systemClock.mono() - askedAt)) return LIMITS.startingCheckMs;
    health.endWait();
    if (step === 'check') return this.#check(round, running, failure);
    const verdict = await update.judge(running, failure);
    if (verdict?.state === 'passed') health.onPassedTrial(running, systemClock.mono());
    else if (verdict !== undefined) health.leaveRunning(verdict.detail);
    return update.trialDelayMs;
  }

  /**
   * Updates the replica's health, and stops the replica if it must restart. `ofChecks` is why its health checks fail,
   * or null. Closed ports and failing pages are reported, but cause no restart.
   */
  async #check({ assignment, health }: Round, running: ProcessState, ofChecks: string | null): Promise<Outcome> {
    const { supervisor, update } = this.#host;
    const { name, spec } = assignment;
    const { pid, unready, containers = [], notListening = [], hasBrokenDns = false } = running;
    const regression = await update.regressionOf(assignment, running);
    if (health !== this.#health) return 0;
    const now = systemClock.mono();
    const http = update.pages.page?.port;
    const awaitedPort = health.awaitsPorts(pid, now, ofChecks === null) ? notListening[0]?.why : undefined;
    const lostPort = this.#hasListened ? whyFrontendIsClosed(spec, running, http) : undefined;
    const failure = ofChecks ?? awaitedPort ?? lostPort ?? regression;
    const rule = ofChecks === null ? 'never' : restartRuleOf(assignment, running);
    const hasFailed = health.observe(running, failure, now, this.#host.lacksMemory?.(), rule);
    this.#mayBeMigrating = health.status.state === 'failing' && update.mayBeMigrating(assignment, running);
    this.#failsInUnchanged = health.status.earlyFailures !== undefined && update.failsInUnchanged(assignment, running);
    const mustStop = hasFailed && !this.#mayBeMigrating;
    if (await update.data.returnIfCrashing(health.status.earlyFailures)) {
      this.#startOver();
      return 0;
    }

    const failsAsWhole = hasBrokenDns || (ofChecks !== null && unready === undefined);
    const hasUnhealthy = containers.some(({ state }) => state === 'unhealthy');
    const isImpaired = health.status.state === 'failing' || hasUnhealthy || awaitedPort !== undefined;
    const servesEarly = health.status.state === 'starting' && (update.pages.page?.status ?? 500) < 500;
    this.#isServing =
      containers.length > 1 && (isImpaired || servesEarly) && !failsAsWhole && frontendsWork(spec, running, http);
    const programRuns = pid !== 0 && health.status.state === 'failing';
    const runs = containers.length === 0 ? programRuns : frontendsRun(spec, running, update.pages.isResponding, http);
    const isReachable = runs && !restartsWhenUnhealthy(spec);
    this.#hasListened ||= failure === null && containers.length > 0 && frontendsWork(spec, running, http);
    const mayAdmit = isReachable || failure === null || health.status.state !== 'starting';
    if ((this.#isServing || isReachable) && hasUnhealthy) await update.admitClients('failing');
    else if (mayAdmit) await update.admitClients(health.status.state);
    // Only now, because a proxy gives up on a connection that is still held.
    this.#isReachable = isReachable && health === this.#health;
    const intervalMs = intervalOf(health, spec.healthCommand !== undefined || spec.containers !== undefined);
    const awaitsOnlyPort = health.status.state === 'starting' && ofChecks === null && awaitedPort !== undefined;
    const isCheap = spec.healthCommand === undefined;
    if (!mustStop) return awaitsOnlyPort && isCheap ? Math.min(intervalMs, health.portCheckMs(now)) : intervalMs;
    await supervisor.stopFailing(name, this.#isServing);
    return health.backoffMs;
  }

  async #stop(): Promise<number | null> {
    await this.#host.supervisor.stop(this.assignment.name);
    await this.#host.update.end();
    if (this.#isWanted) return 0;
    this.#host.onStopped(this.#wasHealthy);
    return null;
  }
}

function processOf(running: ProcessState | undefined, { version }: Assignment): Facts['process'] {
  if (running === undefined) return 'none';
  if (running.isStopping === true) return 'stopping';
  if (running.isFrozen === true) return 'frozen';
  return running.version === version ? 'assigned' : 'other';
}

/** Returns when failed checks restart the replica. Broken name resolution is the node's fault, which a restart repairs. */
function restartRuleOf({ spec }: Assignment, { containers, hasBrokenDns }: ProcessState): RestartRule {
  if (hasBrokenDns === true) return 'always';
  if (!restartsWhenUnhealthy(spec)) return 'never';
  return containers === undefined ? 'always' : 'once-passed';
}

/**
 * Returns the milliseconds until the next check. After an exit this is shorter than the supervisor's restart delay, so
 * that the controller can postpone the next start. A command is run less often than a connection is tried, because it
 * costs more.
 */
function intervalOf({ status: { state, failures = 0, isLeftRunning = false } }: Health, runsCommand: boolean): number {
  if (state === 'starting') return runsCommand ? LIMITS.restartMs / 2 : LIMITS.startingCheckMs;
  return state === 'failing' && failures > 0 && !isLeftRunning ? LIMITS.restartMs * 0.75 : LIMITS.checkMs;
}
