/**
 * A snapshot replaces all entries up to an index. Its digest covers the state, the configuration, the proposal table and the retained entries. A node accepts a
 * snapshot only if that digest is committed with a quorum's signatures (named-state.ts).
 */
import { concat, utf8 } from '#core/bytes/bytes.ts';
import type { CryptoPort, SignKey } from '#core/crypto/crypto.ts';
import { RmpReader } from '#core/msgpack/reader.ts';
import { RmpWriter } from '#core/msgpack/writer.ts';
import { type Configuration, decodeConfiguration, encodeConfiguration } from '../config/configuration.ts';
import type { LogBase, PackedEntry, SealedEntry } from '../log.ts';
import { ProposalTable } from '#mesh/consensus/proposal-table.ts';

export interface SnapshotContent {
  readonly base: LogBase;
  readonly config: Configuration;
  readonly proposals: ProposalTable;
  /** The entries up to the base that are retained, in order. */
  readonly kept: readonly PackedEntry[];
  /** The format version of the application state. The consensus code interprets neither this number nor the state. */
  readonly form: number;
  readonly state: Uint8Array;
}

/** A stored snapshot: its encoded bytes, their digest, and the log entries that prove that the digest was committed. */
export interface StoredSnapshot {
  readonly base: LogBase;
  readonly bytes: Uint8Array;
  readonly digest: Uint8Array;
  /** The entries from the snapshot to the one that commits its digest. Empty if they were lost; the snapshot is then not served to peers. */
  readonly proof: readonly SealedEntry[];
}

const LABEL = concat(utf8('HCTH1:snap'), new Uint8Array(1));
const VERSION = 2;
const FIELDS = 9;

/** Encodes a snapshot. Every server that has applied the same entries produces the same bytes. */
export function encodeSnapshot(
  content: Omit<SnapshotContent, 'proposals'> & { readonly proposals: Uint8Array },
): Uint8Array {
  const writer = new RmpWriter(content.state.length + content.proposals.length + 4_096);
  writer.arrayHead(FIELDS);
  writer.int(VERSION);
  writer.int(content.base.index);
  writer.int(content.base.term);
  writer.bin(content.base.digest);
  writer.bin(encodeConfiguration(content.config));
  writer.bin(content.proposals);
  writePacked(writer, content.kept);
  writer.int(content.form);
  writer.bin(content.state);
  return writer.copy();
}

/** Decodes a snapshot without verifying it. Returns undefined if it is malformed. */
export function decodeSnapshot(bytes: Uint8Array): SnapshotContent | undefined {
  const reader = new RmpReader(bytes);
  if (reader.arrayHead() !== FIELDS || reader.uint(VERSION) !== VERSION) return undefined;
  const index = reader.uint();
  const term = reader.uint();
  const digest = reader.bin(32);
  const config = decodeConfiguration(reader.bin() ?? new Uint8Array(0));
  const table = reader.bin();
  const kept = readPacked(reader);
  const form = reader.uint();
  const state = reader.bin();
  if (index === undefined || term === undefined || digest === undefined || config === undefined || table === undefined)
    return undefined;
  if (kept === undefined || form === undefined || state === undefined || !reader.atEnd) return undefined;
  const proposals = ProposalTable.decodeFrom(new RmpReader(table));
  return proposals === undefined
    ? undefined
    : { base: { index, term, digest: digest.slice() }, config, proposals, kept, form, state: state.slice() };
}

/** Encodes a snapshot together with its proof entries, for transfer to a peer. */
export function packSnapshot({ bytes, proof }: Pick<StoredSnapshot, 'bytes' | 'proof'>): Uint8Array {
  const writer = new RmpWriter(bytes.length + 4_096);
  writer.arrayHead(2);
  writer.bin(bytes);
  writePacked(writer, proof);
  return writer.copy();
}

/**
 * Splits a transferred snapshot into its bytes and proof entries, without verifying them (see judge.ts). Returns
 * undefined if it is malformed.
 */
export function unpackSnapshot(
  packed: Uint8Array,
): { readonly bytes: Uint8Array; readonly proof: readonly PackedEntry[] } | undefined {
  const reader = new RmpReader(packed);
  const fields = reader.arrayHead();
  const bytes = reader.bin();
  const proof = readPacked(reader);
  return fields !== 2 || bytes === undefined || proof === undefined || !reader.atEnd
    ? undefined
    : { bytes: bytes.slice(), proof };
}

function writePacked(writer: RmpWriter, entries: readonly PackedEntry[]): void {
  writer.arrayHead(2 * entries.length);
  for (const { bytes, signature } of entries) {
    writer.bin(bytes);
    writer.bin(signature);
  }
}

function readPacked(reader: RmpReader): readonly PackedEntry[] | undefined {
  const count = reader.arrayHead();
  if (count === undefined || count % 2 !== 0) return undefined;
  const entries: PackedEntry[] = [];
  for (let at = 0; at < count; at += 2) {
    const bytes = reader.bin();
    const signature = reader.bin(64);
    if (bytes === undefined || signature === undefined) return undefined;
    entries.push({ bytes: bytes.slice(), signature: signature.slice() });
  }
  return entries;
}

/**
 * Encodes the proposal table for a snapshot. Call it when the snapshot's last entry is applied, because the table keeps
 * changing.
 */
export function encodeProposals(proposals: ProposalTable): Uint8Array {
  const writer = new RmpWriter(1_024);
  proposals.encodeInto(writer);
  return writer.copy();
}

export function snapshotDigest(crypto: CryptoPort, bytes: Uint8Array): Uint8Array {
  return crypto.sha256(LABEL, bytes);
}

export function signSnapshot(crypto: CryptoPort, key: SignKey, mesh: Uint8Array, digest: Uint8Array): Uint8Array {
  return crypto.sign(key, LABEL, mesh, digest);
}

export function verifySnapshot(
  crypto: CryptoPort,
  key: Uint8Array | undefined,
  mesh: Uint8Array,
  digest: Uint8Array,
  signature: Uint8Array,
): boolean {
  return key !== undefined && crypto.verify(key, signature, LABEL, mesh, digest);
}
