/** Limits of Raft. */
export const RAFT_LIMITS = {
  /** The most unanswered append messages to one server; further entries wait for a reply. */
  inflightMessagesMax: 8,
  /** The most bytes of entries in one message, so that a heartbeat never waits long behind it. */
  appendBytesMax: 32_768,
  /** The most entries that are proposed and not yet committed; further proposals are refused (`busy`). */
  uncommittedEntriesMax: 512,
  /**
   * The most entries from before a snapshot that are kept for servers that lag slightly; servers that lag further get
   * the snapshot.
   */
  keptEntriesMax: 256,
  /** The number of log entries between two snapshots. */
  captureEntries: 1_000,
  /** The most entries between a snapshot and the entry that commits its digest; with more, the snapshot is not used. */
  proofEntriesMax: 256,
  /** The size of the pieces in which a snapshot is sent. */
  snapshotPieceBytes: 32_768,
  /** The largest snapshot; for a larger state no snapshot is taken, and the log is kept. */
  snapshotBytesMax: 16_777_216,
  /** The most reads that wait for a heartbeat's acknowledgement; further reads are refused (`busy`). */
  readsMax: 1_024,
} as const;
