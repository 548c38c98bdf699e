/**
 * Finds where this agent can create control groups without systemd: the cgroup v2 hierarchy, and the v1 hierarchies that have a limiting controller. No
 * process is moved, and the agent's own limits keep applying.
 */
import { existsSync, mkdtempSync, readFileSync, rmdirSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { trySystemCall } from '#core/node/try-system-call.ts';

const CONTROLLERS = ['memory', 'pids', 'cpu'];

/** A parent group for the commands' groups. */
export interface GroupPlace {
  readonly folder: string;
  /** The available controllers. */
  readonly controllers: readonly string[];
}

/** Returns a parent control group for each writable cgroup hierarchy. `self` is this process's folder in /proc. */
export function groupPlaces(self = '/proc/self'): readonly GroupPlace[] {
  const mounts = [...textOf(self, 'mountinfo').matchAll(/^\S+ \S+ \S+ (\S+) (\S+) .*- (cgroup2?) \S+ (\S+)$/gm)];
  return [...textOf(self, 'cgroup').matchAll(/^\d+:([^:]*):(.*)$/gm)].flatMap(([, names = '', path = '']) => {
    const controllers = CONTROLLERS.filter((name) => names.split(',').includes(name));
    const [, root, top] =
      mounts.findLast(([, , , type, options = '']) =>
        names === '' ? type === 'cgroup2' : controllers.some((name) => options.split(',').includes(name)),
      ) ?? [];
    if (
      root === undefined ||
      top === undefined ||
      [root, path, relative(root, path)].some((part) => part.includes('..'))
    )
      return [];
    const own = { folder: join(top, relative(root, path)), controllers };
    const place = names === '' ? (delegatingGroup(own.folder, top) ?? own) : own;
    return isWritable(place.folder) ? [place] : [];
  });
}

/**
 * Returns the nearest cgroup v2 group at or above `folder` that can delegate controllers, preferring one with `memory`.
 * Only the root or a group without processes can.
 */
function delegatingGroup(folder: string, top: string): GroupPlace | undefined {
  const mayHandDown = !existsSync(join(folder, 'cgroup.type')) || textOf(folder, 'cgroup.procs') === '';
  const offered = textOf(folder, 'cgroup.controllers').split(' ');
  const here = { folder, controllers: mayHandDown ? CONTROLLERS.filter((name) => offered.includes(name)) : [] };
  if (here.controllers.includes('memory')) return here;
  const isLimited = ['memory.max', 'memory.high', 'pids.max', 'cpu.max', 'cpuset.cpus', 'io.max'].some((file) =>
    /^\d/.test(textOf(folder, file)),
  );
  const above = folder === top || isLimited ? undefined : delegatingGroup(dirname(folder), top);
  return above ?? (here.controllers.length > 0 ? here : undefined);
}

function isWritable(folder: string): boolean {
  return (
    refusalOf(() => {
      rmdirSync(mkdtempSync(join(folder, 'robonet-probe-')));
    }) === undefined
  );
}

/** Reads a kernel file, or returns an empty string if it is missing or unreadable. */
function textOf(folder: string, file: string): string {
  return trySystemCall(() => readFileSync(join(folder, file), 'utf8').trim()) ?? '';
}

/**
 * Runs `call`, and returns the error code of a failed system call, such as `EROFS` or `EBUSY`. Undefined on success.
 */
export function refusalOf(call: () => void): string | undefined {
  try {
    call();
    return undefined;
  } catch (error) {
    if (error instanceof Error && 'syscall' in error && 'code' in error) return String(error.code);
    throw error;
  }
}
