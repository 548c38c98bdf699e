/**
 * The hashes of the link chain (known answers in test/vectors/hcth/link-chain.json). Two per frame: the separate leaf lets one frame be
 * disclosed as evidence while its neighbours stay digests. Nothing but hashing happens here.
 */
import { u32, u64 } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import type { Aid } from './identity-text.ts';
import { labelled } from './labels.ts';

/** The 32 zero bytes that stand for the last common checkpoint when two nodes have none. */
export const NO_ANCHOR = new Uint8Array(32);
const LINK = labelled('HCTH1:link');
const LEAF = Uint8Array.of(0);
const STEP = Uint8Array.of(1);
const VOID = Uint8Array.of(2);

/**
 * Returns the initial hash of the chain for one direction of a link in one incarnation. `anchor` is the digest of the
 * newest checkpoint that both sides can prove.
 */
export function linkGenesis(
  crypto: CryptoPort,
  from: Aid,
  to: Aid,
  incarnation: number,
  nonce: Uint8Array,
  anchor: Uint8Array,
): Uint8Array {
  return crypto.sha256(LINK, from, to, u32(incarnation), nonce, anchor);
}

/** Digest of one frame: its 20 covered header bytes and its plaintext. */
export function chainLeaf(crypto: CryptoPort, header20: Uint8Array, plaintext: Uint8Array): Uint8Array {
  return crypto.sha256(LEAF, header20, plaintext);
}

/** Returns the head of a link's hash chain after a frame, from the previous head and the frame's digest. */
export function chainHead(crypto: CryptoPort, before: Uint8Array, leaf: Uint8Array): Uint8Array {
  return crypto.sha256(STEP, before, leaf);
}

/**
 * Returns the chain's head after the frames `from` to `to` are declared lost. It covers the lost head, so that nothing
 * signed in that range can be hidden.
 */
export function chainVoid(
  crypto: CryptoPort,
  head: Uint8Array,
  from: number,
  to: number,
  lostHead: Uint8Array,
): Uint8Array {
  return crypto.sha256(VOID, head, u64(from), u64(to), lostHead);
}
