/** Measures the disk under the state folder, so that the node can stop writing before a write fails (C-26). */
import * as fs from 'node:fs';
import { join } from 'node:path';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { attempt, removeFile, replaceFile } from '#core/node/disk.ts';
import { type Fullness, fullnessOf } from '#mesh/consensus/lease/storage-watch.ts';
import { STATE_DISK_LIMITS as LIMITS } from './limits.ts';
import { Reserve, unlessRefused } from './reserve.ts';

export interface DiskReading {
  readonly fullness: Fullness;
  /** The reason why the log should not be written now; undefined if it can be. */
  readonly fault: Fault | undefined;
}

export class DiskMonitor {
  readonly reserve: Reserve;
  readonly #folder: string;
  #hasLooked = false;

  constructor(folder: string) {
    this.#folder = folder;
    this.reserve = new Reserve(folder);
  }

  /**
   * Measures the disk, and refills the reserve file if there is space. The first call writes only a part of the
   * reserve, to keep startup short.
   */
  look(): DiskReading {
    const { bsize = 0, blocks = 0, bavail = 0 } = unlessRefused(() => fs.statfsSync(this.#folder)) ?? {};
    if (blocks === 0) return { fullness: 'ample', fault: undefined };
    const space = { bytes: bsize * blocks, freeBytes: bsize * bavail };
    const wanted = Math.min(LIMITS.diskReserveBytes, Math.floor(space.bytes / 32));
    if (space.freeBytes > 2 * wanted) this.reserve.fill(this.#hasLooked ? wanted : wanted >> 4);
    this.#hasLooked = true;
    const isExhausted = this.reserve.isSpent && this.reserve.bytes < wanted / 2;
    const fault = isExhausted
      ? new Fault(ERROR_CODE.diskFull, `the disk of ${this.#folder} is full`)
      : this.#readOnlyFault();
    return { fullness: fullnessOf(space), fault };
  }

  /** Whether the disk confirms a write. */
  isWritable(): boolean {
    const path = join(this.#folder, 'probe');
    const outcome = unlessRefused(() => {
      replaceFile(path, new Uint8Array(1));
      removeFile(path);
      return true;
    });
    return outcome === true;
  }

  /**
   * Returns a fault if the log file cannot be opened for writing. It really opens the file, because after an error ext4
   * may refuse writes that access(2) still allows.
   */
  #readOnlyFault(): Fault | undefined {
    const path = join(this.#folder, 'ledger.journal');
    try {
      attempt('write', path, () => fs.closeSync(fs.openSync(path, 'r+')));
      return undefined;
    } catch (error) {
      return isFault(error) && /EROFS|EIO/.test(error.message) ? error : undefined;
    }
  }
}
