/** The receiving half of a stream: accepts segments in order, reassembles messages, and grants credit as they are read. */
import { concat } from '#core/bytes/bytes.ts';
import { STREAM_LIMITS as LIMITS } from './limits.ts';
import { endOf, SEGMENT, type Segment } from './segment.ts';
import type { Fragment } from './send-buffer.ts';

/** Credit that the streams of a node share. */
export interface CreditPool {
  free: number;
}

/**
 * The smallest allowed part of a split message. No sender uses smaller parts, and accepting them would let the
 * bookkeeping outgrow the data.
 */
const PART_BYTES_MIN = 1_024;

export class ReceiveBuffer {
  readonly #pool: CreditPool;
  #unread: Fragment[] = [];
  #parts: Uint8Array[] = [];
  #messageBytes = 0;
  #received = 0;
  #consumed = 0;
  #window: number = LIMITS.creditBytesMin;
  #granted: number = LIMITS.creditBytesMin;
  #isReleased = false;
  #trailer: Uint8Array | undefined;

  constructor(pool: CreditPool) {
    this.#pool = pool;
  }

  get received(): number {
    return this.#received;
  }

  get unreadBytes(): number {
    return this.#received - this.#consumed;
  }

  /** The data of the END segment, or undefined before it arrives. Earlier messages may still be unread. */
  get trailer(): Uint8Array | undefined {
    return this.#trailer;
  }

  get isCreditDue(): boolean {
    return this.#trailer === undefined && this.#consumed + this.#window - this.#granted >= this.#window / 4;
  }

  /** Grants credit, and returns the new offset limit to send to the peer. */
  grant(): number {
    this.#granted = this.#consumed + this.#window;
    return this.#granted;
  }

  /**
   * Buffers the next segment, ignoring duplicates and segments after a gap. Returns false if the sender exceeded a
   * limit.
   */
  accept(segment: Segment): boolean {
    const { kind, offset, data } = segment;
    if (kind === SEGMENT.CREDIT || offset !== this.#received || this.#trailer !== undefined) return true;
    if (kind === SEGMENT.END) this.#trailer = data;
    else {
      this.#messageBytes += data.length;
      if (
        offset >= this.#granted ||
        this.#messageBytes > LIMITS.messageBytesMax ||
        (kind === SEGMENT.PART && data.length < PART_BYTES_MIN)
      )
        return false;
      if (kind === SEGMENT.MESSAGE) this.#messageBytes = 0;
      // A small view would keep its whole frame in memory.
      this.#unread.push({ kind, offset, data: data.length * 2 < data.buffer.byteLength ? new Uint8Array(data) : data });
    }
    this.#received = endOf(segment);
    return true;
  }

  /** The next message, if all of it has arrived. */
  read(): Uint8Array | undefined {
    for (let fragment = this.#unread.shift(); fragment !== undefined; fragment = this.#unread.shift()) {
      this.#consumed = endOf(fragment);
      this.#grow(fragment.data.length);
      if (fragment.kind === SEGMENT.PART) this.#parts.push(fragment.data);
      else return this.#parts.length === 0 ? fragment.data : concat(...this.#parts.splice(0), fragment.data);
    }
    return undefined;
  }

  discard(): void {
    this.#unread = [];
    this.#parts = [];
    this.#consumed = this.#received;
  }

  /** Returns borrowed credit to the pool. Unread messages stay readable. */
  release(): void {
    this.#pool.free += this.#window - LIMITS.creditBytesMin;
    this.#isReleased = true;
  }

  /**
   * Grows the credit window after a large fragment is read. Small fragments do not grow it, because long-lived streams
   * of small messages would use up the pool.
   */
  #grow(bytes: number): void {
    if (this.#isReleased || bytes < LIMITS.inFlightBytesMin / 2) return;
    // The emptier the pool, the smaller the windows, which leaves some credit for later streams.
    const growth = Math.max(
      0,
      Math.min(2 * bytes, Math.min(LIMITS.creditBytesMax, Math.floor(this.#pool.free / 2)) - this.#window),
    );
    this.#window += growth;
    this.#pool.free -= growth;
  }
}
