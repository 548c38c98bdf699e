/** The file behind the engine's journal. Appends only reach the page cache, so they are synchronous. */
import { closeSync, constants, fdatasync, fstatSync, ftruncateSync, openSync, readSync, renameSync } from 'node:fs';
import { dirname } from 'node:path';
import { promisify } from 'node:util';
import { STATE_FILE_MODE, writeAll } from '#core/node/disk.ts';
import type { JournalFile } from './engine/environment.ts';
import { syncFolder } from './public/sync-folder.ts';

const { O_CREAT, O_RDWR, O_TRUNC } = constants;

export class LocalJournalFile implements JournalFile {
  readonly #path: string;
  /** The file descriptor. It is -1 once closed, so that late calls fail instead of reaching another file. */
  #descriptor: number;
  #size: number;

  constructor(path: string) {
    this.#path = path;
    this.#descriptor = openSync(path, O_RDWR | O_CREAT, STATE_FILE_MODE);
    this.#size = fstatSync(this.#descriptor).size;
  }

  size(): number {
    return this.#size;
  }

  /**
   * Reads bytes from the journal. Bytes that the disk cannot read come back as zeros, which the reader detects as
   * damage.
   */
  read(offset: number, length: number): Uint8Array {
    const buffer = Buffer.alloc(Math.max(0, Math.min(length, this.#size - offset)));
    try {
      readSync(this.#descriptor, buffer, 0, buffer.length, offset);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EIO') throw error;
    }
    return buffer;
  }

  append(bytes: Uint8Array): void {
    try {
      writeAll(this.#descriptor, bytes, undefined, this.#size);
      this.#size += bytes.length;
    } catch (error) {
      ftruncateSync(this.#descriptor, this.#size);
      throw error;
    }
  }

  sync(): Promise<void> {
    return promisify(fdatasync)(this.#descriptor);
  }

  beginRewrite(): void {
    fstatSync(this.#descriptor);
    const descriptor = openSync(`${this.#path}.new`, O_RDWR | O_CREAT | O_TRUNC, STATE_FILE_MODE);
    this.close();
    this.#descriptor = descriptor;
    this.#size = 0;
  }

  async endRewrite(): Promise<void> {
    await this.sync();
    fstatSync(this.#descriptor);
    renameSync(`${this.#path}.new`, this.#path);
    await syncFolder(dirname(this.#path));
  }

  close(): void {
    closeSync(this.#descriptor);
    this.#descriptor = -1;
  }
}
