/**
 * The mesh's container images: their content is in the file store, by digest, and each has a record in the key-value
 * store.
 */
import type { Touch } from '#agent/platform/contract/effects.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { ObjectStore } from '#agent/features/storage/objects/public/interface.ts';
import { systemName } from '#agent/features/storage/objects/public/store-types.ts';
import { type BundledFile, CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import { USE_ADMIN_KEY } from '#agent/platform/policy/touches.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import type { ImagePin } from '#agent/platform/workloads/container-spec.ts';
import { inTerminal, advise } from '#core/errors/advice.ts';
import { Fault, ignoreFault } from '#core/errors/fault.ts';
import { DAY } from '#core/time/time.ts';
import type { Entry } from '#mesh/store/types.ts';
import { checkExpansion } from './public/compression.ts';
import type { PullProgress } from './contract.ts';
import { Downloads } from './downloads.ts';
import { ImageSource } from './image-source.ts';
import { errors } from './public/errors.ts';
import { IMAGE_LIMITS as LIMITS } from './public/limits.ts';
import {
  type Descriptor,
  digestOf,
  hexOf,
  readAll,
  type ReadDocument,
  type Variant,
  variantsOf,
  verified,
} from './public/manifests.ts';
import { IMAGE_KEYS, imageRecord, type ImageRecord } from './records.ts';
import { isOnLoopback, parseReference, type Reference, tagsFor, tagsHiddenBy } from './reference.ts';
import { usesOf } from './uses.ts';

export const objectOf = (digest: string): string => systemName(`images/${hexOf(digest)}`);
const layersOf = (variants: readonly Variant[]): readonly Descriptor[] => [
  ...new Map(variants.flatMap(({ layers }) => layers).map((layer) => [layer.digest, layer])).values(),
];
const bytesOf = (variants: readonly Variant[]): number => layersOf(variants).reduce((sum, { size }) => sum + size, 0);
const volumesOf = (variants: readonly Variant[]): readonly string[] =>
  [...new Set(variants.flatMap(({ settings }) => settings.volumes))].sort();

interface Freshness {
  readonly refresh?: boolean;
  readonly storedOnly?: boolean | undefined;
  readonly replace?: boolean;
  /** The digest that the caller runs under this name. */
  readonly running?: string | undefined;
}

/**
 * True if the stored image can be used without querying the registry. `refresh` skips a pushed image, because the
 * registry may lack it or have a different image under that name.
 */
const isEnough = ({ isPushed }: ImageRecord, { refresh = false, replace = false }: Freshness): boolean =>
  !replace && (!refresh || isPushed);

/**
 * Finds, pulls, stores and tags the mesh's container images. In its methods, `nonAdmin` is the caller's name if the
 * caller does not act as an admin.
 */
export class Library {
  /** The record of each image, by digest. */
  readonly records: FeatureStore<ImageRecord>;
  readonly downloads: Downloads;
  readonly #platform: Platform;
  /** The principal who requested the changes. Undefined for the agent's own work. */
  readonly #by: Principal | undefined;

  constructor(platform: Platform, downloads = new Downloads(platform), by?: Principal) {
    this.#platform = platform;
    this.#by = by;
    this.downloads = downloads;
    this.records = platform.store.at(IMAGE_KEYS, imageRecord);
  }

  /** Returns a library that writes as `principal`, so that `sentinel undo` can revert the tags that it sets. */
  as(principal: Principal): Library {
    return new Library(this.#platform, this.downloads, principal);
  }

  async objects(): Promise<ObjectStore> {
    return (await this.#platform.use('objects')).open();
  }

  /**
   * Returns the record of the image with this tag or digest, if any. A pushed image may be named without the
   * `localhost/` that Podman gave it.
   */
  find(
    image: string,
    entries = this.records.local.list('').entries,
  ): { readonly key: string; readonly value: ImageRecord; readonly revision: number } | undefined {
    const { target } = parseReference(image);
    const [name, localName] = tagsFor(image);
    return (
      entries.find(({ key, value }) => key === target || value.tags.includes(name)) ??
      entries.find(({ value }) => value.tags.includes(localName))
    );
  }

  /** Returns the images that were copied from Docker under this name. */
  copiesOf(image: string): readonly Entry<ImageRecord>[] {
    const { name } = parseReference(image);
    return this.records.local.list('').entries.filter(({ value }) => value.copiedAs?.[name] !== undefined);
  }

  /**
   * Like `find`, but an app keeps its copy from Docker until it asks for updates, or the mesh gets another image under
   * that name.
   */
  #storedFor(image: string, { running, refresh, replace }: Freshness): ReturnType<Library['find']> {
    const tagged = this.find(image);
    if (running === undefined || refresh === true || replace === true) return tagged;
    const copy = this.copiesOf(image).find(({ key }) => key === running);
    const isSuperseded = tagged !== undefined && tagged.key !== copy?.value.copiedAs?.[parseReference(image).name];
    return isSuperseded ? tagged : (copy ?? tagged);
  }

  pusherOf(image: string, digest: string): string | undefined {
    const { target } = parseReference(image);
    const [name, localName] = tagsFor(image);
    const { pushers = {} } = this.records.local.get(digest)?.value ?? {};
    return target === digest ? undefined : (pushers[name] ?? pushers[localName]);
  }

  /**
   * Returns the rights needed to set this tag. An admin is needed if a protected service takes its next image from the
   * tag, unless a non-admin has already set it.
   */
  async touchesOfTag(image: string): Promise<readonly Touch[]> {
    const use = await this.protectedUse([parseReference(image).name]);
    if (use === undefined) return [];
    return [
      {
        kind: 'admin',
        needs: 'role',
        excludesAgents: true,
        action: `change its image ${use.image}`,
        reason: `${use.user} is protected`,
        right: { action: `replace the image ${use.image} of ${use.user}` },
        next: advise`Use another tag, or ask an admin. ${USE_ADMIN_KEY}`,
      },
    ];
  }

  async protectedUse(tags: readonly string[]): Promise<{ user: string; image: string } | undefined> {
    const uses = await usesOf(this.#platform);
    return uses
      .flatMap(({ user, protectedNames = [] }) => protectedNames.map((image) => ({ user, image })))
      .filter(({ image }) => tagsFor(image).some((tag) => tags.includes(tag)))
      .find(({ image }) => this.pusherOf(image, this.find(image)?.key ?? '') === undefined);
  }

  /**
   * True if this pull must be authorized like a push, because the caller and not a registry would decide what an
   * existing name refers to. This includes registries on loopback, where any task can listen.
   */
  #isLikePush(reference: Reference, digest: string): boolean {
    const hidden = tagsHiddenBy(reference.name);
    const { entries } = this.records.local.list('');
    const [replaced] = hidden.flatMap((tag) => entries.filter(({ value }) => value.tags.includes(tag)));
    if (replaced === undefined) return false;
    const { isPushed, pushers = {} } = replaced.value;
    return isPushed || (isOnLoopback(reference) && (replaced.key !== digest || reference.name in pushers));
  }

  async resolve(image: string, freshness: Freshness, signal: AbortSignal): Promise<ImagePin> {
    const known = this.#storedFor(image, freshness);
    if (known !== undefined && isEnough(known.value, freshness))
      return { digest: known.key, architectures: known.value.architectures };
    if (freshness.storedOnly === true)
      throw new Fault(errors.imageNotFound, `the mesh does not have ${image}, which must not be pulled`, {
        next: inTerminal('Add it with `robonet image push`, or remove `pull_policy: never`.'),
      });
    const { digest, architectures } = await this.inspect(image, freshness, signal);
    return { digest, architectures };
  }

  /** Like `resolve`, with the folders that the image declares as volumes, unless the file store cannot be read now. */
  async resolveWithVolumes(
    image: string,
    freshness: Freshness,
    signal: AbortSignal,
  ): Promise<ImagePin & { volumes?: readonly string[] }> {
    const known = this.#storedFor(image, freshness);
    if (known === undefined || !isEnough(known.value, freshness)) {
      const { digest, variants } = await this.#lookUp(image, freshness, signal);
      return { ...this.#pinOf(digest, variants), volumes: volumesOf(variants) };
    }
    const { architectures } = known.value;
    const read: ReadDocument = async (digest) => this.document(await this.objects(), digest);
    const found = await variantsOf(known.key, architectures, read).catch(ignoreFault);
    return { digest: known.key, architectures, ...(found && { volumes: volumesOf(found.variants) }) };
  }

  async inspect(
    image: string,
    freshness: Freshness,
    signal: AbortSignal,
  ): Promise<ImagePin & { createdAt: number | null; isPushed?: boolean }> {
    const { digest, variants } = await this.#lookUp(image, freshness, signal);
    const isPushed = freshness.replace !== true && this.find(image)?.value.isPushed === true;
    return {
      ...this.#pinOf(digest, variants),
      createdAt: variants[0]?.createdAt ?? null,
      ...(isPushed && { isPushed }),
    };
  }

  async #lookUp(
    image: string,
    freshness: Freshness,
    signal: AbortSignal,
  ): Promise<{ digest: string; variants: readonly Variant[] }> {
    const known = this.#storedFor(image, freshness);
    const client = new ImageSource(this.#platform, parseReference(image), signal);
    const digest =
      known !== undefined && isEnough(known.value, freshness) ? known.key : await client.resolve(known?.key);
    const objects = digest === known?.key ? await this.objects() : undefined;
    const read: ReadDocument = (each, kind) =>
      objects?.has(objectOf(each)) === true ? this.document(objects, each) : client.document(each, kind);
    return { digest, variants: await this.#variantsFor(image, digest, read) };
  }

  async *pull(
    image: string,
    freshness: Freshness,
    signal: AbortSignal,
    nonAdmin: string | undefined,
  ): AsyncGenerator<PullProgress, void, void> {
    const known = this.#storedFor(image, freshness);
    if (known !== undefined && isEnough(known.value, freshness) && !(await this.#lacksContent(known))) {
      // The use is recorded in the background, so that a task can use a stored image without a quorum.
      if (this.#platform.clock.now().wall - known.value.usedAt > DAY)
        this.#platform.health.loop('noting the use of an image').runUntilDone(async () => {
          const current = this.find(image);
          if (current !== undefined) await this.#register(current.key, current.value);
        });
      return yield {
        text: `${known.value.name} is in the mesh`,
        pin: { digest: known.key, architectures: known.value.architectures },
      };
    }
    const reference = parseReference(image);
    const client = new ImageSource(this.#platform, reference, signal);
    const digest = await client.resolve(known?.key);
    const pusher = this.#isLikePush(reference, digest) ? nonAdmin : undefined;
    if (pusher !== undefined) {
      const { authority, policy } = this.#platform;
      // The pull for a workload has no caller, and gets a user's rights.
      policy.check(this.#by ?? authority.ofAuthor(undefined, '', pusher), await this.touchesOfTag(image));
    }
    const objects = await this.objects();
    const documents = new Map<string, Uint8Array>();
    const variants = await this.#variantsFor(image, digest, async (each, kind) => {
      const bytes = objects.has(objectOf(each))
        ? await this.document(objects, each)
        : await client.document(each, kind);
      documents.set(each, bytes);
      return bytes;
    });
    const missing = layersOf(variants).filter((layer) => !objects.has(objectOf(layer.digest)));
    const progress = this.downloads.fetch(client, missing, {
      has: (layer) => objects.has(objectOf(layer.digest)),
      put: (layer, content) => this.putBlob(layer.digest, content, layer.size),
    });
    for await (const text of progress) yield { text: `${reference.name}: ${text}` };
    if (missing.length > 0) yield { text: `${reference.name}: checking its layers` };
    for (const [each, bytes] of documents) if (!objects.has(objectOf(each))) await objects.put(objectOf(each), [bytes]);
    const pin = await this.#name(reference, digest, variants, false, pusher);
    yield { text: `${reference.name} is in the mesh`, pin };
  }

  async tag(image: string, digest: string, pusher: string | undefined, isPushed = true): Promise<ImagePin> {
    const reference = parseReference(image);
    const variants = await this.#storedVariants(image, digest);
    // A pushed image is never checked against a registry, so marking it as pushed could stop the updates of a protected
    // service.
    const { tags = [] } = this.records.local.get(digest)?.value ?? {};
    const staysAsItIs = pusher !== undefined && (await this.protectedUse(tags)) !== undefined;
    return this.#name(reference, digest, variants, isPushed && !staysAsItIs, pusher);
  }

  /**
   * Records an image that Docker runs under this name, without changing what the name means for any other app. Only an
   * image that no registry has (`isLocal`) takes the name, and only if the name is free.
   */
  async addCopy(image: string, digest: string, pusher: string | undefined, isLocal: boolean): Promise<ImagePin> {
    const { name } = parseReference(image);
    const variants = await this.#storedVariants(image, digest);
    const pin = this.#pinOf(digest, variants);
    const tagged = this.find(image)?.key ?? '';
    const own = this.records.local.get(digest)?.value;
    if (pusher !== undefined && own !== undefined) {
      const uses = await usesOf(this.#platform);
      const protectedNames = uses.flatMap((use) => (use.digest === digest ? (use.protectedNames ?? []) : []));
      const isProtected = protectedNames.some((each) => parseReference(each).name === name);
      // A write would take away an admin's trust in the image, or decide whether a protected app keeps it.
      if (isProtected || tagged === digest || own.copiedAs?.[name] === tagged) return pin;
    }
    const isFree = tagged === '' && (await this.protectedUse([name])) === undefined;
    const takesName = own?.tags.includes(name) === true || (isLocal && isFree);
    await this.#checkLayers(name, digest, variants);
    const record = {
      name,
      tags: takesName ? [name] : [],
      architectures: pin.architectures,
      bytes: bytesOf(variants),
      isPushed: own?.isPushed ?? true,
      pushers: pusher === undefined ? {} : { [name]: pusher },
      copiedAs: { [name]: tagged },
    };
    await this.#register(digest, record, this.#by);
    return pin;
  }

  /** Returns the variants of an uploaded image. Throws if one of its layers is missing. */
  async #storedVariants(image: string, digest: string): Promise<readonly Variant[]> {
    const objects = await this.objects();
    const variants = await this.#variantsFor(image, digest, (each) => this.document(objects, each));
    const missing = layersOf(variants).find((layer) => !objects.has(objectOf(layer.digest)));
    if (missing !== undefined)
      throw new Fault(errors.invalidContainerImage, `the layer ${missing.digest} of ${image} is missing`);
    return variants;
  }

  async putBlob(digest: string, content: AsyncIterable<Uint8Array>, bytesMax = Infinity): Promise<void> {
    await (await this.objects()).put(objectOf(digest), verified(content, digest, bytesMax));
  }

  /** Stores a document unless it is already stored, and returns its digest. */
  async putDocument(bytes: Uint8Array): Promise<string> {
    const digest = digestOf(bytes);
    const objects = await this.objects();
    if (!objects.has(objectOf(digest))) await objects.put(objectOf(digest), [bytes]);
    return digest;
  }

  async putFiles(files: readonly BundledFile[], dryRun: boolean): Promise<string> {
    const sorted = files.toSorted((a, b) => (a.path < b.path ? -1 : 1));
    const bytes = Buffer.from(JSON.stringify(sorted.map(({ path, mode, content }) => ({ path, mode, content }))));
    if (dryRun) return digestOf(bytes);
    const digest = await this.putDocument(bytes);
    await this.#register(digest, { name: '', tags: [], architectures: [], bytes: bytes.length, isPushed: false });
    return digest;
  }

  /**
   * Returns a blob's content, verified against its digest, because any node that can write to the file store could have
   * changed it.
   */
  content(objects: ObjectStore, digest: string, bytesMax: number): AsyncIterable<Uint8Array> {
    return verified(this.unverified(objects, digest, 0), digest, bytesMax);
  }

  unverified(objects: ObjectStore, digest: string, offset: number): AsyncIterable<Uint8Array> {
    if (!objects.has(objectOf(digest)))
      throw new Fault(
        errors.imageNotFound,
        `a part of an image (${digest.slice('sha256:'.length).slice(0, 12)}) is not in the mesh`,
        {
          next: inTerminal('Fetch the image again with `robonet image pull` or `robonet image push`.'),
        },
      );
    return objects.read({ name: objectOf(digest) }, offset);
  }

  async document(objects: ObjectStore, digest: string, bytesMax: number = LIMITS.documentBytesMax): Promise<Buffer> {
    return readAll(this.content(objects, digest, bytesMax), bytesMax);
  }

  /**
   * True if a pulled image's manifest is missing from the file store, so that it must be pulled again. False for pushed
   * images, and while the file store is unavailable.
   */
  async #lacksContent({ key, value }: { readonly key: string; readonly value: ImageRecord }): Promise<boolean> {
    if (value.isPushed) return false;
    return this.objects().then(
      (objects) => !objects.has(objectOf(key)),
      () => false,
    );
  }

  /**
   * Returns the image's variants for the architectures of the nodes that run containers, or of all nodes if none does
   * yet. Throws if there is no such variant.
   */
  async #variantsFor(image: string, digest: string, read: ReadDocument): Promise<readonly Variant[]> {
    const machines = this.#platform.members
      .list()
      .flatMap(({ capabilities, liveness }) => (liveness === 'left' ? [] : (capabilities ?? [])));
    const able = machines.filter(({ skills }) => skills.includes(CONTAINERS_SKILL));
    const wanted = [...new Set((able.length > 0 ? able : machines).map(({ arch }) => arch))];
    const { variants, offered } = await variantsOf(
      digest,
      [...wanted, ...(this.records.local.get(digest)?.value.architectures ?? [])],
      read,
    );
    if (variants.length > 0) return variants;
    throw new Fault(
      errors.imageForAnotherArchitecture,
      `the image ${image} is for the architecture ${offered.join(', ') || 'of no machine'}, but the nodes are ${wanted.join(', ')}`,
    );
  }

  #pinOf(digest: string, variants: readonly Variant[]): { digest: string; architectures: string[] } {
    return { digest, architectures: variants.map(({ architecture }) => architecture).sort() };
  }

  async #name(
    { name, target }: Reference,
    digest: string,
    variants: readonly Variant[],
    isPushed: boolean,
    pusher?: string,
  ): Promise<ImagePin> {
    await this.#checkLayers(name, digest, variants);
    const pin = this.#pinOf(digest, variants);
    const bytes = bytesOf(variants);
    const pushers = pusher === undefined ? {} : { [name]: pusher };
    const tags = target === digest ? [] : [name];
    await this.#register(digest, { name, tags, architectures: pin.architectures, bytes, isPushed, pushers }, this.#by);
    return pin;
  }

  /** Throws if a layer that the mesh has not accepted before would expand beyond the limits. */
  async #checkLayers(name: string, digest: string, variants: readonly Variant[]): Promise<void> {
    const objects = await this.objects();
    const accepted = this.records.local.get(digest)?.value.architectures ?? [];
    const checked = await this.#layersNamed(objects, name);
    for (const { layers } of variants.filter(({ architecture }) => !accepted.includes(architecture))) {
      const added = layers.filter((layer) => !checked.delete(layer.digest));
      await checkExpansion(name, added, (layer) => this.content(objects, layer.digest, layer.size));
    }
  }

  /**
   * Returns the layer digests of the image that currently has this name. The set is empty if there is no such image or
   * its content is lost.
   */
  async #layersNamed(objects: ObjectStore, name: string): Promise<Set<string>> {
    const known = this.find(name);
    const read: ReadDocument = (digest) => this.document(objects, digest);
    const found = known && (await variantsOf(known.key, known.value.architectures, read).catch(() => undefined));
    return new Set(layersOf(found?.variants ?? []).map(({ digest }) => digest));
  }

  /** Writes the image's record, and removes its tags from other images in the same transaction. */
  async #register(digest: string, given: Omit<ImageRecord, 'usedAt'>, by?: Principal): Promise<void> {
    const writer = by === undefined ? this.records : this.records.as(by);
    for (;;) {
      const own = await this.records.get(digest);
      const others = this.records.local
        .list('')
        .entries.filter(({ key, value }) => key !== digest && value.tags.some((tag) => given.tags.includes(tag)));
      const tags = [...new Set([...(own?.value.tags ?? []), ...given.tags])];
      const named = [...given.tags, ...Object.keys(given.copiedAs ?? {})];
      const copiedAs = { ...own?.value.copiedAs, ...given.copiedAs };
      const value = {
        ...given,
        tags,
        ...(Object.keys(copiedAs).length > 0 && { copiedAs }),
        pushers: {
          ...Object.fromEntries(Object.entries(own?.value.pushers ?? {}).filter(([tag]) => !named.includes(tag))),
          ...given.pushers,
        },
        isPushed:
          given.isPushed || (own?.value.isPushed === true && own.value.tags.some((tag) => !given.tags.includes(tag))),
        usedAt: this.#platform.clock.now().wall,
      };
      const { succeeded } = await writer.transact({
        checks: [{ key: digest, revision: own?.revision ?? 0 }, ...others].map(({ key, revision }) => ({
          kind: 'revision',
          key,
          equals: revision,
        })),
        writes: [
          { kind: 'put', key: digest, value },
          ...others.map(
            ({ key, value: other }) =>
              ({
                kind: 'put',
                key,
                value: { ...other, tags: other.tags.filter((tag) => !given.tags.includes(tag)) },
              }) as const,
          ),
        ],
      });
      if (succeeded) return;
    }
  }
}
