/** The store's folder on this node: the database, and one file per chunk. */
import { closeSync, constants, mkdirSync, openSync, statfsSync } from 'node:fs';
import { type FileHandle, open, opendir, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { DatabaseSync } from 'node:sqlite';
import { openDatabase } from '#agent/platform/database.ts';
import { STATE_FILE_MODE, STATE_FOLDER_MODE } from '#core/node/disk.ts';
import { MIGRATIONS } from './engine/database.ts';
import type { Disk } from './engine/environment.ts';
import { lengthOf, type Pieces } from './engine/protocol.ts';
import { syncFolder } from './sync-folder.ts';

/** Errors that mean the copy is gone. Others, such as too many open files, say nothing about it. */
const LOST = new Set(['ENOENT', 'EIO', 'EBADMSG', 'EUCLEAN']);

const WRITE_AHEAD_LOG = 'index.sqlite-wal';

export class LocalDisk implements Disk {
  readonly description: string;
  readonly database: DatabaseSync;
  readonly #writeAheadLog: FileHandle;
  readonly #chunks: FileHandle;

  private constructor(folder: string, database: DatabaseSync, writeAheadLog: FileHandle, chunks: FileHandle) {
    this.description = folder;
    this.database = database;
    this.#writeAheadLog = writeAheadLog;
    this.#chunks = chunks;
  }

  static async open(folder: string): Promise<LocalDisk> {
    const database = openDatabase(join(folder, 'index.sqlite'), MIGRATIONS);
    mkdirSync(join(folder, 'chunks'), { recursive: true, mode: STATE_FOLDER_MODE });
    for (const path of [folder, dirname(folder), dirname(dirname(folder))]) await syncFolder(path);
    const disk = new LocalDisk(folder, database, await open(join(folder, WRITE_AHEAD_LOG)), await open(join(folder, 'chunks')));
    // An agent that was killed may have left commits that are not durable yet.
    await disk.flush();
    return disk;
  }

  /** Equivalent to `synchronous = FULL`, but on the thread pool, so that a slow card does not stall the agent. */
  flush(): Promise<void> {
    return this.#writeAheadLog.datasync();
  }

  /** A file counts only once it is claimed, and a chunk's bytes never change, so it is written in place. */
  async write(chunk: string, data: Pieces): Promise<void> {
    const file = await open(this.#pathOf(chunk), constants.O_WRONLY | constants.O_CREAT, STATE_FILE_MODE);
    try {
      if ((await file.writev([...data])).bytesWritten !== lengthOf(data)) throw new Error(`no space left in ${this.description}`);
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
      const { buffer, bytesRead } = await file.read(Buffer.allocUnsafeSlow((await file.stat()).size));
      return buffer.subarray(0, bytesRead);
    } catch (error) {
      if (LOST.has((error as NodeJS.ErrnoException).code ?? '')) return undefined;
      throw error;
    } finally {
      await file?.close();
    }
  }

  remove(chunk: string): Promise<void> {
    return rm(this.#pathOf(chunk), { force: true });
  }

  async *list(): AsyncGenerator<string> {
    for await (const { name } of await opendir(join(this.description, 'chunks'))) yield name;
  }

  space(): ReturnType<Disk['space']> {
    let [totalBytes, freeBytes] = [0, 0];
    try {
      const { blocks, bavail, bsize } = statfsSync(this.description);
      [totalBytes, freeBytes] = [blocks * bsize, bavail * bsize];
      // After an error, ext4 may refuse writes while access(2) still allows them.
      closeSync(openSync(join(this.description, WRITE_AHEAD_LOG), 'r+'));
      return { totalBytes, freeBytes, isReadOnly: false };
    } catch {
      return { totalBytes, freeBytes, isReadOnly: true };
    }
  }

  async close(): Promise<void> {
    await Promise.all([this.#writeAheadLog.close(), this.#chunks.close()]);
    this.database.close();
  }

  #pathOf(chunk: string): string {
    return join(this.description, 'chunks', chunk);
  }
}
