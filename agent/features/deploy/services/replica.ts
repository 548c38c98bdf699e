/** One service on this node: starts the assigned version or adopts it from an earlier agent, checks its health, and stops it. */
import { ControlLoop } from '#agent/platform/control/control-loop.ts';
import { type AttachedVolumes, PARTLY_STOPPED } from '#agent/platform/workloads/workloads.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { startPeriodOf } from './public/containers.ts';
import type { ReplicaStatus } from './contract.ts';
import { Health } from './health.ts';
import { SERVICE_LIMITS as LIMITS } from './public/limits.ts';
import { probe } from './probe.ts';
import type { Assignment } from './records.ts';
import type { ProcessState, Supervisor } from './supervisor.ts';
import type { Updater } from './updater.ts';

/** The agent has priority for the processor, so on a slow node frequent inspections would starve the replica. */
const PAUSE_PER_INSPECTION = 8;

interface Host {
  readonly supervisor: Supervisor;
  readonly updater: Updater;
  readonly signal: AbortSignal;
  /** Throws if it may not start here. */
  admit(assignment: Assignment): void;
  readSecrets(assignment: Assignment): Promise<Record<string, string>>;
  /** A string says what the replica waits for. */
  attachVolumes(assignment: Assignment): Promise<AttachedVolumes | string | undefined>;
  lacksMemory?(): boolean;
  onFailing(detail: string): void;
  onStopped(): void;
}

export class Replica {
  readonly loop: ControlLoop;
  assignment: Assignment;
  readonly #host: Host;
  #isWanted = true;
  #health: Health;
  #running: ProcessState | undefined;
  #failureReportedAt = -Infinity;
  /** The values that the running process got, for its health command. */
  #secrets: Record<string, string> | undefined;
  #usage:
    | {
        readonly at: number;
        readonly cpuSeconds: number;
        readonly figures: Pick<ReplicaStatus, 'cpuPercent' | 'memoryBytes'>;
      }
    | undefined;

  constructor(assignment: Assignment, host: Host) {
    this.assignment = assignment;
    this.#host = host;
    this.#health = new Health(startPeriodOf(assignment.spec));
    this.loop = new ControlLoop(() => this.#step(), host.signal);
  }

  get status(): ReplicaStatus {
    const { version } = this.assignment;
    const { version: runningVersion = version, containers, restartsTogether } = this.#running ?? {};
    return {
      version,
      ...(runningVersion !== version && runningVersion !== PARTLY_STOPPED && { runningVersion }),
      ...this.#health.status,
      ...this.#host.updater.statusOf(version),
      ...this.#usage?.figures,
      ...(containers && { containers }),
      ...(restartsTogether === true && { restartsTogether }),
      ...(this.#isWanted ? {} : { state: 'stopping' }),
    };
  }

  /** Undefined stops it. */
  assign(next: Assignment | undefined): void {
    const isSame = next?.version === (this.#isWanted ? this.assignment.version : undefined);
    this.assignment = next ?? this.assignment;
    if (isSame) return;
    this.#isWanted = next !== undefined;
    this.#startOver();
  }

  /** A restart that somebody asked for is no failure: the replica is starting, and has its start period again. */
  async expectRestart(restart: Promise<void>): Promise<void> {
    this.#startOver();
    await restart.finally(() => this.#startOver());
  }

  /** A failing replica keeps its pace, which spaces its restarts and counts its failed checks. */
  onProcessChange(): void {
    if (this.#health.status.state !== 'failing') this.loop.wake();
  }

  #startOver(): void {
    this.#failureReportedAt = -Infinity;
    this.#health = new Health(startPeriodOf(this.assignment.spec));
    this.loop.wake();
  }

  async #step(): Promise<number | null> {
    const health = this.#health;
    try {
      return await (this.#isWanted ? this.#check(this.assignment, health) : this.#stop());
    } catch (error) {
      // If systemd does not respond, the first error is the one to report.
      const isStopping = await this.#host.supervisor.isSystemStopping().catch(() => false);
      if (isStopping) health.wait('the node is shutting down');
      else if (this.#host.updater.reject(messageOf(error))) return 0;
      else health.fail(messageOf(error), this.#isStarved() ? 0 : 1);
      return Math.max(LIMITS.checkMs, health.backoffMs);
    } finally {
      this.#reportFailure();
    }
  }

  /** systemd may then respond too late, which says nothing about the running replica. */
  #isStarved(): boolean {
    return this.#running?.version === this.assignment.version && this.#host.lacksMemory?.() === true;
  }

  #reportFailure(): void {
    const { state, detail, isStable } = this.status;
    if (isStable === true) this.#failureReportedAt = -Infinity;
    if (
      state !== 'failing' ||
      this.#host.signal.aborted ||
      systemClock.mono() - this.#failureReportedAt < LIMITS.failureEventMs
    )
      return;
    this.#failureReportedAt = systemClock.mono();
    this.#host.onFailing(detail ?? 'the cause is unknown');
  }

  async #check(assignment: Assignment, health: Health): Promise<number> {
    const { supervisor, updater } = this.#host;
    const askedAt = systemClock.mono();
    const running = await supervisor.inspect(assignment.name);
    const pauseMsMin = Math.min(PAUSE_PER_INSPECTION * (systemClock.mono() - askedAt), 2 * LIMITS.checkMs);
    this.#measure(running?.usage);
    this.#running = running;
    const obstacle =
      running?.isStopping === true ? 'its containers are stopping' : await updater.review(assignment, running);
    if (obstacle !== undefined) {
      health.wait(obstacle);
      return LIMITS.startingCheckMs;
    }
    if (running?.version !== assignment.version) return this.#start(assignment, health, running !== undefined);
    const pauseMs = await this.#watch(assignment, health, running);
    const isUrgent = pauseMs === 0 || running.pid === 0;
    return isUrgent ? pauseMs : Math.max(pauseMs, pauseMsMin);
  }

  async #watch(assignment: Assignment, health: Health, running: ProcessState): Promise<number> {
    const { supervisor, updater } = this.#host;
    const { name, spec } = assignment;
    const readSecrets = async (): Promise<Record<string, string>> => {
      this.#secrets ??= await this.#host.readSecrets(assignment);
      return this.#secrets;
    };
    const failure = running.pid === 0 ? null : (running.unready ?? (await probe(assignment, supervisor, readSecrets)));
    if (health !== this.#health) return 0;
    if (updater.isOnTrial) {
      if (await updater.judge(running, failure)) health.onPassedTrial(running, systemClock.mono());
      return updater.isOnTrial ? LIMITS.startingCheckMs : 0;
    }
    const mustStop = health.observe(running, failure, systemClock.mono(), this.#host.lacksMemory?.());
    if (failure === null || health.status.state !== 'starting') await updater.admitClients(health.status.state);
    if (!mustStop) return intervalOf(health, spec.healthCommand !== undefined || spec.containers !== undefined);
    await supervisor.stopFailing(name);
    return health.backoffMs;
  }

  async #start(assignment: Assignment, health: Health, isReplacing: boolean): Promise<number> {
    const { supervisor, updater } = this.#host;
    if (health.status.state === 'failing') await updater.admitClients('failing');
    this.#host.admit(assignment);
    const secrets = await this.#host.readSecrets(assignment);
    await supervisor.prepare(assignment);
    if (health !== this.#health) return 0;
    const mustStopAll = await updater.beforeStop(assignment);
    if (isReplacing)
      await (mustStopAll ? supervisor.stop(assignment.name) : supervisor.stopChanged(assignment, secrets));
    this.#running = undefined;
    const volumes = await updater
      .beforeStart(assignment)
      .then(async (obstacle) => obstacle ?? this.#host.attachVolumes(assignment))
      .catch((error: unknown) => new Error(messageOf(error)));
    if (health !== this.#health) return 0;
    if (volumes instanceof Error) {
      health.block(volumes.message);
      updater.onBlocked(volumes.message);
      return LIMITS.checkMs;
    }
    if (typeof volumes === 'string') {
      health.wait(volumes);
      return LIMITS.startingCheckMs;
    }
    updater.beginTrial();
    await supervisor.start(assignment, secrets, volumes);
    this.#secrets = secrets;
    health.onStarted();
    return LIMITS.startingCheckMs;
  }

  #measure(usage: ProcessState['usage']): void {
    const at = systemClock.mono();
    const last = this.#usage;
    if (usage === undefined) {
      this.#usage = undefined;
      return;
    }
    const { cpuSeconds, memoryBytes } = usage;
    const cpuPercent =
      last === undefined
        ? undefined
        : Math.max(0, Math.round((1e6 * (cpuSeconds - last.cpuSeconds)) / (at - last.at)) / 10);
    this.#usage = { at, cpuSeconds, figures: { cpuPercent, memoryBytes } };
  }

  async #stop(): Promise<number | null> {
    await this.#host.supervisor.stop(this.assignment.name);
    await this.#host.updater.end();
    if (this.#isWanted) return 0;
    this.#host.onStopped();
    return null;
  }
}

/** After an exit it looks more often than the supervisor restarts, so that it can delay the next start. A command costs more than a connection. */
function intervalOf({ status: { state, failures = 0 } }: Health, runsCommand: boolean): number {
  if (state === 'starting') return runsCommand ? LIMITS.restartMs / 2 : LIMITS.startingCheckMs;
  return state === 'failing' && failures > 0 ? LIMITS.restartMs * 0.75 : LIMITS.checkMs;
}
