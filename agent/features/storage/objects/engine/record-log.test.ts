import { DatabaseSync } from 'node:sqlite';
import { expect, test } from 'vitest';
import { stub } from '#test/kit/stub.ts';
import { Database, MIGRATIONS } from './database.ts';
import { RecordLog } from './record-log.ts';
import { Trash } from './trash.ts';

test.each([
  [[], true],
  [['list'], false],
])('a purged version stays in the trash unless its list is approved: %j', async (approved, isKept) => {
  using sqlite = new DatabaseSync(':memory:');
  for (const migration of MIGRATIONS) sqlite.exec(migration);
  sqlite.exec("INSERT INTO free_lists VALUES ('list', 0, 'version')");
  const env = stub({
    database: sqlite,
    now: () => 0,
    elapsed: () => 0,
    approvedLists: () => approved,
    after: (_ms, work) => queueMicrotask(work),
  });
  const database = new Database(env);
  const trash = new Trash(env, database);
  const log = new RecordLog(env, database, stub(), trash);
  const tombstone = { id: 'version', purged: true, body: new Uint8Array(1), hidden: new Uint8Array(1) };
  await database.commit(() => log.apply(tombstone, { kind: 'push', from: 'b' }));
  expect(trash.has('version')).toBe(isKept);
});
