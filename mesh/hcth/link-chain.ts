/**
 * One direction of a link's hash chain: the head, and a bounded ring of past positions for checking acknowledgements. Sender and receiver run this class over
 * the same frames. The caller checks that each frame has the next sequence number.
 *
 * Invariants: `sequence` only grows, and no number is used for two contents. After a void, nothing may be signed until the VOID frame is chained, or one
 * position could be signed twice.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { assert } from '#core/errors/assert.ts';
import { HEADER_BYTES_COVERED } from '#mesh/wire/limits.ts';
import type { Position, Void } from '#mesh/wire/message.ts';
import { chainHead, chainLeaf, chainVoid } from './chain.ts';
import { HCTH_LIMITS as LIMITS } from './limits.ts';

const DIGEST_BYTES = 32;
/** The ring's initial capacity, which is enough for an idle link between two checkpoints. */
const RING_POSITIONS_START = 32;
/**
 * The largest frame that is copied and hashed later, so that neither its delivery nor its response waits for the hash.
 */
const DEFERRED_BYTES_MAX = 1_024;

/** The result of looking up a past position. */
export type PastHead =
  | { readonly kind: 'head'; readonly head: Uint8Array }
  | { readonly kind: 'too-old' }
  | { readonly kind: 'not-yet' };

/** The outcome of applying a peer's VOID. */
export type VoidOutcome =
  | { readonly kind: 'applied'; readonly lost: number }
  | { readonly kind: 'refused'; readonly why: string };

export class LinkChain {
  readonly incarnation: number;
  readonly nonce: Uint8Array;
  readonly #crypto: CryptoPort;
  /** A ring buffer of the heads of recent frames. It doubles when full, up to `ringPositionsMax` heads. */
  #ring = new Uint8Array(RING_POSITIONS_START * DIGEST_BYTES);
  /** The frame number whose head is in each slot of the ring; -1 for an empty slot. */
  #ringSequence = new Float64Array(RING_POSITIONS_START).fill(-1);
  #sequence: number;
  #head: Uint8Array;
  #voidPending = false;
  /** The newest frame's header and plaintext, while `#head` is still that of the frame before. */
  #deferred: Uint8Array | undefined;
  #deferredBytes = 0;

  /** Continues a chain from a position. At sequence 0, `head` is the initial hash from {@link linkGenesis}. */
  constructor(crypto: CryptoPort, start: Position) {
    this.#crypto = crypto;
    this.incarnation = start.incarnation;
    this.nonce = start.nonce;
    this.#sequence = start.sequence;
    this.#head = start.head;
    this.#remember();
  }

  /** Number of the newest chained frame; 0 before the first. */
  get sequence(): number {
    return this.#sequence;
  }

  get head(): Uint8Array {
    this.settle();
    return this.#head;
  }

  get position(): Position {
    return { incarnation: this.incarnation, nonce: this.nonce, sequence: this.#sequence, head: this.head };
  }

  /**
   * Whether the current position may be signed. False from declaring frames lost until the VOID frame that reports this
   * is appended.
   */
  get signable(): boolean {
    return !this.#voidPending;
  }

  /** Chain the next frame: the 20 covered header bytes and the plaintext. */
  append(header20: Uint8Array, plaintext: Uint8Array): void {
    this.settle();
    this.#sequence += 1;
    this.#voidPending = false;
    if (plaintext.length > DEFERRED_BYTES_MAX) return this.#hash(header20, plaintext);
    this.#deferred ??= new Uint8Array(HEADER_BYTES_COVERED + DEFERRED_BYTES_MAX);
    this.#deferred.set(header20);
    this.#deferred.set(plaintext, header20.length);
    this.#deferredBytes = header20.length + plaintext.length;
  }

  /** Hashes the newest frame if its hashing was deferred. Everything that reads a head calls this first. */
  settle(): void {
    const bytes = this.#deferredBytes;
    if (bytes === 0 || this.#deferred === undefined) return;
    this.#deferredBytes = 0;
    this.#hash(this.#deferred.subarray(0, HEADER_BYTES_COVERED), this.#deferred.subarray(HEADER_BYTES_COVERED, bytes));
  }

  /** The head after frame `sequence`, as far as it is remembered. */
  headAt(sequence: number): PastHead {
    this.settle();
    if (sequence > this.#sequence) return { kind: 'not-yet' };
    const slot = sequence % this.#ringSequence.length;
    if (sequence < 0 || this.#ringSequence[slot] !== sequence) return { kind: 'too-old' };
    return { kind: 'head', head: this.#ring.slice(slot * DIGEST_BYTES, (slot + 1) * DIGEST_BYTES) };
  }

  /**
   * Declares all frames after the receiver's position lost, and returns the VOID to send next. Returns `none` if nothing was lost, and `mismatch` if the
   * receiver's head differs. A position older than the ring is accepted unchecked, because a false claim harms only the receiver.
   */
  voidAfter(received: {
    readonly sequence: number;
    readonly head: Uint8Array;
  }): { readonly kind: 'none' | 'mismatch' } | { readonly kind: 'void'; readonly message: Void } {
    const known = this.headAt(received.sequence);
    if (known.kind === 'not-yet' || (known.kind === 'head' && !bytesEqual(known.head, received.head)))
      return { kind: 'mismatch' };
    if (received.sequence === this.#sequence) return { kind: 'none' };
    const message: Void = { kind: 'void', from: received.sequence, to: this.#sequence, head: this.head };
    this.#jump(message, received.head);
    return { kind: 'void', message };
  }

  /**
   * Applies the peer's declaration of lost frames to the receiving chain. The VOID frame itself, number `to + 1`, is
   * appended afterwards like any other frame.
   */
  applyVoid(message: Void): VoidOutcome {
    if (message.from !== this.#sequence)
      return { kind: 'refused', why: `void from ${message.from} does not continue ${this.#sequence}` };
    if (message.to <= message.from)
      return { kind: 'refused', why: `void from ${message.from} to ${message.to} is empty` };
    // Larger numbers are not exact integers.
    if (message.to > LIMITS.sequenceMax)
      return { kind: 'refused', why: `void to ${message.to} exceeds ${LIMITS.sequenceMax}` };
    this.#jump(message, this.head);
    return { kind: 'applied', lost: message.to - message.from };
  }

  #hash(header20: Uint8Array, plaintext: Uint8Array): void {
    this.#head = chainHead(this.#crypto, this.#head, chainLeaf(this.#crypto, header20, plaintext));
    this.#remember();
  }

  #jump(message: Void, base: Uint8Array): void {
    assert(message.to >= this.#sequence, 'a void never goes back');
    this.#head = chainVoid(this.#crypto, base, message.from, message.to, message.head);
    this.#sequence = message.to;
    this.#voidPending = true;
    for (let slot = 0; slot < this.#ringSequence.length; slot += 1)
      if ((this.#ringSequence[slot] ?? -1) > message.from) this.#ringSequence[slot] = -1;
    this.#remember();
  }

  #remember(): void {
    while (this.#ringSequence.length < LIMITS.ringPositionsMax && this.#wouldForget(this.#sequence)) this.#grow();
    this.#place(this.#sequence, this.#head);
  }

  #wouldForget(sequence: number): boolean {
    const held = this.#ringSequence[sequence % this.#ringSequence.length] ?? -1;
    return held >= 0 && held !== sequence;
  }

  #place(sequence: number, head: Uint8Array): void {
    const slot = sequence % this.#ringSequence.length;
    this.#ring.set(head, slot * DIGEST_BYTES);
    this.#ringSequence[slot] = sequence;
  }

  /**
   * Doubles the ring. No entry is lost, because numbers that differ modulo the old size also differ modulo the new
   * size.
   */
  #grow(): void {
    const ring = this.#ring;
    const sequences = this.#ringSequence;
    this.#ring = new Uint8Array(ring.length * 2);
    this.#ringSequence = new Float64Array(sequences.length * 2).fill(-1);
    for (let slot = 0; slot < sequences.length; slot += 1) {
      const sequence = sequences[slot] ?? -1;
      if (sequence >= 0) this.#place(sequence, ring.subarray(slot * DIGEST_BYTES, (slot + 1) * DIGEST_BYTES));
    }
  }
}
