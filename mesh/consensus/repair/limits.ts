/** Bounds of the repair of a lost quorum. */
export const REPAIR_LIMITS = {
  /** Voters that reach each other and have had no leader for so many of the longest election timeouts have lost their quorum all the same. */
  stalledElections: 10,
  /** For so many of them after its start a node takes nobody for lost. */
  startElections: 3,
  /** Members have so many of them to say where they stand, and to send the next part of their log; then they are asked again. */
  answerElections: 1,
  /** A log is given up whose holder was asked so often in a row in vain. */
  fetchTriesMax: 5,
  /** A repair skips so many terms: what the lost voters have ordered last stays before what is ordered after it. */
  termsSkipped: 1_000,
} as const;
