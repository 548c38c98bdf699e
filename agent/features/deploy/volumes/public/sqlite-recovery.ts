/** Lets SQLite apply the journal that an app has left beside its database. */
import { existsSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { DatabaseSync } from 'node:sqlite';

/** From https://sqlite.org/fileformat2.html and https://sqlite.org/rescode.html. */
const DATABASE_MAGIC = Buffer.from('SQLite format 3\0');
const JOURNAL_MAGIC = Buffer.from('d9d505f920a163d7', 'hex');
const SQLITE_CORRUPT = 11;
const SQLITE_NOTADB = 26;

const NOBODY = 65_534;

async function hasBytes(path: string, end: 'first' | 'last', expected: Buffer): Promise<boolean> {
  if (!existsSync(path)) return false;
  await using file = await open(path);
  const position = end === 'first' ? 0 : Math.max(0, (await file.stat()).size - expected.length);
  const { buffer } = await file.read({ buffer: Buffer.alloc(expected.length), position });
  return buffer.equals(expected);
}

/**
 * Writes the commits of `PATH-wal` into the database, and undoes the unfinished transaction of `PATH-journal`. Pass a
 * copy: it returns false if SQLite cannot do that, as for an encrypted file, and the files may have changed even then.
 * Throws for any other failure, such as a full disk.
 */
export async function applyJournals(path: string): Promise<boolean> {
  if (!(await hasBytes(path, 'first', DATABASE_MAGIC))) return false;
  // Such a journal names a super-journal, which decides whether it applies. SQLite would delete any file of that name.
  if (await hasBytes(`${path}-journal`, 'last', JOURNAL_MAGIC)) return false;
  try {
    using database = new DatabaseSync(path);
    database.exec('SELECT count(*) FROM sqlite_schema; PRAGMA wal_checkpoint(TRUNCATE)');
    return true;
  } catch (error) {
    const primaryCode = ((error as { errcode?: number }).errcode ?? 0) & 0xff;
    if (primaryCode === SQLITE_CORRUPT || primaryCode === SQLITE_NOTADB) return false;
    throw error;
  }
}

/**
 * The entry point of the process that live-folders.sh starts for the file `database` in its working folder. It gives up
 * root's rights first, because an app has written the files.
 */
export async function recoverAsNobody(): Promise<void> {
  process.setgroups?.([]);
  process.setgid?.(NOBODY);
  process.setuid?.(NOBODY);
  try {
    process.stdout.write((await applyJournals('database')) ? 'applied' : 'unreadable');
  } catch (error) {
    process.stderr.write(`${(error as Error).message}\n`);
  }
}
