/** Limits of the store. Every node enforces the first group on apply, so changing one needs a new mesh version. */
const KIB = 1_024;
const MIB = 1_024 * KIB;

export const STORE_LIMITS = {
  /** UTF-8 bytes of a key; a longer one is refused. */
  keyBytesMax: 512,
  /** Bytes of a value; a larger one is refused. */
  valueBytesMax: 64 * KIB,
  /** Encoded bytes of a transaction, and of one member's batch of transactions. */
  transactionBytesMax: 120 * KIB,
  /** Checks in a transaction, writes in a transaction, and transactions in a batch. */
  itemsMax: 1_024,
  /** Bytes charged to quotas for each key, besides its name and value. */
  keyOverheadBytes: 32,
  /** Quota of a first key segment such as `kv/`, unless a rule sets another. */
  namespaceBytesMax: 8 * MIB,
  /** Quota of the whole store, which must fit into a snapshot. */
  totalBytesMax: 12 * MIB,
  /** Prefix rules; a further one is refused. */
  rulesMax: 64,
  /** Live leases; a further one is refused. */
  leasesMax: 4_096,
  /** Shortest time to live of a lease. */
  leaseMsMin: 1_000,
  /** Longest time to live of a lease. */
  leaseMsMax: 86_400_000,

  /** Quota of one remote device. */
  remoteBytesMax: 64 * KIB,
  /** Leases of one remote device. */
  remoteLeasesMax: 16,
  /** Recent changes kept for watchers; a watcher that falls further behind gets an error. */
  historyBytesMax: 4 * MIB,
  /** Bytes of writes waiting on one node; further writes are refused. */
  queuedBytesMax: 8 * MIB,
  /** Writes, and reads, waiting on one node; further ones are refused. */
  queuedRequestsMax: 16_384,
  /** Uncommitted store entries at the leader; later batches share the next entry. */
  entriesInFlightMax: 2,
  /** Log growth after which the leader asks for a snapshot, or the store's size if that is larger. */
  checkpointBytes: 4 * MIB,
} as const;
