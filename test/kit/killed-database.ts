/** The files that SQLite leaves when its program is killed. */
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { DatabaseSync } from 'node:sqlite';

const LAST_WORK = {
  '-wal': "PRAGMA journal_mode = WAL; UPDATE t SET text = 'committed'",
  // The small cache makes SQLite write the open transaction into the database.
  '-journal': "UPDATE t SET text = 'committed'; PRAGMA cache_size = 1; BEGIN; UPDATE t SET text = 'abandoned'",
};

/** Returns a database and its journal by their suffixes. Only with that journal is each `text` of `t` 'committed'. */
export function killedDatabase(suffix: keyof typeof LAST_WORK): Record<string, Buffer> {
  using folder = mkdtempDisposableSync(`${tmpdir()}/killed-`);
  const path = `${folder.path}/app.db`;
  using database = new DatabaseSync(path);
  database.exec('PRAGMA page_size = 512; CREATE TABLE t (text, padding); BEGIN');
  for (let row = 0; row < 30; row += 1) database.exec("INSERT INTO t VALUES ('overwrite', zeroblob(400))");
  database.exec(`COMMIT; ${LAST_WORK[suffix]}`);
  return { '': readFileSync(path), [suffix]: readFileSync(path + suffix) };
}
