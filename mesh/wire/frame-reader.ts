/**
 * Splits a byte stream into frames. Magic, version and length are checked as soon as their bytes arrive, before
 * anything after them is buffered; the checksum is checked when the frame is complete. An attacker on the path controls
 * all of this input, so a refusal here is no evidence against the peer. The reader must never allocate memory merely
 * because a length field claims it.
 */
import { type Refused, refused } from './decoded.ts';
import { type Checksum, FRAME_VERSION, type Frame, MAGIC } from './header.ts';
import { HEADER_BYTES, HEADER_BYTES_COVERED, PAYLOAD_BYTES_MAX_MEMBER, PAYLOAD_BYTES_MAX_PRE_AUTH } from './limits.ts';

/**
 * An incremental frame reader.
 *
 * Invariants: it holds at most one frame within the limit, plus the last chunk; after a refusal it always returns that refusal. Frames are views into the
 * pushed chunks or their own buffer. Frames above the pre-authentication size use a buffer that the next {@link next} reuses: they are decrypted at once, and a
 * new buffer for each would dominate a fast link's allocations.
 */
export class FrameReader {
  /**
   * The largest frame payload that is accepted, in bytes. The session raises it as the peer gains trust (limits.ts).
   */
  payloadBytesMax: number;
  readonly #checksum: Checksum;
  /** The buffer of an incomplete frame. `#heldBytes` is the number of its bytes that are filled. */
  #held: Uint8Array = EMPTY;
  #heldBytes = 0;
  /** The buffer of the last large frame that was returned, kept for reuse. */
  #spent: Uint8Array = EMPTY;
  /** The chunk that is being split into frames. `#at` is the offset of its first unread byte. */
  #chunk: Uint8Array = EMPTY;
  #at = 0;
  #refusal: Refused | undefined;

  constructor(checksum: Checksum, payloadBytesMax: number) {
    this.#checksum = checksum;
    this.payloadBytesMax = payloadBytesMax;
  }

  /** Whether a frame has begun but is not complete, in which case its deadline is running. */
  get isPartial(): boolean {
    return this.#heldBytes + this.#chunk.length - this.#at > 0;
  }

  /** Bytes kept for a frame that is not complete. */
  get bytesHeld(): number {
    return this.#heldBytes + this.#chunk.length - this.#at;
  }

  /** Adds the next chunk of the stream. Call {@link next} until it returns undefined before pushing another chunk. */
  push(chunk: Uint8Array): void {
    if (this.#at < this.#chunk.length) this.#hold(this.#chunk.length - this.#at);
    this.#chunk = chunk;
    this.#at = 0;
  }

  /** The next complete frame, the reason to close the connection, or undefined when more bytes are needed. */
  next(): Frame | Refused | undefined {
    if (!this.isPartial && this.#refusal === undefined) return this.#dropChunk();
    const length = this.#number(16);
    this.#refusal ??= this.#refuseStart(length);
    if (this.#refusal !== undefined) return this.#refusal;
    const total = HEADER_BYTES + (length ?? 0);
    if (this.bytesHeld < total) {
      this.#hold(this.#chunk.length - this.#at);
      return this.#dropChunk();
    }
    const bytes = this.#take(total);
    const frame = this.#verified(bytes);
    if (frame.kind === 'refused') this.#refusal = frame;
    return frame;
  }

  /** Drops the reference to a chunk that is used up, so that the caller may free it. */
  #dropChunk(): undefined {
    this.#chunk = EMPTY;
    this.#at = 0;
  }

  #byte(index: number): number | undefined {
    return index < this.#heldBytes ? this.#held[index] : this.#chunk[this.#at + index - this.#heldBytes];
  }

  /**
   * Returns the big-endian 32-bit integer at an offset of the current frame, or undefined until all four bytes have
   * arrived.
   */
  #number(index: number): number | undefined {
    if (this.bytesHeld < index + 4) return undefined;
    if (this.#heldBytes === 0) return uint32At(this.#chunk, this.#at + index);
    let value = 0;
    for (let offset = 0; offset < 4; offset += 1) value = value * 256 + (this.#byte(index + offset) ?? 0);
    return value;
  }

  /**
   * Checks the magic, version and length of a frame as soon as their bytes arrive, so that another protocol is refused
   * at its first byte.
   */
  #refuseStart(length: number | undefined): Refused | undefined {
    const first = this.#byte(0);
    const second = this.#byte(1);
    if ((first !== undefined && first !== MAGIC >> 8) || (second !== undefined && second !== (MAGIC & 0xff))) {
      return refused('FRAME_MAGIC', 'the first two bytes are not "RN"');
    }
    const version = this.#byte(2);
    if (version !== undefined && version !== FRAME_VERSION)
      return refused('FRAME_VERSION', `frame version ${version} instead of ${FRAME_VERSION}`);
    if (length !== undefined && length > this.payloadBytesMax) {
      return refused('FRAME_SIZE', `a payload of ${length} bytes exceeds the limit of ${this.payloadBytesMax}`);
    }
    return undefined;
  }

  /** Moves bytes from the current chunk to the buffer of the incomplete frame, growing that buffer if needed. */
  #hold(byteCount: number): void {
    if (byteCount === 0) return;
    const end = this.#heldBytes + byteCount;
    if (end > this.#held.length) {
      const grown = this.#room(end);
      grown.set(this.#held.subarray(0, this.#heldBytes));
      this.#held = grown;
    }
    this.#held.set(this.#chunk.subarray(this.#at, this.#at + byteCount), this.#heldBytes);
    this.#heldBytes = end;
    this.#at += byteCount;
  }

  /**
   * Returns a buffer of at least `byteCount` bytes: the last large frame's buffer if it is reusable, otherwise a new
   * buffer of `byteCount` bytes or up to twice the current size.
   */
  #room(byteCount: number): Uint8Array {
    const spent = this.#spent;
    if (spent.length >= byteCount && byteCount > REUSED_BYTES_MIN) {
      this.#spent = EMPTY;
      return spent;
    }
    return new Uint8Array(Math.max(byteCount, Math.min(this.#held.length * 2, HEADER_BYTES + this.payloadBytesMax)));
  }

  #take(total: number): Uint8Array {
    if (this.#heldBytes === 0) {
      this.#at += total;
      return this.#chunk.subarray(this.#at - total, this.#at);
    }
    if (total > this.#heldBytes) this.#hold(total - this.#heldBytes);
    const isLarge = total > REUSED_BYTES_MIN;
    // Copy a small frame out of a large buffer.
    const bytes =
      isLarge || this.#held.length <= REUSED_BYTES_MIN ? this.#held.subarray(0, total) : this.#held.slice(0, total);
    const rest = this.#held.subarray(total, this.#heldBytes);
    if (isLarge && this.#held.length <= REUSED_BYTES_MAX) this.#spent = this.#held;
    this.#held = rest.length === 0 ? EMPTY : rest.slice();
    this.#heldBytes = rest.length;
    return bytes;
  }

  #verified(bytes: Uint8Array): Frame | Refused {
    const covered = bytes.subarray(0, HEADER_BYTES_COVERED);
    const payload = bytes.subarray(HEADER_BYTES);
    const crc = this.#checksum.crc32(payload, this.#checksum.crc32(covered));
    if (uint32At(bytes, HEADER_BYTES_COVERED) !== crc)
      return refused('FRAME_CRC', `the checksum of a frame with ${payload.length} bytes of payload is wrong`);
    return {
      kind: 'frame',
      bytes,
      covered,
      payload,
      type: bytes[3] ?? 0,
      flags: bytes[4] ?? 0,
      channel: bytes[5] ?? 0,
      reserved: ((bytes[6] ?? 0) << 8) | (bytes[7] ?? 0),
      // A sequence number of 2^53 or more is not exact here, but it never equals an expected sequence number either.
      sequence: uint32At(bytes, 8) * 0x1_0000_0000 + uint32At(bytes, 12),
    };
  }
}

function uint32At(bytes: Uint8Array, at: number): number {
  return (
    (((bytes[at] ?? 0) << 24) | ((bytes[at + 1] ?? 0) << 16) | ((bytes[at + 2] ?? 0) << 8) | (bytes[at + 3] ?? 0)) >>> 0
  );
}

const EMPTY = new Uint8Array(0);
/** The frame size up to which a frame is never returned in a buffer that is reused. */
const REUSED_BYTES_MIN = HEADER_BYTES + PAYLOAD_BYTES_MAX_PRE_AUTH;
/** The largest buffer that is kept for reuse, which bounds the memory that an idle link holds. */
const REUSED_BYTES_MAX = HEADER_BYTES + PAYLOAD_BYTES_MAX_MEMBER;
