/**
 * Local health (Lifeguard §IV-A). A slow or badly connected node sees every peer fail, so each sign of a local problem
 * lengthens this node's probe interval and timeouts, and each timely response shortens them.
 */
import { SWIM_LIMITS as LIMITS } from './limits.ts';

export class LocalHealth {
  #score = 0;

  get score(): number {
    return this.#score;
  }

  /** The factor applied to all timeouts. */
  get multiplier(): number {
    return 1 + this.#score;
  }

  /** Records a probe that got its response in time, which improves local health. */
  good(): void {
    this.#score = Math.max(0, this.#score - 1);
  }

  /** Records a sign of a local problem: no helper answered, this node had to refute a suspicion, or its event loop stalled. */
  bad(): void {
    this.#score = Math.min(LIMITS.healthMax, this.#score + 1);
  }
}
