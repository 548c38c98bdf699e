/** A small file with a trailing checksum, to detect flipped bits on an SD card. */
import { concat, u32 } from '#core/bytes/bytes.ts';
import type { Checksum } from './record.ts';

/** The magic number in a document's trailer: "RND1" in ASCII. */
const MAGIC = 0x524e4431;
const TAIL_BYTES = 12;

/** Appends a trailer to the contents: the magic number, the length, and a CRC-32 of all preceding bytes. */
export function wrapDocument(checksum: Checksum, contents: Uint8Array): Uint8Array {
  const body = concat(contents, u32(MAGIC), u32(contents.length));
  return concat(body, u32(checksum.crc32(body)));
}

/** Returns the contents without the trailer, or undefined if the checksum or framing is wrong. */
export function unwrapDocument(checksum: Checksum, bytes: Uint8Array): Uint8Array | undefined {
  if (bytes.length < TAIL_BYTES) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const body = bytes.subarray(0, bytes.length - 4);
  const whole = view.getUint32(bytes.length - 4) === checksum.crc32(body);
  const length = bytes.length - TAIL_BYTES;
  return whole && view.getUint32(length) === MAGIC && view.getUint32(length + 4) === length
    ? bytes.subarray(0, length)
    : undefined;
}
