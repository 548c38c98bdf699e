/**
 * Writing msgpack by position into one reused buffer: the fast path for known shapes. Always shortest
 * forms, so whatever is written passes the scanner as long as its caller keeps maps sorted and within the limits.
 */
import { assert } from '#core/errors/assert.ts';
import { utf8Into } from '#core/bytes/bytes.ts';

const UINT32 = 0x1_0000_0000;
/** The size of the longest encoded integer. */
const INT_BYTES_MAX = 9;
/** One UTF-16 unit is at most three bytes of UTF-8 (a pair of them four). */
const UTF8_BYTES_PER_UNIT_MAX = 3;
/** Up to these lengths a loop is faster than a call into the engine. */
const SHORT_TEXT_MAX = 64;
const SHORT_COPY_BYTES_MAX = 16;
/** Scratch space for encoding floats. */
const float = new DataView(new ArrayBuffer(8));

/**
 * A growing byte buffer with a method for each MessagePack type. Invariants: the first `length` bytes are the output so
 * far, and a view from {@link written} is valid only until the next write.
 */
export class RmpWriter {
  #bytes: Uint8Array;
  #length = 0;

  constructor(byteCount = 1_024) {
    this.#bytes = new Uint8Array(byteCount);
  }

  /** Bytes written so far. */
  get length(): number {
    return this.#length;
  }

  /** A view of what was written. */
  written(start = 0): Uint8Array {
    return this.#bytes.subarray(start, this.#length);
  }

  /** A copy of what was written. */
  copy(): Uint8Array {
    return this.#bytes.slice(0, this.#length);
  }

  /** Truncates the buffer to `length`. */
  reset(length = 0): this {
    assert(length <= this.#length, 'a writer is only ever cut back');
    this.#length = length;
    return this;
  }

  nil(): void {
    this.#byte(0xc0);
  }

  bool(value: boolean): void {
    this.#byte(value ? 0xc3 : 0xc2);
  }

  // Kept small so that V8 inlines it and does not box the number.
  int(value: number): void {
    const word = value >>> 0;
    if (word === value) this.#word(word);
    else this.#otherInt(value);
  }

  /** Writes a safe integer as an integer, and any other finite number as a float64. */
  number(value: number): void {
    if (Number.isSafeInteger(value)) return this.int(value);
    assert(Number.isFinite(value), 'numbers in RMP are finite');
    this.float64(value);
  }

  float64(value: number): void {
    const at = this.#reserve(9);
    this.#bytes[at] = 0xcb;
    float.setFloat64(0, value);
    writeUint32(this.#bytes, at + 1, float.getInt32(0));
    writeUint32(this.#bytes, at + 5, float.getInt32(4));
  }

  str(value: string): void {
    if (this.shortAscii(value)) return;
    // Encodes in place, after a header sized for one byte per UTF-16 unit. The text is moved if it needs a longer
    // header.
    const start = this.#length;
    const guess = strHeadBytes(value.length);
    this.#reserve(5 + value.length * UTF8_BYTES_PER_UNIT_MAX);
    const length = utf8Into(value, this.#bytes.subarray(start + guess));
    const headBytes = strHeadBytes(length);
    if (headBytes !== guess) this.#bytes.copyWithin(start + headBytes, start + guess, start + guess + length);
    this.#length = start;
    if (length < 32) this.#byte(0xa0 | length);
    else if (length < 0x100) this.#head8(0xd9, length);
    else if (length < 0x1_0000) this.#head16(0xda, length);
    else this.#head32(0xdb, length);
    this.#length += length;
  }

  /**
   * Writes the string if it is short and ASCII, which is cheaper than calling TextEncoder. Returns whether it was
   * written.
   */
  shortAscii(value: string): boolean {
    const { length } = value;
    if (length > SHORT_TEXT_MAX) return false;
    const headBytes = length < 32 ? 1 : 2;
    const at = this.#reserve(headBytes + length);
    const bytes = this.#bytes;
    for (let index = 0; index < length; index += 1) {
      const unit = value.charCodeAt(index);
      if (unit >= 0x80) {
        this.#length = at;
        return false;
      }
      bytes[at + headBytes + index] = unit;
    }
    bytes[at] = length < 32 ? 0xa0 | length : 0xd9;
    if (length >= 32) bytes[at + 1] = length;
    return true;
  }

  bin(value: Uint8Array): void {
    this.binHead(value.length);
    this.raw(value);
  }

  /** Writes the header of a byte string. The caller writes its content with {@link raw}. */
  binHead(length: number): void {
    if (length < 0x100) this.#head8(0xc4, length);
    else if (length < 0x1_0000) this.#head16(0xc5, length);
    else this.#head32(0xc6, length);
  }

  /**
   * Starts a byte string whose content other methods write, and returns its offset for {@link closeBin}. A good `guess` of the length avoids moving the
   * content.
   */
  openBin(guess: number): number {
    return this.#reserve(binHeadBytes(guess)) + binHeadBytes(guess);
  }

  /** Ends the byte string whose content starts at `start`, and returns the content's new offset. */
  closeBin(start: number, guess: number): number {
    const length = this.#length - start;
    const head = start - binHeadBytes(guess);
    const moved = head + binHeadBytes(length);
    if (moved !== start) {
      this.#reserve(Math.max(0, moved - start));
      this.#bytes.copyWithin(moved, start, start + length);
    }
    this.#length = head;
    this.binHead(length);
    this.#length += length;
    return moved;
  }

  arrayHead(count: number): void {
    if (count < 16) this.#byte(0x90 | count);
    else if (count < 0x1_0000) this.#head16(0xdc, count);
    else this.#head32(0xdd, count);
  }

  mapHead(count: number): void {
    if (count < 16) this.#byte(0x80 | count);
    else if (count < 0x1_0000) this.#head16(0xde, count);
    else this.#head32(0xdf, count);
  }

  /** Appends bytes unchanged, such as an already encoded value. */
  raw(bytes: Uint8Array): void {
    const at = this.#reserve(bytes.length);
    const target = this.#bytes;
    if (bytes.length > SHORT_COPY_BYTES_MAX) target.set(bytes, at);
    else for (let index = 0; index < bytes.length; index += 1) target[at + index] = bytes[index] ?? 0;
  }

  /** Overwrites bytes that were already written, such as a placeholder for an array header. */
  patch(at: number, bytes: Uint8Array): void {
    assert(at + bytes.length <= this.#length, 'a patch lies inside what was written');
    this.#bytes.set(bytes, at);
  }

  #word(value: number): void {
    const at = this.#length;
    const bytes = this.#bytes;
    if (at + INT_BYTES_MAX > bytes.length) {
      this.#grow(INT_BYTES_MAX);
      return this.#word(value);
    }
    if (value < 0x80) {
      bytes[at] = value;
      this.#length = at + 1;
    } else if (value < 0x100) {
      bytes[at] = 0xcc;
      bytes[at + 1] = value;
      this.#length = at + 2;
    } else if (value < 0x1_0000) {
      bytes[at] = 0xcd;
      bytes[at + 1] = value >>> 8;
      bytes[at + 2] = value;
      this.#length = at + 3;
    } else {
      bytes[at] = 0xce;
      writeUint32(bytes, at + 1, value);
      this.#length = at + 5;
    }
  }

  #otherInt(value: number): void {
    assert(Number.isSafeInteger(value), 'integers in RMP are exact');
    if (value >= 0) this.#wide(0xcf, value);
    else this.#negative(value);
  }

  #negative(value: number): void {
    if (value >= -0x20) this.#byte(0x100 + value);
    else if (value >= -0x80) this.#head8(0xd0, value & 0xff);
    else if (value >= -0x8000) this.#head16(0xd1, value & 0xffff);
    else if (value >= -0x8000_0000) this.#head32(0xd2, value >>> 0);
    else this.#wide(0xd3, value);
  }

  #byte(value: number): void {
    const at = this.#reserve(1);
    this.#bytes[at] = value;
  }

  #head8(head: number, value: number): void {
    const at = this.#reserve(2);
    this.#bytes[at] = head;
    this.#bytes[at + 1] = value;
  }

  #head16(head: number, value: number): void {
    const at = this.#reserve(3);
    this.#bytes[at] = head;
    this.#bytes[at + 1] = value >>> 8;
    this.#bytes[at + 2] = value;
  }

  #head32(head: number, value: number): void {
    const at = this.#reserve(5);
    this.#bytes[at] = head;
    writeUint32(this.#bytes, at + 1, value);
  }

  /**
   * Writes a 64-bit integer as two halves. The low half is found by multiplication, because `%` costs ten times more.
   */
  #wide(head: number, value: number): void {
    const high = Math.floor(value / UINT32);
    const at = this.#reserve(9);
    this.#bytes[at] = head;
    writeUint32(this.#bytes, at + 1, high);
    writeUint32(this.#bytes, at + 5, value - high * UINT32);
  }

  #reserve(byteCount: number): number {
    const at = this.#length;
    const end = at + byteCount;
    if (end > this.#bytes.length) this.#grow(byteCount);
    this.#length = end;
    return at;
  }

  #grow(byteCount: number): void {
    const grown = new Uint8Array(Math.max(this.#length + byteCount, this.#bytes.length * 2));
    grown.set(this.#bytes.subarray(0, this.#length));
    this.#bytes = grown;
  }
}

// Writes byte by byte, because creating a DataView for each buffer costs more than it saves.
function writeUint32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value >>> 24;
  bytes[at + 1] = value >>> 16;
  bytes[at + 2] = value >>> 8;
  bytes[at + 3] = value;
}

function strHeadBytes(length: number): number {
  return length < 32 ? 1 : length < 0x100 ? 2 : length < 0x1_0000 ? 3 : 5;
}

function binHeadBytes(length: number): number {
  return length < 0x100 ? 2 : length < 0x1_0000 ? 3 : 5;
}
