/** Byte string helpers: joining, comparing, big-endian numbers and text encodings. They use `Uint8Array`, so that pure code needs no `Buffer`. */

// Every JavaScript engine has these two classes, but the ECMAScript type library does not declare them (see
// tsconfig.pure.json).
declare class TextEncoder {
  encode(text: string): Uint8Array;
  encodeInto(text: string, target: Uint8Array): { readonly written: number };
}
declare class TextDecoder {
  constructor(label?: string, options?: { fatal?: boolean; ignoreBOM?: boolean });
  decode(bytes: Uint8Array): string;
}

const encoder = new TextEncoder();
const strictDecoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Encodes text as UTF-8. */
export function utf8(text: string): Uint8Array {
  return encoder.encode(text);
}

/** Writes a text as UTF-8 at the start of `target`, which must be large enough. Returns the byte count. */
export function utf8Into(text: string, target: Uint8Array): number {
  return encoder.encodeInto(text, target).written;
}

/** Decodes UTF-8. Returns `undefined` if the bytes are not well-formed. */
export function textOf(bytes: Uint8Array): string | undefined {
  try {
    return strictDecoder.decode(bytes);
  } catch (error) {
    if (error instanceof TypeError) return undefined;
    throw error;
  }
}

/** Joins the parts, in order, into a new array. */
export function concat(...parts: readonly Uint8Array[]): Uint8Array {
  let length = 0;
  for (const part of parts) length += part.length;
  const out = new Uint8Array(length);
  let offset = 0;
  for (const part of parts) {
    out.set(part, offset);
    offset += part.length;
  }
  return out;
}

/** Whether both arrays have the same contents. Not constant-time: for secrets use `CryptoPort.equal`. */
export function bytesEqual(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  for (let index = 0; index < a.length; index += 1) if (a[index] !== b[index]) return false;
  return true;
}

/** Compares two byte strings lexicographically, for use as a sort comparator. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const length = Math.min(a.length, b.length);
  for (let index = 0; index < length; index += 1) {
    const difference = (a[index] ?? 0) - (b[index] ?? 0);
    if (difference !== 0) return difference;
  }
  return a.length - b.length;
}

/** Encodes an unsigned 32-bit number as 4 big-endian bytes. */
export function u32(value: number): Uint8Array {
  const out = new Uint8Array(4);
  new DataView(out.buffer).setUint32(0, value);
  return out;
}

/** Encodes an unsigned number below 2^53 as 8 big-endian bytes. */
export function u64(value: number): Uint8Array {
  const out = new Uint8Array(8);
  const view = new DataView(out.buffer);
  view.setUint32(0, Math.floor(value / 0x1_0000_0000));
  view.setUint32(4, value % 0x1_0000_0000);
  return out;
}

const HEX: readonly string[] = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'));

/** Encodes bytes as lower-case hexadecimal. */
export function hex(bytes: Uint8Array): string {
  let out = '';
  for (let index = 0; index < bytes.length; index += 1) out += HEX[bytes[index] ?? 0] ?? '';
  return out;
}

/** Decodes hexadecimal text. Returns `undefined` if the text is not hexadecimal. */
export function fromHex(text: string): Uint8Array | undefined {
  if (text.length % 2 !== 0 || !/^[0-9a-fA-F]*$/.test(text)) return undefined;
  const out = new Uint8Array(text.length / 2);
  for (let index = 0; index < out.length; index += 1)
    out[index] = Number.parseInt(text.slice(index * 2, index * 2 + 2), 16);
  return out;
}

const BASE32 = 'abcdefghijklmnopqrstuvwxyz234567';
/** The two base32 digits for each 10-bit value. Identities are encoded often, so each lookup encodes ten bits. */
const BASE32_PAIRS: readonly string[] = Array.from(
  { length: 1_024 },
  (_, value) => BASE32.charAt(value >> 5) + BASE32.charAt(value & 31),
);
/** The value of each base32 digit, indexed by its character code; -1 for other characters. */
const BASE32_VALUES: readonly number[] = Array.from({ length: 128 }, (_, code) =>
  BASE32.indexOf(String.fromCharCode(code)),
);

/** Encodes bytes as RFC 4648 base32, in lower case and without padding. */
export function base32(bytes: Uint8Array): string {
  let out = '';
  let bits = 0;
  let value = 0;
  for (let index = 0; index < bytes.length; index += 1) {
    value = (value << 8) | (bytes[index] ?? 0);
    bits += 8;
    if (bits >= 10) {
      bits -= 10;
      out += BASE32_PAIRS[(value >> bits) & 1_023] ?? '';
    }
    value &= (1 << bits) - 1;
  }
  if (bits >= 5) {
    bits -= 5;
    out += BASE32.charAt((value >> bits) & 31);
  }
  if (bits > 0) out += BASE32.charAt((value << (5 - bits)) & 31);
  return out;
}

/**
 * Decodes unpadded base32 in upper or lower case. Returns `undefined` if a character, the length or the leftover bits
 * are invalid.
 */
export function fromBase32(text: string): Uint8Array | undefined {
  const out = new Uint8Array(Math.floor((text.length * 5) / 8));
  let bits = 0;
  let value = 0;
  let offset = 0;
  const digits = text.toLowerCase();
  for (let index = 0; index < digits.length; index += 1) {
    const digit = BASE32_VALUES[digits.charCodeAt(index)] ?? -1;
    if (digit < 0) return undefined;
    value = (value << 5) | digit;
    bits += 5;
    if (bits >= 8) {
      bits -= 8;
      out[offset] = (value >> bits) & 255;
      offset += 1;
    }
    value &= (1 << bits) - 1;
  }
  return value === 0 && bits < 5 ? out : undefined;
}

const BASE64URL = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';

/** Encodes bytes as RFC 4648 base64url without padding. */
export function base64url(bytes: Uint8Array): string {
  let out = '';
  for (let index = 0; index < bytes.length; index += 3) {
    const a = bytes[index] ?? 0;
    const b = bytes[index + 1];
    const c = bytes[index + 2];
    out += BASE64URL.charAt(a >> 2) + BASE64URL.charAt(((a & 3) << 4) | ((b ?? 0) >> 4));
    if (b !== undefined) out += BASE64URL.charAt(((b & 15) << 2) | ((c ?? 0) >> 6));
    if (c !== undefined) out += BASE64URL.charAt(c & 63);
  }
  return out;
}

/** Decodes unpadded base64url. Returns `undefined` if a character, the length or the leftover bits are invalid. */
export function fromBase64url(text: string): Uint8Array | undefined {
  if (text.length % 4 === 1) return undefined;
  const out = new Uint8Array(Math.floor((text.length * 3) / 4));
  let bits = 0;
  let value = 0;
  let offset = 0;
  for (const character of text) {
    const digit = BASE64URL.indexOf(character);
    if (digit < 0) return undefined;
    value = (value << 6) | digit;
    bits += 6;
    if (bits >= 8) {
      bits -= 8;
      out[offset] = (value >> bits) & 255;
      offset += 1;
    }
    value &= (1 << bits) - 1;
  }
  return value === 0 ? out : undefined;
}
