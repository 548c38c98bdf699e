/** The sending ends of a node's bulk channels, at most one for each peer. */
import { hex } from '#core/bytes/bytes.ts';
import { type Acceleration, blockHeader, type BulkRequest } from '#mesh/streams/bulk.ts';
import { BULK_LIMITS as LIMITS } from '#mesh/streams/limits.ts';
import type { BulkAcceptor, BulkWriter } from '#mesh/transport/transport.ts';
import { acceleration, digestOf } from './acceleration.ts';

interface Channel {
  readonly identity: string;
  readonly key: Uint8Array;
  readonly sha256: boolean;
  /** Closes the channel when it is idle, or was never dialled. */
  readonly timer: NodeJS.Timeout;
  /**
   * The channel's connection; undefined until the peer has dialled. Once it is set, the key opens no further
   * connection.
   */
  writer?: BulkWriter;
}

export class BulkSender {
  readonly #channels = new Map<string, Channel>();
  /** Caches the digests of blocks, so that a block that goes to several peers is hashed once. */
  readonly #digests = { sha256: new WeakMap<Uint8Array, Uint8Array>(), blake2b: new WeakMap<Uint8Array, Uint8Array>() };

  /** Prepares for the peer's connection, which replaces its earlier one. */
  expect(peer: string, request: BulkRequest): Acceleration {
    this.close(peer);
    const own = acceleration();
    const sha256 = own.sha256 && request.sha256;
    const timer = setTimeout(() => this.close(peer), LIMITS.idleMs).unref();
    this.#channels.set(peer, { identity: hex(request.id), key: Uint8Array.from(request.key), sha256, timer });
    return { aes: own.aes && request.aes, sha256 };
  }

  /**
   * Returns the acceptor of incoming bulk connections. Undefined unless a member is about to dial, so that unknown
   * peers cannot start TLS handshakes at other times.
   */
  acceptor(): BulkAcceptor | undefined {
    const expected = (): Channel[] => [...this.#channels.values()].filter(({ writer }) => writer === undefined);
    const find = (identity: string): Channel | undefined => expected().find((each) => each.identity === identity);
    if (expected().length === 0) return undefined;
    return {
      keyOf: (identity) => find(identity)?.key,
      opened: (identity, writer) => {
        const channel = find(identity);
        if (channel === undefined) writer.destroy();
        else channel.writer = writer;
      },
    };
  }

  isOpen(peer: string): boolean {
    return this.#channels.get(peer)?.writer?.isOpen() === true;
  }

  /** Sends a block and returns its digest. Undefined means that the link must carry it. */
  send(peer: string, block: Uint8Array): Uint8Array | undefined {
    const channel = this.#channels.get(peer);
    const writer = channel?.writer;
    if (channel === undefined || writer === undefined) return undefined;
    if (writer.unsentBytes() > LIMITS.bufferedBytesMax) {
      this.close(peer);
      return undefined;
    }
    channel.timer.refresh();
    writer.write(blockHeader(block));
    writer.write(block);
    const digests = channel.sha256 ? this.#digests.sha256 : this.#digests.blake2b;
    const digest = digests.get(block) ?? digestOf(block, channel.sha256);
    digests.set(block, digest);
    return digest;
  }

  close(peer: string): void {
    const channel = this.#channels.get(peer);
    this.#channels.delete(peer);
    clearTimeout(channel?.timer);
    channel?.writer?.destroy();
  }

  closeAll(): void {
    for (const peer of this.#channels.keys()) this.close(peer);
  }
}
