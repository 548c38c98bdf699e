/** The store's folder on this node: the index, the journal, and one file per chunk. */
import { takeBlock } from '#core/node/block-pool.ts';
import { closeSync, constants, existsSync, mkdirSync, openSync, rmSync, statfsSync, statSync } from 'node:fs';
import { type FileHandle, open, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { StateDatabase } from '#agent/platform/state/database.ts';
import type { FeatureState } from '#agent/platform/state/state.ts';
import { STATE_FILE_MODE, STATE_FOLDER_MODE } from '#core/node/disk.ts';
import { FULL_BYTES, isDiskFull } from '#core/node/full-disk.ts';
import { MIGRATIONS } from './engine/migrations.ts';
import type { Disk } from './engine/environment.ts';
import { OBJECT_LIMITS as LIMITS } from './public/limits.ts';
import { lengthOf } from './engine/protocol.ts';
import type { Pieces } from './public/sealed-record.ts';
import { LocalJournalFile } from './journal-file.ts';
import { BALLAST, CHUNKS, chunksIn, INDEX, JOURNAL, sizeOfFile, WRITE_AHEAD_LOG } from './store-files.ts';
import { syncFolder } from './public/sync-folder.ts';

/** Errors that mean the copy is gone. Others, such as too many open files, say nothing about it. */
const LOST = new Set(['ENOENT', 'EIO', 'EBADMSG', 'EUCLEAN']);
const BALLAST_SHARE = 0.02;
/** Pragmas for a larger write-ahead log, because frequent checkpoints would slow down many small writes. */
const LARGE_LOG = 'PRAGMA wal_autocheckpoint = 1000; PRAGMA journal_size_limit = 8388608';

export class LocalDisk implements Disk {
  readonly description: string;
  readonly database: StateDatabase;
  readonly journal: LocalJournalFile;
  readonly #writeAheadLog: FileHandle;
  readonly #chunks: FileHandle;
  readonly #identity: string;

  private constructor(folder: string, database: StateDatabase, writeAheadLog: FileHandle, chunks: FileHandle) {
    this.description = folder;
    this.database = database;
    this.journal = new LocalJournalFile(join(folder, JOURNAL));
    this.#writeAheadLog = writeAheadLog;
    this.#chunks = chunks;
    this.#identity = identityOf(folder);
  }

  /**
   * Opens the store's folder. A damaged index is set aside, now or when a statement encounters the damage; `onClosed`
   * is then called.
   */
  static async open(state: FeatureState, id: string, folder: string, onClosed: () => void): Promise<LocalDisk> {
    if (existsSync(folder)) releaseBallast(folder);
    mkdirSync(join(folder, CHUNKS), { recursive: true, mode: STATE_FOLDER_MODE });
    const file = { name: `${id}/${INDEX}`, path: join(folder, INDEX), isRebuilt: true };
    const database = await state.database({ ...file, migrations: MIGRATIONS, pragmas: LARGE_LOG, onClosed });
    try {
      const disk = new LocalDisk(
        folder,
        database,
        await open(join(folder, WRITE_AHEAD_LOG)),
        await open(join(folder, CHUNKS)),
      );
      for (const path of [folder, dirname(folder), dirname(dirname(folder))]) await syncFolder(path);
      // An agent that was killed may have left commits that are not durable yet.
      await disk.flush();
      return disk;
    } catch (error) {
      database.close();
      throw error;
    }
  }

  /** False once the disk is unmounted, or the open files are no longer the ones in the folder. */
  isAttached(): boolean {
    return identityOf(this.description) === this.#identity;
  }

  /** Clears the report of a lost index, once it is complete again. */
  recovered(): void {
    if (this.database.file.loss !== undefined) this.database.file.recovered();
  }

  makeRoom(): boolean {
    return releaseBallast(this.description);
  }

  async restoreBallast(): Promise<void> {
    const { totalBytes, freeBytes, isReadOnly } = this.space();
    const path = join(this.description, BALLAST);
    const bytes = Math.floor(Math.min(LIMITS.ballastBytesMax, totalBytes * BALLAST_SHARE));
    if (!isReadOnly && freeBytes > 2 * bytes + FULL_BYTES && !existsSync(path))
      await writeFile(path, zeros(bytes), { mode: STATE_FILE_MODE });
  }

  /**
   * Makes the index's commits durable, like `synchronous = FULL`, but on the thread pool, so that a slow SD card does
   * not stall the agent.
   */
  flush(): Promise<void> {
    return this.#writeAheadLog.datasync();
  }

  /**
   * Durably writes a chunk's file in place. That is safe because a file counts only once it is claimed, and a chunk's
   * bytes never change.
   */
  async write(chunk: string, data: Pieces): Promise<void> {
    const file = await open(this.#pathOf(chunk), constants.O_WRONLY | constants.O_CREAT, STATE_FILE_MODE);
    try {
      if ((await file.writev([...data])).bytesWritten !== lengthOf(data))
        throw new Error(`no space left in ${this.description}`);
      await file.truncate(lengthOf(data));
      await Promise.all([file.datasync(), this.#chunks.sync()]);
    } finally {
      await file.close();
    }
  }

  async read(chunk: string): Promise<Uint8Array | undefined> {
    let file: FileHandle | undefined;
    try {
      file = await open(this.#pathOf(chunk));
      const { buffer, bytesRead } = await file.read(takeBlock((await file.stat()).size));
      return bytesRead === buffer.length ? buffer : buffer.subarray(0, bytesRead);
    } catch (error) {
      if (LOST.has((error as NodeJS.ErrnoException).code ?? '') && this.isAttached()) return undefined;
      throw error;
    } finally {
      await file?.close();
    }
  }

  remove(chunk: string): Promise<void> {
    return rm(this.#pathOf(chunk), { force: true });
  }

  list(): AsyncIterable<string> {
    return chunksIn(this.description);
  }

  sizeOf(chunk: string): Promise<number | undefined> {
    return sizeOfFile(this.#pathOf(chunk));
  }

  space(): ReturnType<Disk['space']> {
    let totalBytes = 0;
    let freeBytes = 0;
    try {
      const { blocks, bavail, bsize } = statfsSync(this.description);
      totalBytes = blocks * bsize;
      freeBytes = bavail * bsize;
      // After an error, ext4 may refuse writes while access(2) still allows them.
      closeSync(openSync(join(this.description, WRITE_AHEAD_LOG), 'r+'));
      return { totalBytes, freeBytes, isReadOnly: false };
    } catch {
      return { totalBytes, freeBytes, isReadOnly: true };
    }
  }

  async close(): Promise<void> {
    this.database.close();
    this.journal.close();
    await Promise.all([this.#writeAheadLog.close(), this.#chunks.close()]);
  }

  #pathOf(chunk: string): string {
    return join(this.description, CHUNKS, chunk);
  }
}

function identityOf(folder: string): string {
  try {
    return [CHUNKS, INDEX]
      .map((name) => statSync(join(folder, name), { bigint: true }))
      .flatMap(({ dev, ino }) => [dev, ino])
      .join();
  } catch {
    return 'missing';
  }
}

/** Deletes the file that reserves emergency space, if the disk is full. Returns whether it did. */
function releaseBallast(folder: string): boolean {
  const path = join(folder, BALLAST);
  try {
    if (!isDiskFull(path)) return false;
    rmSync(path);
    return true;
  } catch {
    // There is none, or the disk is read-only.
    return false;
  }
}

function* zeros(bytes: number): Generator<Uint8Array> {
  const block = Buffer.alloc(64 * 1024);
  for (let left = bytes; left > 0; left -= block.length) yield block.subarray(0, left);
}
