/** Limits of drills. */
import { MINUTE, SECOND } from '#core/time/time.ts';

export const DRILL_LIMITS = {
  /** How long a split or a slow disk lasts. */
  faultMs: 15 * SECOND,
  /** Added to each flush of a slow disk. */
  diskDelayMs: 250,
  /** Time between the approval and the fault, in which the approval is recorded. */
  leadMs: 3 * SECOND,
  /** How long the observer waits for recovery. */
  recoveryMs: MINUTE,
  /** Time between the observer's test writes. */
  probeMs: 100,
} as const;
