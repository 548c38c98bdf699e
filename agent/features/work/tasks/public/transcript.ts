/**
 * A command's output, with both streams in arrival order. It is append-only, so another node can copy it by reading from an offset. Each record is 1 byte for
 * the stream, a 4-byte big-endian length, and the data.
 */
import { TASK_LIMITS } from './limits.ts';

/** 1 is standard output, 2 standard error. */
export type Stream = 1 | 2;

/** The size of a record's header in bytes. */
export const HEAD_BYTES = 5;
const BYTES_FIRST = 1_024;
/**
 * The size up to which a transcript's buffer grows by doubling. A larger transcript gets its full size at once, which
 * saves copying it; pages that are not written take no memory.
 */
const BYTES_DOUBLED_MAX = 512 * 1_024;
const BYTES_FULL = TASK_LIMITS.outputBytesMax + HEAD_BYTES;

/** The header and the data of one record. */
export function recordOf(stream: Stream, data: Uint8Array): readonly Uint8Array[] {
  const head = Buffer.alloc(HEAD_BYTES);
  head.writeUInt8(stream, 0);
  head.writeUInt32BE(data.length, 1);
  return [head, data];
}

export class Transcript {
  #bytes = Buffer.alloc(BYTES_FIRST);
  #length = 0;

  get length(): number {
    return this.#length;
  }

  /** Appends a record. */
  write(stream: Stream, data: Uint8Array): void {
    if (data.length === 0) return;
    for (const part of recordOf(stream, data)) this.copy(part);
  }

  /** Appends raw bytes from another copy. */
  copy(bytes: Uint8Array): void {
    const length = this.#length + bytes.length;
    if (length > this.#bytes.length) {
      const larger = Buffer.alloc(Math.max(length, length > BYTES_DOUBLED_MAX ? BYTES_FULL : this.#bytes.length * 2));
      larger.set(this.#bytes.subarray(0, this.#length));
      this.#bytes = larger;
    }
    this.#bytes.set(bytes, this.#length);
    this.#length = length;
  }

  /** A view of up to `bytesMax` bytes, valid until the next write. */
  read(from: number, bytesMax: number): Uint8Array {
    return this.#bytes.subarray(from, Math.min(this.#length, from + bytesMax));
  }
}

/**
 * Parses a transcript that arrives in arbitrary chunks. Malformed input never throws; at worst it is read as one long
 * record.
 */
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
