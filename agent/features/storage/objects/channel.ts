/** The requests to one storage node that share a stream, and how fast they pass. */
import * as z from 'zod';
import { validate } from '#agent/platform/codec/validate.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import type { StreamProgress } from '#mesh/driver/streams/stream.ts';
import { lengthOf, type Message, type Method } from './engine/protocol.ts';
import { FrameReader, FrameWriter } from './frames.ts';
import { OBJECT_LIMITS as LIMITS } from './public/limits.ts';

/** The time after which an idle stream is closed, which frees its buffers. */
const IDLE_MS = 5 * SECOND;
/**
 * The fewest bytes per idle interval that count as progress. Fewer may be nothing but further requests to a node whose
 * disk hangs.
 */
const PROGRESS_BYTES_MIN = 4 * 1024;
/** A link is slow if it has been carrying one message for this long. */
const SLOW_MS = 3 * SECOND;
/** How long a measurement of the link's speed stays valid. */
const SPEED_MS = MINUTE;

const responseHeader = z.tuple([z.int(), z.string().nullable(), z.unknown()]);

export class Channel {
  readonly closed = new AbortController();
  readonly #frames = new FrameWriter();
  readonly #pending = new Map<number, { resolve(response: Message<unknown>): void; reject(error: unknown): void }>();
  readonly #timer: NodeJS.Timeout;
  #progress: StreamProgress = { transferredBytes: 0, idleMs: 0 };
  /** When the wait for the next response began, and the bytes transferred by then. */
  #wait = { since: 0, bytes: 0 };
  #measured: { readonly speed: 'fast' | 'slow'; readonly at: number } | undefined;
  #lastId = 0;
  #quietTicks = 0;
  #bytesAtTick = 0;

  constructor({ streams }: Platform, node: string, name: 'objects.read' | 'objects.write') {
    this.#timer = systemClock.every(IDLE_MS, () => this.#tick()).unref();
    const onOpen = (progress: StreamProgress): void => {
      this.#progress = progress;
    };
    this.#receive(streams.open(node, name, {}, { upload: this.#frames, signal: this.closed.signal, onOpen })).catch(
      (error: unknown) => this.close(error),
    );
  }

  get isBusy(): boolean {
    return this.#pending.size > 0;
  }

  /** The link's speed, or undefined unless it has recently carried a large message. */
  get speed(): 'fast' | 'slow' | undefined {
    if (this.#isTrickling) return 'slow';
    const { speed, at = -Infinity } = this.#measured ?? {};
    return systemClock.mono() - at < SPEED_MS ? speed : undefined;
  }

  /** Whether a response is probably still arriving. A slow link may pause for an outage. */
  get isDelivering(): boolean {
    return this.isBusy && (this.speed === 'slow' || this.#progress.idleMs < SLOW_MS);
  }

  get #isTrickling(): boolean {
    const { transferredBytes, idleMs } = this.#progress;
    const carryingMs = systemClock.mono() - idleMs - this.#wait.since;
    return this.isBusy && carryingMs > SLOW_MS && transferredBytes - this.#wait.bytes > PROGRESS_BYTES_MIN;
  }

  call(method: Method, { value, data }: Message<unknown>): Promise<Message<unknown>> {
    if (!this.isBusy) this.#beginWait();
    this.#lastId += 1;
    this.#frames.write([this.#lastId, method, value], data);
    return new Promise((resolve, reject) => this.#pending.set(this.#lastId, { resolve, reject }));
  }

  close(error: unknown): void {
    clearInterval(this.#timer);
    this.closed.abort();
    this.#frames.end();
    for (const { reject } of this.#pending.values()) reject(error);
    this.#pending.clear();
  }

  #beginWait(): void {
    this.#quietTicks = 0;
    this.#wait = { since: systemClock.mono(), bytes: this.#progress.transferredBytes };
  }

  #tick(): void {
    const { transferredBytes } = this.#progress;
    if (this.isBusy && transferredBytes - this.#bytesAtTick >= PROGRESS_BYTES_MIN) this.#quietTicks = 0;
    this.#bytesAtTick = transferredBytes;
    this.#quietTicks += 1;
    const patienceMs = this.speed === 'slow' ? LIMITS.slowResponseMsMax : LIMITS.responseMsMax;
    if (this.#quietTicks * IDLE_MS > (this.isBusy ? patienceMs : IDLE_MS)) this.close(new Error('no response'));
  }

  #measure(responseBytes: number): void {
    const at = systemClock.mono();
    const isFast = responseBytes >= LIMITS.chunkBytes / 2 && at - this.#wait.since < LIMITS.hedgeMs;
    if (isFast || this.#isTrickling) this.#measured = { speed: isFast ? 'fast' : 'slow', at };
  }

  async #receive(source: AsyncIterable<Uint8Array>): Promise<void> {
    const reader = new FrameReader();
    for await (const piece of source)
      for (const { header, data } of reader.push(piece)) {
        const [id, error, value] = validate(responseHeader, header);
        this.#measure(lengthOf(data));
        this.#beginWait();
        if (error === null) this.#pending.get(id)?.resolve({ value, data });
        else this.#pending.get(id)?.reject(new Error(error));
        this.#pending.delete(id);
      }
    throw new Error('the stream ended');
  }
}
