import { expect, test, vi } from 'vitest';
import { sealLastChanges } from './last-changes.ts';

/** The former holder `a`, which `b` has just replaced. */
function formerHolder({ record, copy, damage = [] } = {}) {
  const members = ['a', 'b'].map((aid) => ({ aid, name: aid }));
  return {
    ...{ service: 'db', self: 'a', damage, read: vi.fn(), revoke: vi.fn() },
    record: { holder: 'b', epoch: 2, base: '1-5-0', waitMs: 12_000, volumes: {}, ...record },
    copy: { load: vi.fn(), lives: [1], snapshots: ['1-5-0', '1-6-0'], ...copy },
    parts: { pool: { stalledMs: 0 }, platform: { members: { list: () => members } } },
    disk: { runExclusive: (work) => work() },
    hasDataInContainers: async () => false,
    snapshotOfPast: vi.fn(async () => '1-7-0'),
  };
}

test('the last snapshot is taken after the service was killed', async () => {
  const set = formerHolder();
  expect(await sealLastChanges(set, 'b', 2)).toBe('1-7-0');
  expect(set.revoke).toHaveBeenCalledBefore(set.snapshotOfPast);
});

test('what a version on trial wrote is not passed on', async () => {
  const set = formerHolder({ record: { trial: { epoch: 1, snapshot: '1-6-0' } } });
  expect(await sealLastChanges(set, 'b', 2)).toBe('1-6-0');
});

test.each([{ holder: 'a' }, { epoch: 3 }, { waitMs: 0 }])('only a waiting successor may ask: %o', async (record) => {
  const set = formerHolder({ record });
  await expect(sealLastChanges(set, 'b', 2)).rejects.toThrow('b is not taking over');
  expect(set.revoke).not.toHaveBeenCalled();
});

test.each([
  [{ copy: { snapshots: ['1-3-0'] } }, 'no longer has'],
  [{ copy: { lives: [] } }, 'no longer has'],
  [{ damage: ['./data/file'] }, 'has failed'],
])('a disk that has lost data passes nothing on: %o', async (state, message) => {
  await expect(sealLastChanges(formerHolder(state), 'b', 2)).rejects.toThrow(message);
});

test('a former holder with data outside its volumes confirms no last state', async () => {
  const set = { ...formerHolder(), hasDataInContainers: async () => true };
  await expect(sealLastChanges(set, 'b', 2)).rejects.toThrow('that are in no volume');
});

test("a failed disk confirms a stopped service's final snapshot only to a successor that began from it", async () => {
  const seal = (finalSnapshot, epoch) =>
    sealLastChanges({ ...formerHolder({ damage: ['./file'] }), finalSnapshot }, 'b', epoch);
  expect(await seal('1-5-0', 2)).toBe('1-5-0');
  await expect(seal('1-6-0', 2)).rejects.toThrow('has failed');
  await expect(seal('1-5-0', 3)).rejects.toThrow('has failed');
});
