/** The disk under a backup folder: whether it is mounted, and that one run at a time writes to it. */
import { readFile, realpath, stat, statfs } from 'node:fs/promises';
import { dirname, sep } from 'node:path';
import { localFault } from '#agent/features/storage/objects/public/transfer.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { ifExists } from '../storage/local-storage.ts';
import { diskRefusalOf } from '#core/node/disk.ts';
import { tryLock } from '#core/node/process-lock.ts';
import type { Space } from '../model/space.ts';
import { errors } from '../storage/errors.ts';

/** The folders that, by convention, contain only mount points. */
const MOUNT_FOLDERS = ['/mnt', '/media', '/run/media'];

export interface Place {
  /** The folder's path with symbolic links resolved. The folder may not exist yet. */
  readonly path: string;
  /** The mount point of the file system that holds the folder now. */
  readonly mountPoint: string;
}

export interface Expectation {
  /** Where the disk was mounted at the last run. */
  readonly mountPoint: string | undefined;
  readonly fstab: string;
  readonly isNew: boolean;
  /** True for a scheduled run, which is checked more strictly because nobody reads its output. */
  readonly isScheduled: boolean;
}

const isInside = (path: string, folder: string): boolean =>
  `${path}${sep}`.startsWith(folder.endsWith(sep) ? folder : folder + sep);

export async function locate(absolute: string): Promise<Place> {
  let existing = absolute;
  let real = await ifExists(realpath(absolute));
  while (real === undefined && dirname(existing) !== existing) {
    existing = dirname(existing);
    real = await ifExists(realpath(existing));
  }
  let mountPoint = real ?? existing;
  // The final dot triggers an automount.
  const deviceOf = async (folder: string): Promise<number> => (await stat(`${folder}${sep}.`)).dev;
  const device = await deviceOf(mountPoint);
  while (dirname(mountPoint) !== mountPoint && (await deviceOf(dirname(mountPoint))) === device)
    mountPoint = dirname(mountPoint);
  return { path: (real ?? existing) + absolute.slice(existing.length), mountPoint };
}

/** Returns the free and total space of the folder's file system. Undefined if the file system does not report them. */
export async function spaceOf(folder: string): Promise<Space | undefined> {
  const found = await statfs(folder).catch(() => undefined);
  if (found === undefined || found.blocks === 0) return undefined;
  return { freeBytes: found.bavail * found.bsize, totalBytes: found.blocks * found.bsize };
}

export async function readFstab(): Promise<string> {
  return (await ifExists(readFile('/etc/fstab', 'utf8'))) ?? '';
}

/** Returns why the folder seems to be under the mount point of an absent disk, or undefined if it does not. */
export function whyUnmounted({ path, mountPoint }: Place, expected: Expectation): string | undefined {
  const isAbsent = (point: string): boolean =>
    point !== mountPoint && isInside(point, mountPoint) && isInside(path, point);
  if (expected.mountPoint !== undefined && isAbsent(expected.mountPoint))
    return `the disk that held this backup is not mounted at ${expected.mountPoint}`;
  const listed = mountPointsOf(expected.fstab).find(isAbsent);
  if (listed !== undefined) return `/etc/fstab lists a disk at ${listed}, and it is not mounted`;
  const isSuspect = expected.isScheduled && mountPoint === '/';
  const isInMountFolder = MOUNT_FOLDERS.some(
    (folder) =>
      isInside(path, folder) && isInside(folder, mountPoint) && (mountPoint === '/' || folder === '/run/media'),
  );
  return isSuspect || (isInMountFolder && (expected.isNew || expected.isScheduled))
    ? `no disk is mounted at or above ${path}`
    : undefined;
}

/**
 * Returns the mount points in an fstab. Bind mounts are left out: one may be on the same device as its parent, and then
 * looks like a plain folder.
 */
function mountPointsOf(fstab: string): string[] {
  return fstab.split('\n').flatMap((line) => {
    const [source = '', point = '', , options = ''] = line.trim().split(/\s+/);
    if (source.startsWith('#') || !point.startsWith('/') || /(?:^|,)r?bind(?:,|$)/.test(options)) return [];
    return [
      point
        .replaceAll(/\\([0-7]{3})/g, (_, octal: string) => String.fromCodePoint(Number.parseInt(octal, 8)))
        .replace(/(?<=.)\/+$/, ''),
    ];
  });
}

export async function lockFolder(path: string): Promise<() => void> {
  const { dev, ino } = await stat(path, { bigint: true });
  const release = await tryLock(`backup-${dev}-${ino}`);
  if (release === undefined) throw new Fault(errors.backupFolderBusy, `another backup is writing to ${path}`);
  return release;
}

/**
 * Converts a system error of the backup's disk into a fault that ends the run, because it would repeat for every file.
 * Returns other errors unchanged.
 */
export function diskFault(error: unknown, folder: string): unknown {
  if (isFault(error) || !(error instanceof Error) || !('syscall' in error)) return error;
  const state = diskRefusalOf(error);
  return new Fault(
    errors.backupDiskUnusable,
    state === undefined ? messageOf(localFault(error)) : `the disk of ${folder} ${state}`,
    { cause: error },
  );
}
