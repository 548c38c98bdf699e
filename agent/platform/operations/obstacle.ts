/** Why an operation cannot go on: a call keeps failing, or it waits for something that is missing. Pure. */
import type { Millis } from '#core/time/time.ts';
import { OPERATION_LIMITS as LIMITS } from './limits.ts';

interface Sighting {
  readonly text: string;
  /**
   * True for a wait, which ends when a step begins. False for a failing call, which ends only when its step finishes.
   */
  readonly isWait: boolean;
  readonly firstAt: Millis;
  readonly lastAt: Millis;
  /** When `text` was last replaced. */
  readonly wordedAt: Millis;
}

export class Obstacle {
  #sighting: Sighting | undefined;

  /**
   * Records why the operation cannot continue. The earlier text is kept for a while, because each new text is written
   * to the store.
   */
  note(text: string, isWait: boolean, now: Millis): void {
    const earlier = this.#current(now);
    const keepsText = earlier?.isWait === isWait && now - earlier.wordedAt < LIMITS.obstacleTextMs;
    this.#sighting = keepsText
      ? { ...earlier, lastAt: now }
      : { text, isWait, firstAt: earlier?.firstAt ?? now, lastAt: now, wordedAt: now };
  }

  clear(): void {
    this.#sighting = undefined;
  }

  clearWait(): void {
    if (this.#sighting?.isWait === true) this.clear();
  }

  /** Returns why the operation cannot continue, or null unless the cause has lasted long enough to be reported. */
  textAt(now: Millis): string | null {
    const sighting = this.#current(now);
    return sighting !== undefined && sighting.lastAt - sighting.firstAt >= LIMITS.obstacleMs ? sighting.text : null;
  }

  /**
   * Returns the latest obstacle, unless it has expired: a step that has not failed again for a while is working,
   * although it has not finished.
   */
  #current(now: Millis): Sighting | undefined {
    const sighting = this.#sighting;
    return sighting !== undefined && now - sighting.lastAt < LIMITS.obstacleValidMs ? sighting : undefined;
  }
}
