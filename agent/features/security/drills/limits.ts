/** Limits of failure drills. */
import { MINUTE, SECOND } from '#core/time/time.ts';

export const DRILL_LIMITS = {
  /** How long the fault of `drill split` or `drill slow-disk` lasts. */
  faultMs: 15 * SECOND,
  /** The delay that `drill slow-disk` adds to each flush. */
  diskDelayMs: 250,
  /** How long the observing node waits for the stages of `drill sentinel` to end. */
  sentinelMsMax: 70 * SECOND,
  /** Time between the approval and the fault, in which the approval is recorded. */
  leadMs: 3 * SECOND,
  /** How long the observing node waits for the target to recover. */
  recoveryMs: MINUTE,
  /** Time between the observing node's test writes. */
  probeMs: 100,
} as const;
