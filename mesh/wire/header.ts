/** Writes the 24-byte frame header, and checks the fields that can be attributed to the peer once the payload is authenticated. */
import { assert } from '#core/errors/assert.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { type Refused, refused } from './decoded.ts';
import { HEADER_BYTES, HEADER_BYTES_COVERED } from './limits.ts';
import { CHANNEL_MAX, FLAGS_KNOWN, isPermittedType, messageTypeName } from './message-type.ts';

/** The first two bytes of every frame: "RN" in ASCII. */
export const MAGIC = 0x524e;
export const FRAME_VERSION = 1;

/** The checksum function of {@link CryptoPort}. */
export type Checksum = Pick<CryptoPort, 'crc32'>;

/** The header fields that a frame's sender chooses. */
export interface FrameFields {
  readonly type: number;
  readonly flags: number;
  readonly channel: number;
  readonly sequence: number;
}

/** A received frame. Its checksum is verified, but it is not yet authenticated. */
export interface Frame extends FrameFields {
  readonly kind: 'frame';
  /** The whole frame as received: header and payload. */
  readonly bytes: Uint8Array;
  /** The 20 header bytes that are authenticated and chained. */
  readonly covered: Uint8Array;
  /** The payload as received: ciphertext and tag if the flag ENC is set. */
  readonly payload: Uint8Array;
  readonly reserved: number;
}

/**
 * Writes bytes 0 to 19 of a frame header at the start of `target`. {@link writeChecksum} adds the checksum afterwards.
 */
export function writeHeader(target: Uint8Array, fields: FrameFields, payloadBytes: number): void {
  assert(target.length >= HEADER_BYTES_COVERED, 'a header covers 20 bytes before its checksum');
  const { sequence } = fields;
  assert(Number.isSafeInteger(sequence) && sequence >= 0, 'a sequence number is a non-negative exact integer');
  const high = Math.floor(sequence / 0x1_0000_0000);
  target[0] = MAGIC >> 8;
  target[1] = MAGIC & 0xff;
  target[2] = FRAME_VERSION;
  target[3] = fields.type;
  target[4] = fields.flags;
  target[5] = fields.channel;
  target[6] = 0;
  target[7] = 0;
  writeUint32(target, 8, high);
  writeUint32(target, 12, sequence - high * 0x1_0000_0000);
  writeUint32(target, 16, payloadBytes);
}

// Byte by byte: a DataView would be made for a single use.
function writeUint32(target: Uint8Array, at: number, value: number): void {
  target[at] = value >>> 24;
  target[at + 1] = value >>> 16;
  target[at + 2] = value >>> 8;
  target[at + 3] = value;
}

/** Fill in the checksum of a complete frame (header and payload in one buffer). */
export function writeChecksum(checksum: Checksum, frame: Uint8Array): void {
  const crc = checksum.crc32(frame.subarray(HEADER_BYTES), checksum.crc32(frame.subarray(0, HEADER_BYTES_COVERED)));
  writeUint32(frame, HEADER_BYTES_COVERED, crc);
}

/** Returns a complete frame, with header and checksum, around a payload that is sent as it is. */
export function encodeFrame(checksum: Checksum, fields: FrameFields, payload: Uint8Array): Uint8Array {
  const frame = new Uint8Array(HEADER_BYTES + payload.length);
  writeHeader(frame, fields, payload.length);
  frame.set(payload, HEADER_BYTES);
  writeChecksum(checksum, frame);
  return frame;
}

/**
 * Checks an authenticated frame's header in the order of W-8 and W-9: type, flags, reserved bits, channel, sequence.
 * Returns undefined if the header is valid; a refusal is a protocol violation by the authenticated peer.
 */
export function checkHeader(frame: Frame, sequenceExpected: number): Refused | undefined {
  if (!isPermittedType(frame.type))
    return refused('FRAME_TYPE', `message type ${messageTypeName(frame.type)} is not known in version 1`);
  if ((frame.flags & ~FLAGS_KNOWN) !== 0)
    return refused('FRAME_FLAGS', `flags 0x${frame.flags.toString(16)} have reserved bits set`);
  if (frame.reserved !== 0) return refused('FRAME_FLAGS', `the reserved field is ${frame.reserved} instead of 0`);
  if (frame.channel > CHANNEL_MAX) return refused('FRAME_FLAGS', `channel ${frame.channel} is above ${CHANNEL_MAX}`);
  if (frame.sequence !== sequenceExpected) {
    return refused('SEQ', `sequence number ${frame.sequence} instead of ${sequenceExpected}`);
  }
  return undefined;
}
