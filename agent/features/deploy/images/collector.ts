/** Removes images that every feature has confirmed it does not need. */
import * as z from 'zod';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { ObjectStore } from '#agent/features/storage/objects/public/interface.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { requireReadable } from '#agent/platform/store/missing-keys.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Entry } from '#mesh/store/types.ts';
import type { ImageUse, ImageView } from './contract.ts';
import { errors } from './public/errors.ts';
import { type Library, objectOf } from './library.ts';
import { IMAGE_LIMITS as LIMITS } from './public/limits.ts';
import { type ReadDocument, variantsOf } from './public/manifests.ts';
import type { ImageRecord } from './records.ts';
import { usersOfImages, usesOf } from './uses.ts';

/**
 * True if the image may be removed automatically. A pushed image that still has a tag is kept, because it may exist
 * nowhere else.
 */
const isReplaceable = ({ value }: Entry<ImageRecord>): boolean => !value.isPushed || value.tags.length === 0;

export class Collector {
  readonly #platform: Platform;
  readonly #library: Library;

  constructor(platform: Platform, library: Library) {
    this.#platform = platform;
    this.#library = library;
  }

  async list(): Promise<ImageView[]> {
    const uses = await usesOf(this.#platform);
    return viewsOf(this.#library.records.local.list('').entries, uses);
  }

  async prune(image: string | undefined, dryRun: boolean, by: Principal): Promise<ImageView[]> {
    let chosen = (await this.#unused()).filter((entry) => (image === undefined ? isReplaceable(entry) : true));
    if (image !== undefined) {
      const found = this.#library.find(image);
      if (found === undefined)
        throw new Fault(errors.imageNotFound, `the mesh has no image ${image}`, {
          next: inTerminal('Run `robonet image list`.'),
        });
      chosen = chosen.filter(({ key }) => key === found.key);
      if (chosen.length === 0)
        throw new Fault(ERROR_CODE.invalidCommandLine, `${image} is in use, or needed for a rollback`, {
          next: inTerminal('Run `robonet image list`.'),
        });
    }
    return viewsOf(dryRun ? chosen : await this.#remove(by, chosen), []);
  }

  /**
   * Runs one round of garbage collection. Every node tracks how long each image has been unused, but only the leader
   * removes images.
   */
  async round(): Promise<void> {
    const { state, members, authority } = this.#platform;
    if (this.#library.records.local.list('', { limit: 1 }).entries.length === 0) return;
    const file = state.file({ name: 'unused.json', isCache: true });
    const earlier = file.readJson((json) => z.record(z.string(), z.number()).parse(json)).value ?? {};
    const unused = (await this.#unused()).filter(isReplaceable);
    const idOf = ({ key, revision }: Entry<ImageRecord>): string => `${key} ${String(revision)}`;
    const since = Object.fromEntries(
      unused.map((entry) => [idOf(entry), earlier[idOf(entry)] ?? state.retention.elapsed()]),
    );
    if (JSON.stringify(since) !== JSON.stringify(earlier)) file.writeJson(since);
    if (!members.self().leader) return;
    await this.#remove(
      authority.ofAgent('images'),
      unused.filter((entry) =>
        state.retention.hasExpired(
          { at: entry.value.usedAt, seenAt: since[idOf(entry)] ?? Infinity },
          LIMITS.unusedMsMax,
        ),
      ),
    );
  }

  async #unused(): Promise<readonly Entry<ImageRecord>[]> {
    const { entries } = await this.#library.records.list('');
    for (const { name } of usersOfImages(this.#platform.features)) requireReadable(this.#platform.node, `${name}/`);
    const uses = await usesOf(this.#platform);
    return entries.filter(({ key }) => !uses.some(({ digest }) => digest === key));
  }

  /**
   * Removes the chosen images, and purges the blobs that no remaining image refers to. The file store keeps purged data
   * for its grace period.
   */
  async #remove(by: Principal, chosen: readonly Entry<ImageRecord>[]): Promise<readonly Entry<ImageRecord>[]> {
    if (chosen.length === 0) return [];
    const { records } = this.#library;
    const objects = await this.#library.objects();
    const removed: Entry<ImageRecord>[] = [];
    for (const entry of chosen) {
      const blobs = await this.#blobsOf(objects, [entry]);
      const others = (await records.list('')).entries.filter(({ key }) => key !== entry.key);
      const kept = await this.#blobsOf(objects, others);
      const checks = [{ kind: 'revision', key: entry.key, equals: entry.revision }] as const;
      if (!(await records.as(by).transact({ checks, writes: [{ kind: 'delete', key: entry.key }] })).succeeded)
        continue;
      for (const digest of blobs) if (!kept.has(digest)) await objects.purge(objectOf(digest));
      removed.push(entry);
    }
    return removed;
  }

  /**
   * Returns the digests that the images refer to. An architecture whose manifest or configuration is no longer in the
   * mesh cannot run, and adds no layers.
   */
  async #blobsOf(objects: ObjectStore, entries: readonly Entry<ImageRecord>[]): Promise<Set<string>> {
    const blobs = new Set(entries.map(({ key }) => key));
    const read: ReadDocument = (digest) => {
      blobs.add(digest);
      return this.#library.document(objects, digest);
    };
    for (const { key, value } of entries.filter((entry) => entry.value.name !== ''))
      for (const architecture of value.architectures) {
        const { variants } = await variantsOf(key, [architecture], read).catch((error: unknown) =>
          isFault(error, errors.imageNotFound.code) ? { variants: [] } : Promise.reject(error),
        );
        for (const { digest } of variants.flatMap(({ layers }) => layers)) blobs.add(digest);
      }
    return blobs;
  }
}

function viewsOf(entries: readonly Entry<ImageRecord>[], uses: readonly ImageUse[]): ImageView[] {
  return entries
    .filter(({ value }) => value.name !== '')
    .map(({ key: digest, value: { usedAt: _usedAt, pushers: _pushers, copiedAs, ...image } }) => ({
      digest,
      ...image,
      ...(copiedAs && { isFromDocker: true }),
      usedBy: [...new Set(uses.filter((use) => use.digest === digest).map(({ user }) => user))],
    }))
    .sort((a, b) => a.name.localeCompare(b.name) || b.tags.length - a.tags.length);
}
