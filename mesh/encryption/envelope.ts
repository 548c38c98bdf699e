/** The format of an encrypted value: a header that names its key, followed by the ciphertext. */
import { bytesEqual, hex } from '#core/bytes/bytes.ts';
import { RmpReader } from '#core/msgpack/reader.ts';
import { RmpWriter } from '#core/msgpack/writer.ts';
import { ENCRYPTION_LIMITS as LIMITS } from './limits.ts';

/** The first mesh version whose log holds encrypted values. */
export const ENCRYPTION_VERSION = 3;

export const KEY_ID_BYTES = 8;
export const NONCE_BYTES = 12;
const TAG_BYTES = 16;
/** The first bytes of every envelope. No MessagePack value and no UTF-8 text begins with 0xc1. */
const MAGIC = Uint8Array.of(0xc1, 0x72, 0x6e, 0x65, 0x6e, 0x63);

export interface Envelope {
  /** The id of the site key, in hexadecimal. */
  readonly keyId: string;
  /** The name from which the value's key is derived. Whoever may read one value of a scope may read all. */
  readonly scope: string;
  readonly nonce: Uint8Array;
  /** The unencrypted value that a node without the key reads instead. Empty if such a node reads nothing. */
  readonly excerpt: Uint8Array;
  /** All bytes before the ciphertext, which the cipher authenticates. */
  readonly header: Uint8Array;
  readonly ciphertext: Uint8Array;
}

const scratch = new RmpWriter();

/** Returns a view that is valid until the next call. */
export function encodeHeader(keyId: Uint8Array, scope: string, nonce: Uint8Array, excerpt: Uint8Array): Uint8Array {
  const writer = scratch.reset();
  writer.raw(MAGIC);
  writer.bin(keyId);
  writer.str(scope);
  writer.bin(nonce);
  writer.bin(excerpt);
  return writer.written();
}

/** A binary value that only begins like an envelope is not encrypted. */
export function isEncrypted(value: Uint8Array): boolean {
  return decodeEnvelope(value) !== undefined;
}

/** Returns the bytes by which encryption has lengthened a value, which is 0 for a value that is not encrypted. */
export function overheadOf(value: Uint8Array): number {
  const envelope = decodeEnvelope(value);
  return envelope === undefined ? 0 : envelope.header.length + TAG_BYTES;
}

/** Returns undefined if the value is not encrypted, or is malformed. */
export function decodeEnvelope(value: Uint8Array): Envelope | undefined {
  if (value[0] !== MAGIC[0] || !bytesEqual(value.subarray(0, MAGIC.length), MAGIC)) return undefined;
  const reader = new RmpReader(value.subarray(MAGIC.length));
  const keyId = reader.bin(KEY_ID_BYTES);
  const scope = reader.str(LIMITS.scopeBytesMax);
  const nonce = reader.bin(NONCE_BYTES);
  const excerpt = reader.bin();
  if (keyId === undefined || scope === undefined || nonce === undefined || excerpt === undefined) return undefined;
  const end = MAGIC.length + reader.offset;
  return { keyId: hex(keyId), scope, nonce, excerpt, header: value.subarray(0, end), ciphertext: value.subarray(end) };
}
