/** Splits the body of a RAFT frame that is larger than the link accepts: kind 9, from mesh version 2. Links deliver in order. */
import { concat } from '#core/bytes/bytes.ts';
import { RmpReader } from '#core/msgpack/reader.ts';
import { RmpWriter } from '#core/msgpack/writer.ts';
import { LOG_LIMITS } from '../limits.ts';

const KIND = 9;
const FIELDS = 3;
const HEAD_BYTES = 16;
/** The smallest size of every fragment but the last, which bounds the number of fragments. */
const PIECE_BYTES_MIN = 1_024;
const BODY_BYTES_MAX = LOG_LIMITS.storeBodyBytesMax + 1_024;

/** Splits a frame body into fragments for a link that accepts `bytesMax` bytes. A body that fits is returned whole. */
export function fragment(body: Uint8Array, bytesMax: number): readonly Uint8Array[] {
  if (body.length <= bytesMax) return [body];
  const size = Math.max(PIECE_BYTES_MIN, bytesMax - HEAD_BYTES);
  return Array.from({ length: Math.ceil(body.length / size) }, (_, index) => {
    const writer = new RmpWriter(size + HEAD_BYTES);
    writer.arrayHead(FIELDS);
    writer.int(KIND);
    writer.bool((index + 1) * size >= body.length);
    writer.bin(body.subarray(index * size, (index + 1) * size));
    return writer.written();
  });
}

/** Joins fragments, separately for each link. */
export class Reassembler {
  readonly #partial = new WeakMap<object, readonly Uint8Array[]>();

  /**
   * Adds a received frame body. Returns the reassembled body, or null while fragments are missing. A body that is not a
   * valid fragment is returned unchanged.
   */
  take(link: object, body: Uint8Array): Uint8Array | null {
    if (body[1] !== KIND) return body;
    const reader = new RmpReader(body);
    const fields = reader.arrayHead();
    reader.uint(); // The kind, which is checked above.
    const isLast = reader.flag();
    const piece = reader.bin();
    const earlier = this.#partial.get(link) ?? [];
    this.#partial.delete(link);
    if (fields !== FIELDS || isLast === undefined || piece === undefined || !reader.atEnd) return body;
    if (earlier.reduce((sum, { length }) => sum + length, piece.length) > BODY_BYTES_MAX) return body;
    if (isLast) return concat(...earlier, piece);
    if (piece.length < PIECE_BYTES_MIN) return body;
    this.#partial.set(link, [...earlier, new Uint8Array(piece)]);
    return null;
  }
}
