/**
 * Batches all messages of one event-loop turn into one frame, because one encryption, one chain step and one write cost
 * nearly the same for one message as for a hundred. A single message is sent without the batch wrapper. The header's
 * type and channel are those of the first message.
 */
import { assert } from '#core/errors/assert.ts';
import type { Shape } from '#core/msgpack/shape.ts';
import { RmpWriter } from '#core/msgpack/writer.ts';
import { typeOf, writeMessage } from './messages.ts';
import { writeReqHead, writeResHead } from './call.ts';
import { BATCH_BYTES_MAX, BATCH_ENTRIES_MAX } from '#mesh/wire/limits.ts';
import { CHANNEL, FLAG, MESSAGE_TYPE, channelOf } from '#mesh/wire/message-type.ts';
import type { SessionMessage } from '#mesh/wire/message.ts';
import type { RpcMethod } from '#mesh/wire/rpc-method.ts';

/** Payload and header fields of a frame that is ready to be sealed. */
export interface Batch {
  readonly type: number;
  readonly channel: number;
  readonly flags: number;
  readonly payload: Uint8Array;
}

/** The bytes reserved at the front of the buffer for the array header, whose count is known only at the end. */
const HEAD_BYTES = 3;
/** The initial size of the buffer, which fits an idle link's heartbeat and checkpoint. */
const BATCH_BYTES_START = 1_024;
/** The most bytes of an entry's header: array, type, channel, bin 32. */
const ENTRY_HEAD_BYTES = 1 + 2 + 1 + 5;

/**
 * Collects messages into one reused buffer. Invariants: the buffer holds HEAD_BYTES of reserved space, then `entries`
 * finished entries; a returned payload is valid until the next {@link add}.
 */
export class BatchWriter {
  /** The reused buffer. It grows to the size of the largest batch; most links never exceed the initial size. */
  readonly #body = new RmpWriter(BATCH_BYTES_START);
  #bytesMax: number;
  #entries = 0;
  /** The bytes of the finished entries, including the reserved space at the front. */
  #end = 0;
  /**
   * The size of the last message, used as a guess for the next message's length prefix, so that its bytes rarely have
   * to move.
   */
  #guess = 0;
  /** The size of the last call or response body. */
  #bodyGuess = 0;
  #first: { readonly type: number; readonly channel: number; readonly start: number } | undefined;

  /**
   * @param bytesMax the largest payload that the receiver accepts, less the authentication tag. It is capped at
   * BATCH_BYTES_MAX.
   */
  constructor(bytesMax: number = BATCH_BYTES_MAX) {
    this.#bytesMax = Math.min(bytesMax, BATCH_BYTES_MAX);
  }

  /** Sets the size limit to what the receiver accepts. The batch must be empty. */
  limitTo(bytesMax: number): void {
    assert(this.#entries === 0, 'the limit of a batch is set between batches');
    this.#bytesMax = Math.min(bytesMax, BATCH_BYTES_MAX);
  }

  /** The number of messages in the batch. */
  get size(): number {
    return this.#entries;
  }

  get bytes(): number {
    return this.#entries === 0 ? 0 : this.#end;
  }

  /**
   * Adds a message. Returns false, adding nothing, if the batch is full: the caller must then {@link take} the batch
   * and add the message again. An empty batch accepts a message of any size. `wanted` overrides the usual channel of
   * the message's type.
   */
  add(message: SessionMessage, wanted?: number): boolean {
    const type = typeOf(message);
    const channel = wanted ?? channelOf(type);
    const start = this.#open(type, channel);
    if (start === undefined) return false;
    writeMessage(this.#body, message);
    return this.#close(type, channel, start);
  }

  /** Like {@link add} for a call. Calls and responses are most of the traffic, so their values are encoded directly into the frame. */
  addCall<Request>(id: number, verb: RpcMethod<Request, unknown>, timeoutMs: number, question: Request): boolean {
    const start = this.#open(MESSAGE_TYPE.REQ, CHANNEL.RPC);
    if (start === undefined) return false;
    writeReqHead(this.#body, id, verb.spelled, timeoutMs);
    this.#writeBody(verb.request, question);
    return this.#close(MESSAGE_TYPE.REQ, CHANNEL.RPC, start);
  }

  /** Like {@link addCall}, for an RPC response. */
  addResponse<Response>(id: number, shape: Shape<Response>, answer: Response): boolean {
    const start = this.#open(MESSAGE_TYPE.RES, CHANNEL.RPC);
    if (start === undefined) return false;
    writeResHead(this.#body, id);
    this.#writeBody(shape, answer);
    return this.#close(MESSAGE_TYPE.RES, CHANNEL.RPC, start);
  }

  /** Returns the collected messages as one payload and empties the batch. Returns undefined if the batch is empty. */
  take(): Batch | undefined {
    const first = this.#first;
    if (first === undefined) return undefined;
    const { type, channel } = first;
    const count = this.#entries;
    this.#entries = 0;
    this.#first = undefined;
    this.#body.reset(this.#end);
    if (count === 1) return { type, channel, flags: 0, payload: this.#body.written(first.start) };
    // The canonical array header has one or three bytes, so it is written to end right before the first entry.
    const start = count < 16 ? HEAD_BYTES - 1 : 0;
    this.#body.patch(start, count < 16 ? Uint8Array.of(0x90 | count) : Uint8Array.of(0xdc, count >> 8, count & 0xff));
    return { type, channel, flags: FLAG.BATCH, payload: this.#body.written(start) };
  }

  /**
   * Begins an entry, and returns the offset of its payload. Returns undefined if the batch has the most entries
   * allowed.
   */
  #open(type: number, channel: number): number | undefined {
    if (this.#entries === BATCH_ENTRIES_MAX) return undefined;
    const body = this.#body;
    if (this.#entries === 0) {
      body.reset();
      body.raw(ROOM);
      this.#end = HEAD_BYTES;
    }
    // Discard any remains of a message that failed to encode.
    else body.reset(this.#end);
    body.arrayHead(3);
    body.int(type);
    body.int(channel);
    return body.openBin(this.#guess);
  }

  /** Writes a request or response value, wrapped in a `bin`. */
  #writeBody<Value>(shape: Shape<Value>, value: Value): void {
    const body = this.#body;
    const guess = this.#bodyGuess;
    const start = body.openBin(guess);
    shape.write(body, value);
    this.#bodyGuess = body.length - start;
    body.closeBin(start, guess);
  }

  /** Finishes the entry whose payload begins at `opened`. If the entry does not fit, removes it and returns false. */
  #close(type: number, channel: number, opened: number): boolean {
    const body = this.#body;
    const size = body.length - opened;
    if (this.#entries > 0 && this.#end + ENTRY_HEAD_BYTES + size > this.#bytesMax) {
      body.reset(this.#end);
      return false;
    }
    const start = body.closeBin(opened, this.#guess);
    this.#guess = size;
    this.#first ??= { type, channel, start };
    this.#end = body.length;
    this.#entries += 1;
    return true;
  }
}

const ROOM = new Uint8Array(HEAD_BYTES);
