/** Frames on a byte stream: the lengths of header and data (32 bits each, big-endian), a MessagePack header, and raw data. */
import { pack, unpack } from '#agent/platform/codec/payload.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { lengthOf } from './engine/protocol.ts';
import type { Pieces } from './public/sealed-record.ts';

const PREFIX_BYTES = 8;
const FRAME_BYTES_MAX = 4 * 1024 * 1024;
/** The largest piece that is copied together with its neighbours, because each separate piece costs a packet. */
const JOIN_BYTES_MAX = 32 * 1024;

export class FrameWriter {
  #pieces: Uint8Array[] = [];
  #wake: (() => void) | undefined;
  #isEnded = false;

  write(header: unknown, data: Pieces = []): void {
    const packed = pack(header);
    const prefix = Buffer.allocUnsafe(PREFIX_BYTES);
    prefix.writeUInt32BE(packed.length, 0);
    prefix.writeUInt32BE(lengthOf(data), 4);
    this.#pieces.push(Buffer.concat([prefix, packed]), ...data);
    this.#wake?.();
  }

  end(): void {
    this.#isEnded = true;
    this.#wake?.();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    while (this.#pieces.length > 0 || !this.#isEnded) {
      const large = this.#pieces.findIndex(({ length }) => length > JOIN_BYTES_MAX);
      if (this.#pieces.length === 0)
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
      else if (large === 0) yield* this.#pieces.splice(0, 1);
      else yield Buffer.concat(this.#pieces.splice(0, large < 0 ? this.#pieces.length : large));
    }
  }
}

export class FrameReader {
  readonly #buffered: Uint8Array[] = [];
  #available = 0;
  #lengths: readonly [header: number, data: number] | undefined;

  /** Yields the frames that this piece completes. */
  *push(piece: Uint8Array): Generator<{ readonly header: unknown; readonly data: Pieces }> {
    this.#buffered.push(piece);
    this.#available += piece.length;
    for (
      let lengths = this.#lengths;
      this.#available >= (lengths === undefined ? PREFIX_BYTES : lengths[0] + lengths[1]);
      lengths = this.#lengths
    ) {
      if (lengths === undefined) {
        const prefix = Buffer.concat(this.#take(PREFIX_BYTES));
        this.#lengths = [prefix.readUInt32BE(0), prefix.readUInt32BE(4)];
        if (this.#lengths[0] + this.#lengths[1] > FRAME_BYTES_MAX)
          throw new Fault(ERROR_CODE.invalidRequest, 'a frame from another node is too large');
      } else {
        this.#lengths = undefined;
        yield { header: unpack(Buffer.concat(this.#take(lengths[0]))), data: this.#take(lengths[1]) };
      }
    }
  }

  #take(length: number): Uint8Array[] {
    const pieces: Uint8Array[] = [];
    this.#available -= length;
    for (let left = length, first = this.#buffered[0]; left > 0 && first !== undefined; first = this.#buffered[0]) {
      pieces.push(first.length > left ? first.subarray(0, left) : first);
      if (first.length > left) this.#buffered[0] = first.subarray(left);
      else this.#buffered.shift();
      left -= first.length;
    }
    return pieces;
  }
}
