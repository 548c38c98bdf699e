/** The files in a node's store folder: their names, and copying them to another disk. */
import { createReadStream, existsSync } from 'node:fs';
import { mkdir, open, opendir, rename, rm, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { STATE_FILE_MODE, STATE_FOLDER_MODE } from '#core/node/disk.ts';
import { syncFolder } from './public/sync-folder.ts';

export const INDEX = 'index.sqlite';
export const WRITE_AHEAD_LOG = `${INDEX}-wal`;
export const JOURNAL = 'journal';
export const BALLAST = 'ballast';
export const CHUNKS = 'chunks';
const INDEX_FILES = [INDEX, WRITE_AHEAD_LOG, `${INDEX}-shm`];
const COPY_BYTES = 2 * 1024 * 1024;

/** Returns a file's size, or undefined if it does not exist. */
export function sizeOfFile(path: string): Promise<number | undefined> {
  return stat(path).then(
    ({ size }) => size,
    (error: NodeJS.ErrnoException) => (error.code === 'ENOENT' ? undefined : Promise.reject(error)),
  );
}

export async function sizeOfStore(folder: string): Promise<number> {
  let bytes = 0;
  for await (const chunk of chunksIn(folder)) bytes += (await sizeOfFile(join(folder, CHUNKS, chunk))) ?? 0;
  for (const name of [INDEX, JOURNAL]) bytes += (await sizeOfFile(join(folder, name))) ?? 0;
  return bytes;
}

/** Copies a store to another folder. A copy that was interrupted resumes, because a chunk file appears only when it is whole. */
export class StoreCopy {
  /** The bytes of chunks copied so far, including those that were already on the new disk. */
  bytes = 0;
  /** The chunks with bad blocks, which are left behind. */
  readonly unreadable: Set<string> = new Set();
  readonly #from: string;
  readonly #to: string;
  readonly #copied: string[] = [];

  constructor(from: string, to: string) {
    this.#from = from;
    this.#to = to;
  }

  /** Copies the chunk files that the new folder lacks. The store may be running meanwhile. */
  async copyChunks(signal?: AbortSignal): Promise<void> {
    await mkdir(join(this.#to, CHUNKS), { recursive: true, mode: STATE_FOLDER_MODE });
    let bytes = 0;
    for await (const chunk of chunksIn(this.#from)) {
      signal?.throwIfAborted();
      const source = join(this.#from, CHUNKS, chunk);
      const target = join(this.#to, CHUNKS, chunk);
      const size = await sizeOfFile(source);
      if (size !== undefined && !this.unreadable.has(chunk) && size !== (await sizeOfFile(target))) {
        // The chunk may be freed meanwhile. Any other failure ends the move, so that the old disk keeps what could not be copied.
        await this.#write([source], target).catch((error: NodeJS.ErrnoException) => {
          if (error.code === 'EIO' && error.syscall === 'read') this.unreadable.add(chunk);
          else if (existsSync(source)) throw error;
        });
        this.#copied.push(chunk);
      }
      bytes += size ?? 0;
      this.bytes = Math.max(this.bytes, bytes);
    }
  }

  /** Copies the remaining chunks, the journal and the index. The store must be stopped. */
  async finish(): Promise<void> {
    const from = this.#from;
    const to = this.#to;
    await this.copyChunks();
    for (const chunk of this.#copied)
      if (!existsSync(join(from, CHUNKS, chunk))) await rm(join(to, CHUNKS, chunk), { force: true });
    // The store may have been on this disk before. Its journal is appended, so the next start merges the records that only it has.
    await this.#write([join(from, JOURNAL), join(to, JOURNAL)].filter(existsSync), join(to, JOURNAL));
    const aside = `.replaced-${String(Math.floor((await stat(join(to, JOURNAL))).mtimeMs))}`;
    for (const name of INDEX_FILES)
      if (existsSync(join(to, name))) await rename(join(to, name), join(to, name + aside));
    for (const name of [INDEX, WRITE_AHEAD_LOG])
      if (existsSync(join(from, name))) await this.#write([join(from, name)], join(to, name));
    for (const path of [join(to, CHUNKS), to, dirname(to), dirname(dirname(to))]) await syncFolder(path);
  }

  async #write(sources: readonly string[], target: string): Promise<void> {
    const partial = join(this.#to, 'copy.part');
    const file = await open(partial, 'w', STATE_FILE_MODE);
    try {
      for (const source of sources)
        for await (const piece of createReadStream(source, { highWaterMark: COPY_BYTES }))
          await file.appendFile(piece as Buffer);
      await file.datasync();
    } finally {
      await file.close();
    }
    await rename(partial, target);
  }
}

/** Deletes the index, the journal and the chunks from a store's folder. Keys and files that were set aside stay. */
export async function removeStoreFiles(folder: string): Promise<void> {
  for (const name of [...INDEX_FILES, JOURNAL, BALLAST, CHUNKS])
    await rm(join(folder, name), { recursive: true, force: true });
}

export async function* chunksIn(folder: string): AsyncGenerator<string> {
  if (existsSync(join(folder, CHUNKS))) for await (const { name } of await opendir(join(folder, CHUNKS))) yield name;
}
