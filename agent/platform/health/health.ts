/** `platform.health`: the problems of this node. The status feature merges them into the mesh-wide list (docs/internals/health.md). */
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Log } from '#core/log/log.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { Millis } from '#core/time/time.ts';
import type { Clock } from '../time/clock.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { STORE_ERRORS } from '#mesh/store/types.ts';

/** Something a person should act on. A critical problem sends an alert. */
export interface Problem {
  /** Stable, and explained under `events` in the feature's contract. */
  readonly code: string;
  readonly severity: 'notice' | 'warning' | 'critical';
  /** The cause. The mesh-wide list adds the node's name. */
  readonly text: string;
  readonly next: string;
  /** `mesh`: it concerns the whole mesh, so it is listed once and without a node, however many nodes report it. */
  readonly scope?: 'mesh' | undefined;
  /** It follows from this node's wall clock, as an overdue backup does. The list leaves it out if that clock is wrong. */
  readonly trustsClock?: boolean | undefined;
  /** Tells apart problems with one code on one node, such as a service's name. A new subject is sent as news of the alert. */
  readonly subject?: string | undefined;
}

export interface LoopOptions {
  /** Default: `warning`. */
  readonly severity?: Problem['severity'];
  /** Default: the error's own next step, or the command that shows the log. */
  readonly next?: string;
  /** How long failures must last to be a problem. Default: 30 s. With 0 the first failure is one. */
  readonly graceMs?: Millis;
}

/** Background work that repeats. It is a problem from when it has failed for the grace period until it succeeds. */
export interface Loop {
  succeeded(): void;
  failed(error: unknown): void;
  /** Runs one round and reports the outcome. Never rejects; resolves to undefined after a failure. */
  run<Result>(round: () => Promise<Result> | Result): Promise<Result | undefined>;
  /** For a round that only an event starts. After a failure it is repeated, until it or a later round succeeds. */
  runUntilDone(round: () => unknown): void;
}

export interface Health {
  /** Lists the problem until `clear(key)` or the agent's restart. Raising a key again replaces its problem. Keys are private to the feature. */
  raise(key: string, problem: Problem): void;
  clear(key: string): void;
  /** `activity` completes "… keeps failing", as in "pruning old metrics". Loops with the same activity share their state. */
  loop(activity: string, options?: LoopOptions): Loop;
}

const GRACE_MS = 30_000;
const RETRY_MS = 10_000;
const NO_MESH = 'RN-MESH-005';
const FAILED_SKILL = 'failed-feature=';

/** What a node announces while the feature is not running because its start failed. */
export const failedFeatureSkill = (feature: string): string => FAILED_SKILL + feature;

/** A node must get no work that needs a feature that failed to start there. */
export function hasFailedFeature({ capabilities }: Pick<NodeView, 'capabilities'>, feature: string): boolean {
  return capabilities?.skills.includes(failedFeatureSkill(feature)) === true;
}

interface Entry {
  readonly problem: Problem;
  /** Monotonic time from which it is listed. */
  readonly from: Millis;
}

/** Holds what all features and platform parts have raised, in memory only. */
export class HealthRegistry {
  readonly #entries = new Map<string, Entry>();
  readonly #retries = new Map<string, NodeJS.Timeout>();
  readonly #clock: Clock;
  readonly #log: Log;

  constructor(clock: Clock, log: Log) {
    this.#clock = clock;
    this.#log = log;
  }

  list(): readonly Problem[] {
    const { mono } = this.#clock.now();
    return [...this.#entries.values()].filter(({ from }) => from <= mono).map(({ problem }) => problem);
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

  #loop(
    key: string,
    activity: string,
    { severity = 'warning', next, graceMs = GRACE_MS }: LoopOptions,
    signal?: AbortSignal,
  ): Loop {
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
        code: 'BACKGROUND_FAILING',
        severity,
        subject: activity,
        text: lacksQuorum
          ? `too few nodes answer, so ${activity} has to wait`
          : `${activity} keeps failing: ${messageOf(error)}`,
      };
      this.#entries.set(key, {
        problem: { ...problem, next: next ?? nextStepFor(error) },
        from: earlier?.from ?? this.#clock.now().mono + graceMs,
      });
    };
    const run: Loop['run'] = async (round) => {
      try {
        const result = await round();
        succeeded();
        return result;
      } catch (error) {
        failed(error);
        return undefined;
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

/** The next step for an error that no person's command caused. */
export function nextStepFor(error: unknown): string {
  return error instanceof Fault
    ? error.next
    : 'Read the log with `robonet logs --level warning`, and run `robonet doctor` on that node.';
}
