/**
 * Builds an image on one node of each architecture, and joins the results in an index. It sets no tag, so a failed
 * build changes nothing.
 */
import { Mutex } from 'async-mutex';
import { createReadStream } from 'node:fs';
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { ApiContext } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { meetsNeeds } from '#agent/platform/peers/selection.ts';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import { eligibility } from '#agent/platform/workloads/eligibility.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { type BaseImage, buildFault, dockerArchitecture, planWith, readBase, UnknownBase } from './base-images.ts';
import type { BuildProgress, BuildRequest, NodeBuild } from './contract.ts';
import { BuildRefusal } from './dockerfile/refusal.ts';
import { errors } from './public/errors.ts';
import { annotationsOf, cacheScopeFor, type LatestBuild, originOf } from './latest-build.ts';
import type { Library } from './library.ts';
import { saveContext } from './local-builder.ts';
import { type Descriptor, OCI, variantsOf } from './public/manifests.ts';
import { resolveTemplate } from './public/templates.ts';
import { tagsFor } from './reference.ts';

const isVerified = ({ access }: NodeView): boolean => access?.admission === 'verified';

/**
 * Returns the node that builds for each architecture of the app's nodes, or undefined where no node can build now. A
 * builder controls what the app runs, so it must be verified or be allowed to run the app anyway. Among equal
 * nodes, the one that made the latest build comes first, because only its cache is valid. A caller without an admin's key
 * may build only on its own node, which is then given as `ownNode`, and comes before all others.
 */
export function chooseBuilders(
  members: readonly NodeView[],
  isHost: (node: NodeView) => boolean,
  latest?: LatestBuild,
  ownNode?: string,
): ReadonlyMap<string, NodeView | undefined> {
  const able = members.filter(
    ({ liveness, capabilities }) => liveness !== 'left' && capabilities?.skills.includes(CONTAINERS_SKILL),
  );
  const gibibytesOf = ({ capabilities }: NodeView): number => Math.round((capabilities?.memoryBytes ?? 0) / 2 ** 30);
  const architectureOf = ({ capabilities }: NodeView): string => capabilities?.arch ?? '';
  const builtLatest = (node: NodeView): boolean => originOf(latest, architectureOf(node))?.builder === node.aid;
  const builders = able
    .filter((node) => isVerified(node) || isHost(node))
    .filter((node) => eligibility(node, { on: [], needs: '' }).obstacles.length === 0)
    .sort(
      (a, b) =>
        Number(b.aid === ownNode) - Number(a.aid === ownNode) ||
        Number(isVerified(b)) - Number(isVerified(a)) ||
        gibibytesOf(b) - gibibytesOf(a) ||
        Number(builtLatest(b)) - Number(builtLatest(a)) ||
        a.name.localeCompare(b.name),
    );
  const needed = able.filter(isHost).map(architectureOf).sort();
  return new Map(needed.map((each) => [each, builders.find((node) => architectureOf(node) === each)]));
}

interface Job {
  readonly architecture: string;
  readonly node: NodeView;
  readonly order: NodeBuild;
  /** The path of the request's body. */
  readonly file: string;
}

export class Builds {
  readonly #platform: Platform;
  readonly #library: Library;
  /** Allows one build at a time, because all builds use the same file for their context. */
  readonly #turn = new Mutex();

  constructor(platform: Platform, library: Library) {
    this.#platform = platform;
    this.#library = library;
  }

  async *run(request: BuildRequest, context: ApiContext): AsyncGenerator<BuildProgress> {
    const folder = this.#platform.dataDisk.folder('images') ?? this.#platform.directory;
    const file = join(folder, 'context.tar');
    await this.#turn.acquire();
    try {
      const latest = await this.#latestBuildOf(request);
      const builders = this.#buildersFor(request, latest, context);
      await mkdir(folder, { recursive: true });
      await saveContext(file, context.body);
      const jobs: Job[] = [];
      for (const [architecture, node] of builders) {
        const order = yield* this.#orderFor(architecture, request, context);
        if (order === undefined) return;
        const cacheScope = cacheScopeFor(node.aid, architecture, latest);
        jobs.push({ architecture, node, order: { ...order, cacheScope }, file });
      }
      // No builder starts before all have their files, because the request is repeated until they do.
      let lacksFiles = false;
      for (const job of jobs.length > 1 ? jobs : [])
        for await (const progress of this.#send(job, true, context)) {
          lacksFiles ||= progress.missingFiles !== undefined;
          yield progress;
        }
      if (lacksFiles) return;
      const manifests: object[] = [];
      for (const job of jobs) {
        const manifest = yield* this.#buildOn(job, context);
        if (manifest === undefined) return;
        const annotations = annotationsOf({ builder: job.node.aid, cacheScope: job.order.cacheScope });
        manifests.push({ ...manifest, annotations });
      }
      const index = { schemaVersion: 2, mediaType: `${OCI}.index.v1+json`, manifests };
      yield { text: '', digest: await this.#library.putDocument(Buffer.from(JSON.stringify(index))) };
    } finally {
      await rm(file, { force: true }).finally(() => this.#turn.release());
    }
  }

  async #latestBuildOf({ image, siblings }: BuildRequest): Promise<LatestBuild | undefined> {
    if (image === undefined) return undefined;
    // The local copy of a node that has just returned may lack the builds that it has missed.
    const { entries } = await this.#library.records.list('');
    const digestNamed = (name: string): string | undefined => this.#library.find(name, entries)?.key;
    const digest = digestNamed(image);
    if (digest === undefined) return undefined;
    const index = await this.#document(digest)
      .then((bytes): unknown => JSON.parse(bytes.toString()))
      .catch(() => undefined);
    return { index, digests: [digest, ...Object.keys(siblings).flatMap((name) => digestNamed(name) ?? [])] };
  }

  #buildersFor(
    { on, needs }: BuildRequest,
    latest: LatestBuild | undefined,
    { principal }: ApiContext,
  ): readonly (readonly [architecture: string, NodeView])[] {
    const { members, authority } = this.#platform;
    const named = on.length > 0 ? on.map((node) => members.find(node)) : members.list();
    const awake = named.filter(({ liveness, capabilities }) => liveness === 'up' || capabilities?.sleeps !== true);
    const matching = awake.filter((node) => meetsNeeds(node, needs));
    // `robonet apply` sets the labels later.
    const hosts = matching.length > 0 ? matching : awake.filter(isVerified);
    const isHost = ({ aid }: NodeView): boolean => hosts.some((node) => node.aid === aid);
    const ownNode = authority.isLoneMember(principal) ? members.self().aid : undefined;
    const builders = chooseBuilders(members.list(), isHost, latest, ownNode);
    if (builders.size === 0)
      throw new Fault(ERROR_CODE.noNodeMeetsRequirements, 'no node of the app has Podman', {
        next: inTerminal('Run `robonet image setup --on NODE`.'),
      });
    return Array.from(builders, ([architecture, node]) => {
      if (node !== undefined) return [architecture, node];
      const next = 'Switch one on, end its drain or upgrade it. Or leave those nodes out with `on` or `needs`.';
      throw new Fault(ERROR_CODE.noNodeMeetsRequirements, `no ${architecture} node can build the image now`, { next });
    });
  }

  /** Fetches the images that the build needs. Returns undefined if a sibling must be built first. */
  async *#orderFor(
    architecture: string,
    { templates, siblings, pull, image: _image, on: _on, needs: _needs, ...options }: BuildRequest,
    { principal, signal }: ApiContext,
  ): AsyncGenerator<BuildProgress, Omit<NodeBuild, 'cacheScope'> | undefined> {
    const { api } = this.#platform.as(principal);
    const dockerfile =
      templates === undefined ? options.dockerfile : resolveTemplate(templates, architecture, options.args);
    const bases = new Map<string, BaseImage>();
    const digests = new Map<string, string>();
    const nextImage = (): string | undefined => {
      try {
        planWith({ ...options, dockerfile }, architecture, bases);
        return undefined;
      } catch (error) {
        if (error instanceof UnknownBase) return error.image;
        throw error instanceof BuildRefusal ? buildFault(error) : error;
      }
    };
    for (let image = nextImage(); image !== undefined; image = nextImage()) {
      const [sibling, built] = siblingFor(image, siblings) ?? [];
      if (built === null) {
        yield { text: '', missingSibling: sibling };
        return;
      }
      let digest = built ?? '';
      const refresh = pull || this.#library.find(image)?.value.architectures.includes(architecture) === false;
      for await (const { text, pin } of sibling === undefined
        ? api.stream('images.pull', { image, refresh }, { signal })
        : []) {
        if (pin === undefined) yield { text: `${text}\n` };
        else digest = pin.digest;
      }
      digests.set(image, digest);
      bases.set(image, await readBase(image, digest, architecture, (each) => this.#document(each)));
    }
    return { ...options, dockerfile, images: Object.fromEntries(digests), onlyReceives: false };
  }

  async *#send(
    { node, order, file }: Job,
    onlyReceives: boolean,
    { principal, signal }: ApiContext,
  ): AsyncGenerator<BuildProgress> {
    const { streams } = this.#platform.as(principal);
    const upload = createReadStream(file);
    try {
      yield* streams.open(node.aid, 'images.run-build', { ...order, onlyReceives }, { signal, upload });
    } finally {
      upload.destroy();
    }
  }

  /** Returns undefined if the builder lacks files. */
  async *#buildOn(job: Job, context: ApiContext): AsyncGenerator<BuildProgress, Descriptor | undefined> {
    const { architecture, node } = job;
    let built: string | undefined;
    for await (const progress of this.#send(job, false, context)) {
      if (progress.digest === undefined) yield progress;
      else built = progress.digest;
    }
    if (built === undefined) return undefined;
    const [variant] = (await variantsOf(built, [architecture], (each) => this.#document(each))).variants;
    if (variant === undefined)
      throw new Fault(errors.imageForAnotherArchitecture, `${node.name} built no image for ${architecture}`);
    const { digest } = variant;
    const platform = { os: 'linux', architecture: dockerArchitecture(architecture) };
    return { mediaType: `${OCI}.manifest.v1+json`, digest, size: (await this.#document(digest)).length, platform };
  }

  async #document(digest: string): Promise<Buffer> {
    return this.#library.document(await this.#library.objects(), digest);
  }
}

/** Returns the name and digest of the sibling that a Dockerfile means by `image`, if it means one. */
function siblingFor(image: string, siblings: BuildRequest['siblings']): readonly [string, string | null] | undefined {
  const entries = Object.entries(siblings);
  return tagsFor(image).flatMap((tag) => entries.filter(([name]) => tagsFor(name)[0] === tag))[0];
}
