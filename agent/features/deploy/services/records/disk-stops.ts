/**
 * The apps that were stopped for filling a disk. Such an app starts on no node until its definition changes, or until
 * the file that grew is deleted and the disk has room.
 * The node that stopped it also keeps a file, because it may lack a quorum or the right to write the store.
 */
import * as z from 'zod';
import type { Platform } from '#agent/platform/feature.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import { isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { KEYS, type Records } from './records.ts';

const diskStop = z.object({
  /** The revision of the app's definition when the app was stopped. */
  revision: z.int(),
  /** The reason, as a clause that follows "it was stopped, because". */
  cause: z.string(),
  /** The file that grew. Its path is absolute, unless it is in a volume. */
  file: z.object({ volume: z.string().optional(), path: z.string(), bytes: z.number() }).optional(),
  /** True once the file that grew in a volume has been deleted. `file` is then absent. */
  isFileDeleted: z.boolean().optional(),
});
export type DiskStop = z.infer<typeof diskStop>;
const saved = z.object({ mesh: z.string().optional(), stops: z.array(z.tuple([z.string(), diskStop])) });

export class DiskStops {
  readonly #platform: Platform;
  readonly #records: Records;
  readonly #shared: FeatureStore<DiskStop>;
  readonly #file: StateFile;
  #own = new Map<string, DiskStop>();
  readonly #unpublished = new Set<string>();

  constructor(platform: Platform, records: Records) {
    this.#platform = platform;
    this.#records = records;
    this.#shared = platform.store.at(KEYS.diskStops, diskStop);
    this.#file = platform.state.file({ name: 'disk-stops.json', isCache: true });
    try {
      const { mesh, stops } = this.#file.readJson((json) => saved.parse(json)).value ?? {};
      if (mesh === platform.node.ownStatus().mesh?.id) this.#own = new Map(stops);
    } catch (error) {
      platform.log('warning', `${this.#file.path} is unreadable and will be rebuilt: ${messageOf(error)}`);
    }
    for (const name of this.#own.keys()) this.#unpublished.add(name);
  }

  /**
   * Returns the stop that applies to a service on this node, if any. A global service stops only on the node whose disk
   * it filled.
   */
  of(name: string): DiskStop | undefined {
    const stop = this.anywhere(name);
    return stop === this.#own.get(name) || !this.#records.isGlobal(name) ? stop : undefined;
  }

  anywhere(name: string): DiskStop | undefined {
    const stops = [this.#own.get(name), this.#shared.local.get(name)?.value];
    return stops.find((stop) => stop !== undefined && stop.revision === this.#revisionOf(name));
  }

  /**
   * Whether the service's stop is in the replicated store. If it is not, `app start` on another node finds nothing to
   * start.
   */
  isShared(name: string): boolean {
    return this.#shared.local.get(name)?.value.revision === this.#revisionOf(name);
  }

  set(name: string, stop: Omit<DiskStop, 'revision'>): void {
    this.#own.set(name, { ...stop, revision: this.#revisionOf(name) });
    this.#unpublished.add(name);
    this.#save();
  }

  /** Lets the service start again. Throws, and changes nothing, if the replicated store cannot be written. */
  async end(name: string): Promise<void> {
    if (this.isShared(name)) await this.#shared.delete(name);
    this.#own.delete(name);
    this.#save();
  }

  #save(): void {
    const { health, node } = this.#platform;
    health
      .loop('saving the list of apps that filled a disk')
      .runUntilDone(() => this.#file.writeJson({ mesh: node.ownStatus().mesh?.id, stops: [...this.#own] }));
  }

  /** Writes this node's unpublished stops to the replicated store. Call this in every round. */
  async publish(): Promise<void> {
    for (const name of this.#unpublished) {
      const stop = this.of(name);
      try {
        if (stop !== undefined) await this.#shared.put(name, stop);
        this.#unpublished.delete(name);
      } catch (error) {
        if (!isFault(error)) throw error;
      }
    }
  }

  #revisionOf(name: string): number {
    return this.#records.definitions.local.get(name)?.revision ?? -1;
  }
}
