/**
 * Shares a slow computation among concurrent callers, and caches the result for as long as it took. Constant requests therefore keep this machine busy at most
 * half of the time.
 */
import { QUESTION_LIMITS as LIMITS } from '#agent/lib/queries/limits.ts';

export class SingleFlight<Value> {
  /** Running and recently finished computations. */
  readonly #known = new Map<string, Promise<Value>>();

  get(what: string, look: () => Promise<Value>): Promise<Value> {
    const known = this.#known.get(what);
    if (known !== undefined) return known;
    const beganAt = performance.now();
    const found = look().finally(() => {
      setTimeout(() => this.#known.delete(what), Math.max(LIMITS.freshMsMin, performance.now() - beganAt)).unref();
    });
    this.#known.set(what, found);
    return found;
  }
}
