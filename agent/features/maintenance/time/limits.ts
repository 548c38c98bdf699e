/** Limits and timing of the mesh's time. */
import { DAY, MINUTE, SECOND } from '#core/time/time.ts';

export const TIME_LIMITS = {
  /** Clocks that differ by less agree. */
  toleranceMs: 10 * SECOND,
  /** Time between comparisons with the other nodes. */
  compareMs: 10 * MINUTE,
  /** That time during the first ten minutes of an agent, or after a member has come or gone. */
  earlyCompareMs: 30 * SECOND,
  /** Largest correction of drift in one comparison. */
  driftStepMs: 250,
  /** Difference below which drift is left alone. */
  driftMsMin: SECOND,
  /** Largest step towards a single other node that has no time server. */
  loneStepMs: 90 * DAY,
  /** Time after an admin has set a clock in which it follows no other. */
  holdMs: 10 * MINUTE,
  /** Nodes that are asked for their time, voters first. */
  peersMax: 8,
  /** A reading that takes longer is not used. */
  readMs: 4 * SECOND,
} as const;
