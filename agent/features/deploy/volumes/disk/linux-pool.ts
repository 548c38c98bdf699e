import { existsSync, mkdirSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { stat, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { systemClock } from '#agent/platform/time/clock.ts';
import { isDiskFull } from '#core/node/full-disk.ts';
import { trySystemCall } from '#core/node/try-system-call.ts';
import { SECOND } from '#core/time/time.ts';
import { missingSupport } from '../public/support.ts';
import { type DiskSpace, EARLIER_POOL, POOL, type PoolCalls } from './calls.ts';
import type { PoolHelpers } from './pool-helpers.ts';
import { linesOf, outputOf, run } from './run.ts';
import * as scripts from './shell/scripts.ts';

const IMAGE = 'pool.img';
/** The pool on a btrfs disk. */
const SUBVOLUME = 'pool';
const SECTOR_BYTES = 4_096;
/**
 * Matches the pool's line in mountinfo. It captures the state of the file system, not of the mount, which the agent's
 * sandbox may show as read-only.
 */
const MOUNT_LINE = new RegExp(`^(?:\\S+ ){3}(?<root>\\S+) ${POOL} .* - btrfs \\S+ (?<state>ro|rw)`, 'm');
/**
 * How long the pool's mount state is cached. The mount table is long on a node with many containers, and every volume
 * needs the state in every round.
 */
const MOUNT_STATE_VALID_MS = SECOND;

type MountState = ReturnType<PoolCalls['mountState']>;

const deviceOf = (path: string): number | undefined => trySystemCall(() => statSync(path).dev);

export function linuxPool(helpers: PoolHelpers): PoolCalls {
  /** The pool's folder under /sys/fs/btrfs, or empty. */
  let sysfs = '';
  let known: { readonly state: MountState; readonly at: number } | undefined;

  const readMountState = (): MountState => {
    const { root, state } = MOUNT_LINE.exec(readFileSync('/proc/self/mountinfo', 'utf8'))?.groups ?? {};
    // Linux shuts down the btrfs of an unplugged disk, and still lists it as writable.
    const isOnFormerDisk =
      root?.endsWith(`/${SUBVOLUME}`) === true &&
      helpers.folder !== '' &&
      deviceOf(POOL) !== deviceOf(join(helpers.folder, SUBVOLUME));
    return isOnFormerDisk ? 'ro' : (state as MountState);
  };
  const mountState = (): MountState => {
    const at = systemClock.mono();
    if (known === undefined || at - known.at >= MOUNT_STATE_VALID_MS) known = { at, state: readMountState() };
    return known.state;
  };
  const attribute = (...path: readonly string[]): string =>
    sysfs !== '' && existsSync(join(sysfs, ...path)) ? readFileSync(join(sysfs, ...path), 'latin1') : '';
  const ofEachDevice = (group: string, name: string): readonly string[] =>
    sysfs !== '' && existsSync(join(sysfs, group))
      ? readdirSync(join(sysfs, group)).map((device) => attribute(group, device, name))
      : [];

  return {
    missingSupport,
    hasFolder: existsSync,
    makeFolder: (folder) => void mkdirSync(folder, { recursive: true, mode: 0o700 }),
    hasPool: (folder) => [IMAGE, SUBVOLUME].some((name) => existsSync(join(folder, name))),
    isFull: (folder) => existsSync(folder) && isDiskFull(folder),
    mountState,
    hasLargeSectors: (folder) => Number(attribute('sectorsize')) > SECTOR_BYTES && existsSync(join(folder, IMAGE)),
    errorCount: () => {
      // Linux before 5.14 does not report these counts.
      const counts = ofEachDevice('devinfo', 'error_stats')
        .join('')
        .matchAll(/^(?:read|corruption)_errs (\d+)/gm);
      return counts.reduce((sum, [, count]) => sum + Number(count), 0);
    },
    progress: () => progressOf(ofEachDevice('devices', 'stat'), helpers.isWaiting),
    measure: async (folder) => ({
      ...(await measure(folder, mountState() === 'rw')),
      pendingBytes:
        Number(attribute('allocation/data/bytes_may_use')) + Number(attribute('allocation/data/bytes_reserved')),
    }),
    trim: () => run(scripts.TRIM, POOL),
    convert: async (folder) => {
      if (existsSync(join(folder, IMAGE))) await run(scripts.CONVERT, join(folder, IMAGE), POOL);
    },
    mount: async (folder, bytes, growthBytes) => {
      helpers.folder = folder;
      await helpers.stopIdle();
      sysfs = await outputOf(scripts.MOUNT, POOL, folder, String(bytes), String(growthBytes));
      known = undefined;
    },
    unmount: async () => {
      await helpers.stopIdle();
      await run(scripts.UNMOUNT, POOL);
      known = undefined;
    },
    mountEarlier: (folder) => run(scripts.MOUNT_EARLIER, EARLIER_POOL, folder ?? ''),
    listEarlier: (folder) => linesOf(scripts.LIST_EARLIER, EARLIER_POOL, folder),
    findData: (folder, service) => linesOf(scripts.FIND_DATA, POOL, folder, service),
  };
}

/**
 * Derives the disk's progress from each block device's sysfs file `stat`. Without any such file, a slow call cannot be
 * distinguished from a hung disk, and does not count as waiting.
 */
export function progressOf(stats: readonly string[], isCallWaiting: boolean): ReturnType<PoolCalls['progress']> {
  const devices = stats.map((line) => line.trim().split(/\s+/).map(Number));
  const counts = devices.map(({ 0: reads = 0, 4: writes = 0, 11: discards = 0 }) => reads + writes + discards);
  return {
    isWaiting: devices.some(({ 8: inFlight = 0 }) => inFlight > 0 || isCallWaiting),
    completed: counts.reduce((sum, count) => sum + count, 0),
  };
}

async function measure(folder: string, isMounted: boolean): Promise<Omit<DiskSpace, 'pendingBytes'>> {
  const { bavail, blocks, bsize } = await statfs(folder);
  const image = await stat(join(folder, IMAGE)).catch((error: NodeJS.ErrnoException) =>
    error.code === 'ENOENT' ? undefined : Promise.reject(error),
  );
  const pool = isMounted ? await statfs(POOL) : undefined;
  return {
    freeBytes: bavail * bsize,
    totalBytes: blocks * bsize,
    imageBytes: image?.size,
    allocatedBytes: 512 * (image?.blocks ?? 0),
    poolFreeBytes: pool === undefined ? Infinity : pool.bavail * pool.bsize,
  };
}
