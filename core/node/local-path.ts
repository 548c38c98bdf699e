/**
 * File names are bytes, and object names are text without control characters. A byte that an object name cannot hold is written as
 * ‛ and two hexadecimal digits. Commands keep local paths in that form, and call `bytesOf` when they use the file system.
 */
import { isUtf8 } from 'node:buffer';
import type { Stats } from 'node:fs';
import { lstat, readdir } from 'node:fs/promises';

const ESCAPED = /(‛[0-9A-F]{2})/;
const NEEDS_ESCAPE = /\p{Cc}|‛(?=[0-9A-F]{2})/gu;
const CHARACTER_BYTES = [1, 2, 3, 4];

const escaped = (bytes: Buffer): string => bytes.toString('hex').toUpperCase().replaceAll(/../g, '‛$&');
const escapedText = (text: string): string =>
  text.replaceAll(NEEDS_ESCAPE, (character) => escaped(Buffer.from(character)));

export function encodePath(path: Buffer | string): string {
  if (typeof path === 'string' || isUtf8(path)) return escapedText(path.toString());
  let result = '';
  let start = 0;
  for (let at = 0; at < path.length;) {
    const length = CHARACTER_BYTES.find((count) => isUtf8(path.subarray(at, at + count)));
    if (length === undefined) {
      result = result + escapedText(path.toString('utf8', start, at)) + escaped(path.subarray(at, at + 1));
      start = at + 1;
    }
    at += length ?? 1;
  }
  return result + escapedText(path.toString('utf8', start));
}

/**
 * Decodes a path from `encodePath` into the bytes of the file name. A segment that `encodePath` cannot have produced is
 * taken literally, so that no escape becomes a slash, a dot or NUL.
 */
export function bytesOf(path: string): Buffer {
  const parts = path.split(/(\/)/).map((part) => {
    const decoded = Buffer.concat(
      part
        .split(ESCAPED)
        .map((piece, index) => (index % 2 === 1 ? Buffer.from(piece.slice(1), 'hex') : Buffer.from(piece))),
    );
    return encodePath(decoded) === part && !decoded.includes(0) ? decoded : Buffer.from(part);
  });
  return Buffer.concat(parts);
}

/** Returns the status of a path without following a symbolic link, or undefined if the path does not exist. */
export function statIfExists(path: string): Promise<Stats | undefined> {
  return lstat(bytesOf(path)).catch((error: NodeJS.ErrnoException) =>
    error.code === 'ENOENT' ? undefined : Promise.reject(error),
  );
}

export async function namesIn(folder: string): Promise<string[]> {
  return (await readdir(bytesOf(folder), 'buffer')).map(encodePath).sort();
}

/**
 * Rethrows the error unless it means that the operation is unsupported or not permitted. FAT has no file modes, and a
 * file may belong to another user.
 */
export function ignoreUnsupported(error: NodeJS.ErrnoException): void {
  if (!['EPERM', 'ENOTSUP', 'ENOSYS'].includes(error.code ?? '')) throw error;
}
