/** A feature's local SQLite database. `user_version` counts the migrations applied. */
import { mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';

/**
 * Migrations may only add, because a rolled-back agent opens the newer file as it is. A power cut can lose the last commits but does not
 * corrupt the file; set `PRAGMA synchronous = FULL` where a commit is a promise.
 */
export function openDatabase(path: string, migrations: readonly string[]): DatabaseSync {
  let database: DatabaseSync | undefined;
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    database = new DatabaseSync(path);
    database.exec('PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; PRAGMA foreign_keys = ON');
    const applied = Number(database.prepare('PRAGMA user_version').get()?.['user_version']);
    for (const [index, sql] of migrations.entries()) if (index >= applied) database.exec(`BEGIN; ${sql}; PRAGMA user_version = ${String(index + 1)}; COMMIT`);
    return database;
  } catch (error) {
    database?.close();
    throw new Fault('RN-AGENT-007', `the database ${path} cannot be opened: ${messageOf(error)}`, {
      cause: error,
      effect: 'The database was not changed. Other features keep running.',
      next: 'Check the disk with `robonet doctor`, then try again.',
    });
  }
}
