/** The layers of one build. A layer is in the builder's Podman, in the mesh, or in a file that lasts until the build ends. */
import { createHash } from 'node:crypto';
import { createReadStream, existsSync } from 'node:fs';
import { link, mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { BuildOrder } from '#agent/platform/workloads/containers.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { sizeOf, writePaced } from './blob-file.ts';
import type { BuildahStep } from './builder/buildah-lines.ts';
import { emptyView, type ImageView, parseView, queryOf } from './builder/image-view.ts';
import { archiveEntriesOf, type Item } from './builder/layer-entries.ts';
import { PodmanOutput } from './builder/podman-output.ts';
import { keyOfLayers, type Layer, type Layers, type StepCache, uncompressedLayer } from './builder/step-cache.ts';
import type { LayerStorage } from './builder/step-runner.ts';
import { BuildRefusal } from './dockerfile/refusal.ts';
import { type Descriptor, digestOf, hexOf, OCI, plainManifest } from './public/manifests.ts';
import { tarOf } from './public/tar-archive.ts';

/** The builder's Podman has lost or damaged what the cache lists. */
export class DamagedCache extends Error {}

export interface MeshBlobs {
  has(digest: string): boolean;
  /** Returns the content, and verifies it. */
  read(blob: Descriptor): AsyncIterable<Uint8Array>;
  put(digest: string, content: AsyncIterable<Uint8Array>): Promise<void>;
}

export interface StorageOptions {
  /** An empty folder. */
  readonly folder: string;
  readonly cache: StepCache;
  readonly mesh: MeshBlobs;
  /** The size of each layer of the base images, by digest. */
  readonly baseSizes: ReadonlyMap<string, number>;
  readonly architecture: string;
  readonly podman: (order: Omit<BuildOrder, 'folder' | 'signal'>) => Promise<void>;
  readonly onOutput: BuildOrder['onOutput'];
}

/** Buildah's cache never matches above a history without dates. */
const SOME_DATE = '2000-01-01T00:00:00Z';

export class BuildStorage implements LayerStorage {
  readonly #options: StorageOptions;
  readonly #layout: string;

  constructor(options: StorageOptions) {
    this.#options = options;
    this.#layout = join(options.folder, 'layout');
  }

  has(layers: Layers): boolean {
    const outside = layers.slice(this.#loadedPart(layers).count);
    return outside.every((layer) => existsSync(this.#fileOf(layer)) || this.#isInMesh(layer));
  }

  /** The image has no settings, so that Buildah applies no volumes or `ONBUILD` instructions of a base image. */
  async imageOf(layers: Layers): Promise<string> {
    const { cache, mesh, architecture } = this.#options;
    const key = keyOfLayers(layers);
    const known = cache.images[key];
    if (known !== undefined) return known;
    const loaded = this.#loadedPart(layers);
    await this.#emptyLayout();
    for (const layer of layers.slice(loaded.count)) {
      const file = this.#fileOf(layer);
      const blob = this.#blobOf(layer.digest);
      if (existsSync(blob)) continue;
      await (existsSync(file) ? link(file, blob) : writePaced(blob, mesh.read(this.#descriptorOf(layer))));
    }
    const rootfs = { type: 'layers', diff_ids: layers.map(({ diffId }) => diffId) };
    const history = layers.map(() => ({ created: SOME_DATE, comment: key }));
    const bare = { os: 'linux', architecture, created: SOME_DATE, config: {}, rootfs, history };
    const config = await this.#addDocument(Buffer.from(JSON.stringify(bare)));
    const manifest = await this.#addDocument(
      plainManifest({ config, layers: layers.map((each) => this.#descriptorOf(each)) }),
    );
    const manifests = [{ ...manifest, mediaType: `${OCI}.manifest.v1+json` }];
    await writeFile(join(this.#layout, 'oci-layout'), '{"imageLayoutVersion":"1.0.0"}');
    await writeFile(join(this.#layout, 'index.json'), JSON.stringify({ schemaVersion: 2, manifests }));
    await this.#run({ task: 'load', images: loaded.images });
    await this.#emptyLayout();
    cache.images[key] = hexOf(config.digest);
    return hexOf(config.digest);
  }

  async inspect(layers: Layers, paths: readonly string[]): Promise<ImageView> {
    if (layers.length === 0) return emptyView(paths);
    await this.#run({ task: 'inspect', images: [await this.imageOf(layers)], input: [queryOf(paths)] });
    return parseView(await this.#result());
  }

  async write(parent: Layers, items: readonly Item[]): Promise<Layers> {
    if (items.length === 0) return parent;
    const sum = createHash('sha256');
    async function* hashed(): AsyncGenerator<Uint8Array> {
      for await (const piece of tarOf(archiveEntriesOf(items))) {
        sum.update(piece);
        yield piece;
      }
    }
    const partial = join(this.#options.folder, 'layer');
    await writePaced(partial, hashed());
    const layer = uncompressedLayer(`sha256:${sum.digest('hex')}`);
    await rename(partial, this.#fileOf(layer));
    return [...parent, layer];
  }

  async build(
    parent: Layers,
    { lines, options }: BuildahStep,
    context: readonly Item[],
    named: readonly string[],
  ): Promise<Layers> {
    const { folder, cache } = this.#options;
    const base = parent.length === 0 ? [] : [await this.imageOf(parent)];
    await writeFile(join(folder, 'Dockerfile'), [`FROM ${base[0] ?? 'scratch'}`, ...lines, ''].join('\n'));
    await this.#run({ task: 'build', images: [...base, ...named], options, input: tarOf(archiveEntriesOf(context)) });
    const [id = '', ...diffIds] = (await this.#result()).trim().split(' ');
    const layers = [...parent, ...diffIds.slice(parent.length).map(uncompressedLayer)];
    cache.images[keyOfLayers(layers)] ??= id;
    return layers;
  }

  /** Stores the layers that the mesh lacks, and returns the descriptors of all. */
  async publish(layers: Layers): Promise<readonly Descriptor[]> {
    const { cache, mesh, baseSizes, onOutput } = this.#options;
    const missing = layers.filter((layer) => !this.#isInMesh(layer) && !baseSizes.has(layer.digest));
    if (missing.length > 0) await onOutput(`Storing ${missing.length} of ${layers.length} layers.\n`);
    const unsaved = new Set(missing.filter((layer) => !existsSync(this.#fileOf(layer))).map(({ digest }) => digest));
    if (unsaved.size > 0) {
      await this.#emptyLayout();
      // Podman does not write a blob for which the layout has a file.
      for (const { diffId } of layers) if (!unsaved.has(diffId)) await writeFile(this.#blobOf(diffId), '');
      await this.#run({ task: 'save', images: this.#loadedPart(layers).images });
    }
    for (const layer of missing) {
      const file = unsaved.has(layer.digest) ? this.#blobOf(layer.digest) : this.#fileOf(layer);
      if (!mesh.has(layer.digest)) await mesh.put(layer.digest, createReadStream(file, { highWaterMark: 1024 * 1024 }));
      cache.sizes[layer.digest] = sizeOf(file);
    }
    return layers.map((layer) => this.#descriptorOf(layer));
  }

  #isInMesh({ digest }: Layer): boolean {
    const { cache, baseSizes, mesh } = this.#options;
    return (baseSizes.has(digest) || digest in cache.sizes) && mesh.has(digest);
  }

  /** Returns how many of the lowest layers Podman has as an image, and that image if there is one. */
  #loadedPart(layers: Layers): { readonly count: number; readonly images: readonly string[] } {
    for (let count = layers.length; count > 0; count -= 1) {
      const id = this.#options.cache.images[keyOfLayers(layers.slice(0, count))];
      if (id !== undefined) return { count, images: [id] };
    }
    return { count: 0, images: [] };
  }

  /** The size is 0 for a layer that only Podman has, which finds it by its digest. */
  #descriptorOf(layer: Layer): Descriptor {
    const { digest, mediaType } = layer;
    const { baseSizes, cache } = this.#options;
    return { digest, mediaType, size: baseSizes.get(digest) ?? cache.sizes[digest] ?? sizeOf(this.#fileOf(layer)) };
  }

  #fileOf({ digest }: Layer): string {
    return join(this.#options.folder, hexOf(digest));
  }

  #blobOf(digest: string): string {
    if (!/^sha256:[0-9a-f]{64}$/.test(digest)) throw new BuildRefusal(`a base image has the invalid digest ${digest}`);
    return join(this.#layout, 'blobs/sha256', hexOf(digest));
  }

  async #emptyLayout(): Promise<void> {
    await rm(this.#layout, { recursive: true, force: true });
    await mkdir(join(this.#layout, 'blobs/sha256'), { recursive: true });
  }

  async #addDocument(bytes: Buffer): Promise<Descriptor> {
    await writeFile(this.#blobOf(digestOf(bytes)), bytes);
    return { mediaType: '', digest: digestOf(bytes), size: bytes.length };
  }

  #result(): Promise<string> {
    return readFile(join(this.#options.folder, 'result'), 'utf8');
  }

  async #run(order: Pick<BuildOrder, 'task' | 'images' | 'options' | 'input'>): Promise<void> {
    const { folder, podman, onOutput } = this.#options;
    const output = new PodmanOutput();
    try {
      await podman({ ...order, onOutput: (text) => onOutput(output.filter(text)) });
    } catch (error) {
      if (existsSync(join(folder, 'damaged'))) throw new DamagedCache(messageOf(error));
      throw output.cause === '' ? error : new BuildRefusal(output.cause);
    }
  }
}
