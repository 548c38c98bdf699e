/** Opens a bulk channel from each peer that sends much data quickly, and returns its blocks to their segments. */
import { randomBytes } from 'node:crypto';
import { hex } from '#core/bytes/bytes.ts';
import type { Millis } from '#core/time/time.ts';
import { BULK_ID_BYTES, BULK_KEY_BYTES, type BulkRequest, type BulkResponse } from '#mesh/streams/bulk.ts';
import { BULK_LIMITS as LIMITS } from '#mesh/streams/limits.ts';
import type { Transport } from '#mesh/transport/transport.ts';
import { acceleration } from './acceleration.ts';
import { BulkInbox } from './bulk-inbox.ts';

export interface BulkPort {
  readonly dialBulk: Transport['dialBulk'];
  /**
   * Returns the host of a connected peer that may use a bulk channel. Returns null for a peer that is rate-limited or
   * restricted on this node.
   */
  bulkHostOf(aid: string): string | null;
}

interface Peer {
  /** Bytes of large segments that the link has carried since `periodStart`. */
  bytes: number;
  periodStart: Millis;
  /** No channel is requested before this time. */
  retryAt: Millis;
  inbox?: BulkInbox;
}

type Request = (aid: string, request: BulkRequest) => Promise<BulkResponse>;

export class BulkReceiver {
  readonly #port: BulkPort;
  readonly #request: Request;
  readonly #peers = new Map<string, Peer>();

  constructor(port: BulkPort, request: Request) {
    this.#port = port;
    this.#request = request;
  }

  /**
   * Counts a large segment that arrived over the ordinary link, and opens a bulk channel from the peer once enough
   * bytes arrive within one period.
   */
  count(aid: string, bytes: number): void {
    const now = performance.now();
    const peer: Peer = this.#peers.get(aid) ?? { bytes: 0, periodStart: now, retryAt: now };
    this.#peers.set(aid, peer);
    if (now - peer.periodStart > LIMITS.startPeriodMs) {
      peer.periodStart = now;
      peer.bytes = 0;
    }
    peer.bytes += bytes;
    if (peer.bytes < LIMITS.startBytes || now < peer.retryAt || peer.inbox?.isOpen === true) return;
    peer.retryAt = now + LIMITS.retryMs;
    // The peer is older or has refused, and the link goes on carrying the data.
    this.#open(aid, peer).catch(() => undefined);
  }

  /**
   * Returns the peer's next block if it has this digest, or undefined if the block is lost. Calls for one peer must not
   * overlap.
   */
  async take(aid: string, digest: Uint8Array): Promise<Uint8Array | undefined> {
    const peer = this.#peers.get(aid);
    if (peer === undefined) return undefined;
    if (this.#port.bulkHostOf(aid) === null) peer.inbox?.close();
    const block = await peer.inbox?.take(digest);
    // A channel that worked until it was idle may open again at once.
    peer.retryAt = performance.now() + (block === undefined ? LIMITS.retryMs : 0);
    return block;
  }

  closeAll(): void {
    for (const { inbox } of this.#peers.values()) inbox?.close();
    this.#peers.clear();
  }

  async #open(aid: string, peer: Peer): Promise<void> {
    const { dialBulk } = this.#port;
    const host = this.#port.bulkHostOf(aid);
    if (dialBulk === undefined || host === null) return;
    const id = randomBytes(BULK_ID_BYTES);
    const key = randomBytes(BULK_KEY_BYTES);
    const { port, aes, sha256 } = await this.#request(aid, { ...acceleration(), id, key });
    const isStopped = this.#peers.get(aid) !== peer;
    if (isStopped) return;
    peer.inbox = new BulkInbox(sha256, (events) => dialBulk({ host, port }, { identity: hex(id), key, aes }, events));
  }
}
