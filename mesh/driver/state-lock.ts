/**
 * Allows one agent per state folder, because two would sign under one identity. The lock holds the process id, its start time and the boot id, so a lock is
 * recognized as stale after a power cut or a reused process id.
 */
import * as fs from 'node:fs';
import { join } from 'node:path';
import { textOf, utf8 } from '#core/bytes/bytes.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { appendToFile, type DiskCalls, readWholeFile, removeFile } from '#core/node/disk.ts';

export interface StateLock {
  release(): void;
}

const ATTEMPTS_MAX = 3;
const LOCK_BYTES_MAX = 256;

/** Locks the state folder for this process. Throws RN-MESH-029 if another running process holds the lock. */
export function lockState(folder: string, calls: DiskCalls = fs): StateLock {
  const path = join(folder, 'lock');
  const own = `${process.pid} ${startTimeOf(process.pid) ?? '0'} ${bootOfMachine()}`;
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt += 1) {
    if (write(path, own, calls)) return { release: () => release(path, own, calls) };
    const holder = read(path, calls);
    const [pid, started, boot] = (holder ?? '').split(' ');
    if (isAlive(Number(pid), started, boot)) {
      throw new Fault(ERROR_CODE.stateDirectoryInUse, `${folder} is in use by process ${pid ?? '?'}`);
    }
    if (holder !== undefined) removeStale(path, holder, calls);
  }
  throw new Fault(ERROR_CODE.stateDirectoryInUse, `cannot lock ${path}`);
}

/** Creates the lock atomically, because a partly written one would look stale. */
function write(path: string, text: string, calls: DiskCalls): boolean {
  const draft = `${path}.${process.pid}`;
  removeFile(draft, calls);
  try {
    appendToFile(draft, utf8(text), calls);
    return link(draft, path, calls);
  } finally {
    removeFile(draft, calls);
  }
}

/**
 * Removes a stale lock that contains `holder`. Two processes may find the same stale lock, so a lock that the other has
 * created since is put back.
 */
function removeStale(path: string, holder: string, calls: DiskCalls): void {
  const aside = `${path}.stale-${process.pid}`;
  try {
    calls.renameSync(path, aside);
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return;
    throw error;
  }
  try {
    if (read(aside, calls) !== holder) link(aside, path, calls);
  } finally {
    removeFile(aside, calls);
  }
}

/** Creates a hard link; false if the name exists. */
function link(path: string, newPath: string, calls: DiskCalls): boolean {
  try {
    calls.linkSync(path, newPath);
    return true;
  } catch (error) {
    if (codeOf(error) === 'EEXIST') return false;
    throw new Fault(
      ERROR_CODE.stateDirectoryUnwritable,
      `${newPath} cannot be written: ${codeOf(error) ?? 'unknown error'}`,
      {
        cause: error,
      },
    );
  }
}

function read(path: string, calls: DiskCalls): string | undefined {
  try {
    const bytes = readWholeFile(path, LOCK_BYTES_MAX, calls);
    return bytes === undefined ? undefined : (textOf(bytes) ?? '');
  } catch (error) {
    if (isFault(error, ERROR_CODE.stateFileTooLarge)) return ''; // too long to be a valid lock
    throw error;
  }
}

function release(path: string, own: string, calls: DiskCalls): void {
  if (read(path, calls) === own) removeFile(path, calls);
}

/**
 * Whether the process that wrote a lock is still running. An incomplete lock counts as stale: locks are created
 * atomically, so only a power cut can cause one.
 */
function isAlive(pid: number, started: string | undefined, boot: string | undefined): boolean {
  if (!Number.isInteger(pid) || pid <= 0 || started === undefined || boot !== bootOfMachine()) return false;
  return startTimeOf(pid) === started;
}

/** Start time of a process in clock ticks since boot; `undefined` when it has exited, even if its parent has not waited for it. */
export function startTimeOf(pid: number): string | undefined {
  const stat = fromKernel(`/proc/${pid}/stat`);
  // The name in parentheses may contain anything; fields are counted behind it.
  const fields = stat?.slice(stat.lastIndexOf(')') + 2).split(' ') ?? [];
  const state = fields[0];
  const threads = fields[17];
  const startTime = fields[19];
  return state === 'Z' && threads === '1' ? undefined : startTime;
}

/**
 * Returns the kernel's unique id of this boot, which is needed because process ids and start times repeat from one boot
 * to the next.
 */
export function bootOfMachine(): string {
  return fromKernel('/proc/sys/kernel/random/boot_id')?.trim() ?? 'unknown';
}

function fromKernel(path: string): string | undefined {
  try {
    return fs.readFileSync(path, 'utf8');
  } catch (error) {
    if (codeOf(error) === 'ENOENT' || codeOf(error) === 'ESRCH') return undefined;
    throw error;
  }
}

function codeOf(error: unknown): string | undefined {
  return error instanceof Error && 'code' in error && typeof error.code === 'string' ? error.code : undefined;
}
