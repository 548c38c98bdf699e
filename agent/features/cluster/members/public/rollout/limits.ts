/** Limits and timing of rollouts. */
import { HOUR, MINUTE, SECOND } from '#core/time/time.ts';

export const ROLLOUT_LIMITS = {
  /** How long a rollout waits at its end for a server that has just gone offline. */
  returnMs: MINUTE,
  /**
   * The longest time that a node whose download fails may keep other nodes waiting in a rollout. Another node then goes
   * first.
   */
  stallMs: 5 * MINUTE,
  /** The time for which a node whose download has failed comes last in a rollout. */
  demotionMs: HOUR,
  /** The interval at which the leader checks whether an approved rollout can continue. */
  reviewMs: 5 * SECOND,
} as const;
