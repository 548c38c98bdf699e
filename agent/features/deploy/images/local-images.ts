/** Loads the mesh's images into this node's Podman. A loaded image can start without the file store. */
import { existsSync, statSync } from 'node:fs';
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { type BundledFile, type LoadedImage, localImage } from '#agent/platform/workloads/containers.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { appsFor } from '#agent/platform/definitions/node-apps.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { completeBlob, sizeOf } from './blob-file.ts';
import { LoadProgress } from './load-progress.ts';
import { readBlob } from './read-blob.ts';
import { bundle } from './contract.ts';
import { errors } from './public/errors.ts';
import type { Library } from './library.ts';
import { IMAGE_LIMITS as LIMITS } from './public/limits.ts';
import {
  digestOf,
  hexOf,
  OCI,
  parseDocument,
  plainManifest,
  readAll,
  type Variant,
  variantsOf,
  verified,
} from './public/manifests.ts';

/** The prefix of the name of the folder in which an image is assembled. */
const LAYOUT_PREFIX = 'loading-';
const check = z.object({
  command: z.array(z.string()),
  intervalMs: z.number(),
  timeoutMs: z.number(),
  startPeriodMs: z.number(),
  retries: z.number(),
});
const texts = z.array(z.string());
const saved = z.array(
  z.object({ digest: z.string(), volumes: texts, layers: texts.optional(), healthCheck: check.partial().optional() }),
);

export class LocalImages {
  readonly #platform: Platform;
  readonly #library: Library;
  readonly #file: StateFile;
  readonly #loaded: Map<string, LoadedImage & { readonly layers?: readonly string[] | undefined }>;
  readonly #loading = new Map<string, Promise<LoadedImage>>();
  readonly #progress = new LoadProgress();
  readonly #failures = new Map<string, { readonly error: unknown; readonly at: number; readonly delayMs: number }>();

  constructor(platform: Platform, library: Library) {
    this.#platform = platform;
    this.#library = library;
    this.#file = platform.state.file({ name: 'loaded.json', isCache: true });
    this.#loaded = new Map(
      (this.#file.readJson((json) => saved.parse(json)).value ?? []).map((image) => [image.digest, image]),
    );
  }

  /** Ensures that Podman has these images. It first lists Podman's images, because somebody may have removed one. */
  async load(digests: readonly string[], onProgress?: (text: string) => void): Promise<readonly LoadedImage[]> {
    const present = await this.#platform.workloads.containers.images();
    for (const digest of digests) if (!present.includes(digest)) this.#loaded.delete(digest);
    const images: LoadedImage[] = [];
    const unwatch = onProgress && this.#progress.watch(digests, onProgress);
    try {
      for (const digest of digests) images.push(await this.#loadOnce(digest));
    } finally {
      unwatch?.();
    }
    return images;
  }

  /**
   * Loads an image in advance. After a failure, it rethrows that error for a delay that doubles each time, because an
   * attempt may write the whole image.
   */
  async preload(digest: string): Promise<void> {
    const now = (): number => this.#platform.clock.now().mono;
    const failed = this.#loaded.has(digest) ? undefined : this.#failures.get(digest);
    if (failed !== undefined && now() < failed.at + failed.delayMs) throw failed.error;
    try {
      await this.#loadOnce(digest);
      this.#failures.delete(digest);
    } catch (error) {
      this.#failures.set(digest, {
        error,
        at: now(),
        delayMs: Math.min(LIMITS.collectMs, 2 * (failed?.delayMs ?? 0) || LIMITS.preloadRetryMs),
      });
      throw error;
    }
  }

  async #loadOnce(digest: string): Promise<LoadedImage> {
    const known = this.#loaded.get(digest) ?? this.#loading.get(digest);
    if (known !== undefined) return known;
    const loading = this.#load(digest).finally(() => this.#loading.delete(digest));
    this.#loading.set(digest, loading);
    return loading;
  }

  async preloadFiles(digest: string): Promise<void> {
    if (!existsSync(join(this.#bundles(), hexOf(digest)))) await this.files(digest);
  }

  async files(digest: string): Promise<readonly BundledFile[]> {
    const path = join(this.#bundles(), hexOf(digest));
    let bytes: Buffer | undefined = existsSync(path) ? await readFile(path) : undefined;
    if (bytes === undefined || digestOf(bytes) !== digest) {
      bytes = await this.#document(digest, digest, LIMITS.bundleBytesMax);
      await mkdir(this.#bundles(), { recursive: true });
      await writeFile(path, bytes);
    }
    return parseDocument(bundle, bytes, 'the list of files');
  }

  /** Removes this node's copies of the images and file bundles that the mesh has removed. Needs a quorum. */
  async collect(): Promise<void> {
    const bundles = existsSync(this.#bundles()) ? await readdir(this.#bundles()) : [];
    const foreign = await this.#ofOtherApps();
    const isRemoved = async (digest: string): Promise<boolean> =>
      foreign.includes(digest) ||
      (this.#library.records.local.get(digest) === undefined &&
        (await this.#library.records.get(digest)) === undefined);
    for (const name of bundles) if (await isRemoved(`sha256:${name}`)) await rm(join(this.#bundles(), name));
    for (const digest of [...this.#loaded.keys()]) {
      if (!(await isRemoved(digest))) continue;
      await this.#platform.workloads.containers.unload(digest);
      this.#loaded.delete(digest);
      this.#file.writeJson([...this.#loaded.values()]);
    }
  }

  /** Removes old partial downloads that no later load has resumed. */
  async collectUnfinished(): Promise<void> {
    const folder = this.#layouts();
    const names = existsSync(folder) ? await readdir(folder) : [];
    for (const name of names.filter((each) => each.startsWith(LAYOUT_PREFIX))) {
      const triedAt = statSync(join(folder, name, 'index.json'), { throwIfNoEntry: false })?.mtimeMs ?? 0;
      const isOld = this.#platform.clock.wall() - triedAt > LIMITS.partialLayerMsMax;
      const isLoading = this.#loading.has(name.replace(LAYOUT_PREFIX, 'sha256:'));
      if (isOld && !isLoading) await rm(join(folder, name), { recursive: true, force: true });
    }
  }

  async variantOf(digest: string): Promise<Variant> {
    const { name: node, capabilities } = this.#platform.members.self();
    const [variant] = (
      await variantsOf(digest, [capabilities?.arch ?? process.arch], (each) => this.#document(digest, each))
    ).variants;
    if (variant !== undefined) return variant;
    throw new Fault(
      errors.imageForAnotherArchitecture,
      `the image ${this.#nameOf(digest)} is not for the architecture of ${node}`,
    );
  }

  #document(image: string, digest: string, bytesMax: number = LIMITS.documentBytesMax): Promise<Buffer> {
    return readAll(verified(readBlob(this.#platform, this.#library, { image, digest }), digest, bytesMax), bytesMax);
  }

  /**
   * On a remote device, returns the digests that only other nodes' apps use. It may still have them from running those
   * apps, or being their standby, before it was marked as remote.
   */
  async #ofOtherApps(): Promise<readonly string[]> {
    const self = this.#platform.members.self();
    const apps = isRemote(self) && self.capabilities !== null ? await appsFor(this.#platform, self) : [];
    const own = apps.flatMap(({ isOwn, digests }) => (isOwn ? digests : []));
    return apps.flatMap(({ digests }) => digests).filter((digest) => !own.includes(digest));
  }

  #nameOf(digest: string): string {
    return this.#library.records.local.get(digest)?.value.name ?? digest;
  }

  /**
   * Loads an image into Podman, fetching only the layers that no loaded image has. If Podman cannot find a shared
   * layer, fetches all layers.
   */
  async #load(digest: string): Promise<LoadedImage> {
    const variant = await this.variantOf(digest);
    const present = new Set(this.#loaded.values().flatMap(({ layers = [] }) => layers));
    const missing = variant.layers.filter((layer) => !present.has(layer.digest));
    await this.#unpack(digest, variant, missing).catch((error: unknown) => {
      if (isFault(error) || missing.length === variant.layers.length) throw error;
      return this.#unpack(digest, variant, variant.layers);
    });
    const image = { digest, ...variant.settings, layers: variant.layers.map((layer) => layer.digest) };
    this.#file.writeJson([...this.#loaded.set(digest, image).values()]);
    return image;
  }

  async #unpack(digest: string, variant: Variant, layers: Variant['layers']): Promise<void> {
    const { members, workloads, log } = this.#platform;
    const node = members.self().name;
    const name = this.#nameOf(digest);
    const bytes = layers.reduce((sum, { size }) => sum + size, 0);
    const layout = join(this.#layouts(), LAYOUT_PREFIX + hexOf(digest));
    const blob = (each: string): string => join(layout, 'blobs/sha256', hexOf(each));
    const keptBytes = layers.reduce((sum, layer) => sum + sizeOf(blob(layer.digest)), 0);
    const needed = bytes * LIMITS.unpackedFactor + LIMITS.reserveBytes - keptBytes;
    log('info', `loading ${name}: ${layers.length} of ${variant.layers.length} layers, ${formatBytes(bytes)}`);
    const freeBytes = await workloads.containers.freeBytes();
    const full = (detail: string): Fault =>
      new Fault(errors.noSpaceForImage, `the disk of ${node} is too full for the image ${name}: ${detail}`);
    if (freeBytes < needed) throw full(`it needs ${formatBytes(needed)}, and ${formatBytes(freeBytes)} are free`);

    const manifest = plainManifest(variant);
    const annotations = { 'org.opencontainers.image.ref.name': localImage(digest) };
    const manifests = [
      { mediaType: `${OCI}.manifest.v1+json`, digest: digestOf(manifest), size: manifest.length, annotations },
    ];
    try {
      await mkdir(join(layout, 'blobs/sha256'), { recursive: true });
      await writeFile(join(layout, 'oci-layout'), '{"imageLayoutVersion":"1.0.0"}');
      await writeFile(join(layout, 'index.json'), JSON.stringify({ schemaVersion: 2, manifests }));
      await writeFile(blob(digestOf(manifest)), manifest);
      const report = this.#progress.begin(digest, name, bytes);
      let doneBytes = 0;
      const onSize = (size: number): void => report(doneBytes + size);
      for (const each of [variant.config, ...layers]) {
        const source = { image: digest, digest: each.digest };
        await completeBlob(
          blob(each.digest),
          each,
          (at) => readBlob(this.#platform, this.#library, source, at),
          onSize,
        );
        doneBytes += each.size;
      }
      await workloads.containers.load(layout, digest);
    } catch (error) {
      const isFull = /no space left/i.test(messageOf(error));
      // After other errors the folder stays, so that the next attempt reuses the downloaded data.
      if (isFull) await rm(layout, { recursive: true, force: true });
      throw isFull ? full('no space is left') : error;
    }
    await rm(layout, { recursive: true, force: true });
  }

  #layouts(): string {
    return this.#platform.dataDisk.folder('images') ?? this.#platform.directory;
  }

  #bundles(): string {
    return join(this.#platform.directory, 'files');
  }
}
