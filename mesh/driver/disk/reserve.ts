/** A file of zeros that is shortened whenever a write of the mesh's own state finds the disk full. */
import * as fs from 'node:fs';
import { join } from 'node:path';
import { isFault } from '#core/errors/fault.ts';
import { type DiskCalls, removeFile, STATE_FILE_MODE } from '#core/node/disk.ts';

const BLOCK_BYTES = 4_096;

export class Reserve {
  readonly #path: string;
  /** Whether some of the reserve has been used since it was last filled. */
  isSpent = false;

  constructor(folder: string) {
    this.#path = join(folder, 'reserve');
  }

  get bytes(): number {
    const found = unlessRefused(() => fs.lstatSync(this.#path));
    return found?.isFile() === true ? found.size : 0;
  }

  /** Grows the reserve file to `bytes`. The zeros are really written, because a sparse file reserves no space. */
  fill(bytes: number): void {
    unlessRefused(() => {
      const had = this.bytes;
      if (had === 0) removeFile(this.#path);
      if (had < bytes) fs.appendFileSync(this.#path, new Uint8Array(bytes - had), { mode: STATE_FILE_MODE });
      this.isSpent = false;
    });
  }

  /**
   * Wraps the disk calls so that a call which finds the disk full frees part of the reserve and is retried. A failed
   * fsync is never retried.
   */
  backing(calls: DiskCalls): DiskCalls {
    return {
      ...calls,
      openSync: (path, flags, mode) => this.#retry(0, () => calls.openSync(path, flags, mode)),
      writeSync: (descriptor, buffer, offset, length, position) =>
        this.#retry(length, () => calls.writeSync(descriptor, buffer, offset, length, position)),
      renameSync: (path, newPath) => this.#retry(0, () => calls.renameSync(path, newPath)),
      linkSync: (path, newPath) => this.#retry(0, () => calls.linkSync(path, newPath)),
    };
  }

  /**
   * Runs `call`, shrinking the reserve and retrying while the disk is full. It may take several tries, because another
   * program may take the freed blocks first.
   */
  #retry<Result>(bytes: number, call: () => Result): Result {
    for (let wanted = bytes + 2 * BLOCK_BYTES; ; wanted *= 2) {
      try {
        return call();
      } catch (error) {
        if (!['ENOSPC', 'EDQUOT'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
        this.isSpent = true;
        const left = this.bytes - wanted;
        if (left < 0) throw error;
        fs.truncateSync(this.#path, left);
      }
    }
  }
}

export function unlessRefused<Result>(action: () => Result): Result | undefined {
  try {
    return action();
  } catch (error) {
    if (!isFault(error) && !(error instanceof Error && 'code' in error)) throw error;
    return undefined;
  }
}
