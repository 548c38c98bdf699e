/**
 * What a command wrote, both streams in the order in which it came. A growing string of bytes: whoever has the first part asks for the rest, so
 * that a copy on another node is made and continued by reading alone. Pieces: 1 byte stream, 4 bytes length (big-endian), data.
 */

/** 1 is standard output, 2 standard error. */
export type Stream = 1 | 2;

/** Before the data of each piece. */
export const HEAD_BYTES = 5;
const BYTES_FIRST = 1_024;

/** The header and the data of one record. */
export function recordOf(stream: Stream, data: Uint8Array): readonly Uint8Array[] {
  const head = Buffer.alloc(HEAD_BYTES);
  head.writeUInt8(stream, 0);
  head.writeUInt32BE(data.length, 1);
  return [head, data];
}

/** A transcript that is written or copied. */
export class Transcript {
  #bytes = Buffer.alloc(BYTES_FIRST);
  #length = 0;

  get length(): number {
    return this.#length;
  }

  /** What a stream has brought. */
  write(stream: Stream, data: Uint8Array): void {
    if (data.length === 0) return;
    for (const part of recordOf(stream, data)) this.copy(part);
  }

  /** A part of another copy, as it is. */
  copy(bytes: Uint8Array): void {
    const length = this.#length + bytes.length;
    if (length > this.#bytes.length) {
      const larger = Buffer.alloc(Math.max(length, this.#bytes.length * 2));
      larger.set(this.#bytes.subarray(0, this.#length));
      this.#bytes = larger;
    }
    this.#bytes.set(bytes, this.#length);
    this.#length = length;
  }

  /** At most so many bytes from there on: a view, good until more is written. */
  read(from: number, bytesMax: number): Uint8Array {
    return this.#bytes.subarray(from, Math.min(this.#length, from + bytesMax));
  }
}

/** Takes a transcript apart, in whatever pieces it arrives; what is no transcript ends in one long piece and harms nobody. */
export class TranscriptReader {
  readonly #onData: (stream: Stream, data: Uint8Array) => void;
  #head = Buffer.alloc(0);
  #stream: Stream = 1;
  #left = 0;

  constructor(onData: (stream: Stream, data: Uint8Array) => void) {
    this.#onData = onData;
  }

  push(bytes: Uint8Array): void {
    let rest = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    while (rest.length > 0) {
      if (this.#left === 0) {
        const missing = HEAD_BYTES - this.#head.length;
        this.#head = Buffer.concat([this.#head, rest.subarray(0, missing)]);
        rest = rest.subarray(missing);
        if (this.#head.length < HEAD_BYTES) return;
        this.#stream = this.#head.readUInt8(0) === 2 ? 2 : 1;
        this.#left = this.#head.readUInt32BE(1);
        this.#head = Buffer.alloc(0);
        continue;
      }
      const data = rest.subarray(0, this.#left);
      this.#left -= data.length;
      rest = rest.subarray(data.length);
      this.#onData(this.#stream, data);
    }
  }
}
