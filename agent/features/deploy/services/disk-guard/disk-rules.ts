/** When to measure an app's folder, and whether the app is filling its disk. Pure; docs/internals/volumes.md has the reasons. */
import { HOUR, SECOND } from '#core/time/time.ts';
import type { FolderUse, FreeSpace } from './disk-use.ts';

const MIB = 2 ** 20;
/**
 * The least share of a disk's lost space for which an app is stopped. It is below a third, so that three apps that fill
 * a disk together are stopped too.
 */
const SHARE_MIN = 0.3;
/** The time allowed from a measurement until the app has stopped. */
const REACTION_MS = 15 * SECOND;
/**
 * The longest duration of a quick measurement. Measurements that end within this time are judged together, and slower
 * ones have their own queue.
 */
export const QUICK_MS: number = 5 * SECOND;

/** The growth of a folder between its last two measurements. */
export interface Growth {
  readonly bytes: number;
  /** The free space that the folder's disk lost in the same period. */
  readonly lostBytes: number;
  readonly periodMs: number;
  /** The duration of the last measurement. */
  readonly tookMs: number;
}

/** Returns the bytes of a disk that are kept free for the other apps. */
export const floorOf = ({ totalBytes }: FreeSpace): number => Math.min(512 * MIB, totalBytes / 5);

/** Whether a disk has room for an app whose large file was deleted. */
export const hasRoomToResume = (space: FreeSpace): boolean => space.freeBytes >= 2 * floorOf(space);

const smallestStepOf = (space: FreeSpace): number => Math.max(8 * MIB, floorOf(space) / 8);

/**
 * Returns how many bytes a disk may lose before a folder on it is measured again. That gives about forty measurements
 * while a terabyte fills.
 */
export function stepOf(space: FreeSpace, bytes: number, limitBytes: number | null): number {
  const forDisk = Math.max(smallestStepOf(space), (space.freeBytes - floorOf(space)) / 4);
  return limitBytes === null ? forDisk : Math.min(forDisk, Math.max(4 * MIB, limitBytes / 100, limitBytes - bytes));
}

/**
 * Returns the growth of a folder that counts against its app. Others can write to a shared folder too, so there it is
 * at most what the app has written.
 */
export function grownBytes(before: FolderUse, after: FolderUse, isShared: boolean): number {
  const grown = after.bytes + after.unlinkedBytes - before.bytes - before.unlinkedBytes;
  return isShared ? Math.min(grown, Math.max(0, after.writtenBytes - before.writtenBytes)) : grown;
}

/**
 * Whether a measurement of this age is still current. A slow measurement counts until the next one can have ended, so
 * its app need not be stopped early.
 */
export const isCurrent = ({ tookMs }: Growth, ageMs: number): boolean => ageMs < QUICK_MS + 2 * tookMs;

/**
 * Whether an app is filling a disk and must be stopped. `growths` holds the current measurements of the app's folders
 * on that disk.
 */
export function isFilling(space: FreeSpace, growths: readonly Growth[]): boolean {
  // A folder also grows by files that were moved or linked into it, or whose disk has returned.
  const takenPer = (unitOf: (growth: Growth) => number): number =>
    growths.reduce((sum, each) => sum + Math.min(each.bytes, each.lostBytes) / unitOf(each), 0);
  const share = takenPer(({ lostBytes }) => Math.max(lostBytes, smallestStepOf(space)));
  if (share < SHARE_MIN) return false;
  const floor = floorOf(space);
  const bytesPerMs = takenPer(({ periodMs }) => periodMs);
  const isFast = bytesPerMs * HOUR > space.freeBytes;
  const threshold = isFast ? Math.min(floor + bytesPerMs * REACTION_MS, space.totalBytes / 3) : floor / 4;
  return space.freeBytes < threshold;
}
