/** Decides whether a failed request to a registry is repeated, and waits until then. */
import { backoffMs } from '#core/time/backoff.ts';
import { IMAGE_LIMITS as LIMITS } from './public/limits.ts';
import { systemClock } from '#agent/platform/time/clock.ts';

export interface Timer {
  /** Returns the monotonic time in milliseconds. */
  now(): number;
  /** Rejects as soon as the signal is aborted. */
  sleep(ms: number, signal: AbortSignal): Promise<void>;
}

const SYSTEM_TIMER: Timer = {
  now: () => systemClock.mono(),
  sleep: (ms, signal) => systemClock.sleep(ms, { signal }),
};

/** The retry budget of one document or layer. */
export class Backoff {
  readonly #signal: AbortSignal;
  readonly #timer: Timer;
  /** The number of retries since the download last made progress. */
  #retries = 0;
  #lastDataAt: number;

  constructor(signal: AbortSignal, timer: Timer = SYSTEM_TIMER) {
    this.#signal = signal;
    this.#timer = timer;
    this.#lastDataAt = timer.now();
  }

  /**
   * Records that data has arrived. Data that an earlier attempt already delivered must not count as progress, or a
   * download that always breaks at the same place would never end.
   */
  received({ isProgress }: { readonly isProgress: boolean }): void {
    this.#lastDataAt = this.#timer.now();
    if (isProgress) this.#retries = 0;
  }

  /** Waits for the next attempt and returns true. Returns false at once if there is to be no further attempt. */
  async wait(retryAfterMs: number, wasReached: boolean): Promise<boolean> {
    const delayMs = Math.max(retryAfterMs, backoffMs(this.#retries, { firstMs: LIMITS.retryDelayMs }));
    const silenceMs = this.#timer.now() + delayMs - this.#lastDataAt;
    const silenceMsMax = wasReached ? LIMITS.retryingMsMax : LIMITS.unreachableMsMax;
    const isSpent = this.#retries >= LIMITS.retriesMax || silenceMs > silenceMsMax;
    if (isSpent || retryAfterMs > LIMITS.retryAfterMsMax) return false;
    this.#retries += 1;
    await this.#timer.sleep(delayMs, this.#signal);
    return true;
  }
}
