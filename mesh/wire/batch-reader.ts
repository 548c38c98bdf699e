/** Finds the messages in a frame that `BatchWriter` wrote. */
import { RmpReader } from '#core/msgpack/reader.ts';
import { type Refused, refused } from './decoded.ts';
import type { Frame } from './header.ts';
import { BATCH_ENTRIES_MAX } from './limits.ts';
import { CHANNEL_MAX, FLAG, isOpeningType, isPermittedType, messageTypeName } from './message-type.ts';

/**
 * Locates the messages in an authenticated frame's plaintext. One reader is reused for every frame, because an object
 * or view per message would cost more than reading most messages. Ignorable types are included; the session counts and
 * drops them.
 */
export class BatchReader {
  #count = 0;
  readonly #types = new Uint8Array(BATCH_ENTRIES_MAX);
  readonly #channels = new Uint8Array(BATCH_ENTRIES_MAX);
  readonly #starts = new Uint32Array(BATCH_ENTRIES_MAX);
  readonly #ends = new Uint32Array(BATCH_ENTRIES_MAX);

  get count(): number {
    return this.#count;
  }

  typeAt(index: number): number {
    return this.#types[index] ?? 0;
  }

  channelAt(index: number): number {
    return this.#channels[index] ?? 0;
  }

  /** Returns the offset in the plaintext at which a message's payload begins. */
  startAt(index: number): number {
    return this.#starts[index] ?? 0;
  }

  /** Returns the offset in the plaintext at which a message's payload ends. */
  endAt(index: number): number {
    return this.#ends[index] ?? 0;
  }

  /** Indexes the messages of a frame. For a malformed frame, returns a refusal and indexes no messages. */
  read(frame: Pick<Frame, 'type' | 'channel' | 'flags'>, plaintext: Uint8Array): Refused | undefined {
    this.#count = 0;
    if ((frame.flags & FLAG.BATCH) === 0) {
      this.#set(0, frame.type, frame.channel, 0, plaintext.length);
      this.#count = 1;
      return undefined;
    }
    const reader = new RmpReader(plaintext);
    const count = reader.arrayHead();
    if (count === undefined) return refused('RMP_INVALID', 'the batch is not an array');
    if (count === 0 || count > BATCH_ENTRIES_MAX)
      return refused('RMP_INVALID', `a batch of ${count} messages; 1 to ${BATCH_ENTRIES_MAX} are allowed`);
    for (let index = 0; index < count; index += 1) {
      const fields = reader.arrayHead() === 3;
      const type = fields ? reader.uint(0xff) : undefined;
      const channel = type === undefined ? undefined : reader.uint(CHANNEL_MAX);
      const size = channel === undefined ? undefined : reader.skipBin();
      if (type === undefined || channel === undefined || size === undefined) {
        return refused('RMP_INVALID', `entry ${index} of the batch is malformed at byte ${reader.offset}`);
      }
      if (!isPermittedType(type) || isOpeningType(type))
        return refused('FRAME_TYPE', `a batch may not contain ${messageTypeName(type)}`);
      this.#set(index, type, channel, reader.offset - size, reader.offset);
    }
    if (!reader.atEnd) return refused('RMP_INVALID', `bytes behind the batch at byte ${reader.offset}`);
    if (this.#types[0] !== frame.type || this.#channels[0] !== frame.channel)
      return refused('FRAME_TYPE', 'the header of a batch does not name its first message');
    this.#count = count;
    return undefined;
  }

  #set(index: number, type: number, channel: number, start: number, end: number): void {
    this.#types[index] = type;
    this.#channels[index] = channel;
    this.#starts[index] = start;
    this.#ends[index] = end;
  }
}
