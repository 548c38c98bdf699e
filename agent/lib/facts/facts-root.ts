/**
 * The source of hardware facts: the machine's `/sys`, `/proc` and `/etc`, or a staged folder that replaces them in tests. A missing or unreadable file yields
 * `null`. Reads are synchronous, because kernel files are served from memory. It never writes, and a staged root never falls back to the real machine.
 */
import { closeSync, existsSync, openSync, readdirSync, readSync, realpathSync, statfsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { limits } from './limits.ts';
import { BackgroundReport } from './background-report.ts';
import { type Filesystem, Filesystems, type Measure, measureMachine } from './filesystems.ts';
import { trySystemCall } from '#core/node/try-system-call.ts';

/** Size and free space of a file system. */
export interface Space {
  readonly bytes: number;
  readonly freeBytes: number;
}

/** A place to read hardware facts from. All paths are absolute paths of the described machine. */
export interface FactsRoot {
  /** True if the facts come from a staged folder. */
  readonly staged: boolean;
  /** The agent's state folder, whose file system is the one that storage facts describe. */
  readonly statePath: string;
  /** Trimmed text of a file (a trailing NUL, as the device tree has, is removed too). */
  text(path: string): string | null;
  bytes(path: string): Uint8Array | null;
  /** Names in a folder, sorted; empty where there is none. */
  list(path: string): readonly string[];
  exists(path: string): boolean;
  inode(path: string): number | undefined;
  /** The target of a symbolic link, as a path on the described machine. */
  target(path: string): string | null;
  /** Space of the file system that holds `path`; staged in `robonet-facts/space` as "BYTES FREE". */
  space(path: string): Space | null;
  /** Returns every file system that holds data. In a staged folder, all report the same space. */
  filesystems(): readonly Filesystem[];
  /** Output of `vcgencmd get_throttled` (`throttled=0x…`), at most a few seconds old; staged in `robonet-facts/get_throttled`. */
  throttledReport(): string | null;
  /** `yes` or `no`: whether the kernel's clock is disciplined by a time service, at most some minutes old; staged in `robonet-facts/clock`. */
  clockReport(): string | null;
}

/** Facts of this machine, or of the staged folder. */
export function openFacts(directory: string | null, statePath = '/var/lib/robonet'): FactsRoot {
  return directory === null ? machineFacts(statePath) : stagedFacts(directory, statePath);
}

const decoder = new TextDecoder();
// One buffer for all reads, never handed out: its contents are copied or decoded before the next read.
const scratch = Buffer.alloc(limits.factFileBytesMax);

function readLimited(path: string): Buffer | null {
  const descriptor = trySystemCall(() => openSync(path, 'r'));
  if (descriptor === undefined) return null;
  try {
    let length = 0;
    while (length < scratch.length) {
      const count = readSync(descriptor, scratch, length, scratch.length - length, null);
      if (count === 0) break;
      length += count;
    }
    return scratch.subarray(0, length);
  } catch (error) {
    if (error instanceof Error) return null; // the sensor cannot be read now (EIO, ENODATA)
    throw error;
  } finally {
    closeSync(descriptor);
  }
}

function clean(bytes: Buffer): string {
  return decoder
    .decode(bytes)
    .replace(/[\0\s]+$/, '')
    .trimStart();
}

function filesUnder(prefix: string): Pick<FactsRoot, 'text' | 'bytes' | 'list' | 'exists' | 'inode' | 'target'> {
  const at = (path: string): string => (prefix === '' ? path : join(prefix, path));
  return {
    text(path) {
      const bytes = readLimited(at(path));
      return bytes === null ? null : clean(bytes);
    },
    bytes(path) {
      const bytes = readLimited(at(path));
      return bytes === null ? null : new Uint8Array(bytes);
    },
    list: (path) => trySystemCall(() => readdirSync(at(path)).sort().slice(0, limits.directoryEntriesMax)) ?? [],
    exists(path) {
      return existsSync(at(path));
    },
    inode(path) {
      return existsSync(at(path)) ? statSync(at(path), { throwIfNoEntry: false })?.ino : undefined;
    },
    target(path) {
      try {
        const real = realpathSync(at(path));
        if (prefix === '') return real;
        const base = realpathSync(prefix);
        return real.startsWith(`${base}/`) ? real.slice(base.length) : null;
      } catch (error) {
        if (error instanceof Error) return null;
        throw error;
      }
    },
  };
}

function stagedFacts(directory: string, statePath: string): FactsRoot {
  const files = filesUnder(directory);
  const space = (): Space | null => {
    const [bytes, freeBytes] = (files.text('/robonet-facts/space') ?? '').split(/\s+/).map(Number);
    if (bytes === undefined || freeBytes === undefined || !Number.isFinite(bytes) || !Number.isFinite(freeBytes))
      return null;
    return { bytes, freeBytes };
  };
  const measure: Measure = () => {
    const { bytes, freeBytes } = space() ?? { bytes: 0, freeBytes: 0 };
    return { bytes, usedBytes: bytes - freeBytes, freeBytes, inodes: 0, freeInodes: 0 };
  };
  const filesystems = new Filesystems({ ...files, statePath }, measure, 0);
  return {
    staged: true,
    statePath,
    ...files,
    space,
    filesystems: () => filesystems.read(),
    throttledReport() {
      return files.text('/robonet-facts/get_throttled');
    },
    clockReport() {
      return files.text('/robonet-facts/clock');
    },
  };
}

const VCGENCMD_PATHS = ['/usr/bin/vcgencmd', '/opt/vc/bin/vcgencmd'];

function machineFacts(statePath: string): FactsRoot {
  const files = filesUnder('');
  const vcgencmd = existsSync('/dev/vcio') ? VCGENCMD_PATHS.find((path) => existsSync(path)) : undefined;
  const firmware = new BackgroundReport(
    vcgencmd === undefined ? null : [vcgencmd, 'get_throttled'],
    limits.firmwareReportMs,
  );
  const clock = new BackgroundReport(clockQuestion(), limits.clockReportMs);
  const filesystems = new Filesystems({ ...files, statePath }, measureMachine());
  return {
    staged: false,
    statePath,
    ...files,
    filesystems: () => filesystems.read(),
    space(path) {
      const answer = trySystemCall(() => statfsSync(path));
      return answer === undefined
        ? null
        : { bytes: answer.blocks * answer.bsize, freeBytes: answer.bavail * answer.bsize };
    },
    throttledReport() {
      return firmware.current();
    },
    clockReport() {
      return clock.current();
    },
  };
}

/**
 * The command that reports whether a time service (chrony, ntpd, timesyncd, a hypervisor) has synchronised the clock. The kernel exposes this through
 * `adjtimex` but in no file.
 */
function clockQuestion(): readonly string[] | null {
  if (existsSync('/run/systemd/system') && existsSync('/usr/bin/timedatectl'))
    return ['/usr/bin/timedatectl', 'show', '--property=NTPSynchronized', '--value'];
  if (existsSync('/usr/bin/chronyc'))
    return ['/bin/sh', '-c', 'if /usr/bin/chronyc -n waitsync 1 >/dev/null; then echo yes; else echo no; fi'];
  return null;
}
