/** Recovers a journal. A torn tail, left by a power cut, is truncated. Corruption in the middle, left by a failing card, makes the node degraded. */
import { DAMAGE_SEARCH_BYTES_MAX, RECORD_BYTES_MAX } from './limits.ts';
import { BATCH_FLAG, type Checksum, decodeBatch, RECORD_HEAD_BYTES, recordChecksum } from './record.ts';

/** The result of scanning a journal. */
export interface Recovery {
  /** The payloads of the records before the first damage, as views of the input. */
  readonly records: readonly Uint8Array[];
  /** The length in bytes of the undamaged prefix, which is the offset for the next record. */
  readonly validBytes: number;
  /**
   * `clean`: every record is valid. `torn`: the last write is incomplete, and no valid record follows it. `corrupt`:
   * valid records follow the damage, so data that was completely written has been lost.
   */
  readonly state: 'clean' | 'torn' | 'corrupt';
}

export function recoverJournal(checksum: Checksum, bytes: Uint8Array): Recovery {
  const records: Uint8Array[] = [];
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let offset = 0;
  while (offset < bytes.length) {
    const record = recordAt(checksum, bytes, view, offset);
    if (record === undefined)
      return {
        records,
        validBytes: offset,
        state: followedByRecord(checksum, bytes, view, offset + 1) ? 'corrupt' : 'torn',
      };
    records.push(...record.payloads);
    offset += record.bytes;
  }
  return { records, validBytes: offset, state: 'clean' };
}

/**
 * Returns the valid records from offset `from` on, oldest first, skipping damaged bytes. Use it only for journals whose
 * records are signed. The search is bounded.
 */
export function salvageRecords(checksum: Checksum, bytes: Uint8Array, from: number): readonly Uint8Array[] {
  const records: Uint8Array[] = [];
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let budget = DAMAGE_SEARCH_BYTES_MAX;
  for (let offset = from; offset + RECORD_HEAD_BYTES < bytes.length && budget > 0;) {
    const { length } = lengthAt(view, offset);
    const isPossible = length > 0 && length <= RECORD_BYTES_MAX && offset + RECORD_HEAD_BYTES + length <= bytes.length;
    const record = isPossible ? recordAt(checksum, bytes, view, offset) : undefined;
    budget -= isPossible ? length : 0;
    if (record !== undefined) records.push(...record.payloads);
    offset += record?.bytes ?? 1;
  }
  return records;
}

interface Found {
  readonly payloads: readonly Uint8Array[];
  /** Bytes of the whole record. */
  readonly bytes: number;
}

function recordAt(checksum: Checksum, bytes: Uint8Array, view: DataView, offset: number): Found | undefined {
  const start = offset + RECORD_HEAD_BYTES;
  if (start > bytes.length) return undefined;
  const { length, flag } = lengthAt(view, offset);
  if (length === 0 || length > RECORD_BYTES_MAX || start + length > bytes.length) return undefined;
  const payload = bytes.subarray(start, start + length);
  if (recordChecksum(checksum, payload, flag) !== view.getUint32(offset + 4)) return undefined;
  const payloads = flag === 0 ? [payload] : decodeBatch(payload);
  return payloads === undefined ? undefined : { payloads, bytes: RECORD_HEAD_BYTES + length };
}

function lengthAt(view: DataView, offset: number): { readonly length: number; readonly flag: 0 | typeof BATCH_FLAG } {
  const word = view.getUint32(offset);
  return word >= BATCH_FLAG ? { length: word - BATCH_FLAG, flag: BATCH_FLAG } : { length: word, flag: 0 };
}

/** Whether a valid record follows the damage. The search is bounded, so that a large damaged file cannot delay the start; at worst it reports a torn tail. */
function followedByRecord(checksum: Checksum, bytes: Uint8Array, view: DataView, from: number): boolean {
  let budget = DAMAGE_SEARCH_BYTES_MAX;
  for (let offset = from; offset + RECORD_HEAD_BYTES < bytes.length && budget > 0; offset += 1) {
    const { length } = lengthAt(view, offset);
    if (length === 0 || length > RECORD_BYTES_MAX || offset + RECORD_HEAD_BYTES + length > bytes.length) continue;
    budget -= length;
    if (recordAt(checksum, bytes, view, offset) !== undefined) return true;
  }
  return false;
}
