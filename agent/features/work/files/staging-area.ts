/**
 * Holds uploads that await approval. They are stored by checksum and appended in chunks, so an interrupted upload resumes. Only the agent reads them, and no
 * member can touch another's upload.
 */
import {
  closeSync,
  existsSync,
  fsyncSync,
  mkdirSync,
  readdirSync,
  rmSync,
  statfsSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { openForAppend, writeAll } from '#core/node/disk.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { FILE_LIMITS as LIMITS } from './public/limits.ts';

/** One chunk of an upload. An empty chunk only queries how many bytes the node has so far. */
export interface Piece {
  /** SHA-256 of the whole file in hexadecimal. */
  readonly digest: string;
  readonly size: number;
  readonly offset: number;
  readonly data: Uint8Array;
}

export class StagingArea {
  readonly #folder: string;

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** The path of a complete or partial upload. */
  pathOf(digest: string, from: string): string {
    return join(this.#folder, `${digest}-${from}`);
  }

  /** Appends the chunk if its offset matches, and returns the current length. */
  take({ digest, size, offset, data }: Piece, from: string): number {
    this.#cleanUp();
    const path = this.pathOf(digest, from);
    const length = existsSync(path) ? statSync(path).size : 0;
    if (size === 0) {
      this.#makeRoom(0, 0);
      writeFileSync(path, '', { mode: 0o600 });
      return 0;
    }
    // A file longer than the declared size is invalid.
    if (length > size) rmSync(path);
    if (length > size || offset !== length || data.length === 0) return length > size ? 0 : length;
    if (offset + data.length > size)
      throw new Fault(ERROR_CODE.noSpaceForFile, `received more than the announced ${formatBytes(size)}`);
    this.#makeRoom(size, length);
    const descriptor = openForAppend(path);
    try {
      writeAll(descriptor, data, undefined, length);
      // An operation may need a complete upload after a power cut.
      if (length + data.length === size) fsyncSync(descriptor);
    } finally {
      closeSync(descriptor);
    }
    return length + data.length;
  }

  /** Appends `chunks` at `offset` and returns the file's length. Stops early if another upload of the same file got ahead. */
  async append(file: Omit<Piece, 'data'>, chunks: AsyncIterable<Uint8Array>, from: string): Promise<number> {
    let { offset } = file;
    for await (const data of chunks) {
      const length = this.take({ ...file, offset, data }, from);
      if (length !== offset + data.length) return length;
      offset = length;
    }
    return offset;
  }

  remove(digest: string, from: string): void {
    rmSync(this.pathOf(digest, from), { force: true });
  }

  /**
   * Throws unless the upload fits the limits and the free disk space. Runs for every chunk, because other uploads grow
   * meanwhile.
   */
  #makeRoom(size: number, length: number): void {
    mkdirSync(this.#folder, { recursive: true, mode: 0o700 });
    const files = this.#all();
    if (length === 0 && files.length >= LIMITS.waitingFilesMax)
      throw new Fault(
        ERROR_CODE.noSpaceForFile,
        `${String(files.length)} other uploads are awaiting approval on that node`,
      );
    const waiting = files.reduce((sum, { bytes }) => sum + bytes, 0) - length;
    if (size > LIMITS.fileBytesMax || waiting + size > LIMITS.waitingBytesMax)
      throw new Fault(
        ERROR_CODE.noSpaceForFile,
        `${formatBytes(size)} exceeds the upload limit, with ${formatBytes(waiting)} already awaiting approval on that node`,
      );
    const { bavail, blocks, bsize } = statfsSync(this.#folder);
    if ((bavail - blocks * LIMITS.freeShareMin) * bsize < size - length)
      throw new Fault(ERROR_CODE.noSpaceForFile, `not enough disk space for ${formatBytes(size)}`);
  }

  #cleanUp(): void {
    for (const { path, ageMs } of this.#all()) if (ageMs > LIMITS.waitingMsMax) rmSync(path, { force: true });
  }

  #all(): readonly { readonly path: string; readonly bytes: number; readonly ageMs: number }[] {
    if (!existsSync(this.#folder)) return [];
    return readdirSync(this.#folder).map((name) => {
      const path = join(this.#folder, name);
      const { size, mtimeMs } = statSync(path);
      return { path, bytes: size, ageMs: systemClock.wall() - mtimeMs };
    });
  }
}
