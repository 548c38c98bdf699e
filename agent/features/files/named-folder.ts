/** What lies in a folder that this node has named for others: plain files, no hidden ones, no folders. */
import { lstatSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { Fault } from '#core/errors/fault.ts';
import { FILE_LIMITS as LIMITS } from './limits.ts';

/** A file of the folder. */
export interface ListedFile {
  readonly name: string;
  readonly size: number;
}

/** Names that can be passed on; others are left where they are. */
export const LISTED_NAME = /^[^./\\\p{Cc}][^/\\\p{Cc}]{0,199}$/u;

/** In the order of their names, from behind one on, as many as fit into an answer. */
export function listFolder(path: string, after: string, bytesMax: number): { readonly files: ListedFile[]; readonly isEnd: boolean } {
  const names = namesOf(path)
    .filter((name) => name > after)
    .sort((a, b) => (a < b ? -1 : 1));
  const files: ListedFile[] = [];
  let bytes = 0;
  for (const name of names) {
    bytes += Buffer.byteLength(name) + LIMITS.listedBytes;
    if (bytes > bytesMax) return { files, isEnd: false };
    const stats = lstatSync(join(path, name), { throwIfNoEntry: false });
    // One that went meanwhile is not there.
    if (stats !== undefined) files.push({ name, size: stats.size });
  }
  return { files, isEnd: true };
}

function namesOf(path: string): readonly string[] {
  try {
    return readdirSync(path, { withFileTypes: true }).flatMap((entry) => (entry.isFile() && LISTED_NAME.test(entry.name) ? [entry.name] : []));
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? String(error.code) : '';
    throw new Fault('RN-FILE-001', code === 'ENOENT' ? `there is no folder ${path}` : `${path} cannot be read: ${code}`, { cause: error });
  }
}
