/**
 * The mesh's log as everybody else sees it: propose, learn what was committed, fetch what is missing (node/mesh-log.ts).
 * Nothing above it knows how many voted. Entries are chained by SHA-256 and signed by the voter that made them.
 */
import type { Millis } from '#core/time/time.ts';
import { LOG_LIMITS } from './limits.ts';

/** Kind of the entries of the key-value store. Only these may be large, and are written to disk in the background. */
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

/** What makes a proposal the same proposal: a retry under the same key never applies twice. */
export interface ProposalKey {
  readonly aid: Uint8Array;
  readonly incarnation: number;
  readonly request: number;
}

/** What a proposer wants decided. */
export interface Proposal {
  readonly key: ProposalKey;
  readonly kind: string;
  readonly body: Uint8Array;
}

/** One decision, as decoded from its signed bytes. */
export interface LogEntry {
  readonly index: number;
  readonly term: number;
  /** Digest of the entry before; 32 zero bytes at index 1. */
  readonly previous: Uint8Array;
  readonly kind: string;
  readonly body: Uint8Array;
  readonly key: ProposalKey;
  /** Wall clock of the voter that committed it; for people, and for expiry as voters judge it. */
  readonly at: Millis;
  readonly voter: Uint8Array;
}

/** An entry with the bytes that were signed; only these travel and are stored. */
export interface SealedEntry {
  readonly entry: LogEntry;
  readonly bytes: Uint8Array;
  readonly signature: Uint8Array;
  readonly digest: Uint8Array;
}

/** An entry as it travels: the bytes that were signed, and the signature. */
export interface PackedEntry {
  readonly bytes: Uint8Array;
  readonly signature: Uint8Array;
}

/** Where a log ends; the later of two ends has the higher term, then the higher index. */
export interface LogEnd {
  readonly index: number;
  readonly term: number;
}

/** The last entry that is not kept any more; index 0 for none. */
export interface LogBase extends LogEnd {
  readonly digest: Uint8Array;
}

/** What members say to each other about the log, beside what its servers say (raft/messages.ts). */
export type LogMessage =
  | {
      readonly kind: 'append';
      readonly entries: readonly { readonly bytes: Uint8Array; readonly signature: Uint8Array }[];
      readonly term: number;
      readonly commit: number;
    }
  | { readonly kind: 'fetch'; readonly from: number }
  /** Where those entries are not at hand any more: a piece of the snapshot that covers them, and how to go on from there. */
  | { readonly kind: 'snapshot'; readonly index: number; readonly bytes: number; readonly offset: number; readonly piece: Uint8Array }
  | { readonly kind: 'fetch-snapshot'; readonly index: number; readonly offset: number }
  /** A server's word for observers: so far everything is committed, and the chain has this digest there. */
  | { readonly kind: 'committed'; readonly term: number; readonly commit: number; readonly digest: Uint8Array; readonly leader: string | null }
  /** A server that does not lead has something to be decided; it is appended in this term or never. */
  | { readonly kind: 'propose'; readonly term: number; readonly proposal: Proposal }
  /** The leader did not append it. */
  | { readonly kind: 'refused'; readonly term: number; readonly key: ProposalKey; readonly why: string };
