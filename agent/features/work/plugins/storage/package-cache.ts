/** The packages on this node's disk. Each is checked against its digest whenever it is loaded. */
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Platform } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { errors } from '../model/errors.ts';
import { PLUGIN_LIMITS as LIMITS } from '../model/limits.ts';
import { MANIFEST_FILE } from '../model/manifest.ts';
import { digestOf, type Package, packageOf, readFiles, receivePackage } from '../package/package.ts';
import { trySystemCall } from '#core/node/try-system-call.ts';

export class PackageCache {
  readonly #platform: Platform;
  readonly #folder: string;

  constructor(platform: Platform) {
    this.#platform = platform;
    this.#folder = join(platform.directory, 'packages');
  }

  load(digest: string): Package | 'missing' | 'altered' {
    if (!existsSync(join(this.#folder, digest))) return 'missing';
    try {
      const files = readFiles(join(this.#folder, digest));
      return digestOf(files) === digest ? packageOf(files) : 'altered';
    } catch (error) {
      if (isFault(error)) return 'altered';
      throw error;
    }
  }

  /** Returns whether a cached package's manifest still equals `expected`. Cheap enough to call every few seconds. */
  hasManifest(digest: string, expected: Uint8Array): boolean {
    return trySystemCall(() => readFileSync(join(this.#folder, digest, MANIFEST_FILE)).equals(expected)) ?? false;
  }

  save({ digest, files }: Package): void {
    if (typeof this.load(digest) !== 'string') return;
    const partial = join(this.#folder, `${digest}.partial`);
    mkdirSync(partial, { recursive: true, mode: 0o700 });
    for (const [name, bytes] of files) writeFileSync(join(partial, name), bytes, { flush: true });
    this.discard(digest);
    renameSync(partial, join(this.#folder, digest));
  }

  /**
   * Moves an altered package out of the cache, into the folder `packages.damaged`. Only the latest altered copy is
   * kept.
   */
  setAside(digest: string): void {
    if (!existsSync(join(this.#folder, digest))) return;
    rmSync(`${this.#folder}.damaged`, { recursive: true, force: true });
    renameSync(join(this.#folder, digest), `${this.#folder}.damaged`);
  }

  discard(digest: string): void {
    rmSync(join(this.#folder, digest), { recursive: true, force: true });
  }

  /**
   * Returns a package from this node's disk, or else fetches it from an online member, trying the nodes in `preferred`
   * first.
   */
  async obtain(digest: string, preferred: readonly string[]): Promise<Package> {
    const own = this.load(digest);
    if (typeof own !== 'string') return own;
    const { members, streams } = this.#platform;
    const others = members.online().filter(({ self }) => !self);
    for (const { aid } of others.toSorted(
      (a, b) => Number(preferred.includes(b.aid)) - Number(preferred.includes(a.aid)),
    )) {
      try {
        const signal = AbortSignal.any([this.#platform.signal, AbortSignal.timeout(LIMITS.fetchMsMax)]);
        const fetched = await receivePackage(streams.open(aid, 'plugins.package', { digest }, { signal }));
        if (fetched.digest !== digest) continue;
        this.save(fetched);
        return fetched;
      } catch (error) {
        if (!isFault(error)) throw error;
      }
    }
    throw new Fault(errors.pluginsUnsupported, "no online node has the plugin's files", {
      next: 'Install the plugin again from its folder.',
    });
  }

  removeUnused(used: ReadonlySet<string>): void {
    for (const name of existsSync(this.#folder) ? readdirSync(this.#folder) : [])
      if (!used.has(name) && systemClock.wall() - statSync(join(this.#folder, name)).mtimeMs > LIMITS.unusedPackageMs)
        this.discard(name);
  }
}
