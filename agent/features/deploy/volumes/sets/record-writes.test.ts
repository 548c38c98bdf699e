import { describe, expect, test, vi } from 'vitest';
import { takenOver, withLoss } from '../lease/lease.ts';
import { swapFor } from './record-writes.ts';

const record = {
  id: '0123456789ab',
  epoch: 1,
  holder: 'a',
  base: null,
  standbys: ['b'],
  waitMs: 0,
  isPinned: false,
  isPaused: false,
  isDegraded: false,
  volumes: { data: 'replicated' },
  loss: null,
};

/** The leader's answer to a node that asks to take over from `a`: the new revision. */
function requestTakeover({
  from = 'b',
  isPinned = false,
  members = ['a', 'b', 'c'],
  isHolderOnline = false,
  mayHost = true,
  isAllowed = true,
}) {
  const before = { ...record, isPinned };
  const nodes = members.map((aid) => ({ aid, name: aid, access: { rights: { host: mayHost } } }));
  const parts = {
    platform: {
      members: { list: () => nodes, online: () => nodes.filter(({ aid }) => aid !== 'a' || isHolderOnline) },
      rpc: { call: async () => ({ failure: null }) },
    },
    sets: {
      get: async () => ({ value: before, revision: 7 }),
      transact: async () => ({ succeeded: true, revision: 8 }),
    },
    plans: new Map([['db', { allowed: isAllowed ? [from] : [] }]]),
  };
  const value = withLoss(takenOver(before, from, '1-1-0'), { node: 'a', since: 0, maxMs: 1 });
  return swapFor(parts, from, 'db', { revision: 7, value });
}

test('the leader writes a takeover from an offline holder, and of a pinned volume once its holder is no member', async () => {
  expect(await requestTakeover({})).toBe(8);
  expect(await requestTakeover({ isPinned: true, members: ['b', 'c'] })).toBe(8);
});

test.each([
  ['from a holder that works', { isHolderOnline: true }, 'a still holds them'],
  ['of a pinned volume whose holder is offline', { isPinned: true }, 'a still holds them'],
  ['by a node that is no standby', { from: 'c' }, 'c may not make this change'],
  ['by a node that may host no work', { mayHost: false }, 'b may not make this change'],
  ['by a node that the service excludes', { isAllowed: false }, 'b may not make this change'],
])('the leader refuses a takeover %s', async (_, situation, message) => {
  await expect(requestTakeover(situation)).rejects.toThrow(message);
});

describe('a remote device', () => {
  /** The leader's parts. The app `db` belongs to `device`, and may run on `a` and `b`, which are offline. */
  function leaderWith(device, before) {
    const access = { remote: true, rights: { host: false, own: true } };
    const nodes = ['a', 'b', 'c'].map((aid) => ({ aid, name: aid, ...(aid === device && { access }) }));
    return {
      platform: {
        members: { list: () => nodes, online: () => [] },
        features: [{ appsFor: () => [{ name: 'db', isOwn: true }] }],
        platformOf: vi.fn(),
      },
      sets: {
        get: async () => ({ value: before, revision: 7 }),
        transact: vi.fn(async () => ({ succeeded: true, revision: 8 })),
      },
      plans: new Map([['db', { allowed: ['a', 'b'] }]]),
    };
  }

  test('adds a standby only on a node that its app may run on', async () => {
    const parts = leaderWith('a', { ...record, standbys: [] });
    const addStandby = (node) => swapFor(parts, 'a', 'db', { revision: 7, value: { ...record, standbys: [node] } });
    await expect(addStandby('c')).rejects.toThrow('a may not make this change');
    expect(parts.sets.transact).not.toHaveBeenCalled();
    expect(await addStandby('b')).toBe(8);
  });

  test('does not take over, even as a standby of its own app', async () => {
    const parts = leaderWith('b', record);
    const value = withLoss(takenOver(record, 'b', '1-1-0'), { node: 'a', since: 0, maxMs: 1 });
    await expect(swapFor(parts, 'b', 'db', { revision: 7, value })).rejects.toThrow('b may not make this change');
    expect(parts.sets.transact).not.toHaveBeenCalled();
  });
});
