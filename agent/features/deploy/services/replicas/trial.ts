/** Decides whether a new version of containers works, before clients reach it. Pure. */
import type { Shortfall } from './baseline.ts';
import { containerChanges } from './container-changes.ts';
import { formatLimit } from '#core/terminal/duration.ts';
import { effectiveContainers, startPeriodOf } from '../public/containers.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import type { ProcessState } from './supervisor.ts';
import { describeExit, exitCodeOf } from '#agent/platform/workloads/exit.ts';

/**
 * The state of a trial. `overdue` means that the version is not ready in time, but stopping it could damage data that
 * cannot be restored.
 */
export type Verdict =
  | { readonly state: 'passed' }
  | { readonly state: 'waiting' | 'failed' | 'overdue'; readonly detail: string };

const MORE_TIME = 'if it needs more time, raise its start_period';

export class Trial {
  /** True if a failure restores all of the app's data to its state before the update. */
  readonly canRestore: boolean;
  readonly #spec: ServiceSpec;
  /** The containers that differ from the earlier version. */
  readonly #changed: readonly string[];
  readonly #startedAt: number;
  /** The containers' restart count at the first observation, which may include restarts from before the update. */
  #earlierRestarts: number | undefined;
  #seenExits = 0;
  /** True if, at the last observation, an exit would have been attributed to another container still starting. */
  #wasAwaitingOthers = true;
  #firstExit: { readonly at: number; readonly text: string } | undefined;
  /** The containers that were seen between an exit and their restart. */
  readonly #restarted = new Set<string>();
  /** The last time at which a container that had not exited may still have been preparing, as by a migration. */
  #preparingAt = -Infinity;
  #ready: { readonly since: number; readonly restarts: number } | undefined;
  /** When the version will have stayed ready for long enough. Infinity while it is not ready. */
  #steadyAt = Infinity;

  constructor(spec: ServiceSpec, earlier: ServiceSpec, now: number, canRestore = true) {
    const { kept } = containerChanges(earlier, spec);
    this.canRestore = canRestore;
    this.#spec = spec;
    this.#changed = Object.keys(spec.containers ?? {}).filter((name) => !kept.includes(name));
    this.#startedAt = now;
  }

  /**
   * Judges the trial from one observation. `failure` is why the service is not ready, or null. The containers' minimum
   * uptime is no such reason: it runs beside the time for which the version must stay ready, and both must end.
   */
  observe(running: ProcessState, failure: string | null, now: number, shortfalls: readonly Shortfall[] = []): Verdict {
    const { pid, restarts, exit, containers = [] } = running;
    const isDown = pid === 0;
    this.#earlierRestarts ??= restarts;
    const exits = restarts - this.#earlierRestarts + Number(isDown);
    const exitText = isDown ? describeExit(exit) : (this.#firstExit?.text ?? 'a container exited');
    if (exits > 0) this.#firstExit = { at: this.#firstExit?.at ?? now, text: exitText };
    // Some programs exit once after a migration, and rely on being restarted.
    const mayRestart = exitCodeOf(exit) === 0 || this.#spec.startPeriodMs !== undefined;
    const exitsMax = mayRestart ? LIMITS.crashLoopFailures : 1;
    // On a busy node, a container can exit and restart between two observations.
    const wasMissed = !isDown && exits > this.#seenExits;
    this.#seenExits = Math.max(this.#seenExits, exits);
    const isAtFault = !this.#wasAwaitingOthers || this.#failedByItself(running);
    for (const { name, state } of containers) if (state === 'restarting') this.#restarted.add(name);
    if (this.#mayBePreparing(running)) this.#preparingAt = now;
    this.#wasAwaitingOthers = this.#mayAwaitOthers(running, now);
    if (wasMissed && this.canRestore && exits >= exitsMax && isAtFault)
      return { state: 'failed', detail: describeExit(exit) };
    const limitMs = startPeriodOf(this.#spec);
    const elapsedMs = now - this.#startedAt;
    const patienceMs = { better: Infinity, unknown: limitMs, same: Math.min(limitMs, LIMITS.trialUptimeMs) };
    const shortfall = shortfalls.find(({ earlier }) => elapsedMs < patienceMs[earlier]);
    const problem = isDown ? exitText : (failure ?? shortfall?.detail ?? null);
    if (problem !== null) this.#ready = undefined;
    else if (this.#ready?.restarts !== restarts) this.#ready = { since: now, restarts };
    this.#steadyAt = (this.#ready?.since ?? Infinity) + this.#steadyMs(running, exits);
    if (now >= this.#steadyAt && running.awaitsOnlyUptime !== true) return { state: 'passed' };
    if (problem === null) return { state: 'waiting', detail: 'checking that the new version stays up' };

    const hasEnded = containers.some(({ state }) => state === 'failed');
    if (!this.canRestore && (this.mayBeMigrating(running) || !(isDown || hasEnded)))
      return { state: elapsedMs < limitMs ? 'waiting' : 'overdue', detail: problem };
    if (hasEnded) return { state: 'failed', detail: problem };
    if (isDown && exits >= exitsMax && !this.#mayAwaitOthers(running, now)) return { state: 'failed', detail: problem };
    if (elapsedMs >= limitMs)
      return { state: 'failed', detail: `after ${formatLimit(limitMs)}, ${problem}; ${MORE_TIME}` };
    return { state: 'waiting', detail: problem };
  }

  /** Whether the version has had the time in which most apps become ready, and is not. */
  isSlow(now: number): boolean {
    return this.#ready === undefined && now - this.#startedAt >= LIMITS.trialUptimeMs;
  }

  /**
   * Returns the milliseconds until the next observation. Clients wait meanwhile, so observations are frequent while
   * most apps become ready, and one is made as soon as the version can pass.
   */
  delayMs(now: number): number {
    const isAboutToBeReady = this.#ready === undefined && now - this.#startedAt < LIMITS.checkMs;
    if (isAboutToBeReady) return LIMITS.firstCheckMs;
    const remainingMs = Math.ceil(this.#steadyAt - now);
    return remainingMs > 0 ? Math.min(remainingMs, LIMITS.startingCheckMs) : LIMITS.startingCheckMs;
  }

  /**
   * Whether the new version may be migrating data: a container is not ready, or a changed container that serves clients
   * or can write a host path still runs.
   */
  mayBeMigrating({ containers = [], notListening = [] }: ProcessState): boolean {
    const isBusy = ({ name, state }: (typeof containers)[number]): boolean => {
      if (state !== 'running' && state !== 'healthy') return state === 'starting' || state === 'unhealthy';
      const { mounts = [], network } = this.#spec.containers?.[name] ?? {};
      const writesHost = mounts.some(
        (mount) => (mount.type === 'host' || mount.type === 'share') && mount.readOnly !== true,
      );
      return this.#changed.includes(name) && (writesHost || network === 'host' || this.#hasPorts(name));
    };
    return notListening.length > 0 || containers.some(isBusy);
  }

  /** Whether the container that exited had no other container to wait for. */
  #failedByItself({ containers = [], exit }: ProcessState): boolean {
    const others = containers.filter(({ name }) => name !== exit?.container);
    return others.every(({ name, state }) => state !== 'starting' && !this.#changed.includes(name));
  }

  /**
   * Whether an exit may only mean that the container waits for another. Many containers exit until their database
   * accepts connections.
   */
  #mayAwaitOthers({ containers = [] }: ProcessState, now: number): boolean {
    const isOnlyChange =
      this.#changed.length === 1 &&
      containers.some(({ name, state }) => name === this.#changed[0] && state === 'restarting');
    if (containers.length === 1) return false;
    const isAnotherStarting = containers.some(({ state }) => state === 'starting');
    const since = Math.max(this.#firstExit?.at ?? now, this.#preparingAt);
    return isAnotherStarting || (!isOnlyChange && now - since < LIMITS.trialExitsMs);
  }

  /**
   * Whether a container that has not exited is still starting, or is a changed dependency of the one that has exited and
   * has not shown by a check or a port that it is ready.
   */
  #mayBePreparing({ containers = [], notListening = [], exit }: ProcessState): boolean {
    const needed = Object.keys(this.#spec.containers?.[exit?.container ?? '']?.dependsOn ?? {});
    const listens = (name: string): boolean => this.#hasPorts(name) && !notListening.some((each) => each.name === name);
    return containers.some(({ name, state }) => {
      if (name === exit?.container || this.#restarted.has(name)) return false;
      const isUnproven = state === 'unhealthy' || (state === 'running' && !listens(name));
      return state === 'starting' || (isUnproven && needed.includes(name) && this.#changed.includes(name));
    });
  }

  /**
   * Returns how long the version must stay ready to pass. That is longer after an exit, or if a changed container has
   * neither a check nor a port.
   */
  #steadyMs({ containers = [] }: ProcessState, exits: number): number {
    const unchecked = containers.filter(({ name, state }) => state === 'running' && this.#changed.includes(name));
    if (exits > 0 || unchecked.some(({ name }) => !this.#hasPorts(name))) return LIMITS.trialUptimeMs;
    return LIMITS.minUptimeMs;
  }

  #hasPorts(name: string): boolean {
    return (effectiveContainers(this.#spec)[name]?.ports?.length ?? 0) > 0;
  }
}
