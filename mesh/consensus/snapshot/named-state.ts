/**
 * The entry that commits a state digest, signed by a quorum of the voters at that index. One faulty or dishonest server cannot commit one, so a server with a
 * different digest knows that its own state is wrong.
 */
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { RmpReader } from '#core/msgpack/reader.ts';
import { RmpWriter } from '#core/msgpack/writer.ts';
import { type Configuration, isVoter, quorumOf, type ServerId } from '../config/configuration.ts';
import { CONFIG_LIMITS } from '../config/limits.ts';
import { verifySnapshot } from './snapshot.ts';

export const DIGEST_ENTRY = 'raft-digest';

/** A voter's signature over its state digest. */
export interface StateSignature {
  readonly voter: ServerId;
  readonly signature: Uint8Array;
}

export interface NamedState {
  readonly index: number;
  /** The format version. States of different versions are not compared. */
  readonly form: number;
  readonly digest: Uint8Array;
  readonly words: readonly StateSignature[];
}

const FIELDS = 4;

/** Encodes a state digest and its signatures as the body of a `raft-digest` log entry. */
export function encodeNamedState({ index, form, digest, words }: NamedState): Uint8Array {
  const writer = new RmpWriter(1_024);
  writer.arrayHead(FIELDS);
  writer.int(index);
  writer.int(form);
  writer.bin(digest);
  writer.arrayHead(2 * words.length);
  for (const { voter, signature } of words) {
    writer.str(voter);
    writer.bin(signature);
  }
  return writer.copy();
}

/** Decodes the body of a `raft-digest` log entry. Returns undefined if it is malformed. */
export function decodeNamedState(body: Uint8Array): NamedState | undefined {
  const reader = new RmpReader(body);
  const fields = reader.arrayHead();
  const index = reader.uint();
  const form = reader.uint();
  const digest = reader.bin(32);
  const count = reader.arrayHead();
  if (fields !== FIELDS || index === undefined || form === undefined || digest === undefined || count === undefined)
    return undefined;
  if (count > 2 * CONFIG_LIMITS.votersMax || count % 2 !== 0) return undefined;
  const words: StateSignature[] = [];
  for (let at = 0; at < count; at += 2) {
    const voter = reader.str(CONFIG_LIMITS.idBytesMax);
    const signature = reader.bin(64);
    if (voter === undefined || signature === undefined) return undefined;
    words.push({ voter, signature: signature.slice() });
  }
  return reader.atEnd ? { index, form, digest: digest.slice(), words } : undefined;
}

export function isSignedByQuorum(
  options: { readonly crypto: CryptoPort; readonly mesh: Uint8Array },
  named: NamedState,
  config: Configuration,
  keyOf: (voter: ServerId) => Uint8Array | undefined,
): boolean {
  return signersOf(options, named, keyOf).filter((voter) => isVoter(config, voter)).length >= quorumOf(config);
}

/** Returns the distinct servers whose signatures on the state digest are valid. */
export function signersOf(
  { crypto, mesh }: { readonly crypto: CryptoPort; readonly mesh: Uint8Array },
  { digest, words }: NamedState,
  keyOf: (voter: ServerId) => Uint8Array | undefined,
): readonly ServerId[] {
  const signed = words.filter(({ voter, signature }) => verifySnapshot(crypto, keyOf(voter), mesh, digest, signature));
  return [...new Set(signed.map(({ voter }) => voter))];
}
