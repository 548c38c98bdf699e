import { DatabaseSync } from 'node:sqlite';
import { expect, test } from 'vitest';
import { StoreKey } from '#agent/features/storage/objects/public/store-key.ts';
import { recordId } from '#agent/features/storage/objects/public/version.ts';
import { stub } from '#test/kit/stub.ts';
import { Database, MIGRATIONS } from './database.ts';
import { KeyRing } from './key-ring.ts';
import { rangeIdOf, serialOf } from './record-ids.ts';
import { RecordLog } from './record-log.ts';
import { Trash } from './trash.ts';

function emptyDatabase() {
  const sqlite = new DatabaseSync(':memory:');
  for (const migration of MIGRATIONS) sqlite.exec(migration);
  return sqlite;
}

function logOn(sqlite, approved = []) {
  const env = stub({
    database: sqlite,
    self: 'a',
    now: () => 0,
    elapsed: () => 0,
    approvedLists: () => approved,
    after: (_ms, work) => queueMicrotask(work),
  });
  const database = new Database(env);
  const trash = new Trash(env, database);
  return { database, trash, log: new RecordLog(env, database, stub(), trash) };
}

test.each([
  [[], true],
  [['list'], false],
])('a purged version stays in the trash unless its list is approved: %j', async (approved, isKept) => {
  using sqlite = emptyDatabase();
  const { database, trash, log } = logOn(sqlite, approved);
  sqlite.exec("INSERT INTO free_lists VALUES ('list', 0, 'version')");
  const tombstone = { id: 'version', purged: true, body: new Uint8Array(1), hidden: new Uint8Array(1) };
  await database.commit(() => log.apply(tombstone, { kind: 'push', from: 'b' }));
  expect(trash.has('version')).toBe(isKept);
});

const KEY = new StoreKey(new Uint8Array(32).fill(1));

test.each([
  ["the store's key", KEY, 'purged'],
  ['another key', new StoreKey(new Uint8Array(32).fill(2)), 'live'],
])('compaction applies a stored range tombstone only if it is authentic: %s', async (_, signer, state) => {
  using sqlite = emptyDatabase();
  const series = '0123456789abcd';
  const id = recordId(1, serialOf(series, 1));
  const range = signer.purgeRecord(rangeIdOf({ series, first: 0, last: 2 }));
  // A node of release 0.5 that lacks the key stores the range tombstone, and neither checks nor applies it.
  sqlite.prepare('INSERT INTO records VALUES (1, ?, 0, ?)').run(id, new Uint8Array(64));
  sqlite.prepare('INSERT INTO records VALUES (2, ?, 1, ?)').run(range.id, range.body);
  const { log } = logOn(sqlite);
  log.keys = new KeyRing(KEY);
  await log.compact();
  expect(log.stateOf(id)).toBe(state);
});
