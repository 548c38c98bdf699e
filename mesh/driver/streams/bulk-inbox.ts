/** The receiving end of one bulk channel. A block waits here until the link delivers its digest. */
import { bytesEqual } from '#core/bytes/bytes.ts';
import { takeBlock } from '#core/node/block-pool.ts';
import { BlockReader } from '#mesh/streams/bulk.ts';
import { BULK_LIMITS as LIMITS } from '#mesh/streams/limits.ts';
import type { BulkReadEvents } from '#mesh/transport/transport.ts';
import { digestOf } from './acceleration.ts';
import { Notifier } from './notifier.ts';

export class BulkInbox {
  readonly #reader = new BlockReader(takeBlock);
  readonly #blocks: Uint8Array[] = [];
  readonly #changed = new Notifier();
  readonly #sha256: boolean;
  readonly #disconnect: () => void;
  /**
   * Closes the channel after twice the idle limit. The sender normally closes an idle channel first, unless it has
   * failed.
   */
  readonly #idle = setTimeout(() => this.close(), 2 * LIMITS.idleMs).unref();
  /** The sum of the lengths of `#blocks`. */
  #bufferedBytes = 0;
  #isOpen = true;

  /** Opens the channel by calling `dial`, which returns the function that closes the connection. */
  constructor(sha256: boolean, dial: (events: BulkReadEvents) => () => void) {
    this.#sha256 = sha256;
    this.#disconnect = dial({
      space: () => this.#reader.space(),
      filled: (count) => this.#onBytes(count),
      closed: () => this.close(),
    });
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** The next block. If it is late or has another digest, the channel closes and the result is undefined. */
  async take(digest: Uint8Array): Promise<Uint8Array | undefined> {
    if (this.#isOpen && this.#blocks.length === 0) {
      const timer = setTimeout(() => this.close(), LIMITS.blockMsMax);
      await this.#changed.wait();
      clearTimeout(timer);
    }
    const block = this.#blocks.shift();
    if (block === undefined || !bytesEqual(digestOf(block, this.#sha256), digest)) {
      this.close();
      return undefined;
    }
    this.#bufferedBytes -= block.length;
    this.#idle.refresh();
    return block;
  }

  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#blocks.length = 0;
    this.#bufferedBytes = 0;
    clearTimeout(this.#idle);
    this.#disconnect();
    this.#changed.notify();
  }

  #onBytes(count: number): void {
    const block = this.#reader.advance(count);
    if (block === undefined || !this.#isOpen) return;
    if (block === 'invalid' || block.length < LIMITS.blockBytesMin) return this.close();
    this.#blocks.push(block);
    this.#bufferedBytes += block.length;
    if (this.#bufferedBytes > LIMITS.bufferedBytesMax) this.close();
    else this.#changed.notify();
  }
}
