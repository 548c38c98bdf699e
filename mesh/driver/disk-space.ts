/**
 * How much room the disk under the state folder has, looked at now and then: a voter whose disk is full could not keep its
 * votes, so it is told before the first write fails (C-26). A small file is kept in reserve; it goes when the disk is full,
 * so that what has to be written at the end, and after a restart, still can be.
 */
import * as fs from 'node:fs';
import { join } from 'node:path';
import { isFault } from '#core/errors/fault.ts';
import { removeFile, STATE_FILE_MODE } from '#core/node/disk.ts';
import { type Fullness, fullnessOf } from '#mesh/consensus/lease/storage-watch.ts';
import { DRIVER_LIMITS as LIMITS } from './limits.ts';

/** Bytes of a file system: all of it, and what is free. */
export interface DiskSpace {
  readonly bytes: number;
  readonly freeBytes: number;
}

export class DiskSpaceMonitor {
  readonly #folder: string;
  readonly #measure: (folder: string) => DiskSpace | undefined;
  readonly #told: (fullness: Fullness) => void;
  #fullness: Fullness = 'ample';
  #timer: NodeJS.Timeout | null = null;

  constructor(folder: string, told: (fullness: Fullness) => void, measure = measureSpace) {
    this.#folder = folder;
    this.#told = told;
    this.#measure = measure;
  }

  /** Look at once, and from then on. */
  start(): void {
    this.look();
    this.#timer = setInterval(() => this.look(), LIMITS.diskLookMs).unref();
  }

  stop(): void {
    if (this.#timer !== null) clearInterval(this.#timer);
    this.#timer = null;
  }

  look(): void {
    const space = this.#measure(this.#folder);
    if (space === undefined) return;
    const fullness = fullnessOf(space);
    if (fullness === 'full') this.release();
    else if (fullness === 'ample') this.#reserve(space);
    if (fullness === this.#fullness) return;
    this.#fullness = fullness;
    this.#told(fullness);
  }

  /** Give the reserve back to the disk; a disk that does not even let a file go has nothing to lose. */
  release(): void {
    unlessRefused(() => removeFile(this.#path));
  }

  /** Zeros, written out: a file with holes reserves nothing. One that cannot be had is done without. */
  #reserve({ bytes }: DiskSpace): void {
    const wanted = Math.min(LIMITS.diskReserveBytes, Math.floor(bytes / 128));
    unlessRefused(() => {
      const found = fs.lstatSync(this.#path, { throwIfNoEntry: false });
      if (found?.isFile() === true && found.size === wanted) return;
      if (found !== undefined) removeFile(this.#path);
      fs.writeFileSync(this.#path, new Uint8Array(wanted), { mode: STATE_FILE_MODE, flag: 'wx' });
    });
  }

  get #path(): string {
    return join(this.#folder, 'reserve');
  }
}

/** What the kernel says; nothing where it does not. */
function measureSpace(folder: string): DiskSpace | undefined {
  try {
    const { bsize, blocks, bavail } = fs.statfsSync(folder);
    return blocks === 0 ? undefined : { bytes: bsize * blocks, freeBytes: bsize * bavail };
  } catch (error) {
    if (error instanceof Error && 'code' in error) return undefined;
    throw error;
  }
}

function unlessRefused(action: () => void): void {
  try {
    action();
  } catch (error) {
    if (!isFault(error) && !(error instanceof Error && 'code' in error)) throw error;
  }
}
