/** The file systems that hold data, with their space and inodes. Reading never waits for a network or FUSE mount. */
import { existsSync, statfsSync } from 'node:fs';
import { systemdRun } from '#agent/platform/sandbox/systemd-run.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import { runProbe } from './background-report.ts';
import { isFileMount, type Mount, mountOf, type MountSource, readMounts } from './mounts.ts';

const CACHE_MS = 2 * SECOND;
const REMOTE_EVERY_MS = MINUTE;
/**
 * The interval at which a file system below a private folder is measured. It is long because each measurement starts a
 * systemd unit.
 */
const PRIVATE_EVERY_MS = 5 * MINUTE;
const PROBE_TIMEOUT_MS = 10 * SECOND;
const FILESYSTEMS_MAX = 64;

const KERNEL_TYPES =
  /^(autofs|binfmt_misc|bpf|cgroup2?|configfs|debugfs|devpts|devtmpfs|efivarfs|fusectl|hugetlbfs|mqueue|nfsd|nsfs|proc|pstore|ramfs|rootfs|rpc_pipefs|securityfs|selinuxfs|sysfs|tracefs|overlay|fuse\.(lxcfs|portal|gvfsd-fuse|fuse-overlayfs))$/;
/**
 * Matches the file system types whose space the kernel reports from memory. Any other type may wait for a server or a
 * program.
 */
const LOCAL_TYPES =
  /^(ext[234]|xfs|btrfs|f2fs|zfs|bcachefs|vfat|exfat|ntfs3|hfsplus|jfs|ubifs|tmpfs|overlay|rootfs|squashfs|erofs|iso9660|autofs)$/;
const SYSTEM_PLACES = /^\/(dev|proc|sys|run(?!\/media\/))(\/|$)/;
const CONTAINER_PLACES = /\/(docker|containers|kubelet)\//;
/**
 * The properties of the unit that measures a file system below a private folder. Unlike the agent's unit, it may pass
 * through any folder, but it can write nothing.
 */
const PRIVATE_PROBE = [
  'CapabilityBoundingSet=CAP_DAC_READ_SEARCH',
  'NoNewPrivileges=yes',
  'ProtectSystem=strict',
  'ProtectHome=read-only',
  'LogLevelMax=warning',
  `RuntimeMaxSec=${String((2 * PROBE_TIMEOUT_MS) / SECOND)}`,
];

export interface Usage {
  readonly bytes: number;
  readonly usedBytes: number;
  /** The free space, without the blocks that are reserved for root. */
  readonly freeBytes: number;
  /** The total number of inodes, or 0 if the file system has no fixed number. */
  readonly inodes: number;
  readonly freeInodes: number;
}

/** A file system's usage, or why it is unknown. `pending` means that the first background measurement has not ended. */
export type Measurement = Usage | 'denied' | 'hung' | 'failed' | 'pending';

export interface Filesystem {
  readonly mount: string;
  /** True if the agent's state folder is on this file system. */
  readonly holdsState: boolean;
  /** True if the file system is read-only now, but was writable earlier in this run of the agent. */
  readonly turnedReadOnly: boolean;
  readonly usage: Measurement;
}

export type Measure = (path: string, isRemote: boolean) => Measurement;

export class Filesystems {
  readonly #root: MountSource & { readonly statePath: string };
  readonly #measure: Measure;
  readonly #cacheMs: number;
  #wereWritable = new Set<string>();
  #cache: { readonly at: number; readonly list: readonly Filesystem[] } | undefined;

  constructor(root: MountSource & { readonly statePath: string }, measure: Measure, cacheMs = CACHE_MS) {
    this.#root = root;
    this.#measure = measure;
    this.#cacheMs = cacheMs;
  }

  read(): readonly Filesystem[] {
    const at = systemClock.mono();
    if (this.#cache === undefined || at - this.#cache.at >= this.#cacheMs) this.#cache = { at, list: this.#list() };
    return this.#cache.list;
  }

  #list(): readonly Filesystem[] {
    const mounts = readMounts(this.#root);
    const state = mountOf(mounts, this.#root.statePath);
    const remote = mounts.filter(({ type }) => !LOCAL_TYPES.test(type) && !KERNEL_TYPES.test(type));
    // Reaching a mount point walks through the mounts above it.
    const isRemote = ({ at }: Mount): boolean =>
      at !== '/' && remote.some((other) => other.at !== '/' && (at === other.at || at.startsWith(`${other.at}/`)));
    // A hardened unit sees one file system at many places; its real mount point shows the whole of it.
    const distinct = [...Map.groupBy(mounts, ({ device }) => device).values()].flatMap((places) => {
      const mount = places.find(({ at }) => at === '/') ?? places.find(({ isWhole }) => isWhole) ?? places[0];
      const holdsState = state !== undefined && places.includes(state);
      return mount !== undefined && (holdsState || holdsData(mount)) ? [{ mount, holdsState }] : [];
    });
    const watched = distinct.filter(
      ({ mount, holdsState }) => holdsState || !mount.readOnly || this.#wereWritable.has(mount.device),
    );
    const before = this.#wereWritable;
    this.#wereWritable = new Set(
      watched.flatMap(({ mount: { device, readOnly } }) => (!readOnly || before.has(device) ? [device] : [])),
    );
    if (mounts.length === 0)
      return [{ mount: '/', holdsState: true, turnedReadOnly: false, usage: this.#measure('/', false) }];
    return watched
      .filter(({ mount }) => isRemote(mount) || !isFileMount(this.#root, mount))
      .slice(0, FILESYSTEMS_MAX)
      .map(({ mount, holdsState }) => ({
        mount: mount.at,
        holdsState,
        turnedReadOnly: mount.readOnly && before.has(mount.device),
        usage: this.#measure(mount.at, isRemote(mount)),
      }))
      .filter(({ usage }) => typeof usage === 'string' || usage.bytes > 0);
  }
}

function holdsData({ at, type, source }: Mount): boolean {
  if (at === '/') return true;
  if (KERNEL_TYPES.test(type) || SYSTEM_PLACES.test(at)) return false;
  return type !== 'tmpfs' || source.startsWith('/dev/') || !CONTAINER_PLACES.test(at);
}

/**
 * Returns a function that measures this machine's file systems. A remote one is measured by a child process, because a
 * hung call would hold one of the agent's four I/O threads. One below a private folder, such as a home or /media/USER,
 * is measured by a short-lived unit.
 */
export function measureMachine(): Measure {
  const measureRemote = inBackground(REMOTE_EVERY_MS, (command) => command);
  const measurePrivate = inBackground(PRIVATE_EVERY_MS, (command) =>
    systemdRun({ description: 'measures a disk for roboNet', mode: 'attached', properties: PRIVATE_PROBE, command }),
  );
  return (path, isRemote) => {
    const measured = isRemote ? measureRemote(path) : measureLocal(path);
    if (measured !== 'denied' || process.getuid?.() !== 0 || !existsSync('/run/systemd/system')) return measured;
    const second = measurePrivate(path);
    return second === 'failed' ? 'denied' : second;
  };
}

/** Returns the last result at once, and runs `stat` again if that is too old. */
function inBackground(
  everyMs: number,
  wrap: (command: readonly string[]) => readonly string[],
): (path: string) => Measurement {
  const entries = new Map<string, { last: Measurement; askedAt: number; isRunning: boolean }>();
  return (path) => {
    const now = systemClock.mono();
    for (const [other, { askedAt, isRunning }] of entries)
      if (!isRunning && now - askedAt > 5 * everyMs) entries.delete(other);
    const entry = entries.get(path) ?? { last: 'pending', askedAt: -Infinity, isRunning: false };
    entries.set(path, entry);
    if (entry.isRunning) return now - entry.askedAt > PROBE_TIMEOUT_MS ? 'hung' : entry.last;
    if (now - entry.askedAt < everyMs) return entry.last;
    Object.assign(entry, { askedAt: now, isRunning: true });
    const [program = '', ...words] = wrap(['stat', '-f', '-c', '%S %b %f %a %c %d', path]);
    runProbe(program, words, PROBE_TIMEOUT_MS, (error, stdout, stderr) => {
      const [bsize = 0, blocks = 0, bfree = 0, bavail = 0, files = 0, ffree = 0] = stdout.split(' ').map(Number);
      const failure = error?.killed === true ? 'hung' : stderr.includes('Permission denied') ? 'denied' : 'failed';
      Object.assign(entry, {
        isRunning: false,
        last: error === null ? usageOf({ bsize, blocks, bfree, bavail, files, ffree }) : failure,
      });
    });
    return entry.last;
  };
}

function measureLocal(path: string): Measurement {
  try {
    return usageOf(statfsSync(path));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    // A mount that another mount hides has no path.
    if (code === 'ENOENT') return usageOf({ bsize: 0, blocks: 0, bfree: 0, bavail: 0, files: 0, ffree: 0 });
    return code === 'EACCES' ? 'denied' : 'failed';
  }
}

function usageOf({
  bsize,
  blocks,
  bfree,
  bavail,
  files,
  ffree,
}: Record<'bsize' | 'blocks' | 'bfree' | 'bavail' | 'files' | 'ffree', number>): Usage {
  return {
    bytes: blocks * bsize,
    usedBytes: (blocks - bfree) * bsize,
    freeBytes: bavail * bsize,
    inodes: files,
    freeInodes: Math.min(files, ffree),
  };
}

/** Returns the used share of space and of inodes in percent, as `df` and `df -i` compute it. */
export function percentUsed({ usedBytes, freeBytes, inodes, freeInodes }: Usage): {
  readonly space: number;
  readonly inodes: number;
} {
  return {
    space: (100 * usedBytes) / (usedBytes + freeBytes || 1),
    inodes: inodes === 0 ? 0 : (100 * (inodes - freeInodes)) / inodes,
  };
}
