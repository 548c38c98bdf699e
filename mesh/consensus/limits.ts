/** Limits of the mesh log. */
import { JOURNAL_BYTES_MAX } from '#core/journal/limits.ts';

export const LOG_LIMITS = {
  /** Body of one entry; larger proposals are refused (`too-large`). */
  bodyBytesMax: 3_072,
  /** Body of one entry of the key-value store, which holds many transactions. */
  storeBodyBytesMax: 131_072,
  /** Bytes of entries kept before a snapshot, for nodes that lag slightly. */
  keptBytesMax: 2_097_152,
  /** One entry including its envelope; a longer one does not decode. */
  entryBytesMax: 3_400,
  /**
   * Size of the log and its snapshot if compaction fails. At half of it federation stops; at all of it only voter changes are accepted. A node whose
   * journal exceeds `JOURNAL_BYTES_MAX` does not start.
   */
  logBytesMax: JOURNAL_BYTES_MAX - 8 * 1024 * 1024,
  /** Entries in one message; the rest is fetched. */
  appendEntriesMax: 64,
  /** Bytes of a leader's reason for refusing a proposal; a longer one is truncated. */
  refusalBytesMax: 512,
  /** Proposals remembered for idempotence; the oldest are forgotten. */
  proposalsMax: 4_096,
  /** Delay before an unanswered fetch is repeated. */
  fetchMsMin: 2_000,
  /** For a piece of a snapshot, that delay doubles up to this. */
  snapshotStallMsMax: 30_000,
  /** After this time with one source of a snapshot, the other members are asked again. */
  snapshotTurnMs: 300_000,
  /** Time for a peer to send the next part of a divergent history; then another peer's history may be fetched instead. */
  otherMsMax: 10_000,
  /** If neither of two histories, or a voter change, is confirmed for this long, the owner is alerted. */
  undecidedMsMax: 10_000,
  /** A node that has not heard a quorum of its known voters for this long accepts as many voters of the log that it is offered. */
  aloneMsMin: 600_000,
  /** Per `servedMs`, one link is sent twice the log plus this many bytes; further fetches are not answered. */
  servedBytesMin: 65_536,
  /** The period over which log bytes sent to one link are counted. */
  servedMs: 60_000,
} as const;
