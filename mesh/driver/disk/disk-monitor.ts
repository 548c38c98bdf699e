/** Measures the disk under the state folder, so that the node can stop writing before a write fails (C-26). */
import * as fs from 'node:fs';
import { join } from 'node:path';
import { Fault, isFault } from '#core/errors/fault.ts';
import { attempt, removeFile, replaceFile } from '#core/node/disk.ts';
import { type Fullness, fullnessOf } from '#mesh/consensus/lease/storage-watch.ts';
import { STATE_DISK_LIMITS as LIMITS } from './limits.ts';
import { Reserve, unlessRefused } from './reserve.ts';

export interface DiskReading {
  readonly fullness: Fullness;
  /** Why the log should not be written now. */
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

  /** Also refills the reserve if there is room. The first look writes only a part of it, to keep the start short. */
  look(): DiskReading {
    const { bsize = 0, blocks = 0, bavail = 0 } = unlessRefused(() => fs.statfsSync(this.#folder)) ?? {};
    if (blocks === 0) return { fullness: 'ample', fault: undefined };
    const space = { bytes: bsize * blocks, freeBytes: bsize * bavail };
    const wanted = Math.min(LIMITS.diskReserveBytes, Math.floor(space.bytes / 32));
    if (space.freeBytes > 2 * wanted) this.reserve.fill(this.#hasLooked ? wanted : wanted >> 4);
    this.#hasLooked = true;
    const isExhausted = this.reserve.isSpent && this.reserve.bytes < wanted / 2;
    const fault = isExhausted ? new Fault('RN-MESH-106', `the disk of ${this.#folder} is full`) : this.#readOnlyFault();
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

  /** After an error, ext4 may refuse writes while access(2) still allows them. */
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
