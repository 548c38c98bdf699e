/**
 * Shares a slow computation among concurrent callers, and caches the result for as long as it took. Constant requests therefore keep this machine busy at most
 * half of the time.
 */
import { QUESTION_LIMITS as LIMITS } from './public/limits.ts';
import { systemClock } from '#agent/platform/time/clock.ts';

export class SingleFlight<Value> {
  /** Running and recently finished computations. */
  readonly #known = new Map<string, Promise<Value>>();

  get(what: string, look: () => Promise<Value>): Promise<Value> {
    const known = this.#known.get(what);
    if (known !== undefined) return known;
    const beganAt = systemClock.mono();
    const found = look().finally(() => {
      systemClock
        .after(Math.max(LIMITS.freshMsMin, systemClock.mono() - beganAt), () => this.#known.delete(what))
        .unref();
    });
    this.#known.set(what, found);
    return found;
  }
}
