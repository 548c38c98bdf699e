import { expect, test } from 'vitest';
import { MINUTE, SECOND } from '#core/time/time.ts';
import { holdingsOn } from '#agent/features/storage/objects/only-copies.ts';
import { performRemoval } from './removal-steps.ts';

/** Removes `shed`, which is off. The file store has counted its copies after `countedAt`, and then lacks `unavailable` files. */
async function removeShed({ countedAt, unavailable = 0, others = [] }) {
  let now = 0;
  const shed = { aid: 'shed', name: 'shed', fingerprint: 'SHED', liveness: 'down' };
  const store = {
    env: { members: () => [{ id: 'attic' }, { id: 'shed' }] },
    cluster: { reachable: () => [{ id: 'attic' }], unreachable: () => [], peer: () => ({}) },
    repair: {
      get isCounted() {
        return now >= countedAt;
      },
      shortfall: () => ({ unavailable }),
    },
  };
  const platform = {
    clock: {
      mono: () => now,
      sleep: async (ms) => {
        now += ms;
      },
    },
    members: { list: () => [shed], find: () => shed },
    workloads: { holdings: async () => [...holdingsOn(store, 'shed'), ...others] },
  };
  const calls = [];
  const context = { platform, acceptLosses: [], callApproved: async (method) => void calls.push(method) };
  const losses = await performRemoval('remove', { node: 'shed', name: 'shed' }, context).catch((fault) => fault.losses);
  return { calls, losses: losses?.map(({ id }) => id), seconds: now / SECOND };
}

test('a removal waits until the file store has counted its copies', async () => {
  expect(await removeShed({ countedAt: MINUTE })).toEqual({ calls: ['forget'], seconds: 60 });
});

test('a removal is refused if the count finds a file without another copy', async () => {
  const outcome = await removeShed({ countedAt: MINUTE, unavailable: 1 });
  expect(outcome).toEqual({ calls: [], losses: ['objects:store@shed'], seconds: 60 });
});

test('a removal is refused if the count never ends', async () => {
  expect(await removeShed({ countedAt: Infinity })).toMatchObject({ calls: [], losses: ['objects:store@shed'] });
});

test('a removal that would lose a volume is refused without waiting for the count', async () => {
  const outcome = await removeShed({ countedAt: MINUTE, others: [{ kind: 'volume', name: 'db', text: 'db' }] });
  expect(outcome).toMatchObject({ calls: [], seconds: 0 });
});
