/**
 * The records of `ledger.journal`. Entries are packed objects. Hard states (term, vote and commit index) and snapshot pieces are arrays that start with a
 * version. Snapshot pieces come first, and the last hard state applies. A journal without a hard state belongs to a sole voter or an observer, and is entirely
 * committed.
 */
import { bytesEqual, concat } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { RmpReader } from '#core/msgpack/reader.ts';
import { RmpWriter } from '#core/msgpack/writer.ts';
import type { Configuration } from '../config/configuration.ts';
import { CONFIG_LIMITS } from '../config/limits.ts';
import { openEntry, unpackEntry, verifyEntry } from '../entry-codec.ts';
import type { SealedEntry } from '../log.ts';
import { ENTRY_KINDS } from '../raft/config-history.ts';
import type { HardState } from '../raft/inputs.ts';
import { NO_BASE } from '../raft/raft-log.ts';
import { decodeNamedState } from '../snapshot/named-state.ts';
import { decodeSnapshot, type SnapshotContent, snapshotDigest, type StoredSnapshot } from '../snapshot/snapshot.ts';
import type { OpenSnapshot } from './committed-log.ts';
import { lineageOf } from './lineage.ts';
import type { LogKeyPort } from './other-history.ts';

const HARD_VERSION = 1;
const HARD_FIELDS = 5;
const PIECE_VERSION = 2;
const PIECE_FIELDS = 3;
/** The size of the pieces in which a snapshot is stored, well below the size limit of a journal record. */
const PIECE_BYTES = 524_288;

/** Encodes the Raft hard state (term, vote and commit index) as one journal record. */
export function packHardState({ term, vote, commit, damagedSince }: HardState): Uint8Array {
  const writer = new RmpWriter(128);
  writer.arrayHead(HARD_FIELDS);
  writer.int(HARD_VERSION);
  writer.int(term);
  if (vote === null) writer.nil();
  else writer.str(vote);
  writer.int(commit);
  if (damagedSince === null) writer.nil();
  else writer.int(damagedSince);
  return writer.copy();
}

/** Decodes a journal record as a hard state. Returns undefined if it is another kind of record. */
export function unpackHardState(record: Uint8Array): HardState | undefined {
  const reader = new RmpReader(record);
  if (reader.arrayHead() !== HARD_FIELDS || reader.uint(HARD_VERSION) !== HARD_VERSION) return undefined;
  const term = reader.uint();
  const vote = reader.nil() ? null : reader.str(CONFIG_LIMITS.idBytesMax);
  const commit = reader.uint();
  const damagedSince = reader.nil() ? null : reader.uint();
  if (term === undefined || vote === undefined || commit === undefined || damagedSince === undefined || !reader.atEnd)
    return undefined;
  return { term, vote, commit, damagedSince };
}

/** Splits a snapshot into journal records. Each record holds the number of pieces that follow it. */
export function packSnapshotPieces({ bytes }: Pick<StoredSnapshot, 'bytes'>): readonly Uint8Array[] {
  const count = Math.ceil(bytes.length / PIECE_BYTES);
  return Array.from({ length: count }, (_, at) => {
    const writer = new RmpWriter(PIECE_BYTES + 32);
    writer.arrayHead(PIECE_FIELDS);
    writer.int(PIECE_VERSION);
    writer.int(count - 1 - at);
    writer.bin(bytes.subarray(at * PIECE_BYTES, (at + 1) * PIECE_BYTES));
    return writer.copy();
  });
}

function unpackPiece(record: Uint8Array): { readonly left: number; readonly bytes: Uint8Array } | undefined {
  const reader = new RmpReader(record);
  if (reader.arrayHead() !== PIECE_FIELDS || reader.uint(PIECE_VERSION) !== PIECE_VERSION) return undefined;
  const left = reader.uint();
  const bytes = reader.bin();
  return left === undefined || bytes === undefined || !reader.atEnd ? undefined : { left, bytes };
}

export interface StoredLog {
  readonly snapshot: OpenSnapshot | null;
  /** The verified entries after the snapshot. */
  readonly entries: readonly SealedEntry[];
  readonly hard: HardState | null;
  /** The first invalid record, and what is lost from there on; null if the journal is intact. */
  readonly broken: { readonly record: number; readonly what: string } | null;
}

/** A log without anything in it. */
export const EMPTY_LOG: StoredLog = { snapshot: null, entries: [], hard: null, broken: null };

/** Reads and verifies a journal, up to the first invalid record. */
export function readStoredLog(
  crypto: CryptoPort,
  founded: Configuration,
  founders: () => LogKeyPort,
  records: readonly Uint8Array[],
): StoredLog {
  const { pieces, isWhole } = leadingPieces(records);
  const opened = pieces.length === 0 ? null : openStored(crypto, founded, founders(), concat(...pieces));
  if (pieces.length > 0 && (opened === null || !isWhole))
    return { ...EMPTY_LOG, broken: { record: 0, what: 'its snapshot' } };
  const keys = founders();
  for (const { entry } of opened?.kept ?? []) keys.took(entry);
  const base = opened?.stored.base ?? NO_BASE;
  const entries: SealedEntry[] = [];
  let hard: HardState | null = null;
  let broken: StoredLog['broken'] = null;
  for (const [at, record] of records.entries()) {
    if (at < pieces.length) continue;
    const state = unpackHardState(record);
    if (state !== undefined) {
      hard = state;
      continue;
    }
    const sealed = unpackEntry(crypto, record);
    const index = base.index + entries.length + 1;
    const isNext =
      sealed?.entry.index === index && bytesEqual(sealed.entry.previous, entries.at(-1)?.digest ?? base.digest);
    if (sealed === undefined || !isNext || !verifyEntry(crypto, keys.keyInWhole(sealed.entry), sealed)) {
      broken = { record: at, what: `entry ${index}` };
      break;
    }
    keys.took(sealed.entry);
    entries.push(sealed);
  }
  return { snapshot: opened === null ? null : withProof(opened, entries), entries, hard, broken };
}

/** The genesis entry, unverified; undefined if the journal has none. */
export function genesisIn(crypto: CryptoPort, records: readonly Uint8Array[]): SealedEntry | undefined {
  const [first] = records;
  const [kept] = snapshotIn(records)?.kept ?? [];
  if (kept !== undefined) return openEntry(crypto, kept.bytes, kept.signature);
  return first === undefined ? undefined : unpackEntry(crypto, first);
}

/** The contents of the journal's snapshot, unverified. */
export function snapshotIn(records: readonly Uint8Array[]): SnapshotContent | undefined {
  const { pieces, isWhole } = leadingPieces(records);
  return isWhole ? decodeSnapshot(concat(...pieces)) : undefined;
}

function leadingPieces(records: readonly Uint8Array[]): {
  readonly pieces: readonly Uint8Array[];
  readonly isWhole: boolean;
} {
  const pieces: Uint8Array[] = [];
  for (const record of records) {
    const piece = unpackPiece(record);
    if (piece === undefined) break;
    pieces.push(piece.bytes);
    if (piece.left === 0) return { pieces, isWhole: true };
  }
  return { pieces, isWhole: false };
}

function openStored(
  crypto: CryptoPort,
  founded: Configuration,
  keys: LogKeyPort,
  bytes: Uint8Array,
): OpenSnapshot | null {
  const content = decodeSnapshot(bytes);
  const lineage = content === undefined ? 'none' : lineageOf({ crypto, founded, keys, own: [] }, content);
  if (content === undefined || typeof lineage === 'string') return null;
  return {
    stored: { base: content.base, bytes, digest: snapshotDigest(crypto, bytes), proof: [] },
    kept: lineage.kept,
  };
}

/** Attaches the entries that prove the snapshot's digest was committed. Without them, the snapshot is not served to peers. */
function withProof({ stored, kept }: OpenSnapshot, entries: readonly SealedEntry[]): OpenSnapshot {
  const last = entries.findIndex(
    ({ entry }) => entry.kind === ENTRY_KINDS.digest && decodeNamedState(entry.body)?.index === stored.base.index,
  );
  return { stored: { ...stored, proof: entries.slice(0, last + 1) }, kept };
}
