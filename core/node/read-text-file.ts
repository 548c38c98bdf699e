/** Reads files named on a command line, up to a size limit. Endless devices, folders and missing files give a readable reason. */
import { closeSync, openSync, readSync } from 'node:fs';
import { formatBytes } from '#core/terminal/size.ts';
import { decodeText } from './text-encoding.ts';

interface Unreadable {
  readonly kind: 'problem';
  readonly why: string;
  readonly missing: boolean;
}
export type TextFile = { readonly kind: 'text'; readonly text: string } | Unreadable;
export type BinaryFile = { readonly kind: 'bytes'; readonly bytes: Buffer } | Unreadable;

const NOT_TEXT = 'it is not text, or is UTF-16 without a byte order mark; save it as UTF-8';

const reasons: ReadonlyMap<string, string> = new Map([
  ['ENOENT', 'there is no such file'],
  ['ENOTDIR', 'there is no such file'],
  ['EISDIR', 'it is a folder, not a file'],
  ['EACCES', 'this user may not read it'],
  ['EPERM', 'this user may not read it'],
  ['ELOOP', 'its symbolic links form a loop'],
  ['ENOSPC', 'its disk is full'],
  ['ENAMETOOLONG', 'the name is too long'],
]);

/** Describes a system error for a file. */
export function fileTrouble(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return ('code' in error ? reasons.get(String(error.code)) : undefined) ?? error.message;
}

/** Decodes a file's bytes, and refuses those that are not text. */
export function textFileOf(bytes: Uint8Array): TextFile {
  const text = decodeText(bytes);
  return text.includes('\0') ? { kind: 'problem', why: NOT_TEXT, missing: false } : { kind: 'text', text };
}

/** Reads a UTF-8 or UTF-16 text file, as `readBinaryFile` does. */
export function readTextFile(path: string, bytesMax: number): TextFile {
  const file = readBinaryFile(path, bytesMax);
  return file.kind === 'bytes' ? textFileOf(file.bytes) : file;
}

/** Reads a file, or standard input for `-`. Stops reading and reports a problem as soon as the input exceeds `bytesMax`. */
export function readBinaryFile(path: string, bytesMax: number): BinaryFile {
  if (path === '' || path.includes('\0')) return { kind: 'problem', why: 'that is not a file name', missing: false };
  let descriptor: number | undefined;
  try {
    descriptor = path === '-' ? 0 : openSync(path, 'r');
    const bytes = Buffer.alloc(bytesMax + 1);
    let length = 0;
    for (;;) {
      const count = readSync(descriptor, bytes, length, bytes.length - length, null);
      length += count;
      if (length > bytesMax)
        return { kind: 'problem', why: `it is larger than the limit of ${formatBytes(bytesMax)}`, missing: false };
      if (count === 0) return { kind: 'bytes', bytes: bytes.subarray(0, length) };
    }
  } catch (error) {
    if (!(error instanceof Error) || !('code' in error)) throw error;
    // Standard input was closed, as by `command <&-`.
    if (error.code === 'EBADF' || error.code === 'EAGAIN')
      return { kind: 'problem', why: 'it cannot be read', missing: false };
    return { kind: 'problem', why: fileTrouble(error), missing: error.code === 'ENOENT' };
  } finally {
    if (descriptor !== undefined && descriptor !== 0) closeSync(descriptor);
  }
}
