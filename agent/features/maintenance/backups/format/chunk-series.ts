/**
 * A series of generations whose entries are restic snapshots, or the ordered chunks of streams. Equal chunks share a
 * file.
 */
import { volumesAmong } from '../public/migrations.ts';
import { isDeepStrictEqual } from 'node:util';
import type { AgentClient } from '#agent/api/client.ts';
import { adviceOf } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { WorkContext } from '#agent/platform/contract/work-context.ts';
import { chunksOf } from './archive-chunks.ts';
import type { BackupFolder } from './backup-folder.ts';
import { errors } from '../storage/errors.ts';
import type { Failure } from '../model/schemas.ts';
import { type Entry, type Generation, snapshotOf, totalBytes } from '../model/generations.ts';
import { type HistoryPolicy, storedKeep, promotionOf, stampOf } from '../model/history.ts';
import { heldGenerations } from '../model/holds.ts';
import { type Head, Inventory } from './inventory.ts';
import { BACKUP_LIMITS as LIMITS } from '../model/limits.ts';
import { archiveOf } from '../restic/archive.ts';
import { type Files, type SnapshotOptions, Snapshots } from './snapshots.ts';

/**
 * The number of chunks that are transferred at once, so that the latency of a remote target does not limit the speed.
 */
const CHUNKS_AT_ONCE = 4;
/** The name of the only entry in the archive of a host path that is a single file. */
const SINGLE_FILE = '.robonet-file';

export interface SeriesOptions extends SnapshotOptions {
  readonly policy: HistoryPolicy;
  /** True if the schedule started the run because its interval had passed. */
  readonly isDue: boolean;
  readonly allowsShrink: boolean;
  /**
   * Returns the generations of the folder `mesh`, each of which needs the volumes of its run. Given only for the series
   * of volumes.
   */
  readonly referrers?: () => readonly Head[];
}

export interface SeriesOutcome {
  readonly hasFailures: boolean;
  /** True if the series lacks some current data. Default: `hasFailures`. */
  readonly isPartial?: boolean;
  /**
   * True if neither this series nor an earlier part of the run lacks current data. Default: the opposite of
   * `isPartial`.
   */
  readonly isRunComplete?: boolean;
  /** The additional fields that a generation of the folder `mesh` records. */
  readonly details?: Pick<Generation, 'volumes' | 'apps' | 'holds'>;
}

export interface SeriesResult {
  /** The number of the newest generation. Undefined until something has been copied. */
  readonly generation: number | undefined;
  readonly copiedBytes: number;
  readonly verifiedBytes: number;
  /**
   * The number of damaged chunks and snapshots that could not be copied again. `lostGenerations` counts the generations
   * that were set aside.
   */
  readonly lostChunks: number;
  readonly lostGenerations: number;
  readonly repaired: readonly string[];
  readonly pruneFailure?: Failure | undefined;
  readonly withoutRestic?: Failure | undefined;
}

const isChunk = (entry: Entry): boolean => snapshotOf(entry) === undefined;

/** Keeps a rejection from counting as unhandled while its promise waits in a queue. */
function queued<Value>(promise: Promise<Value>): Promise<Value> {
  promise.catch(() => undefined);
  return promise;
}

/** Yields the content of a stream's entries in order. A restic snapshot is yielded as a tar archive. */
export async function* contentOf(folder: BackupFolder, entries: readonly Entry[]): AsyncGenerator<Uint8Array> {
  const snapshot = entries[0] && snapshotOf(entries[0]);
  if (snapshot !== undefined) {
    const root = await folder.repository.root(snapshot.tree);
    yield* archiveOf(folder.repository, root, root.type === 'dir' ? '.' : SINGLE_FILE);
    return;
  }
  const reading: Promise<Uint8Array[]>[] = [];
  for (const entry of entries) {
    reading.push(queued(Array.fromAsync(folder.data.read(entry))));
    if (reading.length === CHUNKS_AT_ONCE) yield* (await reading.shift()) ?? [];
  }
  for (const chunk of reading) yield* await chunk;
}

/** Reads the entries' whole content, and throws if a part is damaged or missing. */
export async function verifyContent(folder: BackupFolder, entries: readonly Entry[]): Promise<void> {
  await Array.fromAsync(contentOf(folder, entries), ({ length }) => length);
}

/** Adds one run's generation to a series, and verifies and prunes the earlier generations. */
export class ChunkSeries {
  /** The streams of the newest generation, by name. */
  readonly earlier: ReadonlyMap<string, Entry[]>;
  readonly snapshots: Snapshots;
  /** The host paths that were found empty, and keep their earlier copy. */
  readonly emptied: string[] = [];
  readonly #folder: BackupFolder;
  readonly #inventory: Inventory;
  readonly #options: SeriesOptions;
  readonly #signal: AbortSignal;
  #present = new Set<string>();
  #mayPrune = false;
  #copiedBytes = 0;
  #verifiedBytes = 0;

  private constructor(
    folder: BackupFolder,
    inventory: Inventory,
    snapshots: Snapshots,
    options: SeriesOptions,
    signal: AbortSignal,
  ) {
    this.snapshots = snapshots;
    this.earlier = Map.groupBy(inventory.newest?.entries ?? [], ({ name }) => name);
    this.#folder = folder;
    this.#inventory = inventory;
    this.#options = options;
    this.#signal = signal;
  }

  /** Opens the series in `folder`, and prunes, repairs and verifies its existing generations. */
  static async open(
    client: AgentClient,
    context: WorkContext,
    folder: BackupFolder,
    options: SeriesOptions,
  ): Promise<ChunkSeries> {
    await folder.prepare();
    const inventory = await Inventory.read(folder);
    const snapshots = new Snapshots(client, context, folder, options);
    const series = new ChunkSeries(folder, inventory, snapshots, options, context.signal);
    // A lower --keep must free space on a full disk, which has no space for repacking. `finish` repacks, and reports a
    // failure.
    if (await series.#expire()) await series.#prune(0);
    await inventory.repair();
    await series.#verify(inventory.files().filter(isChunk));
    return series;
  }

  /**
   * Copies a volume or host path as a restic snapshot, and returns its entries. `archive` is read instead only if the
   * node cannot run restic.
   */
  async copyFiles(files: Files, archive: () => AsyncIterable<Uint8Array>): Promise<Entry[]> {
    const { name, etag, source } = files;
    const earlier = this.earlier.get(name) ?? [];
    const snapshot = await this.snapshots.copy(files, earlier[0]).catch(async (error: unknown) => {
      // Delete the partial copy that has filled the disk, so that the other apps have space.
      if ((error as NodeJS.ErrnoException).code === 'ENOSPC') await this.#prune(0);
      throw error;
    });
    // An empty host path may be on a dead or unmounted disk, and then its last copy must not expire.
    const isEmptied = 'node' in source && snapshot?.size === 0 && totalBytes(earlier) >= LIMITS.emptiedBytesMin;
    if (isEmptied && !this.#options.allowsShrink) {
      this.emptied.push(files.path);
      return earlier;
    }
    if (snapshot !== undefined) return [snapshot];
    return ('snapshot' in source ? this.unchanged(name, etag) : undefined) ?? this.copy(name, etag, archive());
  }

  /** Returns the stream's entries in the newest generation, if they have this ETag and all their files are present. */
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
  async finish(entries: Entry[], outcome: SeriesOutcome): Promise<SeriesResult> {
    const folder = this.#folder;
    const inventory = this.#inventory;
    const { policy, time, isDue } = this.#options;
    const { hasFailures, isPartial = hasFailures, isRunComplete = !isPartial, details } = outcome;
    const { newest } = inventory;
    const run = { time, isDue, isComplete: isRunComplete };
    const keep = storedKeep(policy);
    const hasChanged =
      JSON.stringify(entries) !== JSON.stringify([...this.earlier.values()].flat()) ||
      !isDeepStrictEqual(details?.holds ?? [], newest?.holds ?? []);
    const promotion = hasChanged ? undefined : promotionOf(inventory.heads(), policy, run);
    if (hasChanged)
      await inventory.write({
        number: await folder.nextNumber(),
        time,
        keep,
        run: stampOf(inventory.heads(), policy, run),
        ...details,
        isFinished: true,
        ...(isPartial && { isPartial }),
        entries,
        fallbacks: [],
      });
    else if (newest !== undefined && promotion !== undefined && (await folder.storage.canDelete()))
      await inventory.write({ ...newest, run: promotion });
    await this.#expire();
    const lostSnapshots = await this.snapshots.finish(inventory.files());
    const prunesAlways = keep < LIMITS.pruneEveryGenerations || keep < (newest?.keep ?? 0) || !hasChanged;
    const isPruneDue = prunesAlways || (inventory.newest?.number ?? 0) % LIMITS.pruneEveryGenerations === 0;
    // A failed upload resumes from its packs, and restic refuses to prune while a snapshot lacks a part.
    this.#mayPrune = isPruneDue && !this.snapshots.hasUnfinishedUpload && lostSnapshots === 0;
    const pruneFailure = await this.#freeSpace();
    if (!hasFailures && !entries.every(isChunk)) await this.snapshots.writer.mergeIndexes();
    const lostGenerations = await folder.countSetAside();
    const listed = new Set(
      inventory
        .files()
        .filter(isChunk)
        .map(({ version }) => version),
    );
    // A damaged or vanished generation may list more than is known, and a failed upload resumes from its chunks.
    const mayNeedUnlisted =
      lostGenerations + (await folder.vanished()).length > 0 || (hasFailures && folder.storage.isRemote);
    if (!mayNeedUnlisted)
      for (const version of await folder.data.versions())
        if (!listed.has(version)) await folder.data.remove({ version, size: 0 });
    return {
      generation: inventory.newest?.number,
      copiedBytes: this.#copiedBytes + this.snapshots.writer.copiedBytes,
      verifiedBytes: this.#verifiedBytes + this.snapshots.writer.verifiedBytes,
      lostChunks: [...listed].filter((version) => !this.#present.has(version)).length + lostSnapshots,
      lostGenerations,
      repaired: this.snapshots.repaired,
      pruneFailure,
      withoutRestic: this.snapshots.withoutRestic,
    };
  }

  get newest(): Generation | undefined {
    return this.#inventory.newest;
  }

  /** Returns the summaries of the series' generations, oldest first. */
  heads(): Head[] {
    return this.#inventory.heads();
  }

  /** After `finish`, deletes the generations whose referrers have expired since. */
  async expireReleased(): Promise<Failure | undefined> {
    if (!(await this.#expire())) return undefined;
    await this.snapshots.finish(this.#inventory.files());
    return this.#freeSpace();
  }

  /**
   * Reads the entries' files and sets the damaged files aside, so that they are copied again if a stream still contains
   * them.
   */
  async setDamagedAside(entries: readonly Entry[]): Promise<void> {
    for (const entry of entries) {
      if (await this.#isIntact(entry)) continue;
      await this.#folder.data.setAside(entry);
      this.#present.delete(entry.version);
    }
  }

  /** Deletes the expired generations. Returns whether a restic snapshot was deleted with them. */
  async #expire(): Promise<boolean> {
    const countSnapshots = (): number => this.#inventory.files().filter((entry) => !isChunk(entry)).length;
    const before = countSnapshots();
    await this.#inventory.prune(this.#options.policy, this.#pinned());
    if (countSnapshots() === before) return false;
    await this.#folder.setNeedsPrune(true);
    return true;
  }

  #pinned(): Set<number> {
    const heads = this.heads();
    const referred = this.#options.referrers?.().flatMap((referrer) => volumesAmong(referrer, heads) ?? []);
    return new Set([...(referred ?? []), ...heldGenerations(this.newest?.holds)]);
  }

  async #freeSpace(): Promise<Failure | undefined> {
    if (!this.#mayPrune || !(await this.#folder.needsPrune())) return undefined;
    const failure = await this.#prune(LIMITS.repackBytesMax);
    if (failure === undefined) await this.#folder.setNeedsPrune(false);
    return failure;
  }

  /**
   * Has restic free unused space. Returns a failure instead of throwing, so that the rest of the mesh is still copied.
   */
  async #prune(repackBytesMax: number): Promise<Failure | undefined> {
    try {
      if (await this.#folder.storage.canDelete()) await this.snapshots.prune(this.#inventory.files(), repackBytesMax);
      return undefined;
    } catch (error) {
      this.#signal.throwIfAborted();
      const advice = adviceOf(isFault(error) ? error : 'Check the disk, and run the backup again.');
      return { cause: `the space of expired generations was not freed: ${messageOf(error)}`, ...advice };
    }
  }

  /** Writes a chunk's file, unless an interrupted run has left a usable copy. */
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
        throw new Fault(errors.backupDiskUnusable, 'the disk damaged a file as it was written');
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
      (error: unknown) => (isFault(error, ERROR_CODE.fileStoreBackupUnusable) ? false : Promise.reject(error)),
    );
  }
}
