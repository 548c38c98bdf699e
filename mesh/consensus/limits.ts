/** Limits of the mesh log. */
import { JOURNAL_BYTES_MAX } from '#core/journal/limits.ts';

export const LOG_LIMITS = {
  /** The largest body of a log entry; larger proposals are refused (`too-large`). */
  bodyBytesMax: 3_072,
  /** The largest body of a log entry of the key-value store, which holds many transactions. */
  storeBodyBytesMax: 131_072,
  /** The most bytes of entries from before a snapshot that are kept for nodes that lag slightly. */
  keptBytesMax: 2_097_152,
  /** The largest log entry including its header fields; a longer entry does not decode. */
  entryBytesMax: 3_400,
  /**
   * The largest size of the log and its snapshot if compaction fails. At half this size federation stops, and at the
   * full size only voter changes are accepted. A node whose journal exceeds `JOURNAL_BYTES_MAX` does not start.
   */
  logBytesMax: JOURNAL_BYTES_MAX - 8 * 1024 * 1024,
  /** The most log entries in one message; the receiver fetches the rest. */
  appendEntriesMax: 64,
  /** The longest reason that a leader gives for refusing a proposal; a longer reason is truncated. */
  refusalBytesMax: 512,
  /** The most proposals that are remembered to detect retries; the oldest are forgotten. */
  proposalsMax: 4_096,
  /** The delay before an unanswered request for log entries is repeated. */
  fetchMsMin: 2_000,
  /**
   * The longest delay before an unanswered request for a piece of a snapshot is repeated. The delay doubles up to this
   * value.
   */
  snapshotStallMsMax: 30_000,
  /** The time of downloading a snapshot from one member after which the other members are asked again. */
  snapshotTurnMs: 300_000,
  /**
   * The time that a peer has to send the next part of a divergent history; then another peer's history may be fetched
   * instead.
   */
  otherMsMax: 10_000,
  /**
   * The time after which the owner is alerted if neither of two divergent histories, or a voter change, can be
   * confirmed.
   */
  undecidedMsMax: 10_000,
  /**
   * The time without contact to a quorum of its known voters after which a node accepts a log that the same number of
   * that log's own voters confirm.
   */
  aloneMsMin: 600_000,
  /**
   * The bytes, in addition to twice the log's size, that one peer may fetch per `servedMs`; further fetches are not
   * answered.
   */
  servedBytesMin: 65_536,
  /** The period over which log bytes sent to one link are counted. */
  servedMs: 60_000,
} as const;
