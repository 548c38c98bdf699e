/**
 * Whose answers keep coming late: over a connection that loses frames nothing is lost, but everything waits for its
 * repetition. That is a bad cable or poor reception, not a death, and worth telling before it becomes one. Where most are
 * late it is this node's own line, and nobody else is blamed.
 */
import type { Millis } from '#core/time/time.ts';
import { SWIM_LIMITS as LIMITS } from './limits.ts';

interface Answers {
  /** The quickest so far, slowly forgotten: what this line can do. */
  bestMs: Millis;
  /** The newest last. */
  late: readonly boolean[];
}

export class Steadiness {
  readonly #answers = new Map<string, Answers>();

  /** An answer took so long; Infinity where it never came. */
  answered(id: string, tookMs: Millis): void {
    const known = this.#answers.get(id) ?? { bestMs: tookMs, late: [] };
    const isLate = tookMs > LIMITS.lateMs + 2 * known.bestMs;
    const bestMs = Math.min(tookMs, known.bestMs * 1.05);
    this.#answers.set(id, { bestMs, late: [...known.late, isLate].slice(-LIMITS.lateWindow) });
  }

  /** Whether this member, and not we, has a bad line. */
  isShaky(id: string): boolean {
    if (!this.#isOftenLate(id)) return false;
    let shaky = 0;
    for (const other of this.#answers.keys()) if (this.#isOftenLate(other)) shaky += 1;
    return this.#answers.size <= 2 || shaky <= this.#answers.size / 2;
  }

  /** Only these are asked from now on. */
  keep(ids: ReadonlySet<string>): void {
    for (const id of this.#answers.keys()) if (!ids.has(id)) this.#answers.delete(id);
  }

  #isOftenLate(id: string): boolean {
    return (this.#answers.get(id)?.late.filter(Boolean).length ?? 0) >= LIMITS.lateMin;
  }
}
