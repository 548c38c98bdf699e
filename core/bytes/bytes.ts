/** Byte string helpers: joining, comparing, big-endian numbers and text encodings. They use `Uint8Array`, so that pure code needs no `Buffer`. */
import { base32nopad, base64urlnopad, type BytesCoder, hex as hexCoder } from '@scure/base';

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

/** Encodes bytes as lower-case hexadecimal. */
export function hex(bytes: Uint8Array): string {
  return hexCoder.encode(bytes);
}

/** Decodes hexadecimal text. Returns `undefined` if the text is not hexadecimal. */
export function fromHex(text: string): Uint8Array | undefined {
  return decoded(hexCoder, text);
}

/** Encodes bytes as RFC 4648 base32, in lower case and without padding. */
export function base32(bytes: Uint8Array): string {
  return base32nopad.encode(bytes).toLowerCase();
}

/**
 * Decodes unpadded base32 in upper or lower case. Returns `undefined` if a character, the length or the leftover bits
 * are invalid.
 */
export function fromBase32(text: string): Uint8Array | undefined {
  // Some other letters, such as ß, become ASCII letters in upper case.
  return /^\w*$/.test(text) ? decoded(base32nopad, text.toUpperCase()) : undefined;
}

/** Encodes bytes as RFC 4648 base64url without padding. */
export function base64url(bytes: Uint8Array): string {
  return base64urlnopad.encode(bytes);
}

/** Decodes unpadded base64url. Returns `undefined` if a character, the length or the leftover bits are invalid. */
export function fromBase64url(text: string): Uint8Array | undefined {
  return decoded(base64urlnopad, text);
}

function decoded(coder: BytesCoder, text: string): Uint8Array | undefined {
  try {
    return coder.decode(text);
  } catch {
    return undefined;
  }
}
