/** Limits and timing of holds. */
import { MINUTE, SECOND } from '#core/time/time.ts';

export const HOLD_LIMITS = {
  /** Time between two checks of a change that waits for a hold. */
  retryMs: 2 * SECOND,
  /** Longest time between two checks of a change that waits for the weekly window. */
  windowRetryMs: MINUTE,
  /** The time by which a postponed change's next check may be overdue before `status` stops listing the change. */
  overdueMs: 20 * SECOND,
  /**
   * The time between two readings of the containers' lock files. The readings distinguish a `flock` from a plain file.
   */
  scanMs: 2 * SECOND,
  /** The most postponed changes that one node lists. Further changes still wait, but are not listed. */
  waitingMax: 100,
} as const;
