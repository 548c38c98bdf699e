/** Limits of quorum repair. */
export const REPAIR_LIMITS = {
  /**
   * The number of maximum election timeouts without a leader after which connected voters count as having lost quorum.
   */
  stalledElections: 10,
  /** The number of election timeouts after startup during which a node considers no voter lost. */
  startElections: 3,
  /**
   * The number of election timeouts that a member has to report its position or send the next part of its log; then it
   * is asked again.
   */
  answerElections: 1,
  /** The number of consecutive unanswered requests after which fetching a member's log is abandoned. */
  fetchTriesMax: 5,
  /** How long the log on which a repair plan is based is kept while the plan awaits confirmation. */
  plannedMs: 600_000,
  /**
   * The number of Raft terms that a repair skips, so that the lost voters' last commands are ordered before later
   * commands.
   */
  termsSkipped: 1_000,
} as const;
