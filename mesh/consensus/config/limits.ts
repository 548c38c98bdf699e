/** Limits of a Raft configuration. */
export const CONFIG_LIMITS = {
  /** The most voters of one mesh; a further voter is refused. */
  votersMax: 7,
  /** The most learners to which the leader replicates the log; further nodes fetch it. */
  learnersMax: 16,
  /** The longest Raft server id. */
  idBytesMax: 80,
  /** The most entries by which a learner may lag and still be promoted to voter. */
  promoteEntriesMax: 64,
  /** How long a learner must stay within `promoteEntriesMax` of the leader before it is promoted. */
  promoteMs: 10_000,
} as const;
