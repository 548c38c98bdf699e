/**
 * Files that members have brought, waiting for the approval of the mesh: by their checksum, piece by piece, so that what was interrupted goes on. Nobody but the agent reads them, and
 * nobody touches what another member has brought.
 */
import { appendFileSync, existsSync, mkdirSync, readdirSync, rmSync, statfsSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Fault } from '#core/errors/fault.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { FILE_LIMITS as LIMITS } from './limits.ts';

/** A piece that somebody brings; an empty one asks how much is there. */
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

  /** Where a file lies that has come as a whole, or is coming. */
  pathOf(digest: string, from: string): string {
    return join(this.#folder, `${digest}-${from}`);
  }

  /** Take a piece where it fits; how much is there now. */
  take({ digest, size, offset, data }: Piece, from: string): number {
    this.#tidyUp();
    const path = this.pathOf(digest, from);
    const length = existsSync(path) ? statSync(path).size : 0;
    if (size === 0) {
      this.#makeRoom(0, 0);
      writeFileSync(path, '', { mode: 0o600 });
      return 0;
    }
    // One that is longer than it should be is none of ours any more.
    if (length > size) rmSync(path);
    if (length > size || offset !== length || data.length === 0) return length > size ? 0 : length;
    if (offset + data.length > size) throw new Fault('RN-FILE-002', `received more than the announced ${formatBytes(size)}`);
    this.#makeRoom(size, length);
    appendFileSync(path, data, { mode: 0o600 });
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

  /** Looked at with every piece: others that were begun meanwhile grow, too. */
  #makeRoom(size: number, length: number): void {
    mkdirSync(this.#folder, { recursive: true, mode: 0o700 });
    const files = this.#all();
    if (length === 0 && files.length >= LIMITS.waitingFilesMax)
      throw new Fault('RN-FILE-002', `${String(files.length)} other uploads are awaiting approval on that node`);
    const waiting = files.reduce((sum, { bytes }) => sum + bytes, 0) - length;
    if (size > LIMITS.fileBytesMax || waiting + size > LIMITS.waitingBytesMax)
      throw new Fault('RN-FILE-002', `${formatBytes(size)} exceeds the upload limit, with ${formatBytes(waiting)} already awaiting approval on that node`);
    const { bavail, blocks, bsize } = statfsSync(this.#folder);
    if ((bavail - blocks * LIMITS.freeShareMin) * bsize < size - length) throw new Fault('RN-FILE-002', `not enough disk space for ${formatBytes(size)}`);
  }

  #tidyUp(): void {
    for (const { path, ageMs } of this.#all()) if (ageMs > LIMITS.waitingMsMax) rmSync(path, { force: true });
  }

  #all(): readonly { readonly path: string; readonly bytes: number; readonly ageMs: number }[] {
    if (!existsSync(this.#folder)) return [];
    return readdirSync(this.#folder).map((name) => {
      const path = join(this.#folder, name);
      const { size, mtimeMs } = statSync(path);
      return { path, bytes: size, ageMs: Date.now() - mtimeMs };
    });
  }
}
