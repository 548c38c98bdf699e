/** `platform.health`: the problems of this node. The status feature merges them into the mesh-wide list (docs/internals/health.md). */
import { type Advice, adviceOf, advise, inTerminal, pageRemedy } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Log } from '#core/log/log.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { DAY, type Millis, MINUTE } from '#core/time/time.ts';
import { type Clock, systemClock } from '../time/clock.ts';
import { fact } from './obligation.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { STORE_ERRORS } from '#mesh/store/types.ts';

/**
 * A problem described in non-technical words. Times are from `formatTimestamp`, so that each client can convert them to
 * local time.
 */
export interface Plain {
  /** The cause, and what has stopped. */
  readonly headline: string;
  /** Whether data is safe. */
  readonly data: string;
  /** What to do. Null if the problem's `next` says it. */
  readonly step: string | null;
}

/**
 * The source from which a service's volumes could be recovered. A copy has the data as of the time `at`, which is
 * `behindMs` before the node that wrote them went offline.
 */
export type Spare =
  | {
      readonly kind: 'copy';
      readonly node: string;
      readonly at: Millis;
      readonly behindMs?: Millis | undefined;
      /** True if it has not taken over because it may lack what the service had synced. */
      readonly isIncomplete?: boolean | undefined;
    }
  | { readonly kind: 'backup' | 'none' };

/** Something a person should act on. A critical problem sends an alert. */
export interface Problem extends Advice {
  /** A stable problem code, which is explained under `events` in the feature's contract. */
  readonly code: string;
  readonly severity: 'notice' | 'warning' | 'critical';
  /** The cause. The mesh-wide list adds the node's name. */
  readonly text: string;
  /** `mesh`: it concerns the whole mesh, so it is listed once and without a node, however many nodes report it. */
  readonly scope?: 'mesh' | undefined;
  /**
   * True if the problem was derived from this node's wall clock, as an overdue backup is. It is not listed if that
   * clock is wrong.
   */
  readonly trustsClock?: boolean | undefined;
  /**
   * Distinguishes problems with the same code on one node, such as a service's name. A new subject is sent as an update
   * of the alert.
   */
  readonly subject?: string | undefined;
  /** The name of the affected service. */
  readonly service?: string | undefined;
  /**
   * A short text for grouping. Services with the same code and summary share one line: their names, a colon and the
   * summary.
   */
  readonly summary?: string | undefined;
  /** The facts (see `fact`) that this problem shows to be false. */
  readonly explains?: readonly string[] | undefined;
  /**
   * The facts (see `fact`) whose failure can cause this problem. It is listed under the problem that explains the first
   * of them.
   */
  readonly dependsOn?: readonly string[] | undefined;
  /** True if the next step would fail while a fact in `dependsOn` is false. The step is hidden until that is fixed. */
  readonly waitsForCause?: boolean | undefined;
  /**
   * The risks that `robonet status accept CODE` records as accepted. The feature leaves out those that are already
   * accepted.
   */
  readonly risks?: readonly string[] | undefined;
  /** `service` should run, and serves on no reachable node. */
  readonly isOutage?: boolean | undefined;
  /** `service`, or else the problem's node, cannot be reached, but may well be running. */
  readonly isUnreachable?: boolean | undefined;
  /** The source from which the service's volumes could be recovered. Absent until the copies have been compared. */
  readonly spare?: Spare | undefined;
  /** The name by which the owner knows the problem's subject. */
  readonly title?: string | undefined;
  /** Replaces parts of its code's wording in `status/plain`. The headline has no full stop. */
  readonly plain?: { readonly [Part in keyof Plain]?: string | undefined } | undefined;
}

export interface LoopOptions {
  /** The severity of the problem that a failing loop raises. Defaults to `warning`. */
  readonly severity?: Problem['severity'];
  /**
   * The next step shown with that problem. Defaults to the error's own next step, or the command that shows the log.
   */
  readonly next?: Advice | string;
  /**
   * How long failures must last before they are reported as a problem. Defaults to 30 s; 0 reports the first failure.
   */
  readonly graceMs?: Millis;
  /** The longest time that a round may take before it is reported as stuck. Defaults to 5 minutes. */
  readonly roundMsMax?: Millis;
  readonly dependsOn?: Problem['dependsOn'];
  /** Set for a loop that runs once per service, so that the failures of all services share one line. */
  readonly shared?: Pick<Problem, 'service' | 'summary'>;
}

/** Loop options for rounds whose duration grows with the amount of data. */
export const LONG_ROUNDS = { roundMsMax: 3 * DAY } as const satisfies LoopOptions;

/**
 * Tracks the health of repeating background work. A problem is listed once the work has failed for the grace period,
 * until it succeeds.
 */
export interface Loop {
  succeeded(): void;
  failed(error: unknown): void;
  /** Runs one round and reports the outcome. Never rejects; resolves to undefined after a failure. */
  run<Result>(round: () => Promise<Result> | Result): Promise<Result | undefined>;
  /** Runs a round that an event triggered. After a failure it is retried until it or a later round succeeds. */
  runUntilDone(round: () => unknown): void;
}

export interface Health {
  /** Lists the problem until `clear(key)` or the agent's restart. Raising a key again replaces its problem. Keys are private to the feature. */
  raise(key: string, problem: Problem): void;
  clear(key: string): void;
  /**
   * Returns a tracker for repeating work. `activity` completes "… keeps failing", as in "pruning old metrics". Loops
   * with the same activity share their state.
   */
  loop(activity: string, options?: LoopOptions): Loop;
}

const GRACE_MS = 30_000;
const RETRY_MS = 10_000;
const ROUND_MS_MAX = 5 * MINUTE;
/**
 * The number of renewed failures after which only a period without failures clears a loop's problem. Work that pauses
 * between its retries would otherwise clear it with each idle round.
 */
const RELAPSES_MAX = 5;
const QUIET_MS = 90_000;
const NO_MESH = ERROR_CODE.notInMesh;
const FAILED_SKILL = 'failed-feature=';

/** Returns the skill that a node announces while a feature is not running because its start failed. */
export const failedFeatureSkill = (feature: string): string => FAILED_SKILL + feature;

/** Whether a feature failed to start on the node, which must then get no work that needs the feature. */
export function hasFailedFeature({ capabilities }: Pick<NodeView, 'capabilities'>, feature: string): boolean {
  return capabilities?.skills.includes(failedFeatureSkill(feature)) === true;
}

export function hasAnyFailedFeature({ capabilities }: Pick<NodeView, 'capabilities'>): boolean {
  return capabilities?.skills.some((skill) => skill.startsWith(FAILED_SKILL)) === true;
}

interface Entry {
  readonly problem: Problem;
  /** The monotonic time from which the problem is listed. */
  readonly from: Millis;
}

interface Relapses extends Entry {
  /** Failures that followed a success, each within `QUIET_MS` of the failure before. */
  readonly count: number;
  readonly failedAt: Millis;
}

interface Round {
  readonly activity: string;
  readonly options: LoopOptions;
  /** When the round started, by the system's monotonic clock, because tests do not speed up the work itself. */
  readonly startedAt: Millis;
}

/** Holds what all features and platform parts have raised, in memory only. */
export class HealthRegistry {
  readonly #entries = new Map<string, Entry>();
  readonly #relapses = new Map<string, Relapses>();
  readonly #rounds = new Set<Round>();
  readonly #retries = new Map<string, NodeJS.Timeout>();
  readonly #clock: Clock;
  readonly #log: Log;

  constructor(clock: Clock, log: Log) {
    this.#clock = clock;
    this.#log = log;
  }

  list(): readonly Problem[] {
    const { mono } = this.#clock.now();
    const entries = new Map(this.#entries);
    for (const [key, relapses] of this.#relapses) {
      if (mono - relapses.failedAt > QUIET_MS) this.#relapses.delete(key);
      else if (relapses.count >= RELAPSES_MAX) entries.set(key, relapses);
    }
    const raised = [...entries.values()].filter(({ from }) => from <= mono).map(({ problem }) => problem);
    const stuck = new Map([...this.#rounds].filter(isStuck).map((round) => [round.activity, stuckProblem(round)]));
    return [...raised, ...stuck.values()];
  }

  /** The interface for one feature or platform part. Its loops end when `signal` aborts. */
  for(owner: string, signal?: AbortSignal): Health {
    const loop: Health['loop'] = (activity, options = {}) =>
      this.#loop(`${owner}/loop/${activity}`, activity, options, signal);
    return {
      raise: (key, problem) =>
        void this.#entries.set(`${owner}/${key}`, { problem: { subject: key, ...problem }, from: -Infinity }),
      clear: (key) => void this.#entries.delete(`${owner}/${key}`),
      loop,
    };
  }

  #loop(key: string, activity: string, options: LoopOptions, signal?: AbortSignal): Loop {
    const { severity = 'warning', next, graceMs = GRACE_MS, dependsOn } = options;
    const succeeded = (): void => {
      this.#entries.delete(key);
      clearTimeout(this.#retries.get(key));
      this.#retries.delete(key);
    };
    const failed = (error: unknown): void => {
      if (signal?.aborted === true) return;
      // A node that has left its mesh has no such work, and nothing would start another round.
      if (isFault(error) && error.code === NO_MESH) return succeeded();
      const earlier = this.#entries.get(key);
      if (earlier === undefined) this.#log('warning', `${activity} failed: ${messageOf(error)}`);
      const lacksQuorum = isFault(error) && error.code === STORE_ERRORS.unavailable;
      const problem = {
        ...options.shared,
        code: 'BACKGROUND_FAILING',
        severity,
        subject: activity,
        text: lacksQuorum
          ? `too few nodes answer, so ${activity} has to wait`
          : `${activity} keeps failing: ${messageOf(error)}`,
        ...adviceOf(next ?? nextStepFor(error)),
        dependsOn: lacksQuorum ? [fact('quorum')] : dependsOn,
      };
      const { mono } = this.#clock.now();
      this.#entries.set(key, { problem, from: earlier?.from ?? mono + graceMs });
      const { count = 0, from = mono + Math.max(graceMs, GRACE_MS) } = this.#relapses.get(key) ?? {};
      this.#relapses.set(key, { problem, from, count: count + Number(earlier === undefined), failedAt: mono });
    };
    const run: Loop['run'] = async (round) => {
      const running = { activity, options, startedAt: systemClock.mono() };
      this.#rounds.add(running);
      try {
        const result = await round();
        succeeded();
        return result;
      } catch (error) {
        failed(error);
        return undefined;
      } finally {
        this.#rounds.delete(running);
      }
    };
    const runUntilDone = (round: () => unknown): void =>
      void run(round).then(() => {
        clearTimeout(this.#retries.get(key));
        if (!this.#entries.has(key)) return;
        this.#retries.set(
          key,
          this.#clock.after(RETRY_MS, () => signal?.aborted === true || runUntilDone(round)).unref(),
        );
      });
    return { succeeded, failed, run, runUntilDone };
  }
}

function isStuck({ startedAt, options: { roundMsMax = ROUND_MS_MAX } }: Round): boolean {
  return systemClock.mono() - startedAt > roundMsMax;
}

function stuckProblem({
  activity,
  options: { severity = 'warning', roundMsMax = ROUND_MS_MAX, dependsOn },
}: Round): Problem {
  return {
    code: 'BACKGROUND_STUCK',
    severity,
    subject: activity,
    text: `${activity} has not finished within ${formatDuration(roundMsMax)}`,
    ...advise`${inTerminal('Check its disks with `robonet doctor`.')} If they work, reboot it.`,
    dependsOn,
  };
}

/** The next step for an error that no person's command caused. */
export function nextStepFor(error: unknown): Advice {
  if (error instanceof Fault) return adviceOf(error);
  const log = pageRemedy('logs --level warning', { panel: 'logs', title: 'Logs' });
  return advise`Read the log with ${log}. ${inTerminal('Then run `robonet doctor` on that node.')}`;
}
