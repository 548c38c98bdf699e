/** What takes a while is found out once for all who ask meanwhile, and for as long afterwards as it took: who asks without end keeps this machine busy half of the time at most. */
import { QUESTION_LIMITS as LIMITS } from './declarations/limits.ts';

export class Fresh<Value> {
  /** What is being found out, or was just now. */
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
