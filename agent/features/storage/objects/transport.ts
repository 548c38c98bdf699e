/** Requests between storage nodes, multiplexed over one stream per node and access right. */
import * as z from 'zod';
import type { StreamContext } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { validate } from '#agent/platform/codec/validate.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault } from '#core/errors/fault.ts';
import { releaseBlock } from '#core/node/block-pool.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { Semaphore } from '#agent/platform/control/concurrency.ts';
import { OBJECT_LIMITS as LIMITS } from './public/limits.ts';
import { type Input, type Message, type Method, type Output, REQUESTS } from './engine/protocol.ts';
import type { StorageNode } from './engine/storage-node.ts';
import { FrameReader, FrameWriter } from './frames.ts';

/** An idle stream is closed, which returns its buffers. */
const IDLE_MS = 5_000;
const SERVED_AT_ONCE = 16;

const requestHeader = z.tuple([z.int(), z.string(), z.unknown()]);
const responseHeader = z.tuple([z.int(), z.string().nullable(), z.unknown()]);

class Channel {
  readonly closed = new AbortController();
  readonly #frames = new FrameWriter();
  readonly #pending = new Map<number, { resolve(response: Message<unknown>): void; reject(error: unknown): void }>();
  readonly #timer: NodeJS.Timeout;
  #lastId = 0;
  #quietTicks = 0;

  constructor({ streams }: Platform, node: string, name: 'objects.read' | 'objects.write') {
    this.#timer = systemClock
      .every(IDLE_MS, () => {
        this.#quietTicks += 1;
        if (this.#quietTicks * IDLE_MS > (this.#pending.size === 0 ? IDLE_MS : LIMITS.responseMsMax))
          this.close(new Error('no response'));
      })
      .unref();
    this.#receive(streams.open(node, name, {}, { upload: this.#frames, signal: this.closed.signal })).catch(
      (error: unknown) => this.close(error),
    );
  }

  call(method: Method, { value, data }: Message<unknown>): Promise<Message<unknown>> {
    if (this.#pending.size === 0) this.#quietTicks = 0;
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

  async #receive(source: AsyncIterable<Uint8Array>): Promise<void> {
    const reader = new FrameReader();
    for await (const piece of source)
      for (const { header, data } of reader.push(piece)) {
        const [id, error, value] = validate(responseHeader, header);
        this.#quietTicks = 0;
        if (error === null) this.#pending.get(id)?.resolve({ value, data });
        else this.#pending.get(id)?.reject(new Error(error));
        this.#pending.delete(id);
      }
    throw new Error('the stream ended');
  }
}

export class Transport {
  readonly #platform: Platform;
  readonly #channels = { read: new Map<string, Channel>(), work: new Map<string, Channel>() };

  constructor(platform: Platform) {
    this.#platform = platform;
  }

  async call<Name extends Method>(
    node: string,
    method: Name,
    request: Message<Input<Name>>,
  ): Promise<Message<Output<Name>>> {
    // The regular poll is a plain call, so that an idle store keeps no stream open.
    if (method === 'changes')
      return {
        value: (await this.#platform.rpc.call(
          node,
          'objects.changes',
          request.value as Input<'changes'>,
        )) as Output<Name>,
      };
    const { access, output } = REQUESTS[method];
    let channel = this.#channels[access].get(node);
    if (channel === undefined || channel.closed.signal.aborted) {
      channel = new Channel(this.#platform, node, access === 'read' ? 'objects.read' : 'objects.write');
      this.#channels[access].set(node, channel);
    }
    const { value, data } = await channel.call(method, request);
    return { value: validate(output, value) as Output<Name>, data };
  }

  /** Fails the pending requests to all other nodes. */
  keepOnly(nodes: readonly string[]): void {
    for (const channels of Object.values(this.#channels))
      for (const [node, channel] of channels)
        if (!nodes.includes(node)) {
          channel.close(new Error('the node is down'));
          channels.delete(node);
        }
  }
}

/** `serving` is asked for each request, because the engine may restart while the stream is open. */
export async function* serveRequests(
  serving: () => Promise<StorageNode>,
  access: 'read' | 'work',
  { from, upload }: StreamContext<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const responses = new FrameWriter();
  const slots = new Semaphore(SERVED_AT_ONCE);
  const handle = async (method: string, value: unknown, data: Message<unknown>['data']): Promise<Message<unknown>> => {
    const spec = Object.hasOwn(REQUESTS, method) ? REQUESTS[method as Method] : undefined;
    if (spec?.access !== access) throw new Fault('RN-AGENT-008', `this stream does not serve ${method.slice(0, 40)}`);
    return (await serving()).serve(from, method as Method, { value: validate(spec.input, value), data });
  };
  const receiving = (async () => {
    const reader = new FrameReader();
    for await (const piece of upload)
      for (const { header, data } of reader.push(piece)) {
        const [id, method, value] = validate(requestHeader, header);
        await slots.acquire();
        void handle(method, value, data)
          .then(
            (response) => responses.write([id, null, response.value], response.data),
            (error: unknown) => responses.write([id, messageOf(error), null]),
          )
          .finally(() => {
            slots.release();
            // No handler keeps a request's data.
            data.forEach(releaseBlock);
          });
      }
  })().finally(() => responses.end());
  receiving.catch(() => undefined); // awaited below, unless the caller has gone
  yield* responses;
  await receiving;
}
