/** How a volume keeps the files from beside a mounted file, as agent/platform/workloads/shell/stored-files.sh defines it. */
import { createHash } from 'node:crypto';
import { createReadStream, statSync } from 'node:fs';
import { pipeline } from 'node:stream/promises';

/** The end of the name of SQLite's index of its WAL, which it rebuilds. */
export const INDEX_SUFFIX = '-shm';
/** What SQLite adds to a database's name for the files that hold data. */
export const JOURNAL_SUFFIXES = ['-wal', '-journal'];
const STAMPED_BYTES = 64 * 2 ** 20;

/** Returns the folder in the volume that has the copies. */
export const storeOf = (container: string, subpath: string, kind: 'companions' | 'journals'): string =>
  `.robonet-beside/${container}/${subpath.replaceAll('/', '_')}.${kind}`;

/** Returns what identifies the contents of the mounted file to which the copies belong. */
export async function stampOf(path: string): Promise<string> {
  const sum = createHash('md5');
  await pipeline(createReadStream(path, { end: STAMPED_BYTES - 1 }), sum);
  return `${String(statSync(path).size)} ${sum.digest('hex')}`;
}
