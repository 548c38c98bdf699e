/** Builds images with this node's Podman, one at a time, and stores the layers that the mesh lacks. */
import { Mutex } from 'async-mutex';
import { createHash } from 'node:crypto';
import { createReadStream, statSync } from 'node:fs';
import { mkdir, readFile, rm, statfs, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { StreamContext } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { BuildOrder } from '#agent/platform/workloads/containers.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { SECOND } from '#core/time/time.ts';
import { BuildResults, type BuiltImage } from './build-results.ts';
import type { BuildProgress, NodeBuild } from './contract.ts';
import { hashPaths } from './context-paths.ts';
import { mayDownload, mountedPathsOf, privilegedFlagOf, withCacheLabels } from './dockerfile.ts';
import { errors } from './errors.ts';
import { type Library, objectOf } from './library.ts';
import { writePaced } from './blob-file.ts';
import type { LocalImages } from './local-images.ts';
import { hexOf, manifest, parseDocument, plainManifest, type Variant } from './manifests.ts';
import { IMAGE_LIMITS as LIMITS } from './public/limits.ts';

export async function saveContext(file: string, content: AsyncIterable<Uint8Array>): Promise<void> {
  const { bavail, bsize } = await statfs(dirname(file));
  const bytesMax = Math.min(LIMITS.contextBytesMax, (bavail * bsize) / 2);
  await writePaced(file, content, (bytes) => {
    if (bytes <= bytesMax) return;
    const next = 'List what the image does not need in .dockerignore.';
    throw new Fault(errors.buildFailed, `the context exceeds the room of ${formatBytes(bytesMax)}`, { next });
  });
}

/** Saves a context like `saveContext`, and returns its hash. */
async function saveAndHashContext(file: string, content: AsyncIterable<Uint8Array>): Promise<string> {
  const sum = createHash('sha256');
  async function* hashed(): AsyncGenerator<Uint8Array> {
    for await (const piece of content) {
      sum.update(piece);
      yield piece;
    }
  }
  await saveContext(file, hashed());
  return sum.digest('hex');
}

export class LocalBuilder {
  readonly #platform: Platform;
  readonly #library: Library;
  readonly #local: LocalImages;
  readonly #turn = new Mutex();
  readonly #results = new BuildResults();
  /** The path of an empty folder whose modification time records when the build cache was created. */
  readonly #cacheMark: string;

  constructor(platform: Platform, library: Library, local: LocalImages) {
    this.#platform = platform;
    this.#library = library;
    this.#local = local;
    this.#cacheMark = join(platform.directory, 'build-cache');
  }

  async *run(order: NodeBuild, context: StreamContext<Uint8Array>): AsyncGenerator<BuildProgress> {
    const { workloads } = this.#platform;
    const { principal } = context;
    const { readable, writable } = new TransformStream<BuildProgress, BuildProgress>();
    const writer = writable.getWriter();
    // Write errors can be ignored, because a reader that disconnects also aborts the signal.
    const onOutput = (text: string): Promise<void> => writer.write({ text }).catch(() => undefined);
    const built = workloads.track(
      { kind: 'task', name: 'build', principal },
      this.#turn.runExclusive(() => this.#build(order, context, onOutput)),
    );
    void Promise.allSettled([built]).then(() => writer.close().catch(() => undefined));
    try {
      yield* readable;
      yield { text: '', digest: await built };
    } catch (error) {
      if (isFault(error)) throw error;
      throw new Fault(errors.buildFailed, `the build failed: ${messageOf(error)}`);
    }
  }

  /** Deletes the build cache if it is old or the disk is nearly full. */
  collect(): Promise<void> {
    return this.#turn.runExclusive(() => this.#trimCache());
  }

  async #trimCache(): Promise<void> {
    const { workloads, clock } = this.#platform;
    const mark = statSync(this.#cacheMark, { throwIfNoEntry: false });
    if (mark === undefined) return;
    const hasRoom = (await workloads.containers.freeBytes()) >= 2 * LIMITS.buildReserveBytes;
    if (hasRoom && clock.wall() - mark.mtimeMs < LIMITS.buildCacheMsMax) return;
    this.#results.clear();
    await workloads.imageStorage.use(() => workloads.containers.clearBuildCache());
    await rm(this.#cacheMark, { recursive: true });
  }

  async #build(
    order: NodeBuild,
    context: StreamContext<Uint8Array>,
    onOutput: BuildOrder['onOutput'],
  ): Promise<string> {
    const { workloads, dataDisk, directory, clock } = this.#platform;
    const { bases } = order;
    const variants = await Promise.all(bases.map((digest) => this.#local.variantOf(digest)));
    // The Dockerfile that Podman gets differs from this one only in the labels' hashes.
    const labelled = withCacheLabels(order.dockerfile, order.args, () => '');
    const instructions = [labelled, ...variants.flatMap(({ onBuild }) => onBuild)];
    const flag = instructions.map(privilegedFlagOf).find(Boolean);
    const refusal = flag === undefined ? workloads.refusal() : `RUN ${flag} asks for more than a container's rights`;
    if (refusal !== null) throw new Error(refusal);

    const folder = join(dataDisk.folder('images') ?? directory, 'building');
    const full = new AbortController();
    const signal = AbortSignal.any([context.signal, full.signal]);
    const checkSpace = async (): Promise<void> => {
      if ((await workloads.containers.freeBytes()) < LIMITS.buildReserveBytes)
        throw new Error(`less than ${formatBytes(LIMITS.buildReserveBytes)} of its disk are left for the apps`);
    };
    const timer = clock.every(SECOND, () => void checkSpace().catch((error: unknown) => full.abort(error)));
    try {
      await rm(folder, { recursive: true, force: true });
      for (const each of [folder, this.#cacheMark]) await mkdir(each, { recursive: true });
      const archive = join(folder, 'context.tar');
      const contextHash = await saveAndHashContext(archive, context.upload);
      // Podman then renews layers that other builds share.
      if (order.noCache) this.#results.clear();
      const earlier = this.#results.find(order, contextHash);
      if (earlier !== undefined && (await this.#isStored(earlier))) {
        await onOutput('Nothing has changed since this image was built.\n');
        return earlier.digest;
      }
      const hashes = await hashPaths(archive, mountedPathsOf(order.dockerfile));
      const dockerfile = withCacheLabels(order.dockerfile, order.args, (path) => hashes.get(path) ?? contextHash);
      await writeFile(join(folder, 'Dockerfile'), dockerfile);
      await this.#local.load(bases);
      const options = optionsOf(order);
      await workloads.imageStorage.use(() => workloads.containers.build({ folder, bases, options, signal, onOutput }));
      const built = await this.#store(join(folder, 'image'), variants, onOutput);
      if (!instructions.some(mayDownload)) this.#results.add(order, contextHash, built);
      return built.digest;
    } finally {
      clearInterval(timer);
      await rm(folder, { recursive: true, force: true });
      await this.#trimCache();
    }
  }

  async #isStored({ digest, blobs }: BuiltImage): Promise<boolean> {
    const objects = await this.#library.objects();
    return [digest, ...blobs].every((each) => objects.has(objectOf(each)));
  }

  /**
   * Stores a built image's missing layers, configuration and manifest. Podman writes every layer uncompressed, so an
   * unchanged layer keeps its digest. The base images' layers are already in the mesh, and are reused.
   */
  async #store(folder: string, bases: readonly Variant[], onOutput: BuildOrder['onOutput']): Promise<BuiltImage> {
    const bytes = await readFile(join(folder, 'manifest.json'));
    const { config, layers: written } = parseDocument(manifest, bytes, 'the result');
    const stored = new Map(bases.flatMap(({ diffIds, layers }) => diffIds.map((id, index) => [id, layers[index]])));
    const layers = written.map((layer) => stored.get(layer.digest) ?? { ...layer, mediaType: '' });
    const objects = await this.#library.objects();
    const missing = layers.filter(({ digest }) => !objects.has(objectOf(digest)));
    await onOutput(`Storing ${String(missing.length)} of ${String(layers.length)} layers.\n`);
    for (const { digest } of missing)
      await this.#library.putBlob(digest, createReadStream(join(folder, hexOf(digest))));
    await this.#library.putDocument(await readFile(join(folder, hexOf(config.digest))));
    const digest = await this.#library.putDocument(plainManifest({ config, layers }));
    return { digest, blobs: [config, ...layers].map((each) => each.digest) };
  }
}

const optionsOf = ({ args, target, noCache }: NodeBuild): readonly string[] => [
  ...Object.entries(args).map(([name, value]) => `--build-arg=${name}=${value}`),
  ...(target === '' ? [] : [`--target=${target}`]),
  ...(noCache ? ['--no-cache'] : []),
];
