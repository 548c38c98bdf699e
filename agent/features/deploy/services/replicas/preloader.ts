/** Loads the images and files of the services that could move to this node, so that a failover does not wait for them. */
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import type { Parts } from '../cluster/parts.ts';
import { imagesOf } from '../public/containers.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';

export class Preloader {
  readonly #parts: Parts;
  /** The definitions of the services that could move to this node, by name, as of the last round. */
  #wanted: ReadonlyMap<string, ServiceSpec> = new Map();
  /** The digests whose last load succeeded. */
  readonly #loaded = new Set<string>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** The services whose images or files are still loading or cannot be loaded, as on a full disk. */
  get lacking(): string[] {
    return [...this.#wanted].flatMap(([name, spec]) =>
      [...imagesOf(spec), ...this.#parts.records.storedBundlesOf(name, spec)].every((digest) =>
        this.#loaded.has(digest),
      )
        ? []
        : name,
    );
  }

  async round(): Promise<void> {
    const { platform, records, nodes } = this.#parts;
    const self = platform.members.self();
    if (self.capabilities?.skills.includes(CONTAINERS_SKILL) !== true) return;
    const holds = await platform.use('holds');
    // A remote device fetches a version only once its stage has come, or would have come without a hold.
    const isDue = (name: string): boolean => !isRemote(self) || holds.waitingChangeOf(name) !== undefined;
    const couldRun = (name: string, spec: ServiceSpec): boolean =>
      isDue(name) &&
      spec.containers !== undefined &&
      spec.replicas > 0 &&
      (nodes.obstacles(self, name, spec).length === 0 || nodes.awaitsDevice(self, name, spec));
    this.#wanted = new Map(
      records.all().flatMap(({ key, value: { spec } }) => (couldRun(key, spec) ? [[key, spec]] : [])),
    );
    const specs = [...this.#wanted.values()];
    if (specs.length === 0) return;
    const images = await platform.use('images');
    const failures: unknown[] = [];
    const track = async (digest: string, loading: Promise<void>): Promise<void> => {
      this.#loaded.delete(digest);
      try {
        await loading;
        this.#loaded.add(digest);
      } catch (error) {
        failures.push(error);
      }
    };
    for (const digest of new Set(specs.flatMap(imagesOf))) await track(digest, images.preload(digest));
    for (const digest of new Set([...this.#wanted].flatMap(([name, spec]) => records.storedBundlesOf(name, spec))))
      await track(digest, images.preloadFiles(digest));
    if (failures.length > 0) throw failures[0];
  }
}
