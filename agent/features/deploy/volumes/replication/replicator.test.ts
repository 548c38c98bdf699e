import { expect, test } from 'vitest';
import { Replicator } from './replicator.ts';

/** The holder `a` in epoch 2. Its disk has `own`, and its standby `b` has reported `theirs`. */
function holderWith(own, theirs) {
  const parts = {
    platform: { clock: { now: () => ({ wall: 0 }) } },
    pool: { budget: { windowMs: () => 0 } },
    plans: new Map(),
  };
  const set = { self: 'a', record: { standbys: ['b'] }, copy: { snapshots: own }, parts };
  const replicator = new Replicator(set, 2, async () => {});
  replicator.announce('b').onResponse({ snapshots: theirs });
  replicator.standbyAhead();
  return replicator;
}

test('a standby counts as having a snapshot if it has that snapshot or a later one', () => {
  const replicator = holderWith(['2-4-0', '2-5-0', '2-6-0'], ['2-5-0']);
  expect(['2-4-0', '2-5-0', '2-6-0'].map((snapshot) => replicator.has('b', snapshot))).toEqual([true, true, false]);
});

test.each([
  ['has no snapshot', []],
  ['has a snapshot of a later epoch', ['3-1-0']],
  ["has a later snapshot that the holder's disk has lost", ['2-9-0']],
])('a standby that %s does not count as having a synced write', (_, theirs) => {
  expect(holderWith(['2-5-0'], theirs).has('b', '2-5-0')).toBe(false);
});
