/**
 * Detects members whose responses are often late. TCP turns packet loss into delay, so this indicates a bad cable or
 * poor reception, and is reported before the member fails. If most members are late now and then, the local link or the
 * whole network is at fault, and no member is reported.
 */
import type { Millis } from '#core/time/time.ts';
import { SWIM_LIMITS as LIMITS } from './limits.ts';

interface Answers {
  /** The member's fastest round trip. It rises by up to 5% per sample, so that an old minimum expires. */
  bestMs: Millis;
  /** Whether each of the latest responses was late, newest last. */
  late: readonly boolean[];
}

export class LatenessTracker {
  readonly #answers = new Map<string, Answers>();

  /** Records a member's round-trip time. `tookMs` is Infinity if there was no response. */
  answered(id: string, tookMs: Millis): void {
    const known = this.#answers.get(id) ?? { bestMs: tookMs, late: [] };
    const isLate = tookMs > LIMITS.lateMs + 2 * known.bestMs;
    const bestMs = Math.min(tookMs, known.bestMs * 1.05);
    this.#answers.set(id, { bestMs, late: [...known.late, isLate].slice(-LIMITS.lateWindow) });
  }

  /** Whether the member's responses are often late because of its own link, rather than this node's. */
  isShaky(id: string): boolean {
    if (this.#lateAnswers(id) < LIMITS.lateMin) return false;
    const affected = [...this.#answers.keys()].filter((other) => this.#lateAnswers(other) >= LIMITS.lateOthersMin);
    return this.#answers.size <= 2 || affected.length <= this.#answers.size / 2;
  }

  /** Drops the records of all members that are not in `ids`. */
  keep(ids: ReadonlySet<string>): void {
    for (const id of this.#answers.keys()) if (!ids.has(id)) this.#answers.delete(id);
  }

  #lateAnswers(id: string): number {
    return this.#answers.get(id)?.late.filter(Boolean).length ?? 0;
  }
}
