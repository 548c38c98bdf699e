/** The sending half of a stream. Keeps messages until they are acknowledged, so that sending can resume at that offset. */
import { endOf, SEGMENT, type Segment } from './segment.ts';
import { STREAM_LIMITS as LIMITS } from './limits.ts';

export type Fragment = Pick<Segment, 'kind' | 'offset' | 'data'>;

export class SendBuffer {
  readonly #messages: Fragment[] = [];
  readonly #onDelivered: (message: Uint8Array) => void;
  /** Index of the message that contains offset `#next`. */
  #cursor = 0;
  #acknowledged = 0;
  #next = 0;
  #written = 0;
  #limit: number = LIMITS.creditBytesMin;
  #isEnded = false;
  #epoch = 0;

  constructor(onDelivered: (message: Uint8Array) => void) {
    this.#onDelivered = onDelivered;
  }

  /** The number of rewinds so far. The outcome of a segment from an earlier epoch causes no further rewind. */
  get epoch(): number {
    return this.#epoch;
  }

  get acknowledged(): number {
    return this.#acknowledged;
  }

  get isEnded(): boolean {
    return this.#isEnded;
  }

  /** Whether the END has been acknowledged. */
  get isDelivered(): boolean {
    return this.#isEnded && this.#messages.length === 0;
  }

  get isFull(): boolean {
    return this.#written - this.#next >= LIMITS.unsentBytesMax;
  }

  /**
   * Whether the reader has granted enough credit for bulk blocks. With less credit, a block would overshoot the limit
   * by too much.
   */
  get hasGrownCredit(): boolean {
    return this.#limit >= LIMITS.creditBytesMax;
  }

  push(kind: typeof SEGMENT.MESSAGE | typeof SEGMENT.END, data: Uint8Array): void {
    if (this.#isEnded) return;
    const message = { kind, offset: this.#written, data };
    this.#messages.push(message);
    this.#written = endOf(message);
    this.#isEnded = kind === SEGMENT.END;
  }

  /**
   * Returns the next fragment to send, if credit allows. It may end beyond the credit limit, which avoids splitting
   * messages there.
   */
  take(segmentBytesMax: number): Fragment | undefined {
    const message = this.#messages[this.#cursor];
    if (message === undefined || (this.#next >= this.#limit && message.kind !== SEGMENT.END)) return undefined;
    const start = this.#next - message.offset;
    // A stream's first segment is never resent, so it must fit a frame of the link.
    const bytesMax = this.#next === 0 ? Math.min(segmentBytesMax, LIMITS.chunkBytes) : segmentBytesMax;
    const isLast = message.data.length - start <= bytesMax;
    const fragment = {
      kind: isLast ? message.kind : SEGMENT.PART,
      offset: this.#next,
      data: start === 0 && isLast ? message.data : message.data.subarray(start, start + bytesMax),
    };
    this.#next = endOf(fragment);
    if (isLast) this.#cursor += 1;
    return fragment;
  }

  grant(limit: number): void {
    this.#limit = Math.max(this.#limit, limit);
  }

  acknowledge(offset: number): void {
    if (offset <= this.#acknowledged || offset > this.#written) return;
    this.#acknowledged = offset;
    for (let first = this.#messages[0]; first !== undefined && endOf(first) <= offset; first = this.#messages[0]) {
      this.#messages.shift();
      this.#cursor -= 1;
      this.#onDelivered(first.data);
    }
    if (offset > this.#next) this.rewind();
  }

  /** Moves back to the acknowledged offset, so that all unacknowledged data is sent again. */
  rewind(): void {
    this.#next = this.#acknowledged;
    this.#cursor = 0;
    this.#epoch += 1;
  }
}
