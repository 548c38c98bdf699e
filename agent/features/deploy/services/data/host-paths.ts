/**
 * The interface to the node's host paths, and to the copies of data in a backup drill. Its implementation acts as root.
 */
import { mkdir, stat, statfs } from 'node:fs/promises';
import { TAR_OPTIONS } from '#agent/features/deploy/volumes/public/tar-options.ts';
import type { Port } from '#agent/platform/machine/machine.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { type RootScript, runAsRoot, streamAsRoot } from '#agent/platform/workloads/root-script.ts';
import { DAY, HOUR, MINUTE } from '#core/time/time.ts';
import { HOST_PATHS_SCRIPT } from '../shell/scripts.ts';

export interface HostPaths {
  /** Returns what is at the path, or `unknown` if the lookup fails. A hardware device counts as a file. */
  kindOf(path: string): Promise<'file' | 'folder' | 'missing' | 'unknown'>;
  /** Returns for each folder when a file in its top three levels was last added or changed, or 0 if it has no files. */
  changedAt(folders: readonly string[]): Promise<readonly number[]>;
  /** Returns the path with symbolic links resolved. Throws if the path or its disk is missing. */
  resolve(path: string): Promise<string>;
  /** Streams the path as a tar archive. Throws if the path or its disk is missing. */
  pack(path: string): AsyncIterable<Uint8Array>;
  /**
   * Unpacks an archive into the path. Returns false, and changes nothing, if the path holds files. A broken archive
   * leaves the path empty.
   */
  fill(path: string, archive: AsyncIterable<Uint8Array>): Promise<boolean>;
  /** Creates a private folder, and returns the free bytes of its disk. */
  create(folder: string): Promise<number>;
  /** Unpacks a tar archive into an existing folder. The archive cannot write outside the folder. */
  unpack(folder: string, archive: AsyncIterable<Uint8Array>): Promise<void>;
  remove(folder: string): Promise<void>;
}

/** Matches the temporary folders, where the agent's systemd unit sees private folders instead of the node's. */
export const PRIVATE_TO_AGENT = /^(?:\/var)?\/tmp\//;

const scriptFor = (action: string, path: string): RootScript => ({
  script: HOST_PATHS_SCRIPT,
  words: [action, path, ...TAR_OPTIONS],
});

/**
 * Wraps `lookUp` so that concurrent calls for one path share a lookup. On a hung mount, each lookup would block another
 * of the agent's few threads.
 */
export function shared<Result>(lookUp: (path: string) => Promise<Result>): typeof lookUp {
  const lookups = new Map<string, Promise<Result>>();
  return (path) => {
    const lookup = lookups.get(path) ?? lookUp(path).finally(() => lookups.delete(path));
    lookups.set(path, lookup);
    return lookup;
  };
}

/**
 * How long a path that was found as root counts as present. The result is cached because each lookup starts a process.
 */
const FOUND_MS = 5 * MINUTE;
const foundAsRoot = new Map<string, { readonly kind: 'file' | 'folder'; readonly until: number }>();

/**
 * Looks up a path as root. The agent has no Linux capabilities, so it cannot enter a private folder such as a home
 * directory.
 */
const lookUpAsRoot: HostPaths['kindOf'] = async (path) => {
  const known = foundAsRoot.get(path);
  if (known !== undefined && systemClock.mono() < known.until) return known.kind;
  const kind = await runAsRoot(scriptFor('kind', path)).catch(() => 'unknown');
  if (kind !== 'file' && kind !== 'folder') return kind === 'missing' ? kind : 'unknown';
  foundAsRoot.set(path, { kind, until: systemClock.mono() + FOUND_MS });
  return kind;
};

const lookUp: HostPaths['kindOf'] = (path) =>
  stat(path).then(
    (found) => (found.isDirectory() ? 'folder' : 'file'),
    ({ code }: NodeJS.ErrnoException) => {
      if (code === 'EACCES') return lookUpAsRoot(path);
      return code === 'ENOENT' || code === 'ENOTDIR' ? 'missing' : 'unknown';
    },
  );

const linux: HostPaths = {
  resolve: (path) => runAsRoot(scriptFor('resolve', path)),
  kindOf: shared((path) => (PRIVATE_TO_AGENT.test(path) ? lookUpAsRoot(path) : lookUp(path))),
  changedAt: async (folders) => {
    const printed = await runAsRoot({ script: HOST_PATHS_SCRIPT, words: ['changed_at', ...folders] });
    return printed.split('\n', folders.length).map(Number);
  },
  pack: (path) => streamAsRoot(scriptFor('pack', path)),
  fill: async (path, archive) => {
    const staging = await runAsRoot(scriptFor('stage', path));
    if (staging === '') return false;
    await linux.unpack(staging, archive);
    await runAsRoot(scriptFor('commit', path));
    return true;
  },
  create: async (folder) => {
    await mkdir(folder, { recursive: true, mode: 0o700 });
    const { bavail, bsize } = await statfs(folder);
    return bavail * bsize;
  },
  unpack: async (folder, input) => {
    await runAsRoot({ ...scriptFor('unpack', folder), input, confinedTo: folder });
  },
  remove: async (folder) => {
    await runAsRoot(scriptFor('remove', folder));
  },
};

export const HOST_PATHS: Port<HostPaths> = {
  name: 'the disk of a host path',
  deadlines: {
    kindOf: MINUTE,
    changedAt: HOUR,
    create: MINUTE,
    resolve: HOUR,
    pack: HOUR,
    remove: HOUR,
    fill: 14 * DAY,
    unpack: 14 * DAY,
  },
  linux: () => linux,
};
