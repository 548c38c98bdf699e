/**
 * Limits of the store. Every node enforces the first group when it applies the log, so changing a limit in that group
 * needs a new mesh version.
 */
const KIB = 1_024;
const MIB = 1_024 * KIB;

export const STORE_LIMITS = {
  /** The most UTF-8 bytes in a key; a longer key is refused. */
  keyBytesMax: 512,
  /** The most bytes in a value; a larger value is refused. */
  valueBytesMax: 64 * KIB,
  /** The most encoded bytes of a transaction, and of one member's batch of transactions. */
  transactionBytesMax: 120 * KIB,
  /** The most checks in a transaction, writes in a transaction, and transactions in a batch. */
  itemsMax: 1_024,
  /** Bytes charged to quotas for each key, besides its name and value. */
  keyOverheadBytes: 32,
  /** The quota of the keys under one first segment, such as `kv/`, unless a rule sets another quota. */
  namespaceBytesMax: 8 * MIB,
  /** Quota of the whole store, which must fit into a snapshot. */
  totalBytesMax: 12 * MIB,
  /** The most prefix rules; a further rule is refused. */
  rulesMax: 64,
  /** The most live leases; a further lease is refused. */
  leasesMax: 4_096,
  /** Shortest time to live of a lease. */
  leaseMsMin: 1_000,
  /** Longest time to live of a lease. */
  leaseMsMax: 86_400_000,

  /** The most bytes that one remote device may store. */
  remoteBytesMax: 64 * KIB,
  /** The most leases that one remote device may hold. */
  remoteLeasesMax: 16,
  /** The most bytes of recent changes kept for watchers; a watcher that falls further behind gets an error. */
  historyBytesMax: 4 * MIB,
  /** The most bytes of writes waiting on one node; further writes are refused. */
  queuedBytesMax: 8 * MIB,
  /** The most writes, and the most reads, waiting on one node; further requests are refused. */
  queuedRequestsMax: 16_384,
  /** The most uncommitted store entries at the leader; later batches share the next entry. */
  entriesInFlightMax: 2,
  /**
   * The log growth after which the leader requests a snapshot. If the store is larger than this, its size applies
   * instead.
   */
  checkpointBytes: 4 * MIB,
} as const;
