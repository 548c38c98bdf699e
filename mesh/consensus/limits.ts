/** Bounds of the log. */
import { JOURNAL_BYTES_MAX } from '#core/journal/limits.ts';

export const LOG_LIMITS = {
  /** Body of one entry; larger proposals are refused (`too-large`). */
  bodyBytesMax: 3_072,
  /** Body of one entry of the key-value store, which holds many transactions. */
  storeBodyBytesMax: 131_072,
  /** Bytes of entries kept in front of a snapshot for nodes that are a little behind. */
  keptBytesMax: 2_097_152,
  /** One entry with everything around its body; a longer one does not decode. */
  entryBytesMax: 3_400,
  /**
   * The log with its snapshot, where none can be taken any more: from here on nothing but who votes is decided, and from half of it on nothing goes to or comes from other meshes. A node
   * whose journal is larger than `JOURNAL_BYTES_MAX` does not start.
   */
  logBytesMax: JOURNAL_BYTES_MAX - 8 * 1024 * 1024,
  /** Entries in one message; the rest is fetched. */
  appendEntriesMax: 64,
  /** Bytes of a leader's reason for not taking a proposal; a longer one is cut. */
  refusalBytesMax: 512,
  /** Proposals remembered for idempotence; the oldest are forgotten. */
  proposalsMax: 4_096,
  /** An unanswered fetch may be repeated after so long. */
  fetchMsMin: 2_000,
  /** Another history that a peer holds is asked for, piece by piece; who has not answered by then may be overtaken by somebody else's. */
  otherMsMax: 10_000,
  /** Where too few voters speak for either of two histories for so long, somebody has to be told. */
  undecidedMsMax: 10_000,
  /** Who has not heard enough of the voters that it knows for so long takes the word of as many who vote by the log that it is shown. */
  aloneMsMin: 600_000,
  /** One link is sent the log twice over and this much more in such a time; further fetches are not answered. */
  servedBytesMin: 65_536,
  servedMs: 60_000,
} as const;
