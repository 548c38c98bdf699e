/**
 * Durable files. A write succeeds only once it is synced and read back, and an interrupted one leaves the previous contents. It runs as root, so it follows no
 * links and writes only to regular files. Never retry a failed fsync: the kernel has dropped the data, and the second call succeeds.
 */
import * as fs from 'node:fs';
import { dirname } from 'node:path';
import { bytesEqual } from '#core/bytes/bytes.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, type FaultCode, isFault } from '#core/errors/fault.ts';

/** The fields of `fs.Stats` that are used. */
export type FileStat = Pick<fs.Stats, 'size' | 'mtimeMs' | 'isFile' | 'isDirectory'>;

/** The system calls used on a state folder. Tests substitute recording and failing ones. */
export interface DiskCalls {
  openSync(path: string, flags: number, mode?: number): number;
  closeSync(descriptor: number): void;
  readSync(descriptor: number, buffer: Uint8Array, offset: number, length: number, position: number): number;
  writeSync(descriptor: number, buffer: Uint8Array, offset: number, length: number, position: number | null): number;
  fstatSync(descriptor: number): FileStat;
  lstatSync(path: string, options: { readonly throwIfNoEntry: false }): FileStat | undefined;
  fsyncSync(descriptor: number): void;
  fdatasyncSync(descriptor: number): void;
  /** The asynchronous fdatasync. If it is absent, background syncs use `fdatasyncSync`. */
  fdatasync?(descriptor: number, done: (error: Error | null) => void): void;
  ftruncateSync(descriptor: number, bytes: number): void;
  renameSync(path: string, newPath: string): void;
  linkSync(path: string, newPath: string): void;
  unlinkSync(path: string): void;
  mkdirSync(path: string, options: { readonly recursive: true; readonly mode: number }): unknown;
  readdirSync(path: string): string[];
}

const { O_APPEND, O_CREAT, O_DIRECTORY, O_EXCL, O_NOFOLLOW, O_NONBLOCK, O_RDONLY, O_RDWR, O_WRONLY } = fs.constants;
export const STATE_FILE_MODE = 0o600;
export const STATE_FOLDER_MODE = 0o700;

/** Make a folder (its parents too) unless it is there; a link or file in its place is a fault. */
export function ensureDirectory(path: string, mode: number = STATE_FOLDER_MODE, calls: DiskCalls = fs): void {
  attempt('write', path, () => {
    const found = lstatOrNothing(path, calls);
    if (found === undefined) calls.mkdirSync(path, { recursive: true, mode });
    else if (!found.isDirectory()) throw notPlain(path, 'a folder');
  });
}

/** Whether the folder exists. A link or file in its place is a fault, because treating it as empty would silently lose state. */
export function isFolder(path: string, calls: DiskCalls = fs): boolean {
  return attempt('read', path, () => {
    const found = lstatOrNothing(path, calls);
    if (found !== undefined && !found.isDirectory()) throw notPlain(path, 'a folder');
    return found !== undefined;
  });
}

/** The contents of a plain file; undefined when it does not exist. */
export function readWholeFile(path: string, bytesMax: number, calls: DiskCalls = fs): Uint8Array | undefined {
  return attempt('read', path, () => {
    const descriptor = openPlain(path, O_RDONLY, calls);
    if (descriptor === undefined) return undefined;
    try {
      return readAll(path, descriptor, bytesMax, calls);
    } finally {
      calls.closeSync(descriptor);
    }
  });
}

/** Replaces a file's contents atomically and durably. */
export function replaceFile(
  path: string,
  contents: Uint8Array,
  mode: number = STATE_FILE_MODE,
  calls: DiskCalls = fs,
): void {
  attempt('write', path, () => {
    refuseUnlessPlain(path, calls);
    const temporary = `${path}.new`;
    removeFile(temporary, calls); // left behind by an interrupted write
    const descriptor = calls.openSync(temporary, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW, mode);
    try {
      writeAll(descriptor, contents, calls);
      calls.fsyncSync(descriptor);
    } finally {
      calls.closeSync(descriptor);
    }
    calls.renameSync(temporary, path);
    syncDirectory(dirname(path), calls);
  });
  const back = readWholeFile(path, contents.length, calls);
  if (back === undefined || !bytesEqual(back, contents))
    throw new Fault(
      ERROR_CODE.diskDataCorrupted,
      `${path} read back differs from the ${String(contents.length)} bytes written`,
    );
}

/** Remove a file if it is there; a folder in its place is a fault. */
export function removeFile(path: string, calls: DiskCalls = fs): void {
  attempt('write', path, () => {
    const found = lstatOrNothing(path, calls);
    if (found === undefined) return;
    if (found.isDirectory()) throw notPlain(path, 'a file');
    calls.unlinkSync(path);
  });
}

/** Give a plain file another name in the same folder, durably. */
export function moveAside(path: string, newPath: string, calls: DiskCalls = fs): void {
  attempt('write', path, () => {
    refuseUnlessPlain(path, calls);
    calls.renameSync(path, newPath);
    syncDirectory(dirname(path), calls);
  });
}

/** Appends to a regular file, creating it if necessary. Not synced, so only for logs. */
export function appendToFile(path: string, contents: Uint8Array, calls: DiskCalls = fs): void {
  attempt('write', path, () => {
    refuseUnlessPlain(path, calls);
    const descriptor = calls.openSync(path, O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW | O_NONBLOCK, STATE_FILE_MODE);
    try {
      writeAll(descriptor, contents, calls);
    } finally {
      calls.closeSync(descriptor);
    }
  });
}

/** Open a plain file for reading and writing, making it where it does not exist; the folder entry is durable on return. */
export function openForAppend(path: string, calls: DiskCalls = fs): number {
  return attempt('write', path, () => {
    const existing = openPlain(path, O_RDWR, calls);
    if (existing !== undefined) return existing;
    const descriptor = calls.openSync(path, O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW, STATE_FILE_MODE);
    syncDirectory(dirname(path), calls);
    return descriptor;
  });
}

/** Reads the whole of an open file. Throws a fault if it is larger than `bytesMax`. */
export function readAll(path: string, descriptor: number, bytesMax: number, calls: DiskCalls = fs): Uint8Array {
  const { size } = calls.fstatSync(descriptor);
  if (size > bytesMax)
    throw new Fault(
      ERROR_CODE.stateFileTooLarge,
      `${path} has ${String(size)} bytes; the limit is ${String(bytesMax)}`,
    );
  const bytes = new Uint8Array(size);
  let offset = 0;
  while (offset < size) {
    const count = calls.readSync(descriptor, bytes, offset, size - offset, offset);
    if (count === 0) break; // it shrank during the read
    offset += count;
  }
  return bytes.subarray(0, offset);
}

/** Writes all the bytes, continuing after partial writes. `position` defaults to the file's current offset. */
export function writeAll(
  descriptor: number,
  bytes: Uint8Array,
  calls: DiskCalls = fs,
  position: number | null = null,
): void {
  let offset = 0;
  while (offset < bytes.length) {
    offset += calls.writeSync(
      descriptor,
      bytes,
      offset,
      bytes.length - offset,
      position === null ? null : position + offset,
    );
  }
}

/** Runs `action`, and converts the error of a failed system call to a fault with a next step. */
export function attempt<T>(verb: 'read' | 'write', path: string, action: () => T): T {
  try {
    return action();
  } catch (error) {
    if (!(error instanceof Error) || isFault(error) || !('code' in error) || typeof error.code !== 'string')
      throw error;
    throw new Fault(
      faultFor(verb, error.code),
      `${path} cannot be ${verb === 'read' ? 'read' : 'written'}: ${error.code}`,
      { cause: error },
    );
  }
}

const REFUSALS: Readonly<Partial<Record<string, string>>> = {
  ENOSPC: 'is full',
  EDQUOT: 'is full',
  EROFS: 'is read-only',
};

/** Why a disk refused a write, as in "the disk is full"; undefined for any other error. */
export function diskRefusalOf(error: unknown): string | undefined {
  return error instanceof Error && 'code' in error ? REFUSALS[String(error.code)] : undefined;
}

function faultFor(verb: 'read' | 'write', code: string): FaultCode {
  if (code === 'ENOSPC' || code === 'EDQUOT') return ERROR_CODE.diskFull;
  if (code === 'ELOOP' || code === 'ENOTDIR' || code === 'EISDIR') return ERROR_CODE.stateFileNotRegular;
  return verb === 'read' ? ERROR_CODE.stateFileUnreadable : ERROR_CODE.stateFileUnwritable;
}

/**
 * Opens a regular file, or returns undefined if it does not exist. O_NONBLOCK keeps a FIFO at the path from blocking
 * the process.
 */
function openPlain(path: string, flags: number, calls: DiskCalls): number | undefined {
  refuseUnlessPlain(path, calls);
  let descriptor: number;
  try {
    descriptor = calls.openSync(path, flags | O_NOFOLLOW | O_NONBLOCK);
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return undefined;
    throw error;
  }
  if (calls.fstatSync(descriptor).isFile()) return descriptor;
  calls.closeSync(descriptor);
  throw notPlain(path, 'a file');
}

function refuseUnlessPlain(path: string, calls: DiskCalls): void {
  const found = lstatOrNothing(path, calls);
  if (found !== undefined && !found.isFile()) throw notPlain(path, 'a file');
}

function notPlain(path: string, expected: string): Fault {
  return new Fault(ERROR_CODE.stateFileNotRegular, `${path} is not ${expected}, or is a link`);
}

function lstatOrNothing(path: string, calls: DiskCalls): FileStat | undefined {
  return calls.lstatSync(path, { throwIfNoEntry: false });
}

function syncDirectory(path: string, calls: DiskCalls): void {
  // Windows refuses to flush a folder; NTFS journals the rename instead.
  if (process.platform === 'win32') return;
  const descriptor = calls.openSync(path, O_RDONLY | O_DIRECTORY);
  try {
    calls.fsyncSync(descriptor);
  } finally {
    calls.closeSync(descriptor);
  }
}
