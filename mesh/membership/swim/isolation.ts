/**
 * Whether this node is cut off (M-25). Who hears nobody finds everybody silent, and that says nothing about them: were it told, every
 * member would have to contradict it before every other one as soon as the cable is back.
 */
import { type Millis, NEVER } from '#core/time/time.ts';
import { SWIM_LIMITS as LIMITS } from './limits.ts';

export class Isolation {
  #heardAt: Millis;
  #until: Millis = Number.NEGATIVE_INFINITY;

  constructor(now: Millis) {
    this.#heardAt = now;
  }

  /** Some member has said something. The others get time to be heard again, too. */
  heard(now: Millis): void {
    this.#heardAt = now;
    if (this.#until === NEVER) this.#until = now + LIMITS.returnMs;
  }

  /** Helpers were asked about a silent member, and were as silent. */
  unanswered(now: Millis): void {
    if (now - this.#heardAt >= LIMITS.probePeriodMs) this.#until = NEVER;
  }

  /** Everybody is there again. */
  end(): void {
    this.#until = Number.NEGATIVE_INFINITY;
  }

  /** Whether what this node holds against others is kept to itself. */
  holds(now: Millis): boolean {
    return now < this.#until;
  }
}
