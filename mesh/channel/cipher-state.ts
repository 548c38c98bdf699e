/**
 * One direction of encryption (Noise specification §5.1): a key and a nonce counter. The counter is never sent and never repeats under one key. A record that
 * fails to decrypt ends the session, so the two ends stay in step.
 */
import { assert } from '#core/errors/assert.ts';
import type { AeadKey, CryptoPort, Opener, Sealer } from '#core/crypto/crypto.ts';
import { SESSION_RECORDS_MAX } from './limits.ts';

const EMPTY = new Uint8Array(0);
const ZEROS = new Uint8Array(32);
const KEY_BYTES = 32;
/** Nonce 2^64 - 1, reserved for REKEY. */
const REKEY_NONCE = Uint8Array.of(0, 0, 0, 0, 255, 255, 255, 255, 255, 255, 255, 255);

/**
 * The encryption key and nonce counter for one direction of a session. Invariants: no two records are encrypted with
 * the same key and nonce; `records` never decreases, even across {@link rekey}.
 */
export class CipherState {
  readonly #crypto: CryptoPort;
  #key: AeadKey;
  #records = 0;
  // The reused nonce buffer: 32 zero bits, then the counter as 64 bits little-endian (Noise specification §12.3).
  readonly #nonce = new Uint8Array(12);
  /** A cipher that was set up ahead of time. It is valid only for the current key and counter. */
  #sealer: Sealer | undefined;
  #opener: Opener | undefined;

  constructor(crypto: CryptoPort, rawKey: Uint8Array) {
    this.#crypto = crypto;
    this.#key = crypto.aeadKey(rawKey);
  }

  /** The number of records encrypted or decrypted so far, which is also the next nonce. */
  get records(): number {
    return this.#records;
  }

  /** Whether the hard limit is reached: nothing can be sealed or opened any more. */
  get isExhausted(): boolean {
    return this.#records >= SESSION_RECORDS_MAX;
  }

  /** Sets up the next {@link seal} ahead of time. */
  prepareSeal(): void {
    this.#sealer ??= this.#crypto.prepareSeal?.(this.#key, this.#nextNonce());
  }

  /** Sets up the next {@link open} ahead of time. */
  prepareOpen(): void {
    this.#opener ??= this.#crypto.prepareOpen?.(this.#key, this.#nextNonce());
  }

  /** Encrypts the next record. Returns `headroom` zero bytes, then the ciphertext, then the tag. */
  seal(aad: Uint8Array, plaintext: Uint8Array, headroom = 0): Uint8Array {
    assert(!this.isExhausted, 'a session ends before 2^32 records');
    const sealer = this.#sealer;
    this.#opener = undefined;
    this.#sealer = undefined;
    const sealed =
      sealer === undefined
        ? this.#crypto.seal(this.#key, this.#nextNonce(), aad, plaintext, headroom)
        : sealer(aad, plaintext, headroom);
    this.#records += 1;
    return sealed;
  }

  /** Decrypts the next record; undefined if authentication fails. */
  open(aad: Uint8Array, sealed: Uint8Array): Uint8Array | undefined {
    if (this.isExhausted) return undefined;
    const opener = this.#opener;
    this.#opener = undefined;
    this.#sealer = undefined;
    const plaintext =
      opener === undefined ? this.#crypto.open(this.#key, this.#nextNonce(), aad, sealed) : opener(aad, sealed);
    if (plaintext !== undefined) this.#records += 1;
    return plaintext;
  }

  /** REKEY (Noise specification §4.2, §11.3): derives a new key from which the old one cannot be recovered. The counter continues. */
  rekey(): void {
    this.#opener = undefined;
    this.#sealer = undefined;
    const sealed = this.#crypto.seal(this.#key, REKEY_NONCE, EMPTY, ZEROS);
    this.#key = this.#crypto.aeadKey(sealed.subarray(0, KEY_BYTES));
  }

  #nextNonce(): Uint8Array {
    const count = this.#records;
    this.#nonce[4] = count & 0xff;
    this.#nonce[5] = (count >>> 8) & 0xff;
    this.#nonce[6] = (count >>> 16) & 0xff;
    this.#nonce[7] = (count >>> 24) & 0xff; // the limit of 2^32 keeps the upper half zero
    return this.#nonce;
  }
}
