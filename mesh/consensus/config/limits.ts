/** Limits of a Raft configuration. */
export const CONFIG_LIMITS = {
  /** Voters of one mesh; a further one is refused. */
  votersMax: 7,
  /** Learners to which the leader pushes the log; further nodes fetch it. */
  learnersMax: 16,
  /** Bytes of a server id. */
  idBytesMax: 80,
  /** Entries that a learner may lag and still be promoted. */
  promoteEntriesMax: 64,
  /** How long a learner must stay within that lag before promotion. */
  promoteMs: 10_000,
} as const;
