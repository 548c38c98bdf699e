/**
 * Reads balena's update locks, in a folder APP.CONTAINER for each running container. A container controls its folder's
 * contents, so this code opens none of them and follows no link.
 */
import { type BigIntStats, existsSync, lstatSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { BALENA_FOLDERS } from '#agent/platform/workloads/container-locks.ts';
import { trySystemCall } from '#core/node/try-system-call.ts';
import type { Hold } from './hold.ts';

const LOCK_NAMES = ['updates.lock', 'resin-updates.lock'];

const lockFile = z.object({
  /** The lock file's ID, which differs for a file that was deleted and created again. */
  id: z.string(),
  /** APP.CONTAINER. */
  owner: z.string(),
  /** The file as /proc/locks names it. */
  inode: z.string(),
});
type LockFile = z.output<typeof lockFile>;

interface Paths {
  /** The folder with the containers' lock folders. */
  readonly locks: string;
  /** The folder with the containers' /tmp. */
  readonly tmp: string;
  /** The file that keeps what was seen for the next agent. It must not outlast the boot. */
  readonly memory: string;
}

export class LockFiles {
  readonly #paths: Paths;
  /** The files that were seen with a kernel lock. `flock` leaves its file behind, which must not count as a hold. */
  #kernelLocked: readonly LockFile[];

  constructor(paths: Paths) {
    this.#paths = paths;
    const json = trySystemCall(() => readFileSync(paths.memory, 'utf8')) ?? '[]';
    this.#kernelLocked = lockFile.array().catch([]).parse(JSON.parse(json));
  }

  /**
   * Returns the holds of all containers. A lock file is a hold while it exists; but once a program has locked it in the
   * kernel, it is a hold exactly while it is locked, even if it has been deleted.
   */
  read(): readonly Hold[] {
    const containers = namesIn(this.#paths.locks);
    const present = containers.flatMap((owner) => this.#filesOf(owner));
    const isPresent = ({ inode }: LockFile): boolean => present.some((each) => each.inode === inode);
    const deleted = this.#kernelLocked.filter((file) => !isPresent(file) && containers.includes(file.owner));
    const hasFiles = present.length + deleted.length > 0;
    const pids = parseKernelLocks(hasFiles ? readFileSync('/proc/locks', 'latin1') : '');
    const isLocked = ({ inode }: LockFile): boolean => pids.has(inode);
    const wasLocked = ({ id }: LockFile): boolean => this.#kernelLocked.some((each) => each.id === id);
    const files = [...present, ...deleted.filter(isLocked)];
    const held = files.filter((file) => isLocked(file) || !wasLocked(file));
    this.#remember(files.filter((file) => isLocked(file) || wasLocked(file)));
    return held.map(({ id, owner, inode }) => {
      // An app's name has no dot, but a container's can.
      const dot = owner.indexOf('.');
      const holder = `container ${owner.slice(dot + 1)}`;
      return { id: `${id} ${pids.get(inode) ?? ''}`, app: owner.slice(0, dot), holder };
    });
  }

  /** Returns the paths of the links to a lock folder that programs have deleted from their /tmp. */
  missingLinks(): readonly string[] {
    // A mount point has the mode 700 until it is mounted, and nothing can be created in a /tmp that was deleted.
    const isUsable = (stats?: BigIntStats): boolean =>
      stats !== undefined && stats.nlink > 0n && (stats.mode & 0o777n) !== 0o700n;
    return namesIn(this.#paths.tmp)
      .filter((owner) => isUsable(statsOf(join(this.#paths.tmp, owner))))
      .flatMap((owner) => this.#linksOf(owner))
      .filter((path) => statsOf(path) === undefined);
  }

  #linksOf(owner: string): readonly string[] {
    return BALENA_FOLDERS.map((path) => join(this.#paths.tmp, owner, basename(path)));
  }

  /** Also looks in the folders that a program has created in place of the links. */
  #filesOf(owner: string): readonly LockFile[] {
    const replacements = this.#linksOf(owner).filter((path) => statsOf(path)?.isDirectory() === true);
    const folders = [join(this.#paths.locks, owner), ...replacements];
    const paths = folders.flatMap((folder) => LOCK_NAMES.map((name) => join(folder, name)));
    return paths.flatMap((path) => {
      // One container's private folder must not make the locks of the whole node unreadable.
      const stats = path.startsWith(this.#paths.locks) ? lstatSync(path, LSTAT) : statsOf(path);
      if (stats === undefined) return [];
      const inode = inodeKey(stats);
      return { id: `${path} ${inode} ${String(stats.birthtimeNs)}`, owner, inode };
    });
  }

  #remember(files: readonly LockFile[]): void {
    if (isDeepStrictEqual(files, this.#kernelLocked)) return;
    this.#kernelLocked = files;
    const { memory } = this.#paths;
    // If /run is full, the next agent only takes an ended lock for a hold.
    trySystemCall(() => {
      writeFileSync(`${memory}.new`, JSON.stringify(files));
      renameSync(`${memory}.new`, memory);
    });
  }
}

const LSTAT = { bigint: true, throwIfNoEntry: false } as const;
const statsOf = (path: string): BigIntStats | undefined => trySystemCall(() => lstatSync(path, LSTAT));
const namesIn = (folder: string): readonly string[] => (existsSync(folder) ? readdirSync(folder) : []);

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
