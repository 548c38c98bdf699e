/** Generations whose entries are the chunks of streams, in order. Equal chunks share a file. */
import { Fault, isFault } from '#core/errors/fault.ts';
import { chunksOf } from './archive-chunks.ts';
import type { BackupFolder } from './backup-folder.ts';
import { errors } from './storage/errors.ts';
import type { Entry } from './generations.ts';
import { Inventory } from './inventory.ts';

/** Transfers overlap, so that the latency of a remote target does not limit them. */
const CHUNKS_AT_ONCE = 4;

export interface SeriesOptions {
  readonly keep: number;
  readonly time: number;
  readonly verifiesAll: boolean;
}

export interface SeriesResult {
  /** Undefined until something has been copied. */
  readonly generation: number | undefined;
  readonly copiedBytes: number;
  readonly verifiedBytes: number;
  /** Damaged chunks that could not be copied again, and generations that were set aside. */
  readonly lostChunks: number;
  readonly lostGenerations: number;
}

/** Keeps a rejection from counting as unhandled while its promise waits in a queue. */
function queued<Value>(promise: Promise<Value>): Promise<Value> {
  promise.catch(() => undefined);
  return promise;
}

export async function* contentOf(folder: BackupFolder, entries: readonly Entry[]): AsyncGenerator<Uint8Array> {
  const reading: Promise<Uint8Array[]>[] = [];
  for (const entry of entries) {
    reading.push(queued(Array.fromAsync(folder.data.read(entry))));
    if (reading.length === CHUNKS_AT_ONCE) yield* (await reading.shift()) ?? [];
  }
  for (const chunk of reading) yield* await chunk;
}

/** Throws if a chunk is damaged or missing. */
export async function verifyContent(folder: BackupFolder, entries: readonly Entry[]): Promise<void> {
  for (const entry of entries) await Array.fromAsync(folder.data.read(entry));
}

/** One run's changes to a series. */
export class ChunkSeries {
  /** The streams of the newest generation, by name. */
  readonly earlier: ReadonlyMap<string, Entry[]>;
  readonly #folder: BackupFolder;
  readonly #inventory: Inventory;
  readonly #options: SeriesOptions;
  readonly #signal: AbortSignal;
  #present = new Set<string>();
  #copiedBytes = 0;
  #verifiedBytes = 0;

  private constructor(folder: BackupFolder, inventory: Inventory, options: SeriesOptions, signal: AbortSignal) {
    this.earlier = Map.groupBy(inventory.newest?.entries ?? [], ({ name }) => name);
    this.#folder = folder;
    this.#inventory = inventory;
    this.#options = options;
    this.#signal = signal;
  }

  /** Prunes, repairs and verifies what is there. */
  static async open(folder: BackupFolder, options: SeriesOptions, signal: AbortSignal): Promise<ChunkSeries> {
    await folder.prepare();
    const inventory = await Inventory.read(folder);
    await inventory.prune(options.keep);
    await inventory.repair();
    const series = new ChunkSeries(folder, inventory, options, signal);
    await series.#verify(inventory.files());
    return series;
  }

  /** The stream's earlier entries, if they have this ETag and all of their files. */
  unchanged(name: string, etag: string): Entry[] | undefined {
    const entries = this.earlier.get(name);
    const isCurrent = (entry: Entry): boolean => entry.etag === etag && this.#present.has(entry.version);
    return entries?.every(isCurrent) === true ? entries : undefined;
  }

  async copy(name: string, etag: string, content: Parameters<typeof chunksOf>[0]): Promise<Entry[]> {
    const entries: Entry[] = [];
    const started = new Set<string>();
    const writing: Promise<void>[] = [];
    try {
      for await (const chunk of chunksOf(content)) {
        const entry = { name, size: chunk.length, etag, metadata: {}, version: this.#folder.versionOf(chunk) };
        entries.push(entry);
        if (this.#present.has(entry.version) || started.has(entry.version)) continue;
        started.add(entry.version);
        writing.push(queued(this.#store(entry, Buffer.from(chunk))));
        if (writing.length === CHUNKS_AT_ONCE) await writing.shift();
      }
    } finally {
      await Promise.allSettled(writing);
    }
    await Promise.all(writing);
    return entries;
  }

  /** Writes a generation if the entries have changed, and prunes. */
  async finish(entries: Entry[], hasFailures: boolean): Promise<SeriesResult> {
    const folder = this.#folder;
    const inventory = this.#inventory;
    const { keep, time } = this.#options;
    if (JSON.stringify(entries) !== JSON.stringify([...this.earlier.values()].flat()))
      await inventory.write({
        number: await folder.nextNumber(),
        time,
        keep,
        isFinished: true,
        entries,
        fallbacks: [],
      });
    await inventory.prune(keep);
    const lostGenerations = await folder.countSetAside();
    const listed = new Set(inventory.files().map(({ version }) => version));
    // A damaged or vanished generation may list more than is known, and a failed upload resumes from its chunks.
    const mayNeedUnlisted =
      lostGenerations + (await folder.vanished()).length > 0 || (hasFailures && folder.storage.isRemote);
    if (!mayNeedUnlisted)
      for (const version of await folder.data.versions())
        if (!listed.has(version)) await folder.data.remove({ version, size: 0 });
    return {
      generation: inventory.newest?.number,
      copiedBytes: this.#copiedBytes,
      verifiedBytes: this.#verifiedBytes,
      lostChunks: [...listed].filter((version) => !this.#present.has(version)).length,
      lostGenerations,
    };
  }

  /** They are then copied again if a stream still has them. */
  async setDamagedAside(entries: readonly Entry[]): Promise<void> {
    for (const entry of entries) {
      if (await this.#isIntact(entry)) continue;
      await this.#folder.data.setAside(entry);
      this.#present.delete(entry.version);
    }
  }

  /** Reuses the file of an interrupted run. */
  async #store(entry: Entry, chunk: Uint8Array): Promise<void> {
    const folder = this.#folder;
    const { verifiesAll } = this.#options;
    const isThere = (await folder.data.present([entry])).size > 0;
    const isTrusted = folder.storage.hasAtomicUploads && !verifiesAll;
    const isReusable = isThere && (isTrusted || (await this.#isIntact(entry)));
    if (!isReusable) {
      await folder.data.write(entry, () => [chunk]);
      this.#copiedBytes += chunk.length;
      if (verifiesAll && !(await this.#isIntact(entry)))
        throw new Fault(errors['RN-BACKUP-002'], 'the disk damaged a file as it was written');
    }
    this.#present.add(entry.version);
  }

  async #verify(files: readonly Entry[]): Promise<void> {
    const folder = this.#folder;
    this.#present = await folder.data.present(files);
    const stored = files.filter(({ version }) => this.#present.has(version));
    const due = await folder.dueForVerification(stored, this.#options.verifiesAll);
    await this.setDamagedAside(due);
    await folder.writeCursor(due.at(-1)?.version ?? '0');
  }

  async #isIntact(entry: Entry): Promise<boolean> {
    this.#signal.throwIfAborted();
    return verifyContent(this.#folder, [entry]).then(
      () => {
        this.#verifiedBytes += entry.size;
        return true;
      },
      (error: unknown) => (isFault(error, 'RN-OBJECT-008') ? false : Promise.reject(error)),
    );
  }
}
