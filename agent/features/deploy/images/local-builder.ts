/** Builds images on this node, one at a time and within its limits, and stores the layers that the mesh lacks. */
import { Mutex } from 'async-mutex';
import { statSync } from 'node:fs';
import { mkdir, rm, statfs } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { StreamContext } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import type { BuildOrder } from '#agent/platform/workloads/containers.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { SECOND } from '#core/time/time.ts';
import { type BaseImage, buildFault, configurationOf, dockerArchitecture, planWith, readBase } from './base-images.ts';
import { writePaced } from './blob-file.ts';
import { BuildStorage, DamagedCache, type MeshBlobs } from './build-storage.ts';
import { ContextStore, DamagedContext } from './builder/context-store.ts';
import { ContextTree } from './builder/context-tree.ts';
import { stepCache } from './builder/step-cache.ts';
import { StepInputs } from './builder/step-inputs.ts';
import { StepRunner } from './builder/step-runner.ts';
import type { BuildProgress, NodeBuild } from './contract.ts';
import type { Plan } from './dockerfile/plan.ts';
import { type Step, stepsFor } from './dockerfile/steps.ts';
import { errors } from './public/errors.ts';
import { type Library, objectOf } from './library.ts';
import { plainManifest, verified } from './public/manifests.ts';
import { IMAGE_LIMITS as LIMITS } from './public/limits.ts';
import { readBlob } from './read-blob.ts';

/** The most positions of missing files in one message. */
const POSITIONS_PER_MESSAGE = 20_000;
const SHOWN_CHARACTERS_MAX = 200;

interface Job {
  readonly order: NodeBuild;
  readonly architecture: string;
  readonly bases: ReadonlyMap<string, BaseImage>;
  readonly plan: Plan;
  readonly inputs: StepInputs;
  readonly signal: AbortSignal;
  readonly onOutput: BuildOrder['onOutput'];
}

export async function saveContext(file: string, content: AsyncIterable<Uint8Array>): Promise<void> {
  const { bavail, bsize } = await statfs(dirname(file));
  const bytesMax = Math.min(LIMITS.contextBytesMax, (bavail * bsize) / 2);
  await writePaced(file, content, (bytes) => {
    if (bytes <= bytesMax) return;
    const next = 'List what the image does not need in .dockerignore.';
    throw new Fault(errors.buildFailed, `the context exceeds the room of ${formatBytes(bytesMax)}`, { next });
  });
}

function reportOf(missing: readonly number[]): readonly BuildProgress[] {
  return Array.from({ length: Math.ceil(missing.length / POSITIONS_PER_MESSAGE) }, (_each, index) => ({
    text: '',
    missingFiles: missing.slice(index * POSITIONS_PER_MESSAGE, (index + 1) * POSITIONS_PER_MESSAGE),
  }));
}

export class LocalBuilder {
  readonly #platform: Platform;
  readonly #library: Library;
  readonly #turn = new Mutex();
  readonly #cacheFile: StateFile;
  /** The path of an empty folder whose modification time records when the build cache was created. */
  readonly #cacheMark: string;

  constructor(platform: Platform, library: Library) {
    this.#platform = platform;
    this.#library = library;
    this.#cacheFile = platform.state.file({ name: 'build-steps.json', isCache: true });
    this.#cacheMark = join(platform.directory, 'build-cache');
  }

  async *run(order: NodeBuild, context: StreamContext<Uint8Array>): AsyncGenerator<BuildProgress> {
    const { workloads } = this.#platform;
    const { principal } = context;
    const { readable, writable } = new TransformStream<BuildProgress, BuildProgress>();
    const writer = writable.getWriter();
    // Write errors can be ignored, because a reader that disconnects also aborts the signal.
    const onOutput = async (text: string): Promise<void> => {
      if (text !== '') await writer.write({ text }).catch(() => undefined);
    };
    const built = workloads.track(
      { kind: 'task', name: 'build', principal },
      this.#turn.runExclusive(() => this.#build(order, context, onOutput)),
    );
    void Promise.allSettled([built]).then(() => writer.close().catch(() => undefined));
    try {
      yield* readable;
      yield* await built;
    } catch (error) {
      throw isFault(error) ? error : buildFault(error);
    }
  }

  /** Deletes the build cache if it is old or the disk is nearly full. */
  collect(): Promise<void> {
    return this.#turn.runExclusive(() => this.#trimCache());
  }

  #folder(name: 'building' | 'contexts'): string {
    return join(this.#platform.dataDisk.folder('images') ?? this.#platform.directory, name);
  }

  async #trimCache(): Promise<void> {
    const { workloads, clock } = this.#platform;
    const mark = statSync(this.#cacheMark, { throwIfNoEntry: false });
    if (mark === undefined) return;
    const hasRoom = (await workloads.containers.freeBytes()) >= 2 * LIMITS.buildReserveBytes;
    if (hasRoom && clock.wall() - mark.mtimeMs < LIMITS.buildCacheMsMax) return;
    await this.#clearSteps();
    for (const folder of [this.#folder('contexts'), this.#cacheMark])
      await rm(folder, { recursive: true, force: true });
  }

  async #clearSteps(): Promise<void> {
    const { workloads } = this.#platform;
    this.#cacheFile.remove();
    await workloads.imageStorage.use(() => workloads.containers.clearBuildCache());
  }

  /** Returns the last messages: the image's digest, or the files that the caller must send first. */
  async #build(
    order: NodeBuild,
    context: StreamContext<Uint8Array>,
    onOutput: BuildOrder['onOutput'],
  ): Promise<readonly BuildProgress[]> {
    const { workloads, members, clock } = this.#platform;
    const refusal = workloads.refusal();
    if (refusal !== null) throw new Error(refusal);
    const { arch: architecture = process.arch, memoryBytes = Infinity } = members.self().capabilities ?? {};
    const objects = await this.#library.objects();
    const bases = new Map<string, BaseImage>();
    for (const [name, digest] of Object.entries(order.images))
      bases.set(name, await readBase(name, digest, architecture, (each) => this.#library.document(objects, each)));
    const plan = planWith(order, architecture, bases);

    await mkdir(this.#cacheMark, { recursive: true });
    const listingBytesMax = Math.min(LIMITS.listingBytesMax, memoryBytes * LIMITS.listingShareMax);
    const store = new ContextStore(join(this.#folder('contexts'), order.listing?.id ?? 'whole'), listingBytesMax);
    const listing = await store.receive(context.upload, order.listing !== undefined, saveContext);
    const tree = new ContextTree(listing, order.listing?.contexts ?? []);
    const inputs = new StepInputs(stepsFor(plan.files), tree, store);
    if (inputs.missing().length > 0 || order.onlyReceives) return reportOf(inputs.missing());

    const limit = new AbortController();
    const signal = AbortSignal.any([context.signal, limit.signal]);
    const startedAt = clock.mono();
    const checkLimits = async (): Promise<void> => {
      if (clock.mono() - startedAt > LIMITS.buildMsMax)
        throw new Error(`it took more than ${formatDuration(LIMITS.buildMsMax)}`);
      if ((await workloads.containers.freeBytes()) < LIMITS.buildReserveBytes)
        throw new Error(`less than ${formatBytes(LIMITS.buildReserveBytes)} of its disk are left for the apps`);
    };
    const timer = clock.every(SECOND, () => void checkLimits().catch((error: unknown) => limit.abort(error)));
    const job = { order, architecture, bases, plan, inputs, signal, onOutput };
    try {
      const digest = await this.#runSteps(job).catch(async (error: unknown) => {
        signal.throwIfAborted();
        if (!(error instanceof DamagedCache)) throw error;
        await onOutput('The build cache is damaged, so the build starts again without it.\n');
        await this.#clearSteps();
        return this.#runSteps(job);
      });
      return [{ text: '', digest }];
    } catch (error) {
      if (error instanceof DamagedContext && order.listing !== undefined) return reportOf(inputs.missing());
      throw error;
    } finally {
      clearInterval(timer);
      await rm(this.#folder('building'), { recursive: true, force: true });
      await this.#trimCache();
    }
  }

  /** Returns the digest of the image's manifest. */
  async #runSteps({ order, architecture, bases, plan, inputs, signal, onOutput }: Job): Promise<string> {
    const { workloads, clock, members } = this.#platform;
    const folder = this.#folder('building');
    await rm(folder, { recursive: true, force: true });
    await mkdir(folder, { recursive: true });
    const cache = this.#cacheFile.readJson((json) => stepCache.parse(json)).value ?? stepCache.parse({});
    let written = JSON.stringify(cache);
    const writeCache = (): void => {
      if (JSON.stringify(cache) !== written) this.#cacheFile.writeJson(cache);
      written = JSON.stringify(cache);
    };
    const storage = new BuildStorage({
      folder,
      cache,
      mesh: await this.#meshBlobs(signal),
      baseSizes: new Map(bases.values().flatMap(({ sizes }) => sizes)),
      architecture: dockerArchitecture(architecture),
      podman: (task) => workloads.imageStorage.use(() => workloads.containers.build({ ...task, folder, signal })),
      onOutput,
    });
    const started = new Set<Step>();
    const runner = new StepRunner({
      storage,
      cache,
      inputs,
      layersOfImage: (name) => bases.get(name)?.layers ?? [],
      secrets: new Map(Object.entries(order.secrets).map(([id, value]) => [id, Buffer.from(value, 'base64')])),
      args: order.args,
      noCache: order.noCache,
      cacheScope: order.cacheScope,
      now: () => clock.wall(),
      onStart: async (step) => {
        signal.throwIfAborted();
        started.add(step);
        await onOutput(`> ${step.text.replaceAll(/\s+/g, ' ').slice(0, SHOWN_CHARACTERS_MAX)}\n`);
      },
      onCommandEnd: writeCache,
    });
    try {
      await onOutput(`Building for ${architecture} on ${members.self().name}.\n`);
      const results = await runner.run(stepsFor(plan.files));
      if (started.size === 0) await onOutput('All steps are in the cache.\n');
      const { layers, bytes } = configurationOf(plan, results, bases, architecture);
      const descriptors = await storage.publish(layers);
      const config = { mediaType: '', digest: await this.#library.putDocument(bytes), size: bytes.length };
      return await this.#library.putDocument(plainManifest({ config, layers: [...descriptors] }));
    } finally {
      writeCache();
    }
  }

  async #meshBlobs(signal: AbortSignal): Promise<MeshBlobs> {
    const objects = await this.#library.objects();
    const contentOf = (digest: string): AsyncIterable<Uint8Array> =>
      readBlob(this.#platform, this.#library, { image: digest, digest });
    return {
      has: (digest) => objects.has(objectOf(digest)),
      async *read({ digest, size }) {
        for await (const piece of verified(contentOf(digest), digest, size)) {
          signal.throwIfAborted();
          yield piece;
        }
      },
      put: (digest, content) => this.#library.putBlob(digest, content),
    };
  }
}
