/** A token bucket. The caller passes the time. */
import type { Millis } from '#core/time/time.ts';

/** A token bucket whose level may go negative; the caller then waits. */
export class TokenBucket {
  #perSecond: number;
  #burst: number;
  #level: number;
  #at: Millis;

  constructor(perSecond: number, burst: number, now: Millis) {
    this.#perSecond = perSecond;
    this.#burst = burst;
    this.#level = burst;
    this.#at = now;
  }

  /** Takes tokens if enough are available. */
  take(amount: number, now: Millis): boolean {
    this.#fill(now);
    if (this.#level < amount) return false;
    this.#level -= amount;
    return true;
  }

  /** Takes tokens even if that leaves a debt, which delays later use. */
  charge(amount: number, now: Millis): void {
    this.#fill(now);
    this.#level -= amount;
  }

  /** Returns how long it takes until the level is no longer negative, or 0 if it is not negative. */
  waitMs(now: Millis): Millis {
    this.#fill(now);
    return this.#level >= 0 ? 0 : Math.ceil((-this.#level * 1_000) / this.#perSecond);
  }

  /** Changes the rate and the burst size. An increase of the burst size is available at once. */
  resize(perSecond: number, burst: number, now: Millis): void {
    this.#fill(now);
    this.#level = Math.min(burst, this.#level + Math.max(0, burst - this.#burst));
    this.#perSecond = perSecond;
    this.#burst = burst;
  }

  /** Whether the bucket has refilled completely, so that discarding it loses nothing. */
  isFull(now: Millis): boolean {
    this.#fill(now);
    return this.#level >= this.#burst;
  }

  /** Whether at least half of the burst is available. */
  isHalfFull(now: Millis): boolean {
    this.#fill(now);
    return this.#level * 2 >= this.#burst;
  }

  #fill(now: Millis): void {
    if (now <= this.#at) return;
    this.#level = Math.min(this.#burst, this.#level + ((now - this.#at) * this.#perSecond) / 1_000);
    this.#at = now;
  }
}
