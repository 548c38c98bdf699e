/** A backup in a folder of this computer. */
import { lstat, mkdir, open, readdir, rename, rm } from 'node:fs/promises';
import { dirname, join, posix } from 'node:path';
import { errors } from '#agent/features/storage/objects/public/errors.ts';
import { syncFolder } from '#agent/features/storage/objects/public/sync-folder.ts';
import { Fault } from '#core/errors/fault.ts';
import { backupGone } from './errors.ts';
import type { Content, Storage } from './storage.ts';

const MARKER = 'backup.json';
const READ_BYTES = 256 * 1024;
/** Matches the folders that are created only when they get their first file. */
const ON_DEMAND = /(?:^|\/)(?:restic|overflow)(?:\/|$)/;

export function ifExists<Value>(reading: Promise<Value>): Promise<Value | undefined> {
  return reading.catch((error: NodeJS.ErrnoException) => (error.code === 'ENOENT' ? undefined : Promise.reject(error)));
}

export class LocalStorage implements Storage {
  readonly name: string;
  readonly isRemote: boolean = false;
  readonly hasAtomicUploads: boolean = false;
  readonly #prepared = new Map<string, Promise<void>>();
  #hasSeenMarker = false;

  constructor(path: string) {
    this.name = path;
  }

  async prepare(folder: string): Promise<void> {
    const path = join(this.name, folder);
    // After its disk was unmounted, the backup's own folder must not be made again.
    if (ON_DEMAND.test(folder)) await lstat(join(this.name, MARKER));
    await mkdir(path, { recursive: true });
    if (!(await lstat(path)).isDirectory())
      throw new Fault(errors.fileStoreBackupUnusable, `${path} is a link, not a folder`);
    for (const name of await this.list(folder))
      if (/^(?:[0-9a-f]{32,64}(?:\.\d+)?|\d+(?:\.[ab])?)\.part$/.test(name)) await rm(join(path, name));
    await syncFolder(dirname(path));
  }

  async list(folder: string): Promise<string[]> {
    return (await this.#ifPresent(readdir(join(this.name, folder)))) ?? [];
  }

  async sizes(folder: string): Promise<Map<string, number>> {
    const sizes = new Map<string, number>();
    const names = await this.list(folder);
    const all = await Promise.all(names.map((name) => this.#ifPresent(lstat(join(this.name, folder, name)))));
    for (const [index, name] of names.entries()) {
      const found = all[index];
      if (found?.isFile() === true) sizes.set(name, found.size);
      if (found?.isDirectory() === true) for (const file of await this.sizes(`${folder}/${name}`)) sizes.set(...file);
    }
    return sizes;
  }

  async read(path: string, offset: number, length: number): Promise<Buffer> {
    const file = await this.#ifPresent(open(join(this.name, path)));
    const bytes = Buffer.allocUnsafe(length);
    let filled = 0;
    try {
      while (file !== undefined && filled < length) {
        const { bytesRead } = await file.read(bytes, filled, length - filled, offset + filled);
        if (bytesRead === 0) break;
        filled += bytesRead;
      }
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EIO') throw error;
    } finally {
      await file?.close();
    }
    return bytes.subarray(0, filled);
  }

  async size(path: string): Promise<number | undefined> {
    return (await this.#ifPresent(lstat(join(this.name, path))))?.size;
  }

  async get(path: string): Promise<AsyncIterable<Uint8Array> | undefined> {
    const file = await this.#ifPresent(open(join(this.name, path)));
    if (path === MARKER && file !== undefined) this.#hasSeenMarker = true;
    return file?.createReadStream({ highWaterMark: READ_BYTES });
  }

  /**
   * Writes a file atomically. Follows no link at its temporary or final name, and deletes the temporary file if the
   * write fails.
   */
  async put(path: string, _size: number, content: Content): Promise<void> {
    await this.#prepareParent(path);
    const final = join(this.name, path);
    const partial = `${final}.part`;
    await rm(partial, { force: true });
    const file = await open(partial, 'wx');
    try {
      for await (const piece of content) await file.appendFile(piece);
      await file.sync();
    } catch (error) {
      await file.close().then(() => rm(partial, { force: true }));
      throw error;
    }
    await file.close();
    await rename(partial, final);
    await syncFolder(dirname(final));
  }

  async rename(from: string, to: string): Promise<void> {
    await this.#prepareParent(to);
    await ifExists(rename(join(this.name, from), join(this.name, to)));
  }

  canDelete(): Promise<boolean> {
    return Promise.resolve(true);
  }

  delete(path: string): Promise<void> {
    return rm(join(this.name, path), { force: true });
  }

  async sync(folder: string): Promise<void> {
    await ifExists(syncFolder(join(this.name, folder)));
  }

  close(): Promise<void> {
    return Promise.resolve();
  }

  /**
   * Returns the result, or undefined if the file is missing. Throws if `backup.json` has vanished too, so that an
   * unmounted disk is not mistaken for a damaged backup.
   */
  async #ifPresent<Value>(reading: Promise<Value>): Promise<Value | undefined> {
    const value = await ifExists(reading);
    if (value !== undefined || !this.#hasSeenMarker) return value;
    if ((await ifExists(lstat(join(this.name, MARKER)))) === undefined) throw backupGone(this.name);
    return undefined;
  }

  async #prepareParent(path: string): Promise<void> {
    const folder = posix.dirname(path);
    if (!ON_DEMAND.test(folder)) return;
    const prepared = this.#prepared.get(folder) ?? this.#prepareParent(folder).then(() => this.prepare(folder));
    this.#prepared.set(folder, prepared);
    await prepared;
  }
}
