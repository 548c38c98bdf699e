/**
 * The types of the replicated log as its users see it (node/mesh-log.ts), independent of the number of voters. Entries are chained by SHA-256 and signed by the
 * voter that created them.
 */
import type { Millis } from '#core/time/time.ts';
import { LOG_LIMITS } from './limits.ts';

/**
 * The kind of the key-value store's log entries. Only these entries may be large, and they are written to disk in the
 * background.
 */
export const STORE_ENTRY = 'store';
/** Kind of an empty entry after which every node takes a snapshot. */
const CHECKPOINT_ENTRY = 'checkpoint';

/** The largest body that an entry of this kind may have. */
export function bodyBytesMaxOf(kind: string): number {
  return kind === STORE_ENTRY ? LOG_LIMITS.storeBodyBytesMax : LOG_LIMITS.bodyBytesMax;
}

/** Whether nodes take a snapshot after this entry. */
export function isSnapshotPoint({ index, kind }: LogEntry, everyEntries: number): boolean {
  return index % everyEntries === 0 || kind === CHECKPOINT_ENTRY;
}

/** The idempotency key of a proposal. A retry with the same key is never applied twice. */
export interface ProposalKey {
  readonly aid: Uint8Array;
  readonly incarnation: number;
  readonly request: number;
}

/** An entry to be appended. */
export interface Proposal {
  readonly key: ProposalKey;
  readonly kind: string;
  readonly body: Uint8Array;
}

/** A log entry, decoded from its signed bytes. */
export interface LogEntry {
  readonly index: number;
  readonly term: number;
  /** Digest of the entry before; 32 zero bytes at index 1. */
  readonly previous: Uint8Array;
  readonly kind: string;
  readonly body: Uint8Array;
  readonly key: ProposalKey;
  /** The wall clock of the voter that created the entry, for display and expiry. */
  readonly at: Millis;
  readonly voter: Uint8Array;
}

/** An entry with its signed bytes, which are what is sent and stored. */
export interface SealedEntry {
  readonly entry: LogEntry;
  readonly bytes: Uint8Array;
  readonly signature: Uint8Array;
  readonly digest: Uint8Array;
}

/** A log entry as it is sent to peers: its encoded bytes and their signature. */
export interface PackedEntry {
  readonly bytes: Uint8Array;
  readonly signature: Uint8Array;
}

/** The last position of a log. Positions compare by term, then index. */
export interface LogEnd {
  readonly index: number;
  readonly term: number;
}

/** The position and digest of the last entry that a snapshot replaced; index 0 if there is no snapshot. */
export interface LogBase extends LogEnd {
  readonly digest: Uint8Array;
}

/** Log messages between all members. Raft's own messages are in raft/messages.ts. */
export type LogMessage =
  | {
      readonly kind: 'append';
      readonly entries: readonly { readonly bytes: Uint8Array; readonly signature: Uint8Array }[];
      readonly term: number;
      readonly commit: number;
    }
  | { readonly kind: 'fetch'; readonly from: number }
  /** A piece of the snapshot, sent when the requested entries have been compacted. */
  | {
      readonly kind: 'snapshot';
      readonly index: number;
      readonly bytes: number;
      readonly offset: number;
      readonly piece: Uint8Array;
    }
  | { readonly kind: 'fetch-snapshot'; readonly index: number; readonly offset: number }
  /** A server's commit notice to observers: the commit index and the chain's digest at it. */
  | {
      readonly kind: 'committed';
      readonly term: number;
      readonly commit: number;
      readonly digest: Uint8Array;
      readonly leader: string | null;
    }
  /** A follower forwards a proposal. It is appended in this term or not at all. */
  | { readonly kind: 'propose'; readonly term: number; readonly proposal: Proposal }
  /** The leader refused to append a forwarded proposal. */
  | { readonly kind: 'refused'; readonly term: number; readonly key: ProposalKey; readonly why: string };
