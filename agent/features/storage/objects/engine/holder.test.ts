import { DatabaseSync } from 'node:sqlite';
import { setImmediate as turn } from 'node:timers/promises';
import { crc32 } from 'node:zlib';
import { expect, onTestFinished, test, vi } from 'vitest';
import { stub } from '#test/kit/stub.ts';
import { Database } from './database.ts';
import { MIGRATIONS } from './migrations.ts';
import { FreeLists } from './free-lists.ts';
import { Holder } from './holder.ts';

const GIB = 2 ** 30;

/** An intact chunk, for a node without the key. */
function chunkOf(text) {
  const bytes = Buffer.alloc(64, text);
  bytes.writeUInt32BE(crc32(bytes.subarray(4)));
  return bytes;
}

function nodeWith({ freeBytes = 50 * GIB, approved = [], known = [] } = {}) {
  const sqlite = new DatabaseSync(':memory:');
  onTestFinished(() => sqlite.close());
  for (const migration of MIGRATIONS) sqlite.exec(migration);
  const files = new Map();
  const freed = [];
  const disk = stub({
    description: 'the disk',
    space: () => ({ totalBytes: 100 * GIB, freeBytes, isReadOnly: false }),
    read: async (chunk) => files.get(chunk),
    sizeOf: async (chunk) => files.get(chunk)?.length,
    write: async (chunk, pieces) => files.set(chunk, Buffer.concat(pieces)),
    remove: async (chunk) => files.delete(chunk),
  });
  const env = stub({
    ...{ database: sqlite, disk, now: () => 0, elapsed: () => 0, approvedLists: () => approved },
    after: (_ms, work) => queueMicrotask(work),
    policy: () => ({ capacityBytes: null, dailyBytesMax: null, chunkBytes: 1_024 }),
  });
  const log = stub({
    keys: undefined,
    onFree: new Set(),
    stateOf: (record) => (known.includes(record) ? 'live' : 'unknown'),
    free: (id) => freed.push(id),
  });
  const database = new Database(env);
  const lists = new FreeLists(env, database, log, { reachable: () => [] });
  return { holder: new Holder(env, database, log), lists, disk, files, freed, log, database };
}

test('no sender replaces an intact chunk', async () => {
  const { holder, files } = nodeWith();
  expect(await holder.put(['a', 'chunk'], [chunkOf('a')])).toBe(true);
  expect(await holder.put(['b', 'chunk'], [chunkOf('b')])).toBe(false);
  expect(files.get('chunk')).toEqual(chunkOf('a'));
});

test('a full disk takes no chunk', async () => {
  const { holder, files } = nodeWith({ freeBytes: 0 });
  expect([await holder.put(['a', 'chunk'], [chunkOf('a')]), files.size]).toEqual([false, 0]);
});

test('a file that the index does not know counts as no copy, and survives a failed write', async () => {
  const { holder, disk, files } = nodeWith();
  files.set('chunk', chunkOf('a'));
  expect(await holder.verify('chunk')).toBe(false);
  disk.write = () => Promise.reject(new Error('no space'));
  expect(await holder.put(['a', 'chunk'], [chunkOf('a')])).toBe(false);
  await turn();
  expect(files.has('chunk')).toBe(true);
});

test('only the chunks of writes that have ended without a record are dropped', async () => {
  const { holder, files } = nodeWith({ known: ['recorded'] });
  for (const record of ['open', 'recorded', 'abandoned']) await holder.put([record, record], [chunkOf(record)]);
  await holder.dropAbandoned(async () => ['open']);
  await turn();
  expect([...files.keys()]).toEqual(['open', 'recorded']);
});

test('a chunk that is claimed again while its removal waits stays', async () => {
  const { holder, files, log, database } = nodeWith();
  await holder.put(['old', 'chunk'], [chunkOf('a')]);
  const freeing = database.commit(() => log.onFree.forEach((drop) => drop('old')));
  await Promise.all([freeing, holder.put(['new', 'chunk'], [chunkOf('a')])]);
  await turn();
  expect([holder.holds('chunk'), files.has('chunk')]).toEqual([true, true]);
});

test('an approved list frees its versions once', async () => {
  const approved = [];
  const { lists, freed } = nodeWith({ approved });
  const digests = await lists.propose(['a', 'b']);
  await lists.carryOut();
  expect(freed).toEqual([]);
  approved.push(...digests);
  await lists.carryOut();
  await lists.carryOut();
  expect(freed).toEqual(['a', 'b']);
});

test('a node without unrecorded chunks does not ask for the open writes', async () => {
  const openWrites = vi.fn(async () => []);
  await nodeWith().holder.dropAbandoned(openWrites);
  expect(openWrites).not.toHaveBeenCalled();
});
