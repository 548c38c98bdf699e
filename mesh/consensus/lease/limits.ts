/** Limits of the leader lease and of disk space. */
export const LEASE_LIMITS = {
  /** Heartbeats whose send time is remembered; a reply to an older one does not extend the lease. */
  roundsMax: 256,
  /** With this much free space a disk never counts as full, and the node keeps voting. */
  fullBytesMax: 256 * 1024 * 1024,
  /** With this much free space a disk never counts as nearly full, and snapshots are taken. */
  highBytesMax: 1024 * 1024 * 1024,
  /** How long a stall extends a voter's timeouts. */
  stallMemoryMs: 600_000,
} as const;
