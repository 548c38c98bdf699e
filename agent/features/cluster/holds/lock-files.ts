/**
 * Reads balena's update locks, in a folder APP.CONTAINER for each running container. A container controls its folder's
 * contents, so this code opens none of them and follows no link.
 */
import { type BigIntStats, existsSync, lstatSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Hold } from './hold.ts';

const LOCK_NAMES = ['updates.lock', 'resin-updates.lock'];

interface LockFile {
  /** The lock file's ID, which differs for a file that was deleted and created again. */
  readonly id: string;
  readonly folder: string;
  readonly stats: BigIntStats;
}

export class LockFiles {
  readonly #root: string;
  /** The files that were seen with a kernel lock. `flock` leaves its file behind, which must not count as a hold. */
  #kernelLocked = new Set<string>();

  constructor(root: string) {
    this.#root = root;
  }

  /**
   * Returns the holds of all containers. A lock file is a hold while it exists; but once a program has locked it in the
   * kernel, it is a hold only while it is locked.
   */
  read(): readonly Hold[] {
    const files = this.#list();
    const owners = files.length === 0 ? undefined : parseKernelLocks(readFileSync('/proc/locks', 'latin1'));
    const wasLocked = this.#kernelLocked;
    this.#kernelLocked = new Set();
    return files.flatMap(({ id, folder, stats }) => {
      const owner = owners?.get(inodeKey(stats));
      if (owner !== undefined || wasLocked.has(id)) this.#kernelLocked.add(id);
      if (owner === undefined && wasLocked.has(id)) return [];
      // An app's name has no dot, but a container's can.
      const dot = folder.indexOf('.');
      return { id: `${id} ${owner ?? ''}`, app: folder.slice(0, dot), holder: `container ${folder.slice(dot + 1)}` };
    });
  }

  #list(): readonly LockFile[] {
    const folders = existsSync(this.#root) ? readdirSync(this.#root) : [];
    return folders.flatMap((folder) =>
      LOCK_NAMES.flatMap((name) => {
        const path = join(this.#root, folder, name);
        const stats = lstatSync(path, { bigint: true, throwIfNoEntry: false });
        return stats === undefined
          ? []
          : { id: `${path} ${inodeKey(stats)} ${String(stats.birthtimeNs)}`, folder, stats };
      }),
    );
  }
}

/** Names a file as /proc/locks does: the device's major and minor number in hexadecimal, and the inode. */
function inodeKey({ dev, ino }: BigIntStats): string {
  const major = (dev >> 8n) & 0xfffn;
  const minor = (dev & 0xffn) | ((dev >> 12n) & 0xfff00n);
  return [major.toString(16).padStart(2, '0'), minor.toString(16).padStart(2, '0'), String(ino)].join(':');
}

/**
 * Parses /proc/locks into a map from each locked file to the ID of a process that holds the lock. Lines with an arrow,
 * for processes that still wait, are skipped.
 */
function parseKernelLocks(text: string): ReadonlyMap<string, string> {
  const lines = text.matchAll(/^\d+: (?:FLOCK|POSIX|OFDLCK) +\S+ +\S+ +(\S+) (\S+)/gm);
  return new Map(Array.from(lines, ([, pid = '', file = '']) => [file, pid]));
}
