/**
 * Verifies a peer's snapshot (C-30): its retained entries yield the voters and keys, a quorum of them signed its digest, and its proof entries lead to the
 * entry that holds that digest. The caller decides whether those entries are committed.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import type { ServerId } from '../config/configuration.ts';
import { openEntry, verifyEntry } from '../entry-codec.ts';
import type { LogEntry, SealedEntry } from '../log.ts';
import { decodeNamedState, DIGEST_ENTRY, isSignedByQuorum, signersOf } from './named-state.ts';
import {
  decodeSnapshot,
  type SnapshotContent,
  snapshotDigest,
  type StoredSnapshot,
  unpackSnapshot,
} from './snapshot.ts';

/** The keys that entries are signed with, as they follow from the entries before. */
export interface SignerKeys {
  keyFor(entry: LogEntry): Uint8Array | undefined;
  /** Returns a signer's current public key, or undefined if it is not a known signer. */
  keyOf(signer: ServerId): Uint8Array | undefined;
  took(entry: LogEntry): void;
}

/** A verified snapshot, and the keys at the end of its proof. */
export interface Judged<Keys extends SignerKeys> {
  readonly stored: StoredSnapshot;
  readonly content: SnapshotContent;
  readonly keys: Keys;
  /** The servers that signed the snapshot's digest. */
  readonly signers: readonly ServerId[];
}

/** The mesh data and limits against which a peer's snapshot is verified. */
export interface JudgeOptions<Keys extends SignerKeys> {
  readonly crypto: CryptoPort;
  readonly mesh: Uint8Array;
  readonly proofEntriesMax: number;
  /** Returns the keys at the snapshot's base, or why its retained entries are not of this mesh. */
  readonly lineage: (content: SnapshotContent) => Keys | string;
}

/** Decodes and verifies a snapshot from a peer. Returns the verified snapshot, or the reason why it is invalid. */
export function judgeSnapshot<Keys extends SignerKeys>(
  options: JudgeOptions<Keys>,
  packed: Uint8Array,
): Judged<Keys> | string {
  const { crypto, lineage, proofEntriesMax } = options;
  const parts = unpackSnapshot(packed);
  const content = parts === undefined ? undefined : decodeSnapshot(parts.bytes);
  if (parts === undefined || content === undefined) return 'it does not decode';
  if (parts.proof.length > proofEntriesMax) return 'its proof is too long';
  const keys = lineage(content);
  if (typeof keys === 'string') return keys;
  const proof: SealedEntry[] = [];
  for (const { bytes, signature } of parts.proof) {
    const sealed = openEntry(crypto, bytes, signature);
    const before = proof.at(-1)?.digest ?? content.base.digest;
    if (
      sealed === undefined ||
      sealed.entry.index !== content.base.index + 1 + proof.length ||
      !bytesEqual(sealed.entry.previous, before)
    )
      return 'the entries behind it do not continue it';
    if (!verifyEntry(crypto, keys.keyFor(sealed.entry), sealed))
      return 'the entries behind it are not signed by a voter';
    keys.took(sealed.entry);
    proof.push(sealed);
  }
  const digest = snapshotDigest(crypto, parts.bytes);
  const last = proof.at(-1)?.entry;
  const named = last?.kind === DIGEST_ENTRY ? decodeNamedState(last.body) : undefined;
  if (named === undefined || named.index !== content.base.index || !bytesEqual(named.digest, digest))
    return 'its digest was not committed';
  const keyOf = (voter: ServerId): Uint8Array | undefined => keys.keyOf(voter);
  if (!isSignedByQuorum(options, named, content.config, keyOf)) return 'too few voters have signed its digest';
  return {
    stored: { base: content.base, bytes: parts.bytes, digest, proof },
    content,
    keys,
    signers: signersOf(options, named, keyOf),
  };
}
