/**
 * Caches which digest each of the mesh's tags refers to in its registry, for callers that query often and cannot wait.
 */
import { IMAGE_LIMITS as LIMITS } from './public/limits.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { TagCheck } from './contract.ts';
import type { Library } from './library.ts';
import { parseReference } from './reference.ts';

interface Cached {
  /** The mesh's digest for the tag when the check began. A pull changes that digest, which invalidates the result. */
  readonly stored: string;
  result: TagCheck;
  /** The monotonic time at which the result expires; infinite while the check runs. */
  expiresAt: number;
}

export class TagChecks {
  readonly #platform: Platform;
  readonly #library: Library;
  /** The cached checks, by the tag's full name. */
  readonly #cache = new Map<string, Cached>();

  constructor(platform: Platform, library: Library) {
    this.#platform = platform;
    this.#library = library;
  }

  /**
   * Returns the cached check of an image's tag, and starts a new check in the background if needed. A viewer may call
   * this, so registries are queried only for tags that the mesh has pulled, or copied from Docker.
   */
  check(image: string): TagCheck {
    const tagged = this.#library.find(image);
    const known = tagged ?? this.#library.copiesOf(image)[0];
    if (known === undefined) return { state: 'failed', cause: `the mesh does not have ${image}` };
    const { name, target } = parseReference(image);
    const isPulled = !known.value.isPushed && target !== known.key && known.value.tags.includes(name);
    const followsRegistry = isPulled || tagged === undefined;
    if (!followsRegistry) return { state: 'known', digest: known.key };
    const cached = this.#cache.get(name);
    if (cached?.stored === known.key && this.#platform.clock.mono() < cached.expiresAt) return cached.result;
    const started: Cached = { stored: known.key, result: { state: 'checking' }, expiresAt: Infinity };
    for (const [other, { expiresAt }] of this.#cache)
      if (this.#platform.clock.mono() >= expiresAt) this.#cache.delete(other);
    this.#cache.set(name, started);
    void this.#ask(image, started);
    return started.result;
  }

  async #ask(image: string, entry: Cached): Promise<void> {
    const { clock, signal } = this.#platform;
    try {
      const { digest } = await this.#library.resolve(image, { refresh: true }, signal);
      entry.result = { state: 'known', digest };
      entry.expiresAt = clock.mono() + LIMITS.tagCheckMs;
    } catch (error) {
      entry.result = { state: 'failed', cause: messageOf(error) };
      entry.expiresAt = clock.mono() + LIMITS.tagCheckRetryMs;
    }
  }
}
