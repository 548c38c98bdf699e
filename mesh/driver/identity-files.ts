/**
 * The identity file and its copy, which replaces it if it is damaged or missing. The copy is erased before the identity changes, so it never
 * holds a key that has been rotated or has left the device.
 */
import { constants } from 'node:fs';
import { join } from 'node:path';
import { bytesEqual } from '#core/bytes/bytes.ts';
import { attempt, type DiskCalls, readWholeFile, replaceFile, writeAll } from '#core/node/disk.ts';

/** The largest identity file: its header, hardware facts, and an encrypted key log of 64 events. */
const BYTES_MAX = 49_152;

export class IdentityFiles {
  readonly path: string;
  readonly #copyPath: string;
  readonly #calls: DiskCalls;

  constructor(folder: string, calls: DiskCalls) {
    this.path = join(folder, 'identity');
    this.#copyPath = `${this.path}.copy`;
    this.#calls = calls;
  }

  read(): Uint8Array | undefined {
    return readWholeFile(this.path, BYTES_MAX, this.#calls);
  }

  readCopy(): Uint8Array | undefined {
    return readWholeFile(this.#copyPath, BYTES_MAX, this.#calls);
  }

  /**
   * Replaces the identity file atomically. Call `eraseCopy` first, unless `sealed` is the content of the backup copy.
   */
  replace(sealed: Uint8Array): void {
    replaceFile(this.path, sealed, undefined, this.#calls);
  }

  eraseCopy(): void {
    const bytes = this.readCopy()?.length;
    if (bytes === undefined) return;
    attempt('write', this.#copyPath, () => {
      const descriptor = this.#calls.openSync(this.#copyPath, constants.O_WRONLY | constants.O_NOFOLLOW);
      try {
        wipe(descriptor, bytes, this.#calls);
      } finally {
        this.#calls.closeSync(descriptor);
      }
    });
  }

  updateCopy(sealed: Uint8Array): void {
    if (!bytesEqual(this.readCopy() ?? new Uint8Array(), sealed))
      replaceFile(this.#copyPath, sealed, undefined, this.#calls);
  }
}

/**
 * Overwrites the first `bytes` of a file with zeros, and syncs it. This is best effort, because an SD card may keep the
 * old cells (docs/reference/security.md).
 */
export function wipe(descriptor: number, bytes: number, calls: DiskCalls): void {
  writeAll(descriptor, new Uint8Array(bytes), calls, 0);
  calls.fsyncSync(descriptor);
}
