/**
 * Shares a slow computation among concurrent callers, and caches the result for as long as it took. Constant requests therefore keep this machine busy at most
 * half of the time.
 */
import { QUESTION_LIMITS as LIMITS } from './public/limits.ts';
import { systemClock } from '#agent/platform/time/clock.ts';

export class SingleFlight<Value> {
  /** Running and recently finished computations. */
  readonly #known = new Map<string, Promise<Value>>();
  /** For each finished computation, a promise that resolves when its result leaves the cache. */
  readonly #expiries = new Map<string, Promise<void>>();

  /** Like `get`, but waits for a cached result to expire instead of returning it. */
  async getUncached(what: string, look: () => Promise<Value>): Promise<Value> {
    await this.#expiries.get(what);
    return this.get(what, look);
  }

  get(what: string, look: () => Promise<Value>): Promise<Value> {
    const known = this.#known.get(what);
    if (known !== undefined) return known;
    const beganAt = systemClock.mono();
    const found = look().finally(() => {
      const cachedMs = Math.max(LIMITS.freshMsMin, systemClock.mono() - beganAt);
      const expired = new Promise<void>((resolve) => {
        systemClock.after(cachedMs, resolve).unref();
      });
      const forget = (): void => {
        this.#known.delete(what);
        this.#expiries.delete(what);
      };
      this.#expiries.set(what, expired.then(forget));
    });
    this.#known.set(what, found);
    return found;
  }
}
