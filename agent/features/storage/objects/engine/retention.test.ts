import { expect, test } from 'vitest';
import { DAY, HOUR } from '#core/time/time.ts';
import { holdingsOn } from '#agent/features/storage/objects/only-copies.ts';
import { stub } from '#test/kit/stub.ts';
import { freeExpired } from './retention.ts';

const NOW = 100 * DAY;
const policy = { keepMs: 30 * DAY, purgeGraceMs: DAY, folderKeepMs: new Map([['scratch', HOUR]]) };

async function freedOf({ retired = [], trashed = [], mayExpire = true }) {
  const freed = [];
  await freeExpired({
    env: stub({ policy: () => policy, elapsed: () => NOW }),
    database: { commit: async (change) => change() },
    catalog: stub({ retiredBy: () => retired, mayExpire: () => mayExpire }),
    trash: stub({ ages: () => trashed }),
    log: stub({ free: (id) => freed.push(id) }),
  });
  return freed;
}

const version = (id, age, more = {}) => ({
  seq: 1,
  id,
  name: 'photos/a',
  since: NOW - age,
  retiredSince: null,
  ...more,
});

test('an old version is freed only after its retention, and only if the catalog allows it', async () => {
  const retired = [version('young', 29 * DAY), version('old', 30 * DAY)];
  expect(await freedOf({ retired })).toEqual(['old']);
  expect(await freedOf({ retired, mayExpire: false })).toEqual([]);
});

test('the trash keeps a purged version for its grace, and one that expired elsewhere for its retention', async () => {
  const trashed = [
    version('just purged', HOUR, { isPurge: 1 }),
    version('purged', DAY, { isPurge: 1 }),
    version('expired elsewhere', 2 * DAY, { isPurge: 0 }),
  ];
  expect(await freedOf({ trashed })).toEqual(['purged']);
});

test.each([
  ['a node that stores files', 'b', 1, 1],
  ['a node that stores nothing', 'b', 0, 0],
  ['a node that is no member of the store', 'c', 1, 0],
])('whether files that lack a second copy may be on %s', async (_, node, usedBytes, holdings) => {
  const members = () => [{ id: 'a' }, { id: 'b' }];
  const store = {
    env: { members },
    cluster: { reachable: members, unreachable: () => [], peer: () => ({ report: { usedBytes } }) },
    repair: { isCounted: true, shortfall: () => ({ single: 1, unavailable: 1 }) },
  };
  expect(holdingsOn(store, node)).toHaveLength(holdings);
});
