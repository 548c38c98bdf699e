import { expect, test, vi } from 'vitest';
import { finishImport, prepare } from '../sets/contents.ts';
import { progressOf } from '../disk/linux-pool.ts';
import { Pool } from './pool.ts';

/** The volumes were in /old, which is missing, and the data disk is /new. */
function withReplacedDisk(calls = {}) {
  const recorded = ['/old'];
  const location = { readJson: () => ({ value: recorded.at(-1) }), writeJson: (folder) => recorded.push(folder) };
  const disk = {
    ...{ hasFolder: () => false, makeFolder: vi.fn(), hasVolume: async () => true, setAside: vi.fn() },
    ...{ missingSupport: () => null, mountState: () => 'rw', measure: async () => ({}), mount: vi.fn() },
    ...calls,
  };
  const platform = {
    machine: { use: () => disk },
    state: { file: () => location },
    dataDisk: { folder: () => '/new' },
    workloads: { services: { hasSystemd: () => true } },
  };
  const pool = new Pool(platform);
  const record = { holder: 'a', epoch: 2, volumes: { data: 'local' } };
  const set = { parts: { platform, pool }, self: 'a', hasSystemd: true, record, write: vi.fn() };
  const folderAfterReturn = () => {
    disk.hasFolder = () => true;
    return new Pool(platform).folder();
  };
  return { pool, set, folderAfterReturn };
}

const start = (set) => prepare(set, { data: { copies: 1 } });

test.each([
  ['a start', start],
  ['an import', (set) => finishImport(set, { id: 1, epoch: 2, undo: null })],
])('after %s on a replacement disk, the old disk stays unused', async (_, use) => {
  const { set, folderAfterReturn } = withReplacedDisk();
  await use(set);
  expect(folderAfterReturn()).toBe('/new/data');
});

test('a disk that returns is used again if no service has continued without it', async () => {
  const { set, folderAfterReturn } = withReplacedDisk({ hasVolume: async () => false });
  await expect(start(set)).rejects.toThrow('has lost');
  expect(folderAfterReturn()).toBe('/old');
});

test.each([
  [true, '/new/data'],
  [false, '/old'],
])('a mounted pool moves the folder only if it is on the replacement disk: %s', async (hasPool, folder) => {
  const { pool, folderAfterReturn } = withReplacedDisk({ hasPool: () => hasPool });
  await pool.open();
  pool.keepFolderOf('replicated');
  expect(folderAfterReturn()).toBe(folder);
});

test('a disk that completes only discards, or has no counters, does not look hung', () => {
  const afterDiscards = (count) => progressOf([` 10 0 80 3 20 0 160 9 1 12 12 ${count} 0 64 2 0 0\n`], false);
  expect([5, 6].map(afterDiscards)).toEqual([35, 36].map((completed) => ({ isWaiting: true, completed })));
  expect(progressOf([], true).isWaiting).toBe(false);
});
