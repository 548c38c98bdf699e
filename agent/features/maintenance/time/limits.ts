/** Limits and timing of the mesh's time. */
import { DAY, MINUTE, SECOND } from '#core/time/time.ts';

export const TIME_LIMITS = {
  /** The largest difference at which two clocks count as agreeing. */
  toleranceMs: 10 * SECOND,
  /** The time between the comparisons of a node's clock with the other nodes' clocks. */
  compareMs: 10 * MINUTE,
  /**
   * The time between the comparisons of clocks during an agent's first ten minutes, or after a node has come online or
   * gone offline.
   */
  earlyCompareMs: 30 * SECOND,
  /** The largest correction of clock drift in one comparison. */
  driftStepMs: 250,
  /** The difference between clocks below which drift is not corrected. */
  driftMsMin: SECOND,
  /** Largest step towards a single other node that has no time server. */
  loneStepMs: 90 * DAY,
  /** The time after an admin has set a clock during which it follows no other clock. */
  holdMs: 10 * MINUTE,
  /** The most nodes whose clocks are read in one comparison, voters first. */
  peersMax: 8,
  /** The longest time that reading another node's clock may take. A slower reading is not used. */
  readMs: 4 * SECOND,
} as const;
