import { expect, test, vi } from 'vitest';
import { setAsideOf } from '../model/set-aside.ts';
import { acceptSetAside } from './set-aside-copies.ts';

const SNAPSHOT = '1-5-50-unreplicated';
const offered = { snapshot: SNAPSHOT, volumes: ['data'], bytes: 7 };

/** The holder `a` in epoch 2, which has fetched the snapshot already. */
function holderOf(changes = {}, removed: string[] = []) {
  const set = {
    service: 'db',
    id: '1',
    self: 'a',
    record: { epoch: 2, holder: 'a', standbys: ['b'], waitMs: 0, ...changes },
    copy: { snapshots: [SNAPSHOT, '1-5-50', '2-1-60-unreplicated'], load: vi.fn() },
    disk: { runExclusive: (work) => work() },
    write: async (change) => void Object.assign(set.record, change(set.record)),
    parts: {
      plans: new Map(),
      platform: {
        members: { list: () => ['a', 'b', 'c'].map((aid) => ({ aid, name: aid })) },
        store: { at: () => ({ local: new Map(removed.map((id) => [`db.1/${id}`, true])) }) },
      },
    },
  };
  return set;
}

test('the holder lists an offered snapshot once', async () => {
  const set = holderOf();
  await acceptSetAside(set, 'b', offered);
  await acceptSetAside(set, 'b', offered);
  expect(set.record.setAside).toEqual([{ ...offered, node: 'b' }]);
});

test.each([
  ['from a node that may not run the service', holderOf(), 'c', SNAPSHOT],
  ['of the history', holderOf(), 'b', '1-5-50'],
  ['of the present epoch', holderOf(), 'b', '2-1-60-unreplicated'],
  ['that the owner has deleted', holderOf({}, [SNAPSHOT]), 'b', SNAPSHOT],
  ['while it waits for the former holder', holderOf({ waitMs: 12_000 }), 'b', SNAPSHOT],
  ['beyond the limit', holderOf({ setAside: Array.from({ length: 100 }, () => ({})) }), 'b', SNAPSHOT],
])('the holder refuses a snapshot %s', async (_, set, node, snapshot) => {
  await expect(acceptSetAside(set, node, { ...offered, snapshot })).rejects.toThrow('does not take the snapshot');
});

test('a loss whose disk was replaced does not get the snapshot of a later loss', () => {
  const [first, second] = ['1-2-20', '3-2-90'].map((snapshot) => ({ node: 'b', snapshot }));
  const kept = { snapshot: '3-4-95-unreplicated', node: 'b' };
  const record = { earlierLosses: [first], loss: second, setAside: [kept] };
  expect([setAsideOf(record, first), setAsideOf(record, second)]).toEqual([undefined, kept]);
});
