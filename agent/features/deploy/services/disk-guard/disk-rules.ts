/** When to measure an app's folder, and whether the app is filling its disk. Pure; docs/internals/volumes.md has the reasons. */
import { HOUR, SECOND } from '#core/time/time.ts';
import type { FolderUse, FreeSpace } from './disk-use.ts';

const MIB = 2 ** 20;
/** Of what the disk has lost. Three apps that fill it together are thus stopped too. */
const SHARE_MIN = 0.3;
/** From a measurement until the app has stopped. */
const REACTION_MS = 15 * SECOND;
/** Measurements that end within this time are judged together. Those that take longer have a queue of their own. */
export const QUICK_MS: number = 5 * SECOND;

/** Of a folder, between its last two measurements. */
export interface Growth {
  readonly bytes: number;
  /** What its disk lost meanwhile. */
  readonly lostBytes: number;
  readonly periodMs: number;
  /** The duration of the last measurement. */
  readonly tookMs: number;
}

/** The free space that is kept for the other apps. */
export const floorOf = ({ totalBytes }: FreeSpace): number => Math.min(512 * MIB, totalBytes / 5);

const smallestStepOf = (space: FreeSpace): number => Math.max(8 * MIB, floorOf(space) / 8);

/** A folder is measured again when its disk has lost this much, which happens about forty times while a terabyte fills. */
export function stepOf(space: FreeSpace, bytes: number, limitBytes: number | null): number {
  const forDisk = Math.max(smallestStepOf(space), (space.freeBytes - floorOf(space)) / 4);
  return limitBytes === null ? forDisk : Math.min(forDisk, Math.max(4 * MIB, limitBytes / 100, limitBytes - bytes));
}

/** Others can write to a shared folder too, so the app is charged at most what it has written. */
export function grownBytes(before: FolderUse, after: FolderUse, isShared: boolean): number {
  const grown = after.bytes + after.unlinkedBytes - before.bytes - before.unlinkedBytes;
  return isShared ? Math.min(grown, Math.max(0, after.writtenBytes - before.writtenBytes)) : grown;
}

/** A slow measurement counts until the next can have ended, so its app need not be stopped early. */
export const isCurrent = ({ tookMs }: Growth, ageMs: number): boolean => ageMs < QUICK_MS + 2 * tookMs;

/** `growths` are the current ones of one app's folders on the disk. */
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
