/** Features that did not start: each is a problem, is announced to the members, and is retried with backoff. */
import type { AgentEnvironment } from '#agent/platform/feature.ts';
import { type Health, nextStepFor } from '#agent/platform/health/health.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { type Advice, advise, inTerminal } from '#core/errors/advice.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { Millis } from '#core/time/time.ts';

/** The longest time that the agent waits for a feature to start before it continues without it. */
export const START_SLOW_MS = 30_000;
/** How long an inventory waits for the features that are starting. */
export const INVENTORY_START_MS_MAX = 1_500;
export const INVENTORY_START_POLL_MS = 20;
const RETRY_MS_MIN = 1000;
const RETRY_MS_MAX = 60_000;

interface Failure {
  readonly cause: string;
  readonly retryMs: Millis;
  readonly timer?: NodeJS.Timeout;
}

export class StartFailures {
  readonly #failures = new Map<string, Failure>();
  readonly #environment: Pick<AgentEnvironment, 'clock' | 'log'>;
  readonly #health: Health;
  readonly #signal: AbortSignal;
  readonly #announce: (features: readonly string[]) => void;

  constructor(
    environment: Pick<AgentEnvironment, 'clock' | 'log' | 'healthRegistry'>,
    signal: AbortSignal,
    announce: (features: readonly string[]) => void,
  ) {
    this.#environment = environment;
    this.#health = environment.healthRegistry.for('features');
    this.#signal = signal;
    this.#announce = announce;
  }

  features(): readonly string[] {
    return [...this.#failures.keys()];
  }

  record(feature: string, error: unknown, retry: () => void): void {
    if (this.#signal.aborted) return;
    const retryMs = Math.max(RETRY_MS_MIN, Math.min(RETRY_MS_MAX, 2 * (this.#failures.get(feature)?.retryMs ?? 0)));
    const timer = this.#environment.clock.after(retryMs, () => this.#signal.aborted || retry()).unref();
    this.#set(
      feature,
      { cause: messageOf(error), retryMs, timer },
      advise`${nextStepFor(error)} The agent keeps retrying.`,
    );
  }

  recordSlow(feature: string): void {
    const cause = `it is still starting after ${String(START_SLOW_MS / 1000)} s`;
    this.#set(
      feature,
      { cause, retryMs: this.#failures.get(feature)?.retryMs ?? 0 },
      inTerminal('Run `robonet doctor` on that node, and check its disks and mounts.'),
    );
  }

  clear(feature: string): void {
    clearTimeout(this.#failures.get(feature)?.timer);
    if (!this.#failures.delete(feature)) return;
    this.#environment.log('notice', `${feature} has started`);
    this.#health.clear(feature);
    this.#announce([...this.#failures.keys()]);
  }

  #set(feature: string, failure: Failure, next: Advice): void {
    const earlier = this.#failures.get(feature);
    clearTimeout(earlier?.timer);
    this.#failures.set(feature, failure);
    const text = `the ${feature} feature did not start: ${failure.cause}`;
    if (earlier?.cause !== failure.cause) this.#environment.log('error', text);
    this.#health.raise(feature, { code: 'FEATURE_FAILED', severity: 'critical', text, ...next });
    this.#announce([...this.#failures.keys()]);
  }
}

/** Waits for `work`, but no longer than a start may take. */
export async function withinStartLimit(work: Promise<unknown>): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  await Promise.race([
    work,
    new Promise<void>((resolve) => {
      timer = systemClock.after(START_SLOW_MS, resolve);
    }),
  ]);
  clearTimeout(timer);
}
