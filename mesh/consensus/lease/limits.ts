/** Bounds of the lease, and of the disk that it needs. */
export const LEASE_LIMITS = {
  /** Heartbeats whose sending time is remembered; an answer to an older one gives no lease. */
  roundsMax: 256,
  /** A disk of which so much is free is not full, whatever its size; the node votes on. */
  fullBytesMax: 256 * 1024 * 1024,
  /** … nor nearly full; snapshots are taken. */
  highBytesMax: 1024 * 1024 * 1024,
  /** A stall extends a voter's timeouts for so long. */
  stallMemoryMs: 600_000,
} as const;
