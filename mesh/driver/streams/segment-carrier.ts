/**
 * Carries segments between members. Each is a call on the link, which checks the caller's rights and adds the call to
 * the hash chain. With a bulk channel, the call has a digest in place of the data.
 */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Millis } from '#core/time/time.ts';
import { BULK_REQUEST_CODEC, BULK_RESPONSE_CODEC, type BulkRequest, type BulkResponse } from '#mesh/streams/bulk.ts';
import { BULK_LIMITS, STREAM_LIMITS } from '#mesh/streams/limits.ts';
import { endOf, type Receipt, RECEIPT_CODEC, SEGMENT, type Segment, SEGMENT_CODEC } from '#mesh/streams/segment.ts';
import type { BulkAcceptor } from '#mesh/transport/transport.ts';
import type { Access } from '#mesh/trust/rights.ts';
import { RpcMethod } from '#mesh/wire/rpc-method.ts';
import { type BulkPort, BulkReceiver } from './bulk-receiver.ts';
import { BulkSender } from './bulk-sender.ts';

export interface CarrierPort extends BulkPort {
  ask<In, Out>(aid: string, method: RpcMethod<In, Out>, request: In, timeoutMs: Millis): Promise<Out>;
  serve<In, Out>(
    method: RpcMethod<In, Out>,
    handler: (request: In, from: string) => Promise<Out> | Out,
    access: Access,
  ): void;
  listeningPort(): number;
}

/**
 * Handles a received stream segment. `method` is the access level for which a client's segment was checked, and null
 * for a server's segment.
 */
type Receive = (from: string, method: string | null, segment: Segment) => Receipt;

/**
 * The access levels that each have their own RPC method for segments. Null is for a server's segments, which any member
 * may send, because they reach only streams that this node opened to that member.
 */
const METHODS: readonly (Access | null)[] = [null, 'member', 'read', 'work', 'site'];
const OPEN_BULK = new RpcMethod('stream.open-bulk', BULK_REQUEST_CODEC, BULK_RESPONSE_CODEC);
const CALL_MS_MAX = STREAM_LIMITS.silenceMsMax / 2;

export class SegmentCarrier {
  readonly #port: CarrierPort;
  readonly #receive: Receive;
  readonly #sender = new BulkSender();
  readonly #receiver: BulkReceiver;
  readonly #calls = new Map<string, RpcMethod<Segment, Receipt>>();
  /** The pending delivery of each peer's latest segment, while it waits for its block or for an earlier segment. */
  readonly #waiting = new Map<string, Promise<Receipt>>();

  constructor(port: CarrierPort, receive: Receive) {
    this.#port = port;
    this.#receive = receive;
    this.#receiver = new BulkReceiver(port, (aid, request) => port.ask(aid, OPEN_BULK, request, CALL_MS_MAX));
    port.serve(OPEN_BULK, (request, from) => this.#onOpenBulk(from, request), 'member');
    for (const method of METHODS) {
      const access = method ?? 'member';
      port.serve(this.#call('stream', method), (segment, from) => this.#onSegment(from, method, segment), access);
      port.serve(this.#call('stream.bulk', method), (segment, from) => this.#onDigest(from, method, segment), access);
    }
  }

  bulkAcceptor(): BulkAcceptor | undefined {
    return this.#sender.acceptor();
  }

  hasChannel(peer: string): boolean {
    return this.#sender.isOpen(peer);
  }

  send(peer: string, method: string | null, segment: Segment): Promise<Receipt> {
    // A stream's first segment is never resent if it is lost, so it always goes over the link.
    const digest = segment.offset === 0 ? undefined : this.#sendBlock(peer, segment.data);
    if (digest === undefined) return this.#port.ask(peer, this.#call('stream', method), segment, CALL_MS_MAX);
    return this.#sendDigest(peer, method, segment, digest);
  }

  close(): void {
    this.#sender.closeAll();
    this.#receiver.closeAll();
  }

  #sendBlock(peer: string, data: Uint8Array): Uint8Array | undefined {
    if (data.length < BULK_LIMITS.blockBytesMin || !this.#sender.isOpen(peer)) return undefined;
    if (this.#port.bulkHostOf(peer) === null) this.#sender.close(peer);
    return this.#sender.send(peer, data);
  }

  /**
   * Sends a segment over the link with its block's digest in place of the data. After a loss, blocks and digests would
   * no longer match up, so the bulk channel is closed.
   */
  async #sendDigest(peer: string, method: string | null, segment: Segment, data: Uint8Array): Promise<Receipt> {
    try {
      const receipt = await this.#port.ask(peer, this.#call('stream.bulk', method), { ...segment, data }, CALL_MS_MAX);
      if (typeof receipt === 'number' && receipt < endOf(segment)) this.#sender.close(peer);
      return receipt;
    } catch (error) {
      this.#sender.close(peer);
      throw error;
    }
  }

  #onOpenBulk(from: string, request: BulkRequest): BulkResponse {
    if (this.#port.bulkHostOf(from) === null)
      throw new Fault(ERROR_CODE.nodeNotPermitted, 'a restricted member gets no bulk channel');
    return { ...this.#sender.expect(from, request), port: this.#port.listeningPort() };
  }

  #onSegment(from: string, method: string | null, segment: Segment): Promise<Receipt> | Receipt {
    if (segment.data.length >= BULK_LIMITS.blockBytesMin) this.#receiver.count(from, segment.data.length);
    if (!this.#waiting.has(from)) return this.#receive(from, method, segment);
    return this.#inOrder(from, () => this.#receive(from, method, segment));
  }

  #onDigest(from: string, method: string | null, segment: Segment): Promise<Receipt> {
    return this.#inOrder(from, async () => {
      const data = await this.#receiver.take(from, segment.data);
      // Without its block, only the segment's credit counts. The receipt then makes the sender repeat the data.
      return this.#receive(
        from,
        method,
        data === undefined ? { ...segment, kind: SEGMENT.CREDIT } : { ...segment, data },
      );
    });
  }

  async #inOrder(from: string, deliver: () => Promise<Receipt> | Receipt): Promise<Receipt> {
    const delivery = Promise.resolve(this.#waiting.get(from)).then(deliver, deliver);
    this.#waiting.set(from, delivery);
    try {
      return await delivery;
    } finally {
      if (this.#waiting.get(from) === delivery) this.#waiting.delete(from);
    }
  }

  #call(prefix: 'stream' | 'stream.bulk', method: string | null): RpcMethod<Segment, Receipt> {
    const name = `${prefix}.${method ?? 'reply'}`;
    const call = this.#calls.get(name) ?? new RpcMethod(name, SEGMENT_CODEC, RECEIPT_CODEC);
    this.#calls.set(name, call);
    return call;
  }
}
