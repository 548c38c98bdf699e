/** The generations of a backup, read one at a time so that only the newest stays in memory. */
import type { BackupFolder } from './backup-folder.ts';
import type { Entry, Generation } from '../model/generations.ts';
import { expired, type HistoryPolicy } from '../model/history.ts';

export type Head = Pick<Generation, 'number' | 'time' | 'isFinished' | 'keep' | 'run' | 'volumes' | 'apps'>;

/** A file of the backup, with bit sets of all the generations that need it, because generations expire in any order. */
interface ListedFile {
  readonly entry: Entry;
  listedBy: bigint;
  /** The bit set of the finished generations that have had this file's content. */
  readonly promisedBy: bigint;
}

export class Inventory {
  newest: Generation | undefined;
  /** The numbers of the generations of which no copy is intact. */
  readonly damaged: number[] = [];
  readonly #folder: BackupFolder;
  readonly #heads = new Map<number, Head>();
  /** The files that the generations list, by version. */
  readonly #files = new Map<string, ListedFile>();
  /**
   * The bit that stands for each generation in a bit set, by generation number. An array for each of a million files
   * would take too much memory.
   */
  readonly #bits = new Map<number, bigint>();
  /** The bit set of the generations in `#heads`. */
  #kept = 0n;
  readonly #needRepair: number[] = [];

  private constructor(folder: BackupFolder) {
    this.#folder = folder;
  }

  static async read(folder: BackupFolder): Promise<Inventory> {
    const inventory = new Inventory(folder);
    for (const number of await folder.numbers()) {
      const { generation, needsRepair } = await folder.readGeneration(number);
      if (generation === undefined) inventory.damaged.push(number);
      else inventory.#note(generation);
      if (generation !== undefined && needsRepair) inventory.#needRepair.push(number);
    }
    return inventory;
  }

  get count(): number {
    return this.#heads.size;
  }

  /** Returns the entry of every file that any generation lists. */
  files(): Entry[] {
    return [...this.#files.values()].map(({ entry }) => entry);
  }

  /** Whether a finished generation has had the version's file. */
  isPromised(version: string): boolean {
    return ((this.#files.get(version)?.promisedBy ?? 0n) & this.#kept) !== 0n;
  }

  async repair(): Promise<void> {
    for (const number of this.#needRepair.filter((each) => this.#heads.has(each))) {
      const { generation } = await this.#folder.readGeneration(number);
      if (generation !== undefined) await this.#folder.writeGeneration(generation);
    }
    for (const number of this.damaged) await this.#folder.setGenerationAside(number);
  }

  async write(generation: Generation): Promise<void> {
    await this.#folder.writeGeneration(generation);
    this.#note(generation);
  }

  /** Returns the summaries of the generations, oldest first. */
  heads(): Head[] {
    return [...this.#heads.values()];
  }

  /**
   * Deletes the expired generations and the files that only they list, and returns their numbers. The generations are
   * deleted last, so an interrupted prune is resumed.
   */
  async prune(
    policy: HistoryPolicy,
    pinned?: ReadonlySet<number>,
    onRemove?: (version: string) => void,
  ): Promise<number[]> {
    const numbers = expired(this.heads(), policy, pinned);
    if (numbers.length > 0 && !(await this.#folder.storage.canDelete())) return [];
    for (const number of numbers) {
      this.#heads.delete(number);
      this.#kept &= ~(this.#bits.get(number) ?? 0n);
    }
    for (const [version, { entry, listedBy, promisedBy }] of this.#files) {
      if (((listedBy | promisedBy) & this.#kept) !== 0n) continue;
      await this.#folder.data.remove(entry);
      this.#files.delete(version);
      onRemove?.(version);
    }
    for (const number of numbers) await this.#folder.removeGeneration(number);
    return numbers;
  }

  #note(generation: Generation): void {
    const { number, time, isFinished, keep, run, volumes, apps, entries, fallbacks } = generation;
    this.newest = generation;
    this.#heads.set(number, { number, time, isFinished, keep, run, volumes, apps });
    const bit = this.#bits.get(number) ?? 1n << BigInt(this.#bits.size);
    // A finished generation replaces its unfinished form, and no longer lists the files that only that form listed.
    if (this.#bits.has(number)) for (const file of this.#files.values()) file.listedBy &= ~bit;
    this.#bits.set(number, bit);
    this.#kept |= bit;
    const uncopied = new Set(generation.uncopied);
    for (const entry of [...entries, ...fallbacks]) {
      const { listedBy = 0n, promisedBy = 0n } = this.#files.get(entry.version) ?? {};
      const isPromised = isFinished && !uncopied.has(entry.version);
      this.#files.set(entry.version, {
        entry,
        listedBy: listedBy | bit,
        promisedBy: isPromised ? promisedBy | bit : promisedBy,
      });
    }
  }
}
