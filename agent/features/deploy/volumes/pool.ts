/** Where this node keeps volumes: a folder on the data disk, and in it a btrfs file system for those that are replicated. */
import { existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { stat, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { Semaphore } from '#agent/platform/control/concurrency.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { runAsRoot } from '#agent/platform/workloads/root-script.ts';
import { isDiskFull } from '#core/node/full-disk.ts';
import { unavailable } from './public/errors.ts';
import { VOLUME_LIMITS as LIMITS } from './limits.ts';
import { missingSupport } from './public/support.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { CONVERT, FORMAT, SECTOR_BYTES } from './pool-format.ts';

/** Its parent is closed to other users, because a volume may hold set-user-ID files of any owner. */
export const POOL = '/run/robonet-volumes/pool';
const IMAGE = 'pool.img';
/** ext4 allows no file of 16 TiB. */
const IMAGE_BYTES_MAX = 15 * 2 ** 40;
const MOUNT_LINE = new RegExp(`^(?:\\S+ ){4}${POOL} .* - btrfs \\S+ (ro|rw)`, 'm');

/** An existing image is never formatted, and a mount that outlived its image is never used. Prints the file system's folder in sysfs. */
const OPEN = `folder=$1; size=$2; growth=$3; image=$folder/${IMAGE}
if ! mountpoint -q ${POOL}; then
  mkdir -p ${POOL}; chmod 700 ${POOL}/..
  if [ ! -e "$image" ] && [ "$(stat -f -c %T "$folder")" = btrfs ]; then
    [ -e "$folder/pool" ] || btrfs subvolume create "$folder/pool" >/dev/null
    mount -o bind,noatime,nodev "$folder/pool" ${POOL}
  else
    if [ ! -e "$image" ]; then
      rm -f "$image.new"; truncate -s 1M "$image.new"
      [ "$(stat -c %b "$image.new")" -lt 1024 ] || { rm "$image.new"; echo "the disk of $folder has no sparse files; format it as ext4" >&2; exit 1; }
      truncate -s "$size" "$image.new"; ${FORMAT}
      sync "$image.new"; mv "$image.new" "$image"; sync "$folder"
    fi
    mount -t btrfs -o loop,noatime,nodev,discard=async "$image" ${POOL}
    # Otherwise each block is cached twice. Some disks refuse it.
    losetup --direct-io=on "$(findmnt -nvo SOURCE ${POOL})" 2>/dev/null || :
    # A power cut may have interrupted its growth.
    btrfs filesystem resize max ${POOL} >/dev/null || :
  fi
fi
device=$(findmnt -nvo SOURCE ${POOL})
case $(losetup -nO BACK-FILE "$device" 2>/dev/null) in *' (deleted)')
  echo "${POOL} is mounted from a deleted file, so a restart would lose its data; copy what you need from it, and reboot" >&2; exit 1
esac
if [ -e "$image" ] && [ "$size" -ge $(($(stat -c %s "$image") + growth)) ]; then
  truncate -s "$size" "$image"; sync "$image"; losetup -c "$device"; btrfs filesystem resize max ${POOL} >/dev/null
fi
for path in /sys/fs/btrfs/*/devices/"$(basename "$(realpath -m "$device")")"; do [ ! -L "$path" ] || printf %s "\${path%/devices/*}"; done`;

/** A running service would keep the failed file system alive in its own mount namespace. */
const CLOSE = `[ -n "$(systemctl list-units --plain --no-legend 'robonet-fence-*')" ] || umount ${POOL}`;

export interface Space {
  readonly freeBytes: number;
  readonly totalBytes: number;
  /** What the image leaves free on its disk. A standby accepts no snapshot with less than this. */
  readonly reserveBytes: number;
  /** The reserve is in use, and volumes are the cause. */
  readonly isCrowded: boolean;
}

export class Pool {
  /** Counts the mounts. What was read from an earlier one may be wrong. */
  mounts = 0;
  /** The folder under /sys/fs/btrfs, if it is known. */
  sysfs: string | undefined;
  space: Space | undefined;
  readonly #platform: Platform;
  readonly #location: StateFile;
  readonly #queue = new Semaphore(1);
  #folder: string | undefined;
  /** The folder whose file system is mounted. */
  #opened: string | undefined;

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
    return (
      this.#opened !== undefined ||
      (this.isUsed && [IMAGE, 'pool'].some((name) => existsSync(join(this.folder(), name))))
    );
  }

  /** btrfs turns read-only when its disk refuses a write. */
  get hasFailed(): boolean {
    return this.#opened !== undefined && mountState() === 'ro';
  }

  /** Other files have filled the disk. Writes to a volume then fail at random, and btrfs may stay writable. */
  get isDiskFull(): boolean {
    return this.#opened !== undefined && existsSync(this.#opened) && isDiskFull(this.#opened);
  }

  /** Such an image is converted before its next mount. A btrfs disk is not. */
  get hasLargeSectors(): boolean {
    if (this.sysfs === undefined || this.#opened === undefined || !existsSync(join(this.#opened, IMAGE))) return false;
    const file = join(this.sysfs, 'sectorsize');
    return existsSync(file) && Number(readFileSync(file, 'latin1')) > SECTOR_BYTES;
  }

  /** Failed reads and checksums since the file system was made. Linux before 5.14 does not tell. */
  get errorCount(): number {
    const folder = this.sysfs === undefined ? undefined : join(this.sysfs, 'devinfo');
    const files =
      folder === undefined || !existsSync(folder)
        ? []
        : readdirSync(folder).map((device) => join(folder, device, 'error_stats'));
    const counts = files
      .filter((file) => existsSync(file))
      .flatMap((file) => [...readFileSync(file, 'latin1').matchAll(/^(?:read|corruption)_errs (\d+)/gm)]);
    return counts.reduce((sum, [, count]) => sum + Number(count), 0);
  }

  /** Volumes stay where they were first put, also when the node gets another data disk. */
  folder(): string {
    this.#folder ??= this.#location.readJson((json) => z.string().parse(json)).value;
    const known = this.#folder;
    if (known !== undefined && existsSync(known)) return known;
    const chosen = this.#platform.dataDisk.folder('volumes');
    if (chosen === undefined) throw unavailable('the data disk is missing', 'Connect and mount it.');
    const folder = join(chosen, 'data');
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    // The earlier folder may be on a disk that comes back.
    if (known === undefined) {
      this.#folder = folder;
      this.#location.writeJson(this.#folder);
    }
    return folder;
  }

  /** Throws unless the file system is mounted and writable. */
  async open(): Promise<void> {
    if (this.#opened === undefined)
      await this.#queue.run(async () => this.#opened ?? this.#mountAndGrow(this.folder()));
    if (this.hasFailed)
      throw unavailable(
        'the disk that holds volumes is full or has failed',
        'Free space on it or replace it. If it stays read-only, reboot the node.',
      );
  }

  /** Mounts a failed file system again, and gives the image whatever its disk has gained. It starts no process if there is nothing to do. */
  maintain(): Promise<void> {
    return this.#queue.run(async () => {
      if (!this.isUsed) return;
      const { freeBytes, reserveBytes } = await this.measure();
      const folder = this.#opened;
      if (folder === undefined) return;
      if (this.hasFailed && freeBytes > reserveBytes) await runAsRoot({ script: CLOSE, words: [] });
      const state = mountState();
      if (state === undefined) {
        this.#opened = undefined;
        this.mounts = this.mounts + 1;
      }
      if (state !== 'rw') return;
      const { imageBytes, backedBytes } = await diskOf(folder);
      if (imageBytes !== undefined && backedBytes >= imageBytes + 2 * reserveBytes) await this.#mountAndGrow(folder);
    });
  }

  async measure(): Promise<Space> {
    const { freeBytes: onDisk, totalBytes, reserveBytes, allocatedBytes } = await diskOf(this.#opened ?? this.folder());
    const inPool =
      this.#opened !== undefined && mountState() === 'rw'
        ? await statfs(POOL).then(({ bavail, bsize }) => bavail * bsize)
        : Infinity;
    const isCrowded = inPool < reserveBytes || (onDisk < reserveBytes && allocatedBytes > totalBytes / 2);
    this.space = { freeBytes: Math.min(onDisk, inPool), totalBytes, reserveBytes, isCrowded };
    return this.space;
  }

  async #mountAndGrow(folder: string): Promise<void> {
    const missing = missingSupport();
    if (missing !== null) throw new Error(missing);
    const image = join(folder, IMAGE);
    if (mountState() === undefined && existsSync(image))
      await runAsRoot({ script: CONVERT, words: [image, POOL] }).catch((error: unknown) =>
        this.#platform.log('warning', `${image} was not converted to 4 KiB sectors: ${messageOf(error)}`),
      );
    const { backedBytes, reserveBytes } = await diskOf(folder);
    this.sysfs =
      (await runAsRoot({ script: OPEN, words: [folder, String(backedBytes), String(2 * reserveBytes)] })) || undefined;
    this.#opened = folder;
  }
}

/** Of the file system, not of the mount, which the agent's sandbox may show as read-only. */
const mountState = (): string | undefined => MOUNT_LINE.exec(readFileSync('/proc/self/mountinfo', 'utf8'))?.[1];

interface Disk extends Omit<Space, 'isCrowded'> {
  readonly imageBytes: number | undefined;
  readonly allocatedBytes: number;
  /** The image is sparse, and grows only to this size, so that a service that fills it gets ENOSPC and not an I/O error. */
  readonly backedBytes: number;
}

async function diskOf(folder: string): Promise<Disk> {
  const { bavail, blocks, bsize } = await statfs(folder);
  const image = await stat(join(folder, IMAGE)).catch((error: NodeJS.ErrnoException) =>
    error.code === 'ENOENT' ? undefined : Promise.reject(error),
  );
  const freeBytes = bavail * bsize;
  const totalBytes = blocks * bsize;
  const allocatedBytes = 512 * (image?.blocks ?? 0);
  const reserveBytes = Math.min(LIMITS.reserveBytes, Math.floor(totalBytes / 10));
  const backedBytes = Math.max(0, Math.min(IMAGE_BYTES_MAX, allocatedBytes + freeBytes - reserveBytes));
  return { freeBytes, totalBytes, reserveBytes, allocatedBytes, backedBytes, imageBytes: image?.size };
}
