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
import { CONTAINERS_SKILL, localImage } from '#agent/platform/workloads/containers.ts';
import { eligibility } from '#agent/platform/workloads/eligibility.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { BuildProgress, BuildRequest } from './contract.ts';
import { mapImages, withoutLinkFlags } from './dockerfile.ts';
import { errors } from './errors.ts';
import type { Library } from './library.ts';
import { saveContext } from './local-builder.ts';
import { type Descriptor, OCI, variantsOf } from './manifests.ts';
import { resolveTemplate } from './public/templates.ts';

const isVerified = ({ access }: NodeView): boolean => access?.admission === 'verified';

/**
 * Returns the node that builds for each architecture of the app's nodes, or undefined where no node can build now. A
 * builder controls what the app runs, so it must be verified or be allowed to run the app anyway. The choice is
 * deterministic, so that the next build finds the cache.
 */
export function chooseBuilders(
  members: readonly NodeView[],
  isHost: (node: NodeView) => boolean,
): ReadonlyMap<string, NodeView | undefined> {
  const able = members.filter(
    ({ liveness, capabilities }) => liveness !== 'left' && capabilities?.skills.includes(CONTAINERS_SKILL),
  );
  const gibibytesOf = ({ capabilities }: NodeView): number => Math.round((capabilities?.memoryBytes ?? 0) / 2 ** 30);
  const architectureOf = ({ capabilities }: NodeView): string => capabilities?.arch ?? '';
  // Agents that announce no hardware devices are too old to build.
  const builders = able
    .filter((node) => (isVerified(node) || isHost(node)) && node.capabilities?.devices !== undefined)
    .filter((node) => eligibility(node, { on: [], needs: '' }).obstacles.length === 0)
    .sort(
      (a, b) =>
        Number(isVerified(b)) - Number(isVerified(a)) ||
        gibibytesOf(b) - gibibytesOf(a) ||
        a.name.localeCompare(b.name),
    );
  const needed = able.filter(isHost).map(architectureOf).sort();
  return new Map(needed.map((each) => [each, builders.find((node) => architectureOf(node) === each)]));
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
    const builders = this.#buildersFor(request);
    const folder = this.#platform.dataDisk.folder('images') ?? this.#platform.directory;
    const file = join(folder, 'context.tar');
    await this.#turn.acquire();
    try {
      await mkdir(folder, { recursive: true });
      await saveContext(file, context.body);
      const manifests: Descriptor[] = [];
      for (const [architecture, node] of builders) {
        yield { text: `Building for ${architecture} on ${node.name}.\n` };
        manifests.push(yield* this.#buildOn(node, architecture, request, file, context));
      }
      const index = { schemaVersion: 2, mediaType: `${OCI}.index.v1+json`, manifests };
      yield { text: '', digest: await this.#library.putDocument(Buffer.from(JSON.stringify(index))) };
    } finally {
      await rm(file, { force: true }).finally(() => this.#turn.release());
    }
  }

  #buildersFor({ on, needs }: BuildRequest): readonly (readonly [architecture: string, NodeView])[] {
    const { members } = this.#platform;
    const named = on.length > 0 ? on.map((node) => members.find(node)) : members.list();
    const awake = named.filter(({ liveness, capabilities }) => liveness === 'up' || capabilities?.sleeps !== true);
    const matching = awake.filter((node) => meetsNeeds(node, needs));
    // `robonet apply` sets the labels later.
    const hosts = matching.length > 0 ? matching : awake.filter(isVerified);
    const builders = chooseBuilders(members.list(), ({ aid }) => hosts.some((node) => node.aid === aid));
    if (builders.size === 0)
      throw new Fault(ERROR_CODE.noNodeMeetsRequirements, 'no node of the app has Podman', {
        next: 'Run `robonet image setup --on NODE`.',
      });
    return Array.from(builders, ([architecture, node]) => {
      if (node !== undefined) return [architecture, node];
      const next = 'Switch one on, end its drain or upgrade it. Or leave those nodes out with `on` or `needs`.';
      throw new Fault(ERROR_CODE.noNodeMeetsRequirements, `no ${architecture} node can build the image now`, { next });
    });
  }

  async *#buildOn(
    node: NodeView,
    architecture: string,
    { templates, ...request }: BuildRequest,
    file: string,
    { principal, signal }: ApiContext,
  ): AsyncGenerator<BuildProgress, Descriptor> {
    const { api, streams } = this.#platform.as(principal);
    const platform = { os: 'linux', architecture: architecture.replace('x64', 'amd64') };
    const args = {
      TARGETOS: platform.os,
      TARGETARCH: platform.architecture,
      BUILDARCH: platform.architecture,
      ...request.args,
    };
    const given = templates === undefined ? request.dockerfile : resolveTemplate(templates, architecture, request.args);
    const bases = new Map<string, string>();
    mapImages(given, args, (image) => {
      bases.set(image, '');
      return image;
    });
    for (const image of bases.keys()) {
      const refresh = request.pull || this.#library.find(image)?.value.architectures.includes(architecture) === false;
      for await (const { text, pin } of api.stream('images.pull', { image, refresh }, { signal })) {
        if (pin === undefined) yield { text: `${text}\n` };
        else bases.set(image, pin.digest);
      }
    }
    const dockerfile = mapImages(withoutLinkFlags(given), args, (image) => localImage(bases.get(image) ?? ''));
    const order = { ...request, dockerfile, bases: [...bases.values()] };
    let built = '';
    const upload = createReadStream(file);
    for await (const { text, digest } of streams.open(node.aid, 'images.build-here', order, { signal, upload })) {
      if (digest === undefined) yield { text };
      else built = digest;
    }
    const objects = await this.#library.objects();
    const read = (digest: string): Promise<Buffer> => this.#library.document(objects, digest);
    const [variant] = (await variantsOf(built, [architecture], read)).variants;
    if (variant === undefined)
      throw new Fault(errors.imageForAnotherArchitecture, `${node.name} built no image for ${architecture}`);
    const { digest } = variant;
    return { mediaType: `${OCI}.manifest.v1+json`, digest, size: (await read(digest)).length, platform };
  }
}
