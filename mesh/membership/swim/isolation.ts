/**
 * Detects that this node is cut off from all members (M-25). The node then withholds its suspicions, because every
 * member would otherwise have to refute them when the network returns.
 */
import { type Millis, NEVER } from '#core/time/time.ts';
import { SWIM_LIMITS as LIMITS } from './limits.ts';

export class Isolation {
  #heardAt: Millis;
  #until: Millis = Number.NEGATIVE_INFINITY;

  constructor(now: Millis) {
    this.#heardAt = now;
  }

  /**
   * Records a message from any member. After isolation, suspicions are withheld for a further `returnMs`, so that the
   * other members can reconnect too.
   */
  heard(now: Millis): void {
    this.#heardAt = now;
    if (this.#until === NEVER) this.#until = now + LIMITS.returnMs;
  }

  /**
   * Records an indirect probe to which no helper responded. This node counts as isolated if it has heard no member for
   * a probe period.
   */
  unanswered(now: Millis): void {
    if (now - this.#heardAt >= LIMITS.probePeriodMs) this.#until = NEVER;
  }

  end(): void {
    this.#until = Number.NEGATIVE_INFINITY;
  }

  /** Whether this node withholds its suspicions. */
  holds(now: Millis): boolean {
    return now < this.#until;
  }
}
