/** Turns observations of one version of a replica into its state. Pure. */
import { backoffMs } from '#core/time/backoff.ts';
import type { ReplicaStatus } from '../public/schemas.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import { describeExit, type Exit, exitCodeOf } from '#agent/platform/workloads/exit.ts';
import { type Wait, WAIT_LIMITS_MS, type WaitReason } from '#agent/features/deploy/volumes/public/wait.ts';

interface Observation {
  /** The process id, or 0 between an exit and the restart. */
  readonly pid: number;
  readonly restarts: number;
  readonly exit?: Exit | undefined;
  readonly containers?: ReplicaStatus['containers'];
}

/**
 * When failed checks may restart a process. `once-passed` spares a process that has never passed a check, which may be
 * migrating its data.
 */
export type RestartRule = 'always' | 'once-passed' | 'never';

export class Health {
  readonly #startPeriodMs: number;
  #state: Pick<ReplicaStatus, 'state' | 'detail' | 'isBlocked' | 'exitCode' | 'failedToStart' | 'isLeftRunning'> = {
    state: 'starting',
    detail: null,
  };
  #process = { pid: 0, since: 0, hasPassed: false, failedChecks: 0 };
  /** The supervisor's counts, which begin at zero whenever the agent starts the replica. Undefined until an adopted replica is seen. */
  #supervised: { readonly restarts: number; readonly exits: number } | undefined;
  #unreadyAt = 0;
  #earlierRestarts = 0;
  #failures = 0;
  /**
   * The times of the first and the latest check in an unbroken series of passed checks. Valid only while the replica is
   * healthy.
   */
  #healthy = { from: 0, to: 0 };
  #isStable = false;
  #isOnTrial = true;
  /** True if the last start resumed a version that was healthy until its stop. */
  #isResumed = false;
  /** The number of failures during the probation. Undefined once a process has outlasted the probation. */
  #earlyFailures: number | undefined = 0;
  /** The times at which the replica became stable again after failures. */
  #recoveredAt: readonly number[] = [];
  /**
   * The time at which each reason for waiting first arose since the replica last made progress. The current reason is
   * last.
   */
  readonly #waits = new Map<WaitReason, number>();

  constructor(startPeriodMs: number = LIMITS.startPeriodMs) {
    this.#startPeriodMs = startPeriodMs;
  }

  get status(): Omit<ReplicaStatus, 'version'> {
    return {
      ...this.#state,
      restarts: this.#earlierRestarts + (this.#supervised?.restarts ?? 0),
      failures: this.#failures,
      ...(this.#state.state === 'healthy' && { healthyMs: Math.round(this.#healthy.to - this.#healthy.from) }),
      isStable: this.#isStable,
      isOnTrial: this.#isOnTrial,
      earlyFailures: this.#earlyFailures,
      recoveries: this.#recoveredAt.length,
    };
  }

  /** How long to wait before the next start. 0 until the replica has failed several times in a row. */
  get backoffMs(): number {
    return this.#failures < LIMITS.crashLoopFailures
      ? 0
      : backoffMs(this.#failures - LIMITS.crashLoopFailures + 1, {
          firstMs: LIMITS.restartMs,
          maxMs: LIMITS.backoffMsMax,
        });
  }

  get isWaiting(): boolean {
    return this.#waits.size > 0;
  }

  /**
   * Whether the replica still has time to open its published ports. The time counts from when all its containers are
   * ready.
   */
  awaitsPorts(pid: number, now: number, isReady: boolean): boolean {
    if (!isReady) this.#unreadyAt = now;
    const { pid: known, hasPassed, since } = this.#process;
    const listenBy = Math.max(since, this.#unreadyAt) + LIMITS.listenMs;
    return pid !== known || (!hasPassed && now < Math.min(listenBy, since + this.#startPeriodMs));
  }

  /** The time until the next look at the ports that `awaitsPorts` awaits. Most programs listen at once. */
  portCheckMs(now: number): number {
    return Math.max(LIMITS.portCheckMsMin, Math.ceil((now - Math.max(this.#process.since, this.#unreadyAt)) / 4));
  }

  waitAt(now: number): Pick<ReplicaStatus, 'wait'> {
    const [reason, since = now] = [...this.#waits].at(-1) ?? [];
    if (reason === undefined) return {};
    return { wait: { reason, remainingMs: Math.round(since + WAIT_LIMITS_MS[reason] - now) } };
  }

  wait({ reason, detail }: Wait, now: number): void {
    const since = this.#waits.get(reason) ?? now;
    this.#waits.delete(reason);
    this.#waits.set(reason, since);
    this.#process.failedChecks = 0;
    if (!this.#process.hasPassed) this.#process.since = now;
    this.#state = { state: 'starting', detail };
  }

  /** Records that the replica's images are downloading, which ends an earlier failure to get them. */
  onDownload(detail: string): void {
    this.#state = { state: 'starting', detail };
  }

  endWait(): void {
    this.#waits.clear();
  }

  /**
   * Records that the replica's volumes are unavailable. The version is not at fault, so this does not count towards a
   * rollback.
   */
  block(detail: string): void {
    this.endWait();
    this.#state = { state: 'failing', detail, isBlocked: true };
    this.#isStable = false;
  }

  onStarted(isResumed = false): void {
    this.endWait();
    this.#isResumed = isResumed;
    if (this.#state.state !== 'failing' || this.#state.isBlocked === true)
      this.#state = { state: 'starting', detail: null };
    if (this.#supervised !== undefined) this.#earlierRestarts += this.#supervised.restarts + 1;
    this.#supervised = { restarts: 0, exits: 0 };
    this.#process = { ...this.#process, pid: 0 };
  }

  /**
   * Marks the replica as healthy after the trial of an update. Exits during the trial do not count against the version.
   */
  onPassedTrial({ pid, restarts }: Observation, now: number): void {
    this.#supervised = { restarts, exits: restarts };
    this.#process = { pid, since: now - LIMITS.minUptimeMs, hasPassed: true, failedChecks: 0 };
    this.#healthy = { from: now, to: now };
    this.#state = { state: 'healthy', detail: null };
  }

  /**
   * Records one health check, whose result is `failure`, or null if it passed. Returns whether the replica must be
   * stopped, to start again after `backoffMs`. While the node lacks memory, checks time out whatever the replica does,
   * so failures are only reported.
   */
  observe(
    { pid, restarts, exit, containers = [] }: Observation,
    failure: string | null,
    now: number,
    lacksMemory = false,
    rule: RestartRule = 'always',
  ): boolean {
    const exits = restarts + Number(pid === 0);
    const seen = this.#supervised?.exits ?? restarts;
    this.#supervised = { restarts, exits: Math.max(seen, exits) };
    if (exits > seen && pid === 0) this.fail(describeExit(exit), exits - seen, exitCodeOf(exit));
    else if (exits > seen) this.fail('the command exited and was restarted', exits - seen);
    // A container that nothing restarts exits only once, so each check that finds it down counts against a new version.
    const staysDown = containers.some(({ state }) => state === 'failed');
    this.#countEarly(Math.max(Number(staysDown), exits - seen));
    if (pid === 0) return this.backoffMs > 0;
    if (pid !== this.#process.pid) {
      if (this.#process.pid !== 0 && this.#state.state !== 'failing') this.fail('the command exited and was restarted');
      this.#process = { pid, since: now, hasPassed: false, failedChecks: 0 };
    }
    if (failure !== null && lacksMemory && this.#process.hasPassed) {
      this.#process.failedChecks = 0;
      this.fail(`${failure}, while the node lacks memory`, 0);
      return false;
    }
    if (failure !== null) return this.#onFailedCheck(failure, now, rule);
    this.#process.failedChecks = 0;
    this.#process.hasPassed = true;
    this.#healthy = { from: this.#state.state === 'healthy' ? this.#healthy.from : now, to: now };
    const uptimeMs = now - this.#process.since;
    if (uptimeMs >= this.#uptimeMsMin) this.#state = { state: 'healthy', detail: null };
    this.#isStable = uptimeMs >= LIMITS.stableUptimeMs;
    if (uptimeMs >= LIMITS.probationMs) this.#earlyFailures = undefined;
    const hasRecovered = this.#isStable && this.#failures > 0;
    this.#recoveredAt = [
      ...this.#recoveredAt.filter((at) => now - at < LIMITS.recoveriesWindowMs),
      ...(hasRecovered ? [now] : []),
    ];
    if (hasRecovered) this.#failures = 0;
    this.#isOnTrial = uptimeMs < LIMITS.trialUptimeMs || this.#failures > 0;
    return false;
  }

  fail(detail: string, failures = 1, exitCode?: number): void {
    this.endWait();
    this.#state = { state: 'failing', detail, ...(exitCode !== undefined && { exitCode }) };
    this.#failures += failures;
    this.#isStable = false;
  }

  failToStart(detail: string): void {
    this.fail(detail);
    this.#state = { ...this.#state, failedToStart: true };
  }

  /** Reports the replica as failing, but counts no failure, because a rollback or a move would stop the replica. */
  leaveRunning(detail: string): void {
    this.fail(detail, 0);
    this.#state = { ...this.#state, isLeftRunning: true };
  }

  /** How long a process that passes its checks must be up to count as healthy. */
  get #uptimeMsMin(): number {
    if (this.#failures > 1) return LIMITS.recoveryUptimeMs;
    return this.#isResumed && this.#failures === 0 ? 0 : LIMITS.minUptimeMs;
  }

  #onFailedCheck(failure: string, now: number, rule: RestartRule): boolean {
    const current = this.#process;
    current.failedChecks += 1;
    const mustRestart = current.hasPassed
      ? current.failedChecks >= LIMITS.failedChecksMax
      : now - current.since >= this.#startPeriodMs;
    const mayRestart = rule === 'always' || (rule === 'once-passed' && current.hasPassed);
    if (mustRestart && !mayRestart) {
      this.leaveRunning(failure);
      return false;
    }
    if (current.hasPassed || mustRestart) this.fail(failure, Number(mustRestart));
    else if (this.#state.state === 'starting') this.#state = { state: 'starting', detail: failure };
    this.#countEarly(Number(mustRestart));
    return mustRestart;
  }

  #countEarly(failures: number): void {
    if (this.#earlyFailures !== undefined) this.#earlyFailures += failures;
  }
}
