/** Fetches layers through files on this node, so that a later pull continues where an earlier one stopped. */
import { createReadStream, existsSync, statSync } from 'node:fs';
import { mkdir, open, readdir, rm, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { IMAGE_LIMITS as LIMITS } from './public/limits.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { SECOND } from '#core/time/time.ts';
import { sizeOf } from './blob-file.ts';
import { errors } from './public/errors.ts';
import type { ImageSource } from './image-source.ts';
import { type Descriptor, hexOf } from './public/manifests.ts';

interface LayerStore {
  has(layer: Descriptor): boolean;
  /** Throws RN-IMAGE-006 unless the content matches the digest. */
  put(layer: Descriptor, content: AsyncIterable<Uint8Array>): Promise<void>;
}

export class Downloads {
  readonly #platform: Platform;
  /**
   * For each layer being downloaded, by digest, a promise that resolves when the pull has finished with the layer's
   * file.
   */
  readonly #writers = new Map<string, Promise<void>>();

  constructor(platform: Platform) {
    this.#platform = platform;
  }

  /** Stores the layers, and yields lines of progress. */
  async *fetch(source: ImageSource, layers: readonly Descriptor[], store: LayerStore): AsyncGenerator<string> {
    const { clock } = this.#platform;
    const total = layers.reduce((sum, { size }) => sum + size, 0);
    const resumed = layers.reduce((sum, layer) => sum + sizeOf(this.#fileOf(layer)), 0);
    const startedAt = clock.mono();
    let received = 0;
    const describe = (index: number): string => {
      const done = Math.min(total, resumed + received);
      const elapsedMs = clock.mono() - startedAt;
      const text = `fetching layer ${String(index + 1)} of ${String(layers.length)}, ${formatBytes(done)} of ${formatBytes(total)}`;
      if (received === 0 || elapsedMs < SECOND) return text;
      const leftSeconds = Math.ceil(((total - done) * elapsedMs) / received / SECOND);
      return `${text}, about ${formatDuration(leftSeconds * SECOND)} left`;
    };
    for (const [index, layer] of layers.entries()) {
      yield describe(index);
      let shownAt = clock.mono();
      for await (const bytes of this.#fetchAlone(source, layer, store)) {
        received += bytes;
        if (clock.mono() - shownAt < LIMITS.progressMs) continue;
        shownAt = clock.mono();
        yield describe(index);
      }
    }
  }

  /** Removes old partial downloads that no later pull has resumed. */
  async collect(): Promise<void> {
    const folder = this.#folder();
    for (const name of existsSync(folder) ? await readdir(folder) : []) {
      const writtenAt = statSync(join(folder, name), { throwIfNoEntry: false })?.mtimeMs ?? 0;
      const isOld = this.#platform.clock.wall() - writtenAt > LIMITS.partialLayerMsMax;
      if (isOld && !this.#writers.has(`sha256:${name}`)) await rm(join(folder, name), { force: true });
    }
  }

  async *#fetchAlone(source: ImageSource, layer: Descriptor, store: LayerStore): AsyncGenerator<number> {
    while (this.#writers.has(layer.digest)) await this.#writers.get(layer.digest);
    const released = Promise.withResolvers<void>();
    this.#writers.set(layer.digest, released.promise);
    try {
      if (store.has(layer)) yield layer.size;
      else yield* this.#fetchLayer(source, layer, store);
    } finally {
      this.#writers.delete(layer.digest);
      released.resolve();
    }
  }

  /** Downloads and stores one layer, and yields the size of each chunk that arrives. */
  async *#fetchLayer(source: ImageSource, layer: Descriptor, store: LayerStore): AsyncGenerator<number> {
    const file = this.#fileOf(layer);
    const isResumed = sizeOf(file) > 0;
    yield* this.#complete(source, layer, file);
    try {
      await store.put(layer, createReadStream(file));
    } catch (error) {
      if (!isFault(error, ERROR_CODE.invalidContainerImage)) throw error;
      await rm(file);
      if (!isResumed) throw error;
      // A power cut may have damaged the earlier part.
      yield* this.#fetchLayer(source, layer, store);
    }
    await rm(file, { force: true });
  }

  async *#complete(source: ImageSource, layer: Descriptor, file: string): AsyncGenerator<number> {
    let written = sizeOf(file);
    await mkdir(this.#folder(), { recursive: true });
    const { bavail, bsize } = await statfs(this.#folder());
    if (bavail * bsize < layer.size - written + LIMITS.reserveBytes)
      throw new Fault(
        errors.noSpaceForImage,
        `the disk of ${this.#platform.members.self().name} is too full for a layer of ${formatBytes(layer.size)}`,
      );
    const handle = await open(file, 'a');
    try {
      for await (const chunk of written < layer.size ? source.layer(layer, written) : []) {
        await handle.appendFile(chunk);
        written += chunk.length;
        // The layer is too large, so `store.put` will refuse it.
        if (written > layer.size) return;
        yield chunk.length;
      }
    } finally {
      await handle.close();
    }
  }

  #fileOf({ digest }: Descriptor): string {
    return join(this.#folder(), hexOf(digest));
  }

  #folder(): string {
    const { dataDisk, directory } = this.#platform;
    return join(dataDisk.folder('images') ?? directory, 'downloads');
  }
}
