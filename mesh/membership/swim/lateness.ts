/**
 * Detects members whose answers are often late. TCP turns packet loss into delay, so this indicates a bad cable or poor reception, and is reported before the
 * member fails. If most members are late now and then, the local link or the whole network is at fault, and none is blamed.
 */
import type { Millis } from '#core/time/time.ts';
import { SWIM_LIMITS as LIMITS } from './limits.ts';

interface Answers {
  /** The fastest round trip, which slowly decays. */
  bestMs: Millis;
  /** The newest last. */
  late: readonly boolean[];
}

export class LatenessTracker {
  readonly #answers = new Map<string, Answers>();

  /** Records a round-trip time; Infinity for no answer. */
  answered(id: string, tookMs: Millis): void {
    const known = this.#answers.get(id) ?? { bestMs: tookMs, late: [] };
    const isLate = tookMs > LIMITS.lateMs + 2 * known.bestMs;
    const bestMs = Math.min(tookMs, known.bestMs * 1.05);
    this.#answers.set(id, { bestMs, late: [...known.late, isLate].slice(-LIMITS.lateWindow) });
  }

  /** Whether this member's link, and not the local one, is poor. */
  isShaky(id: string): boolean {
    if (this.#lateAnswers(id) < LIMITS.lateMin) return false;
    const affected = [...this.#answers.keys()].filter((other) => this.#lateAnswers(other) >= LIMITS.lateOthersMin);
    return this.#answers.size <= 2 || affected.length <= this.#answers.size / 2;
  }

  /** Forgets all other members. */
  keep(ids: ReadonlySet<string>): void {
    for (const id of this.#answers.keys()) if (!ids.has(id)) this.#answers.delete(id);
  }

  #lateAnswers(id: string): number {
    return this.#answers.get(id)?.late.filter(Boolean).length ?? 0;
  }
}
