/** Where this node keeps volumes: a folder on the data disk, and in it a btrfs file system for those that are replicated. */
import { existsSync, mkdirSync, statfsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import type { Platform } from '#agent/platform/feature.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { runAsRoot } from '#agent/platform/workloads/root-script.ts';
import { VOLUME_LIMITS as LIMITS } from './limits.ts';
import { Queue } from './queue.ts';
import { missingSupport } from './support.ts';

/** Its parent is closed to other users, because a volume may hold set-user-ID files of any owner. */
export const POOL = '/run/robonet-volumes/pool';
const IMAGE = 'pool.img';
const GROWTH_BYTES_MIN = 512 * 1_024 * 1_024;

/** An existing image is never formatted. Prints the free bytes. */
const OPEN = `folder=$1; size=$2; growth=$3; image=$folder/${IMAGE}
if ! mountpoint -q ${POOL}; then
  mkdir -p ${POOL}; chmod 700 ${POOL}/..
  if [ ! -e "$image" ] && [ "$(stat -f -c %T "$folder")" = btrfs ]; then
    [ -e "$folder/pool" ] || btrfs subvolume create "$folder/pool" >/dev/null
    mount -o bind,noatime,nodev "$folder/pool" ${POOL}
  else
    if [ ! -e "$image" ]; then
      rm -f "$image.new"; truncate -s "$size" "$image.new"; mkfs.btrfs -q -m single "$image.new" >/dev/null
      sync "$image.new"; mv "$image.new" "$image"; sync "$folder"
    fi
    mount -t btrfs -o loop,noatime,nodev,discard=async "$image" ${POOL}
  fi
fi
if [ -e "$image" ] && [ "$size" -ge $(($(stat -c %s "$image") + growth)) ]; then
  truncate -s "$size" "$image"; sync "$image"; losetup -c "$(findmnt -no SOURCE ${POOL})"; btrfs filesystem resize max ${POOL} >/dev/null
fi
echo $(($(stat -f -c '%a * %S' ${POOL})))`;

export class Pool {
  readonly #platform: Platform;
  readonly #location: StateFile;
  readonly #queue = new Queue();
  #folder: string | undefined;
  #poolFreeBytes: number | undefined;
  space: { readonly freeBytes: number; readonly totalBytes: number } | undefined;

  constructor(platform: Platform) {
    this.#platform = platform;
    this.#location = platform.state.file({ name: 'location.json', isCache: true });
  }

  /** Whether this node has ever kept a volume. */
  get isUsed(): boolean {
    return this.#location.isInUse;
  }

  /** Whether it has a btrfs file system for volumes, mounted or not. */
  get exists(): boolean {
    return this.isUsed && [IMAGE, 'pool'].some((name) => existsSync(join(this.folder(), name)));
  }

  /** Volumes stay where they were first put, also when the node gets another data disk. */
  folder(): string {
    const known = (this.#folder ??= this.#location.readJson((json) => z.string().parse(json)).value);
    if (known !== undefined && existsSync(known)) return known;
    const chosen = this.#platform.dataDisk.folder('volumes');
    if (chosen === undefined) throw new Error('the data disk is missing');
    const folder = join(chosen, 'data');
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    // The earlier folder may be on a disk that comes back.
    if (known === undefined) this.#location.writeJson((this.#folder = folder));
    return folder;
  }

  async open(): Promise<void> {
    if (this.#poolFreeBytes === undefined) await this.#queue.run(() => this.#mountAndGrow());
  }

  /** Measures the free space, and gives the image whatever its disk has gained. */
  async maintain(): Promise<void> {
    if (!this.isUsed) return;
    if (this.#poolFreeBytes !== undefined) await this.#queue.run(() => this.#mountAndGrow());
    const { bavail, blocks, bsize } = statfsSync(this.folder());
    this.space = { freeBytes: Math.min(bavail * bsize, this.#poolFreeBytes ?? Infinity), totalBytes: blocks * bsize };
  }

  /** The image is sparse, and no larger than its disk can back, so a service that fills it gets ENOSPC and not an I/O error. */
  async #mountAndGrow(): Promise<void> {
    const missing = missingSupport();
    if (missing !== null) throw new Error(missing);
    const folder = this.folder();
    const { bavail, bsize } = statfsSync(folder);
    const allocated = 512 * (statSync(join(folder, IMAGE), { throwIfNoEntry: false })?.blocks ?? 0);
    const size = Math.max(0, allocated + bavail * bsize - LIMITS.reserveBytes);
    this.#poolFreeBytes = Number(await runAsRoot({ script: OPEN, words: [folder, String(size), String(GROWTH_BYTES_MIN)] }));
  }
}
