/**
 * A positional MessagePack reader, the counterpart of `RmpWriter`. Like the scanner, it accepts only shortest forms, and it allocates only what it returns. A
 * method returns `undefined` without advancing if the next value has another type.
 */
import { textOf } from '#core/bytes/bytes.ts';

const UINT32 = 0x1_0000_0000;
const HIGH_WORD_MAX = 0x20_0000;

/** A text and its UTF-8 bytes. */
export interface KnownText {
  readonly text: string;
  readonly bytes: Uint8Array;
}

/**
 * A cursor over RMP values, from `at` to `end`. It reads in place, because a view costs more than most messages. A read past `end` is not detected, but {@link
 * atEnd} is then false.
 */
export class RmpReader {
  readonly #bytes: Uint8Array;
  readonly #end: number;
  #at: number;

  constructor(bytes: Uint8Array, at = 0, end: number = bytes.length) {
    this.#bytes = bytes;
    this.#end = end;
    this.#at = at;
  }

  /** Whether exactly all bytes have been read. */
  get atEnd(): boolean {
    return this.#at === this.#end;
  }

  get bytesLeft(): number {
    return this.#end - this.#at;
  }

  /** Offset of the next value. */
  get offset(): number {
    return this.#at;
  }

  /** Consumes a nil if it is the next value, and returns whether it was. */
  nil(): boolean {
    if (this.#bytes[this.#at] !== 0xc0) return false;
    this.#at += 1;
    return true;
  }

  flag(): boolean | undefined {
    const head = this.#bytes[this.#at];
    if (head !== 0xc2 && head !== 0xc3) return undefined;
    this.#at += 1;
    return head === 0xc3;
  }

  /** Reads an array header and returns its number of elements. */
  arrayHead(): number | undefined {
    const head = this.#bytes[this.#at];
    if (head === undefined) return undefined;
    if (head >= 0x90 && head < 0xa0) {
      this.#at += 1;
      return head & 0x0f;
    }
    return head === 0xdc ? this.#sized(2, 0x0f) : undefined;
  }

  /** Reads a non-negative integer of at most `max`. */
  uint(max: number = Number.MAX_SAFE_INTEGER): number | undefined {
    const head = this.#bytes[this.#at];
    // Kept small so that V8 inlines it.
    if (head === undefined || head >= 0x80) return this.#longUint(max);
    if (head > max) return undefined;
    this.#at += 1;
    return head;
  }

  #longUint(max: number): number | undefined {
    const bytes = this.#bytes;
    const at = this.#at;
    const head = bytes[at];
    // Each size returns separately, so that V8 keeps small values as small integers.
    if (head === 0xcd) {
      const value = ((bytes[at + 1] ?? 0) << 8) | (bytes[at + 2] ?? 0);
      // Bytes past the end were read as zeros above, so the length is checked here.
      if (value < 0x100 || value > max || at + 3 > bytes.length) return undefined;
      this.#at = at + 3;
      return value;
    }
    if (head === 0xcc) {
      const value = bytes[at + 1] ?? 0;
      if (value < 0x80 || value > max || at + 2 > bytes.length) return undefined;
      this.#at = at + 2;
      return value;
    }
    const high = wordAt(bytes, at + 1);
    if (head === 0xce) {
      const value = high >>> 0;
      if (value < 0x1_0000 || value > max || at + 5 > bytes.length) return undefined;
      this.#at = at + 5;
      return value;
    }
    if (head !== 0xcf || high <= 0 || high >= HIGH_WORD_MAX || at + 9 > bytes.length) return undefined;
    const value = high * UINT32 + (wordAt(bytes, at + 5) >>> 0);
    if (value > max) return undefined;
    this.#at = at + 9;
    return value;
  }

  /** Reads a byte string as a view. If `length` is given, the string must have exactly that length. */
  bin(length?: number): Uint8Array | undefined {
    const start = this.#at;
    const size = this.skipBin();
    if (size === undefined) return undefined;
    if (length !== undefined && size !== length) {
      this.#at = start;
      return undefined;
    }
    return this.#bytes.subarray(this.#at - size, this.#at);
  }

  /** Skips a byte string and returns its length. */
  skipBin(): number | undefined {
    const start = this.#at;
    const head = this.#bytes[start];
    const size =
      head === 0xc4
        ? this.#sized(1, -1)
        : head === 0xc5
          ? this.#sized(2, 0xff)
          : head === 0xc6
            ? this.#sized(4, 0xffff)
            : undefined;
    if (size === undefined || this.#at + size > this.#bytes.length) {
      this.#at = start;
      return undefined;
    }
    this.#at += size;
    return size;
  }

  /** Consumes all remaining bytes and returns them as a view. */
  rest(): Uint8Array {
    const start = this.#at;
    this.#at = this.#end;
    return this.#bytes.subarray(start, this.#end);
  }

  /**
   * Reads a string of at most `byteMax` UTF-8 bytes. Returns `likely.text` without allocating if the bytes match it.
   */
  str(byteMax: number, likely?: KnownText): string | undefined {
    const start = this.#at;
    const size = this.#strHead();
    if (size === undefined || size > byteMax || this.#at + size > this.#bytes.length) {
      this.#at = start;
      return undefined;
    }
    const at = this.#at;
    if (likely !== undefined && size === likely.bytes.length && stands(likely.bytes, this.#bytes, at)) {
      this.#at = at + size;
      return likely.text;
    }
    const text = size <= SHORT_TEXT_BYTES_MAX ? asciiText(this.#bytes, at, at + size) : undefined;
    const value = text ?? textOf(this.#bytes.subarray(at, at + size));
    this.#at = value === undefined ? start : at + size;
    return value;
  }

  #strHead(): number | undefined {
    const head = this.#bytes[this.#at];
    if (head === undefined) return undefined;
    if (head >= 0xa0 && head < 0xc0) {
      this.#at += 1;
      return head & 0x1f;
    }
    return head === 0xd9 ? this.#sized(1, 0x1f) : head === 0xda ? this.#sized(2, 0xff) : undefined;
  }

  /**
   * Reads the number of `size` bytes that follows the type byte. Returns `undefined` if a shorter form could hold the
   * number.
   */
  #sized(size: number, shorterMax: number): number | undefined {
    if (this.#at + 1 + size > this.#bytes.length) return undefined;
    const value = this.#big(this.#at + 1, size);
    if (value <= shorterMax) return undefined;
    this.#at += 1 + size;
    return value;
  }

  /** The big-endian number of 1, 2 or 4 bytes at an offset. */
  #big(at: number, size: number): number {
    const bytes = this.#bytes;
    const first = bytes[at] ?? 0;
    if (size === 1) return first;
    const second = bytes[at + 1] ?? 0;
    if (size === 2) return (first << 8) | second;
    return ((first << 24) | (second << 16) | ((bytes[at + 2] ?? 0) << 8) | (bytes[at + 3] ?? 0)) >>> 0;
  }
}

/** Four big-endian bytes as a signed integer, which V8 does not box. Bytes past the end read as zero. */
function wordAt(bytes: Uint8Array, at: number): number {
  return ((bytes[at] ?? 0) << 24) | ((bytes[at + 1] ?? 0) << 16) | ((bytes[at + 2] ?? 0) << 8) | (bytes[at + 3] ?? 0);
}

/** Whether `wanted` occurs at this offset. */
function stands(wanted: Uint8Array, bytes: Uint8Array, at: number): boolean {
  for (let index = 0; index < wanted.length; index += 1) if (bytes[at + index] !== wanted[index]) return false;
  return true;
}

/**
 * The longest text that is built from character codes. For longer text, TextDecoder is faster despite its fixed cost.
 */
const SHORT_TEXT_BYTES_MAX = 24;
const { fromCharCode } = String;

/**
 * Decodes the bytes if all are ASCII, and otherwise returns `undefined`. Converts eight at a time, because a call of
 * `fromCharCode` costs as much for eight characters as for one.
 */
function asciiText(bytes: Uint8Array, start: number, end: number): string | undefined {
  let text = '';
  let at = start;
  for (; at + 8 <= end; at += 8) {
    const a = bytes[at] ?? 0;
    const b = bytes[at + 1] ?? 0;
    const c = bytes[at + 2] ?? 0;
    const d = bytes[at + 3] ?? 0;
    const e = bytes[at + 4] ?? 0;
    const f = bytes[at + 5] ?? 0;
    const g = bytes[at + 6] ?? 0;
    const h = bytes[at + 7] ?? 0;
    if ((a | b | c | d | e | f | g | h) >= 0x80) return undefined;
    text += fromCharCode(a, b, c, d, e, f, g, h);
  }
  const left = end - at;
  if (left >= 4) {
    const a = bytes[at] ?? 0;
    const b = bytes[at + 1] ?? 0;
    const c = bytes[at + 2] ?? 0;
    const d = bytes[at + 3] ?? 0;
    if ((a | b | c | d) >= 0x80) return undefined;
    const four = fromCharCode(a, b, c, d);
    text = text === '' ? four : text + four;
    at += 4;
  }
  const a = bytes[at] ?? 0;
  const b = bytes[at + 1] ?? 0;
  const c = bytes[at + 2] ?? 0;
  switch (end - at) {
    case 0:
      return text;
    case 1:
      return a >= 0x80 ? undefined : text + fromCharCode(a);
    case 2:
      return (a | b) >= 0x80 ? undefined : text + fromCharCode(a, b);
    default:
      return (a | b | c) >= 0x80 ? undefined : text + fromCharCode(a, b, c);
  }
}
