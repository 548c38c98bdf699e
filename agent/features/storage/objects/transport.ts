/** Requests between storage nodes, multiplexed over one stream per node and access right. */
import { Semaphore } from 'async-mutex';
import * as z from 'zod';
import type { StreamContext } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { validate } from '#agent/platform/codec/validate.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { releaseBlock } from '#core/node/block-pool.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { Channel } from './channel.ts';
import { type Input, type Message, type Method, type Output, REQUESTS } from './engine/protocol.ts';
import type { StorageNode } from './engine/storage-node.ts';
import { FrameReader, FrameWriter } from './frames.ts';

const SERVED_AT_ONCE = 16;

const requestHeader = z.tuple([z.int(), z.string(), z.unknown()]);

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

  /**
   * Whether to keep waiting for a slow node's response instead of trying another. If the other holders are no faster,
   * the slow link is this node's own, and a second request would only share it.
   */
  isWorthAwaiting(node: string): boolean {
    const channel = this.#channels.read.get(node);
    const others = [...this.#channels.read.values()].filter((other) => other !== channel);
    if (channel?.isDelivering !== true || others.some(({ speed }) => speed === 'fast')) return false;
    return others.some(({ isDelivering, speed }) => isDelivering || speed === 'slow');
  }

  /**
   * Fails the pending requests to every node that is not in `nodes`. A slow transfer is left to wait for its link, or
   * it might never finish.
   */
  keepOnly(nodes: readonly string[]): void {
    for (const channels of Object.values(this.#channels))
      for (const [node, channel] of channels)
        if (!nodes.includes(node) && channel.speed !== 'slow') {
          channel.close(new Error('the node is down'));
          channels.delete(node);
        }
  }

  close(): void {
    for (const channels of Object.values(this.#channels))
      for (const channel of channels.values()) channel.close(new Error('the store has stopped'));
  }
}

/**
 * Serves the storage requests that arrive on a stream. `serving` is called for each request, because the engine may
 * restart while the stream is open.
 */
export async function* serveRequests(
  serving: () => Promise<StorageNode>,
  access: 'read' | 'work',
  { from, upload }: StreamContext<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const responses = new FrameWriter();
  const slots = new Semaphore(SERVED_AT_ONCE);
  const handle = async (method: string, value: unknown, data: Message<unknown>['data']): Promise<Message<unknown>> => {
    const spec = Object.hasOwn(REQUESTS, method) ? REQUESTS[method as Method] : undefined;
    if (spec?.access !== access)
      throw new Fault(ERROR_CODE.invalidRequest, `this stream does not serve ${method.slice(0, 40)}`);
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
