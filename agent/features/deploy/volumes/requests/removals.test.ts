import { expect, test, vi } from 'vitest';
import { KEYS } from '../public/records.ts';
import { Removals } from './removals.ts';

const deleteFolder = vi.fn();
vi.mock('../sets/contents.ts', () => ({ pathOf: (_, name, kind) => `${kind}/${name}` }));

const SNAPSHOTS = ['1-1-10', '1-2-20', '1-3-30', '1-4-40'];

/** The removal of every snapshot, and of the volume `cache` in epoch 2, is approved. Returns what the holder deletes. */
async function carryOut({ local = {}, agreed = {}, lives = [2] }) {
  const record = { holder: 'a', standbys: [], epoch: 2, base: '1-2-20', volumes: {}, ...local };
  const entriesAt = (prefix) =>
    prefix.startsWith(KEYS.removedSnapshots) ? SNAPSHOTS.map((key) => ({ key })) : [{ key: 'cache', value: 2 }];
  const store = { at: (prefix) => ({ local: { list: () => ({ entries: entriesAt(prefix) }) } }) };
  const drop = vi.fn();
  deleteFolder.mockClear();
  await new Removals({ platform: { store }, pool: { disk: { deleteFolder } } }).carryOut({
    service: 'db',
    id: '1',
    self: 'a',
    record,
    copy: { snapshots: SNAPSHOTS, lives, drop },
    disk: { runExclusive: (work) => work() },
    read: () => Object.assign(record, agreed),
  });
  return { snapshots: drop.mock.calls.flat(2), folders: deleteFolder.mock.calls.flat(2) };
}

test.each([
  ['the newest snapshot', {}, '1-4-40'],
  ["an unfinished update's snapshot", { local: { trial: { snapshot: '1-3-30' } } }, '1-3-30'],
  ['the snapshot that is being restored', { lives: [] }, '1-2-20'],
])('an approved removal spares %s', async (_, given, spared) => {
  const { snapshots } = await carryOut(given);
  expect(snapshots).toContain('1-1-10');
  expect(snapshots).not.toContain(spared);
});

test.each([
  ['is deleted', {}, ['local/cache', 'replicated/cache']],
  ['stays if it was created again', { agreed: { volumes: { cache: 'replicated' } } }, []],
  ['stays if a restore has brought it back', { local: { epoch: 3 } }, []],
])('a removed volume %s', async (_, given, folders) => {
  expect(await carryOut(given)).toMatchObject({ folders });
});
