/** Limits of the leader lease and of disk space. */
export const LEASE_LIMITS = {
  /** The most heartbeats whose send time is remembered; a reply to an older heartbeat does not extend the lease. */
  roundsMax: 256,
  /** The free space above which a disk never counts as full, so that the node keeps voting. */
  fullBytesMax: 256 * 1024 * 1024,
  /** The free space above which a disk never counts as nearly full, so that snapshots are still taken. */
  highBytesMax: 1024 * 1024 * 1024,
  /** How long a voter's timeouts stay extended after a stall of a disk or link. */
  stallMemoryMs: 600_000,
} as const;
