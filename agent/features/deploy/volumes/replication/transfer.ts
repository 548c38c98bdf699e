/** Sends a snapshot from the holder to a standby. */
import { sinceBoot } from '#agent/platform/workloads/fence.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import type { LocalSet } from '../sets/local-set.ts';
import { readIfSmall } from '../storage/stream-log.ts';

/** A snapshot, and the last time at which the volumes had its contents. */
export interface Mark {
  readonly id: string;
  readonly at: number;
}

export class Transfers {
  readonly #set: LocalSet;
  readonly #epoch: number;
  /** The streams that are being read, so that the standbys of one round share a `btrfs send`. */
  readonly #reading = new Map<string, Promise<Uint8Array | undefined>>();

  constructor(set: LocalSet, epoch: number) {
    this.#set = set;
    this.#epoch = epoch;
  }

  /**
   * Sends the difference from `parent` to a standby's log. Returns false, and sends nothing, if it is too large for the
   * log.
   */
  async sendToLog(node: string, mark: Mark, parent: string): Promise<boolean> {
    const key = `${parent} ${mark.id}`;
    const reading = this.#reading.get(key) ?? readIfSmall(this.#set.copy.send(mark.id, parent));
    this.#reading.set(key, reading);
    const stream = await reading.finally(() => this.#reading.delete(key));
    if (stream !== undefined) await this.#upload(node, mark, [new Uint8Array(stream)], parent);
    return stream !== undefined;
  }

  /** Sends a snapshot for a standby to apply, and returns the size of the stream in bytes. */
  sendToApply(node: string, mark: Mark, parent: string | undefined): Promise<number> {
    return this.#upload(node, mark, this.#set.copy.send(mark.id, parent));
  }

  async #upload(
    node: string,
    { id, at }: Mark,
    blocks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
    logAfter?: string,
  ): Promise<number> {
    const { parts, service } = this.#set;
    let bytes = 0;
    async function* upload(): AsyncGenerator<Uint8Array> {
      for await (const block of blocks) {
        bytes += block.length;
        yield block;
      }
    }
    const request = {
      service,
      epoch: this.#epoch,
      snapshot: id,
      logAfter,
      ageMs: sinceBoot() - at,
      wall: parts.platform.clock.now().wall,
    };
    const options = { upload: upload(), signal: parts.platform.signal, idleTimeoutMs: LIMITS.stallMsMax };
    await Array.fromAsync(parts.platform.streams.open(node, 'volumes.receive', request, options));
    return bytes;
  }
}
