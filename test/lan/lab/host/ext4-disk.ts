/**
 * A small ext4 of a host's own, in an image behind a loop device: it can be filled to the last block and freed, and turned
 * read-only by its own kernel, as a dying card is. It stays through power cuts, as a card does.
 */
import {
  closeSync,
  copyFileSync,
  fsyncSync,
  mkdirSync,
  openSync,
  renameSync,
  rmSync,
  truncateSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { basename, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { runChecked, runCommand } from '../command.ts';

/** Where it is mounted, and how large it is. */
export interface Ext4Place {
  readonly path: string;
  readonly bytes: number;
}

const BLOCK_BYTES = 1_024;
const BALLAST = 'ballast';

export class Ext4Disk {
  readonly #mountPoint: string;
  readonly #image: string;

  private constructor(mountPoint: string, image: string) {
    this.#mountPoint = mountPoint;
    this.#image = image;
  }

  /** Makes it and mounts it into the tree of a host that is off. */
  static async make(tree: string, image: string, place: Ext4Place): Promise<Ext4Disk> {
    writeFileSync(image, '');
    truncateSync(image, place.bytes);
    // Nothing is kept back for root: the agent is root.
    await runChecked(['mkfs.ext4', '-q', '-F', '-m', '0', '-b', String(BLOCK_BYTES), image]);
    const disk = new Ext4Disk(join(tree, place.path), image);
    mkdirSync(disk.#mountPoint, { recursive: true });
    await disk.#mount();
    return disk;
  }

  /** Takes every block that is left; how many bytes that were. */
  fillUp(): number {
    const file = openSync(join(this.#mountPoint, BALLAST), 'a');
    let bytes = 0;
    let confirmed = -1;
    try {
      // What was set aside for blocks on their way is free again when they are on the disk.
      while (bytes > confirmed) {
        fsyncSync(file);
        confirmed = bytes;
        for (const piece of [Buffer.alloc(1_024 * BLOCK_BYTES, 0xff), Buffer.alloc(BLOCK_BYTES, 0xff)])
          try {
            for (;;) bytes += writeSync(file, piece);
          } catch (error) {
            if (!(error instanceof Error && 'code' in error && error.code === 'ENOSPC')) throw error;
          }
      }
      return bytes;
    } finally {
      closeSync(file);
    }
  }

  /** Gives them back. */
  makeRoom(): void {
    rmSync(join(this.#mountPoint, BALLAST), { force: true });
  }

  /** Whatever is written or confirmed waits, as on a card that collects its garbage. */
  async standStill(): Promise<void> {
    await runChecked(['fsfreeze', '--freeze', this.#mountPoint]);
  }

  /** It works again. */
  async goOn(): Promise<void> {
    await runChecked(['fsfreeze', '--unfreeze', this.#mountPoint]);
  }

  /** For a while it takes writes only once in `everyMs`, as a worn card does. */
  async crawl(everyMs: number, forMs: number): Promise<void> {
    for (const until = performance.now() + forMs; performance.now() < until;) {
      await this.standStill();
      await delay(everyMs);
      await this.goOn();
    }
  }

  /** The kernel finds an error in the file system and goes on read-only (`errors=remount-ro`). */
  async failReadOnly(): Promise<void> {
    writeFileSync(join('/sys/fs/ext4', basename(await this.#device()), 'trigger_fs_error'), '1\n');
  }

  /**
   * What a boot does after that: checks and mounts it again. The host is off. Every mount namespace that was made meanwhile, by whichever test, may
   * keep the file system alive, and a mount of the same file would be that read-only one again: so its bytes go into a new file.
   */
  async repair(): Promise<void> {
    await runChecked(['umount', this.#mountPoint]);
    copyFileSync(this.#image, `${this.#image}.new`);
    renameSync(`${this.#image}.new`, this.#image);
    const { code, stdout, stderr } = await runCommand(['e2fsck', '-f', '-y', this.#image]);
    // 1: errors were found and corrected.
    if (code !== 0 && code !== 1) throw new Error(`e2fsck ended with ${String(code)}: ${stdout}${stderr}`);
    await this.#mount();
  }

  async #mount(): Promise<void> {
    await runChecked(['mount', '-o', 'loop,errors=remount-ro', this.#image, this.#mountPoint]);
  }

  async #device(): Promise<string> {
    return (await runChecked(['findmnt', '-no', 'SOURCE', this.#mountPoint])).stdout.trim();
  }
}
