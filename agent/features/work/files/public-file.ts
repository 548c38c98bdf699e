/**
 * Opens world-readable files for remote readers. The agent has more rights than they do, so it checks every folder on the path itself. Each folder is opened
 * relative to its parent without following links, so none can be swapped meanwhile.
 */
import { closeSync, constants, fstatSync, openSync, read, readSync, type Stats } from 'node:fs';
import { promisify } from 'node:util';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { BLOCK_BYTES, handOver, takeBlock } from '#core/node/block-pool.ts';
import { hostPath } from './host-path.ts';

const { O_RDONLY, O_DIRECTORY, O_NOFOLLOW, O_NONBLOCK } = constants;
export const EVERYBODY_ENTERS = 0o001;
export const EVERYBODY_READS = 0o004;
/** Kernel file systems, whose contents depend on who reads them. */
export const KERNEL = new Set(['proc', 'sys', 'dev']);

const readAt = promisify(read);

/** One version of a file, from an offset to its end. */
export interface FileRange {
  readonly path: string;
  readonly offset: number;
  readonly version: string;
}

/**
 * Yields a world-readable file's bytes from `offset` to its end. Throws as soon as the file differs from the requested
 * version.
 */
export async function* readPublicFile({ path, offset, version }: FileRange): AsyncGenerator<Uint8Array> {
  const fd = openPublic(path);
  try {
    const { size, ctimeMs } = fstatSync(fd);
    let at = offset;
    do {
      const buffer = takeBlock(Math.min(BLOCK_BYTES, Math.max(1, size - at)));
      const { bytesRead } = await readAt(fd, buffer, 0, buffer.length, at);
      const now = fstatSync(fd);
      // A writer can restore the modification time, but not the change time.
      if (versionOf(now) !== version || now.ctimeMs !== ctimeMs || (bytesRead === 0 && at < size))
        throw fileChanged(path);
      at += bytesRead;
      yield bytesRead === buffer.length ? handOver(buffer) : buffer.subarray(0, bytesRead);
    } while (at < size);
  } finally {
    closeSync(fd);
  }
}

export function fileChanged(path: string): Fault {
  return new Fault(ERROR_CODE.fileTransferFailed, `${path} was changed while it was read`);
}

/** Runs `work` on the open file. Throws a fault if the file cannot be served. */
export async function withPublicFile<Value>(
  path: string,
  work: (fd: number, stats: Stats) => Promise<Value> | Value,
): Promise<Value> {
  const fd = openPublic(path);
  try {
    return await work(fd, fstatSync(fd));
  } finally {
    closeSync(fd);
  }
}

/** Returns a version string for a file, which changes when the file is modified or replaced. */
export function versionOf({ dev, ino, size, mtimeMs }: Stats): string {
  return [dev, ino, size, mtimeMs].join(':');
}

export function readPiece(fd: number, offset: number, bytesMax: number): Uint8Array {
  const piece = Buffer.allocUnsafe(bytesMax);
  let length = 0;
  for (let count = -1; count !== 0 && length < bytesMax; length += count)
    count = readSync(fd, piece, length, bytesMax - length, offset + length);
  return piece.subarray(0, length);
}

function openPublic(path: string): number {
  const names = path.split('/').slice(1);
  const last = names.pop() ?? '';
  if (
    !path.startsWith('/') ||
    [...names, last].some((name) => name === '' || name === '.' || name === '..') ||
    KERNEL.has(names[0] ?? '')
  )
    throw new Fault(ERROR_CODE.fileNotServed, `${path} is not an absolute path to a file on disk`);
  let folder = openSync('/', O_RDONLY | O_DIRECTORY);
  let way = '';
  const enter = (name: string, flags: number): number => {
    way = `${way}/${name}`;
    try {
      return openSync(
        way === '/tmp' ? hostPath(way) : `/proc/self/fd/${String(folder)}/${name}`,
        O_RDONLY | O_NOFOLLOW | flags,
      );
    } catch (error) {
      throw new Fault(ERROR_CODE.fileNotServed, wordsFor(error, way));
    } finally {
      closeSync(folder);
    }
  };
  for (const name of names) {
    folder = enter(name, O_DIRECTORY);
    if ((fstatSync(folder).mode & EVERYBODY_ENTERS) === 0)
      return refuse(folder, `the folder ${way} is not world-accessible`);
  }
  const file = enter(last, O_NONBLOCK);
  const stats = fstatSync(file);
  if (!stats.isFile()) return refuse(file, `${path} is not a regular file`);
  return (stats.mode & EVERYBODY_READS) === 0 ? refuse(file, `${path} is not world-readable`) : file;
}

function refuse(fd: number, why: string): never {
  closeSync(fd);
  throw new Fault(ERROR_CODE.fileNotServed, why);
}

export function wordsFor(error: unknown, way: string): string {
  const code = error instanceof Error && 'code' in error ? String(error.code) : '';
  if (code === 'ENOENT' && way.startsWith('/var/tmp/')) return `${way} is missing or hidden from the agent; use /tmp`;
  if (code === 'ENOENT') return `${way} does not exist`;
  // Opening a symbolic link where a folder was expected fails with ENOTDIR.
  return code === 'ELOOP' || code === 'ENOTDIR'
    ? `${way} is a symbolic link or not a folder; give the real path`
    : `${way} cannot be read: ${code}`;
}
