/** Several streams in one upload. Each piece follows its length as 32 bits, and a length of 0 ends a stream. */
type Stream = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

const LENGTH_BYTES = 4;

function lengthOf(bytes: number): Buffer {
  const field = Buffer.alloc(LENGTH_BYTES);
  field.writeUInt32BE(bytes);
  return field;
}

export async function* joinParts(parts: readonly Stream[]): AsyncGenerator<Uint8Array> {
  for (const part of parts) {
    for await (const piece of part) if (piece.length > 0) yield* [lengthOf(piece.length), piece];
    yield lengthOf(0);
  }
}

export class PartReader {
  readonly #source: AsyncIterator<Uint8Array>;
  #unread: Uint8Array = new Uint8Array();

  constructor(source: AsyncIterable<Uint8Array>) {
    this.#source = source[Symbol.asyncIterator]();
  }

  /** Yields the bytes of the next part of the upload. Read a part to its end before calling this again. */
  async *next(bytesMax: number = Infinity): AsyncGenerator<Uint8Array> {
    for (let total = 0; ;) {
      const length = Buffer.concat(await Array.fromAsync(this.#take(LENGTH_BYTES))).readUInt32BE();
      if (length === 0) return;
      total += length;
      if (total > bytesMax) throw new Error(`a part of the upload is larger than ${bytesMax} bytes`);
      yield* this.#take(length);
    }
  }

  async *#take(bytes: number): AsyncGenerator<Uint8Array> {
    for (let left = bytes; left > 0;) {
      if (this.#unread.length === 0) {
        const next = await this.#source.next();
        if (next.done === true) throw new Error('the upload ended early');
        this.#unread = next.value;
      }
      const piece = this.#unread.subarray(0, left);
      this.#unread = this.#unread.subarray(piece.length);
      left -= piece.length;
      yield piece;
    }
  }
}
