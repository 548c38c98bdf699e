/** Lists a named folder: regular files only, without hidden files or subfolders. */
import { lstatSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { FILE_LIMITS as LIMITS } from './public/limits.ts';

export interface ListedFile {
  readonly name: string;
  readonly size: number;
}

/** Matches the file names that can be transferred; files with other names are skipped. */
export const LISTED_NAME = /^[^./\\\p{Cc}][^/\\\p{Cc}]{0,199}$/u;

/** Returns one page of a folder's files, sorted by name: the names after `after`, as many as fit into `bytesMax`. */
export function listFolder(
  path: string,
  after: string,
  bytesMax: number,
): { readonly files: ListedFile[]; readonly isEnd: boolean } {
  const names = namesOf(path)
    .filter((name) => name > after)
    .sort((a, b) => (a < b ? -1 : 1));
  const files: ListedFile[] = [];
  let bytes = 0;
  for (const name of names) {
    bytes += Buffer.byteLength(name) + LIMITS.listedBytes;
    if (bytes > bytesMax) return { files, isEnd: false };
    const stats = lstatSync(join(path, name), { throwIfNoEntry: false });
    // Skips a file that was deleted meanwhile.
    if (stats !== undefined) files.push({ name, size: stats.size });
  }
  return { files, isEnd: true };
}

function namesOf(path: string): readonly string[] {
  try {
    return readdirSync(path, { withFileTypes: true }).flatMap((entry) =>
      entry.isFile() && LISTED_NAME.test(entry.name) ? [entry.name] : [],
    );
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? String(error.code) : '';
    throw new Fault(
      ERROR_CODE.fileNotServed,
      code === 'ENOENT' ? `there is no folder ${path}` : `${path} cannot be read: ${code}`,
      { cause: error },
    );
  }
}
