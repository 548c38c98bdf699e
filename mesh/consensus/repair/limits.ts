/** Limits of quorum repair. */
export const REPAIR_LIMITS = {
  /** Connected voters without a leader for this many maximum election timeouts count as having lost quorum. */
  stalledElections: 10,
  /** Election timeouts after startup during which a node considers no voter lost. */
  startElections: 3,
  /** Election timeouts for a member to report its position or send the next part of its log; then it is asked again. */
  answerElections: 1,
  /** Consecutive unanswered requests after which fetching a log is abandoned. */
  fetchTriesMax: 5,
  /** How long the log that a plan was made from is kept for its confirmation. */
  plannedMs: 600_000,
  /** Terms that a repair skips, so that the lost voters' last commands are ordered before later ones. */
  termsSkipped: 1_000,
} as const;
