/** Frames on a byte stream: the lengths of header and data (32 bits each, big-endian), a MessagePack header, and raw data. */
import { pack, unpack } from '#agent/platform/payload.ts';
import { Fault } from '#core/errors/fault.ts';
import { lengthOf, type Pieces } from './engine/protocol.ts';

const PREFIX_BYTES = 8;
const FRAME_BYTES_MAX = 4 * 1024 * 1024;
/** Smaller pieces are joined, because each piece costs a packet. Larger ones are not copied. */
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
      if (this.#pieces.length === 0) await new Promise<void>((resolve) => (this.#wake = resolve));
      else if (large === 0) yield* this.#pieces.splice(0, 1);
      else yield Buffer.concat(this.#pieces.splice(0, large < 0 ? this.#pieces.length : large));
    }
  }
}

export async function* readFrames(source: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): AsyncGenerator<{ header: unknown; data: Pieces }> {
  const buffered: Uint8Array[] = [];
  let available = 0;
  const take = (length: number): Uint8Array[] => {
    const pieces: Uint8Array[] = [];
    available -= length;
    for (let left = length, first = buffered[0]; left > 0 && first !== undefined; first = buffered[0]) {
      pieces.push(first.subarray(0, left));
      if (first.length > left) buffered[0] = first.subarray(left);
      else buffered.shift();
      left -= first.length;
    }
    return pieces;
  };
  let lengths: readonly [header: number, data: number] | undefined;
  for await (const piece of source) {
    buffered.push(piece);
    available += piece.length;
    while (available >= (lengths === undefined ? PREFIX_BYTES : lengths[0] + lengths[1])) {
      if (lengths === undefined) {
        const prefix = Buffer.concat(take(PREFIX_BYTES));
        lengths = [prefix.readUInt32BE(0), prefix.readUInt32BE(4)];
        if (lengths[0] + lengths[1] > FRAME_BYTES_MAX) throw new Fault('RN-AGENT-008', 'a frame from another node is too large');
      } else {
        yield { header: unpack(Buffer.concat(take(lengths[0]))), data: take(lengths[1]) };
        lengths = undefined;
      }
    }
  }
}
