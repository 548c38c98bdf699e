/**
 * The framing of journal records: length, CRC-32, payload. The checksum also covers the length, so a damaged length is detected. File access is in `core/node`.
 */
import { assert } from '#core/errors/assert.ts';
import { concat, u32 } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { RECORD_BYTES_MAX } from './limits.ts';

/** Bytes in front of every record: u32 length, u32 CRC-32 over length and payload, big-endian. */
export const RECORD_HEAD_BYTES = 8;
/**
 * The bit that is set in a record's length field if the payload is an atomic batch: a sequence of `(u32 length,
 * payload)`.
 */
export const BATCH_FLAG = 0x8000_0000;

export type Checksum = Pick<CryptoPort, 'crc32'>;

export function recordChecksum(checksum: Checksum, payload: Uint8Array, flag: 0 | typeof BATCH_FLAG = 0): number {
  return checksum.crc32(payload, checksum.crc32(u32(payload.length + flag)));
}

/**
 * Frames a payload as a record. The payload must not be empty, because eight zero bytes must never be a valid record.
 */
export function encodeRecord(checksum: Checksum, payload: Uint8Array): Uint8Array {
  assert(
    payload.length > 0 && payload.length <= RECORD_BYTES_MAX,
    `a record has 1 to ${String(RECORD_BYTES_MAX)} bytes`,
  );
  return concat(u32(payload.length), u32(recordChecksum(checksum, payload)), payload);
}

/**
 * Packs payloads into as few records as possible. A disk may write the end of an unsynced append before its start. With one checksum over all of it, that reads
 * as a torn tail instead of corruption followed by valid records.
 */
export function encodeBatches(checksum: Checksum, payloads: readonly Uint8Array[]): readonly Uint8Array[] {
  const records: Uint8Array[] = [];
  let batch: Uint8Array[] = [];
  let bytes = 0;
  const close = (): void => {
    const [only] = batch;
    if (batch.length === 1 && only !== undefined) records.push(encodeRecord(checksum, only));
    else if (batch.length > 1) records.push(encodeBatch(checksum, batch));
    batch = [];
    bytes = 0;
  };
  for (const payload of payloads) {
    if (bytes + payload.length + 4 > RECORD_BYTES_MAX) close();
    batch.push(payload);
    bytes += payload.length + 4;
  }
  close();
  return records;
}

function encodeBatch(checksum: Checksum, payloads: readonly Uint8Array[]): Uint8Array {
  assert(!payloads.some((payload) => payload.length === 0), 'a record has at least 1 byte');
  const payload = concat(...payloads.flatMap((part) => [u32(part.length), part]));
  return concat(u32(payload.length + BATCH_FLAG), u32(recordChecksum(checksum, payload, BATCH_FLAG)), payload);
}

/** Splits a batch with a valid checksum; undefined if its lengths are inconsistent. */
export function decodeBatch(payload: Uint8Array): readonly Uint8Array[] | undefined {
  const view = new DataView(payload.buffer, payload.byteOffset, payload.length);
  const parts: Uint8Array[] = [];
  for (let offset = 0; offset < payload.length;) {
    const length = offset + 4 > payload.length ? 0 : view.getUint32(offset);
    if (length === 0 || offset + 4 + length > payload.length) return undefined;
    parts.push(payload.subarray(offset + 4, offset + 4 + length));
    offset += 4 + length;
  }
  return parts.length === 0 ? undefined : parts;
}
