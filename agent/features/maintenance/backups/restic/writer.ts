/** One run's changes to a repository. The caller has the lock on the target. */
import { createHash } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { batchesOf } from '#agent/platform/control/concurrency.ts';
import { idOf, indexOf, jsonOf, type Pack, packPath, packsOf } from './format.ts';
import type { Repository } from './repository.ts';
import { Session } from './session.ts';
import { serve, type Tunnel } from './tunnel.ts';

const PACKS_PER_INDEX = 64;
const SMALL_INDEX_BYTES = 32 * 1024;
const INDEXES_PER_MERGE = 32;

/** A restic snapshot as a generation records it. restic's own snapshot file is made from these fields. */
export interface Snapshot {
  readonly tree: string;
  /** The time of the snapshot, in RFC 3339 format. */
  readonly time: string;
  readonly path: string;
}

export class RepositoryWriter {
  copiedBytes: number = 0;
  verifiedBytes: number = 0;
  readonly #repository: Repository;
  readonly #signal: AbortSignal;
  /**
   * The index files that could not be written yet, by ID, because a prune must work on a full target. Until they are
   * saved, readers use the headers of the packs.
   */
  readonly #unsavedIndexes = new Map<string, Buffer>();

  constructor(repository: Repository, signal: AbortSignal) {
    this.#repository = repository;
    this.#signal = signal;
  }

  fileOf({ tree, time, path }: Snapshot): Buffer {
    return this.#repository.key.seal(JSON.stringify({ time, tree, paths: [path], hostname: 'robonet' }));
  }

  /** Makes the index list exactly the intact packs, so that restic reuses an interrupted upload and replaces what is lost. */
  async repair(): Promise<void> {
    const repository = this.#repository;
    const { storage, damagedPacks } = repository;
    if (!storage.hasAtomicUploads) await this.verify((await repository.catalog()).unindexed);
    for (const id of damagedPacks) await storage.rename(this.#at(packPath(id)), this.#at(`damaged/${id}`));
    const catalog = await (damagedPacks.size > 0 ? repository.load(true) : repository.catalog());
    damagedPacks.clear();
    for (const ids of batchesOf(catalog.unindexed.splice(0), PACKS_PER_INDEX)) {
      const packs = await Array.fromAsync(ids, (id) => repository.readPack(id, catalog.packs.get(id) ?? 0));
      const file = repository.key.seal(indexOf(packs.filter((pack) => pack !== undefined)));
      catalog.indexes.set(idOf(file), file.length);
      await this.#saveIndex(file);
    }
    if (catalog.staleIndexes.length + catalog.unreadable.length === 0 || !(await storage.canDelete())) return;
    // An index that was written again has its former name.
    for (const id of catalog.staleIndexes.splice(0).filter((each) => !catalog.indexes.has(each)))
      await storage.rename(this.#at(`index/${id}`), this.#at(`damaged/${id}`));
    for (const id of catalog.unreadable.splice(0))
      await storage.rename(this.#at(packPath(id)), this.#at(`damaged/${id}`));
  }

  /** Merges small index files. Each copy of a volume adds an index file, and each run or listing reads them all. */
  async mergeIndexes(): Promise<void> {
    const repository = this.#repository;
    const { indexes } = await repository.catalog();
    const small = [...indexes].filter(([, size]) => size < SMALL_INDEX_BYTES);
    for (const batch of batchesOf(small, INDEXES_PER_MERGE)) {
      if (batch.length < INDEXES_PER_MERGE || !(await repository.storage.canDelete())) return;
      const packs = new Map<string, Pack>();
      for (const [id, size] of batch) {
        const plain = repository.key.open(await repository.read(`index/${id}`, 0, size));
        if (plain === undefined) return;
        for (const pack of packsOf(jsonOf(plain))) packs.set(pack.id, pack);
      }
      const file = repository.key.seal(indexOf([...packs.values()]));
      const merged = idOf(file);
      await this.#put(`index/${merged}`, file);
      indexes.set(merged, file.length);
      // After an interruption, the merged file may itself be in the batch.
      for (const [id] of batch.filter(([each]) => each !== merged)) {
        await repository.storage.delete(this.#at(`index/${id}`));
        indexes.delete(id);
      }
    }
  }

  /** Reads the packs back, checks their hashes, and records the damaged packs for `repair`. */
  async verify(packs: readonly string[]): Promise<void> {
    for (const id of packs) {
      this.#signal.throwIfAborted();
      const hash = createHash('sha256');
      try {
        for await (const piece of (await this.#repository.storage.get(this.#at(packPath(id)))) ?? []) {
          hash.update(piece);
          this.verifiedBytes += piece.length;
        }
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'EIO') throw error;
      }
      if (hash.digest('hex') !== id) this.#repository.damagedPacks.add(id);
    }
  }

  /** Makes sure that `damaged/` has a file. While it has one, every run checks all snapshots for missing parts. */
  async noteLoss(tree: string): Promise<void> {
    if ((await this.#repository.files('damaged')).size === 0) await this.#put(`damaged/${tree}`, Buffer.alloc(0));
  }

  async forgetDamage(): Promise<void> {
    for (const [id] of await this.#repository.files('damaged'))
      await this.#repository.storage.delete(this.#at(`damaged/${id}`));
  }

  /**
   * Serves one run of restic through the tunnel. Returns the snapshot that restic has saved, and the IDs of its new
   * packs.
   */
  async run(
    tunnel: Tunnel,
    snapshots: readonly Buffer[],
    mayDelete: boolean,
  ): Promise<{ saved: Session['snapshot']; packs: string[] }> {
    const packs: string[] = [];
    const session = new Session(this.#repository, (await this.#repository.catalog()).packs, {
      snapshots,
      mayDelete,
      unsavedIndexes: this.#unsavedIndexes,
      saveIndex: (file) => this.#saveIndex(file),
      onPack: (id, bytes) => {
        packs.push(id);
        if (!mayDelete) this.copiedBytes += bytes;
      },
    });
    await serve(tunnel, (request, body) => session.respond(request, body));
    await this.#saveRemainingIndexes();
    return { saved: session.snapshot, packs };
  }

  /** Has restic free the data that neither the `kept` snapshots nor other snapshots in the repository use. */
  async prune(tunnel: Tunnel, kept: readonly Snapshot[]): Promise<void> {
    const files = new Map(kept.map((snapshot) => this.fileOf(snapshot)).map((file) => [idOf(file), file]));
    for (const [id, size] of await this.#repository.files('snapshots'))
      if (!files.has(id)) files.set(id, await this.#repository.read(`snapshots/${id}`, 0, size));
    await this.#repository.load(true);
    await this.repair();
    try {
      await this.run(tunnel, [...files.values()], true);
    } finally {
      await this.#repository.load(true);
    }
  }

  /** Writes or repairs the files that only plain restic needs. */
  async publish(snapshots: readonly Snapshot[], verifiesAll: boolean): Promise<void> {
    const { storage, key, folder } = this.#repository;
    await this.#saveRemainingIndexes();
    const files = [
      ['config', key.configFile(folder)] as const,
      ...key.ownerKeyFiles().map((file) => [`keys/${idOf(file)}`, file] as const),
      ...snapshots.map((snapshot) => this.fileOf(snapshot)).map((file) => [`snapshots/${idOf(file)}`, file] as const),
    ];
    for (const [path, file] of files) {
      const trustsSize = !verifiesAll && path.startsWith('snapshots/');
      if (trustsSize && (await storage.size(this.#at(path))) === file.length) continue;
      const stored = await storage.get(this.#at(path));
      if (stored === undefined || !file.equals(await buffer(stored))) await this.#put(path, file);
    }
  }

  async #saveIndex(file: Buffer): Promise<void> {
    await this.#put(`index/${idOf(file)}`, file).catch(() => this.#unsavedIndexes.set(idOf(file), file));
  }

  async #saveRemainingIndexes(): Promise<void> {
    const { indexes } = await this.#repository.catalog();
    for (const [id, file] of this.#unsavedIndexes) if (indexes.has(id)) await this.#put(`index/${id}`, file);
    this.#unsavedIndexes.clear();
  }

  #put(path: string, file: Buffer): Promise<void> {
    return this.#repository.storage.put(this.#at(path), file.length, [file]);
  }

  #at(path: string): string {
    return `${this.#repository.folder}/${path}`;
  }
}
