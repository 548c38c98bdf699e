/** Where this node keeps volumes: a folder on the data disk, and in it a btrfs file system for those that are replicated. */
import { Mutex } from 'async-mutex';
import { join } from 'node:path';
import * as z from 'zod';
import type { Platform } from '#agent/platform/feature.ts';
import { describeDisk } from '#agent/platform/state/data-disk.ts';
import { SECOND } from '#core/time/time.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { unavailable } from '../public/errors.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { DiskSpace, VolumeDisk } from '../disk/calls.ts';
import { volumeDisk } from '../disk/port.ts';
import type { VolumeKind } from '../public/records.ts';
import { WriteBudget } from './write-budget.ts';

/** The largest size of the pool's image file, because ext4 allows no file of 16 TiB. */
const IMAGE_BYTES_MAX = 15 * 2 ** 40;
const UNMOUNT_ATTEMPTS = 10;

export interface Space {
  readonly freeBytes: number;
  readonly totalBytes: number;
  /** The space that the pool's image file leaves free on its disk. */
  readonly reserveBytes: number;
  /** Less than twice the reserve is free, and volumes are the cause, or may be if `isSubvolume`. */
  readonly isCrowded: boolean;
  /** The pool is a subvolume of a btrfs disk, so its size is not known. */
  readonly isSubvolume: boolean;
  /**
   * The disk space that a mounted image file takes beyond its contents. Only the differences between two values are
   * exact.
   */
  readonly slackBytes: number | undefined;
}

export class Pool {
  /** A counter that rises whenever the pool is unmounted. What was read from an earlier mount may be wrong. */
  mounts = 0;
  /** True while the last changes are being copied to another disk. */
  isMoving = false;
  /**
   * The reads of local volumes that are under way. After a move, the former folder stays until they end, or a backup
   * would lack files.
   */
  readonly #reads = new Set<Promise<void>>();
  readonly disk: VolumeDisk;
  readonly budget: WriteBudget;
  space: Space | undefined;
  readonly #platform: Platform;
  readonly #location: StateFile;
  readonly #queue = new Mutex();
  #folder: string | undefined;
  /** The folder whose file system is mounted. */
  #opened: string | undefined;
  /** Since when requests have waited while the disk's count stayed at `completed`. */
  #stall: { readonly completed: number; readonly since: number; readonly lastAt: number } | undefined;

  constructor(platform: Platform) {
    this.#platform = platform;
    this.disk = platform.machine.use(volumeDisk);
    this.budget = new WriteBudget(platform, () => this.#opened ?? platform.dataDisk.folder('volumes'));
    this.#location = platform.state.file({ name: 'location.json', isCache: true });
  }

  /** Whether this node has ever kept a volume. */
  get isUsed(): boolean {
    return this.#location.isInUse;
  }

  /** Whether this node has a btrfs file system for volumes, mounted or not. */
  get exists(): boolean {
    return this.#opened !== undefined || (this.isUsed && this.disk.hasPool(this.folder()));
  }

  /** Whether the pool has turned read-only, as btrfs does when its disk refuses a write. */
  get hasFailed(): boolean {
    return this.#opened !== undefined && this.disk.mountState() === 'ro';
  }

  /**
   * Whether other files have filled the pool's disk. Writes to a volume then fail at random, and btrfs may stay
   * writable.
   */
  get isDiskFull(): boolean {
    return this.#opened !== undefined && this.disk.isFull(this.#opened);
  }

  /**
   * Whether the pool is an image file with sectors over 4 KiB. Such an image is converted before its next mount; a
   * btrfs disk is not.
   */
  get hasLargeSectors(): boolean {
    return this.#opened !== undefined && this.disk.hasLargeSectors(this.#opened);
  }

  /** For how long the mounted pool has completed no request although some wait. A disk that is only slow has 0. */
  get stalledMs(): number {
    return this.#stall === undefined ? 0 : this.#stall.lastAt - this.#stall.since;
  }

  /** Samples the disk's progress for `stalledMs`. Call this in every round. */
  watchProgress(): void {
    const { isWaiting, completed } = this.disk.progress();
    const now = this.#platform.clock.mono();
    const since = this.#stall?.completed === completed ? this.#stall.since : now;
    this.#stall = isWaiting ? { completed, since, lastAt: now } : undefined;
  }

  /**
   * Returns the node's folder for volumes, and throws if its disk is missing. That may be an earlier folder, if
   * the node's data disk was chosen without its volumes.
   */
  folder(): string {
    const { dataDisk } = this.#platform;
    const known = this.#recorded();
    if (known !== undefined && !dataDisk.hasVolumes && this.disk.hasFolder(known)) return known;
    const chosen = dataDisk.folder('volumes');
    if (chosen === undefined) throw unavailable(`${describeDisk(dataDisk.choice)} is missing`, 'Connect and mount it.');
    const folder = join(chosen, 'data');
    if (!dataDisk.hasVolumes && this.disk.hasFolder(join(folder, 'incomplete')))
      throw unavailable('the disk that holds volumes is missing', 'Connect and mount it.');
    if (!this.disk.hasFolder(folder)) this.disk.makeFolder(folder);
    // Otherwise the earlier folder may be on a disk that comes back.
    if (known === undefined || (dataDisk.hasVolumes && known !== folder)) this.#record(folder);
    return folder;
  }

  missingFolder(): string | undefined {
    const { dataDisk } = this.#platform;
    const known = this.#recorded();
    if (known !== undefined && !dataDisk.hasVolumes) return this.disk.hasFolder(known) ? undefined : known;
    return dataDisk.folder('volumes') === undefined ? (known ?? describeDisk(dataDisk.choice)) : undefined;
  }

  /** Registers a read of a local volume, and returns the function that ends it. */
  beginRead(): () => void {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#reads.add(promise);
    return () => {
      this.#reads.delete(promise);
      resolve();
    };
  }

  async untilRead(): Promise<void> {
    await Promise.all(this.#reads);
  }

  /** The size of a new image in this folder. */
  async sizeIn(folder: string): Promise<number> {
    return withLimits(await this.disk.measure(folder)).backedBytes;
  }

  /** Unmounts the pool, and runs `change` before anything can mount it again. No service may run. */
  changeFolder(change: () => void): Promise<void> {
    return this.#queue.runExclusive(async () => {
      this.#opened = undefined;
      this.mounts = this.mounts + 1;
      for (let attempt = 0; this.isUsed && this.disk.mountState() !== undefined; attempt += 1) {
        if (attempt === UNMOUNT_ATTEMPTS)
          throw new Error('a backup, a transfer or another program is using the volumes');
        if (attempt > 0) await this.#platform.clock.sleep(SECOND);
        await this.disk.unmount().catch((error: unknown) => this.#platform.log('info', messageOf(error)));
      }
      change();
    });
  }

  #recorded(): string | undefined {
    this.#folder ??= this.#location.readJson((json) => z.string().parse(json)).value;
    return this.#folder;
  }

  /**
   * Records the folder in use. Call this before a service continues on volumes of this kind. A disk that comes back
   * afterwards has older data, and stays unused.
   */
  keepFolderOf(kind: VolumeKind): void {
    const folder = kind === 'local' ? this.folder() : this.#opened;
    if (folder === undefined || folder === this.#folder) return;
    // An earlier agent may have mounted the pool from the disk that is missing.
    if (kind === 'local' || this.disk.hasPool(folder)) this.#record(folder);
  }

  #record(folder: string): void {
    this.#location.writeJson(folder);
    this.#folder = folder;
  }

  /** Mounts the pool if needed. Throws unless the file system is then writable. */
  async open(): Promise<void> {
    if (this.#opened === undefined)
      await this.#queue.runExclusive(async () => this.#opened ?? this.#mountAndGrow(this.folder()));
    if (this.hasFailed)
      throw unavailable(
        'the disk that holds volumes is full or has failed',
        'Free space on it or replace it. If it stays read-only, reboot the node.',
      );
  }

  /** Mounts a failed file system again, and gives the image whatever its disk has gained. It starts no process if there is nothing to do. */
  maintain(): Promise<void> {
    return this.#queue.runExclusive(async () => {
      if (!this.isUsed) return;
      const { freeBytes, reserveBytes } = await this.measure();
      const folder = this.#opened;
      if (folder === undefined) return;
      if (this.hasFailed && freeBytes > reserveBytes) await this.disk.unmount();
      const state = this.disk.mountState();
      if (state === undefined) {
        this.#opened = undefined;
        this.mounts = this.mounts + 1;
      }
      if (state !== 'rw') return;
      const { imageBytes, backedBytes } = withLimits(await this.disk.measure(folder));
      if (imageBytes !== undefined && backedBytes >= imageBytes + 2 * reserveBytes) await this.#mountAndGrow(folder);
    });
  }

  async measure(): Promise<Space> {
    const measured = await this.disk.measure(this.#opened ?? this.folder());
    const { freeBytes: onDisk, poolFreeBytes: inPool, totalBytes, reserveBytes, allocatedBytes } = withLimits(measured);
    const { imageBytes, pendingBytes } = measured;
    const freeBytes = Math.max(0, Math.min(onDisk, inPool) - pendingBytes);
    const isCrowded = freeBytes < 2 * reserveBytes && (inPool <= onDisk || allocatedBytes > totalBytes / 2);
    const slackBytes =
      imageBytes === undefined || inPool === Infinity ? undefined : allocatedBytes + inPool - imageBytes;
    const isSubvolume = imageBytes === undefined && inPool !== Infinity;
    this.space = { freeBytes, totalBytes, reserveBytes, isCrowded, isSubvolume, slackBytes };
    return this.space;
  }

  /**
   * Whether a pool that is a subvolume takes over half of its disk. Reads all other files on the disk, and returns
   * false if that takes too long.
   */
  async takesHalfOfDisk({ freeBytes, totalBytes }: Space): Promise<boolean> {
    // The measurement enters no subvolume.
    const otherBytes = await this.disk.size(this.#platform.dataDisk.choice?.path ?? '/');
    return otherBytes !== null && totalBytes - freeBytes - otherBytes > totalBytes / 2;
  }

  async #mountAndGrow(folder: string): Promise<void> {
    const missing = this.disk.missingSupport();
    if (missing !== null) throw new Error(missing);
    if (this.disk.mountState() === undefined)
      await this.disk
        .convert(folder)
        .catch((error: unknown) =>
          this.#platform.log(
            'warning',
            `the pool in ${folder} was not converted to 4 KiB sectors: ${messageOf(error)}`,
          ),
        );
    const { backedBytes, reserveBytes } = withLimits(await this.disk.measure(folder));
    await this.disk.mount(folder, backedBytes, 2 * reserveBytes);
    this.#opened = folder;
  }
}

interface Limits extends Pick<Space, 'reserveBytes'> {
  /**
   * The size to which the sparse image may grow. Its disk can back that size, so that a service that fills the pool
   * gets ENOSPC and not an I/O error.
   */
  readonly backedBytes: number;
}

function withLimits(space: DiskSpace): DiskSpace & Limits {
  const reserveBytes = Math.min(LIMITS.reserveBytes, Math.floor(space.totalBytes / 10));
  const backedBytes = Math.max(0, Math.min(IMAGE_BYTES_MAX, space.allocatedBytes + space.freeBytes - reserveBytes));
  return { ...space, reserveBytes, backedBytes };
}
