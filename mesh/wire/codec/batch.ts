/**
 * BATCH: all messages of one event-loop turn in one frame, because one seal, one chain step and one
 * write cost nearly the same for one message as for a hundred. A frame of one message goes out plain.
 * The header's type and channel are those of the first message.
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

/** Room for the array head in front, which is only known at the end. */
const HEAD_BYTES = 3;
/** A turn of an idle link fits: heartbeat, checkpoint. */
const BATCH_BYTES_START = 1_024;
/** Room for the head of an entry: array, type, channel, bin 32. */
const ENTRY_HEAD_BYTES = 1 + 2 + 1 + 5;

/**
 * Collects messages into one reused buffer.
 * Invariants: the buffer holds HEAD_BYTES of room, then `entries` finished entries; a payload handed out is valid until
 * the next {@link add}.
 */
export class BatchWriter {
  /** Grows to what the busiest turn needed, and is then reused: most links never need more than this. */
  readonly #body = new RmpWriter(BATCH_BYTES_START);
  #bytesMax: number;
  #entries = 0;
  /** Bytes of finished entries, the room in front included. */
  #end = 0;
  /** Size of the newest message: the next one is probably like it, and is then written where it stays. */
  #guess = 0;
  /** The size of the last call or response body. */
  #bodyGuess = 0;
  #first: { readonly type: number; readonly channel: number; readonly start: number } | undefined;

  /** @param bytesMax what the receiver accepts as wire payload, less the tag; never more than BATCH_BYTES_MAX is collected */
  constructor(bytesMax: number = BATCH_BYTES_MAX) {
    this.#bytesMax = Math.min(bytesMax, BATCH_BYTES_MAX);
  }

  /** The receiver has said what it accepts; nothing is collected yet. */
  limitTo(bytesMax: number): void {
    assert(this.#entries === 0, 'the limit of a batch is set between batches');
    this.#bytesMax = Math.min(bytesMax, BATCH_BYTES_MAX);
  }

  /** Messages collected. */
  get size(): number {
    return this.#entries;
  }

  get bytes(): number {
    return this.#entries === 0 ? 0 : this.#end;
  }

  /**
   * Add a message; false when the batch is full, and nothing was added: take it and add again. A message larger than a
   * whole batch is taken alone. The channel is the usual one of its type unless another is wanted.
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

  /** The same for an answer. */
  addResponse<Response>(id: number, shape: Shape<Response>, answer: Response): boolean {
    const start = this.#open(MESSAGE_TYPE.RES, CHANNEL.RPC);
    if (start === undefined) return false;
    writeResHead(this.#body, id);
    this.#writeBody(shape, answer);
    return this.#close(MESSAGE_TYPE.RES, CHANNEL.RPC, start);
  }

  /** What was collected, as one payload; undefined when there is nothing. */
  take(): Batch | undefined {
    const first = this.#first;
    if (first === undefined) return undefined;
    const { type, channel } = first;
    const count = this.#entries;
    this.#entries = 0;
    this.#first = undefined;
    this.#body.reset(this.#end);
    if (count === 1) return { type, channel, flags: 0, payload: this.#body.written(first.start) };
    // The shortest head differs in size, so it is written right before the first entry.
    const start = count < 16 ? HEAD_BYTES - 1 : 0;
    this.#body.patch(start, count < 16 ? Uint8Array.of(0x90 | count) : Uint8Array.of(0xdc, count >> 8, count & 0xff));
    return { type, channel, flags: FLAG.BATCH, payload: this.#body.written(start) };
  }

  /** Begin an entry; where its payload begins, undefined when no entry more is allowed. */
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

  /** A value as the bin in which it travels. */
  #writeBody<Value>(shape: Shape<Value>, value: Value): void {
    const body = this.#body;
    const guess = this.#bodyGuess;
    const start = body.openBin(guess);
    shape.write(body, value);
    this.#bodyGuess = body.length - start;
    body.closeBin(start, guess);
  }

  /** End the entry whose payload begins at `opened`; false when it does not fit, and is gone. */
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
