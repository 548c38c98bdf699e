import { expect, test } from 'vitest';
import { HOUR, MINUTE } from '#core/time/time.ts';
import { chooseStandbys, chooseSuccessor } from './choices.ts';
import { newestOf, nextSnapshotId, parseSnapshot, surplusSnapshots } from './snapshots.ts';

function thinned(times, first = []) {
  return times.reduce((ids, at) => {
    const all = [...ids, nextSnapshotId(ids, 1, at)];
    const surplus = surplusSnapshots(all, []);
    return all.filter((id) => !surplus.includes(id));
  }, first);
}

test('a month of changes is thinned to minutes, hours and days', () => {
  const end = 30 * 24 * HOUR;
  const kept = thinned(Array.from({ length: end / (20 * MINUTE) + 1 }, (_, index) => index * 20 * MINUTE)).map((id) => end - parseSnapshot(id).at);
  expect(kept).toEqual(expect.arrayContaining([0, 20 * MINUTE, 23 * HOUR, 13 * 24 * HOUR]));
  expect(kept.length).toBeLessThan(50);
});

test('the state before a pause and labelled snapshots outlast a burst of changes', () => {
  const burst = Array.from({ length: 100 }, (_, index) => 90 * 24 * HOUR + index * MINUTE);
  const kept = thinned([2_000, 4_000, 6_000, ...burst], ['1-1-0-undo', '1-2-0-unreplicated']);
  expect(kept).toEqual(expect.arrayContaining(['1-1-0-undo', '1-2-0-unreplicated', '1-5-6']));
  expect(kept).not.toContain('1-4-4');
});

test('the newest snapshot does not depend on clocks, and is never a set of unreplicated changes', () => {
  expect(newestOf(['1-99-5000', '2-9-30', '2-10-20', '2-11-40-unreplicated'])?.id).toBe('2-10-20');
});

test('an absent standby stays until another node can replace it, and the target of a move is added', () => {
  const choice = { count: 2, current: ['b', 'c'], absent: ['c'], candidates: ['b'], target: undefined };
  expect(chooseStandbys(choice)).toEqual(['b', 'c']);
  expect(chooseStandbys({ ...choice, candidates: ['d', 'b'] })).toEqual(['b', 'd']);
  expect(chooseStandbys({ ...choice, target: 'e' })).toEqual(['b', 'c', 'e']);
});

test('the standby with the newest recent copy takes over, unless the holder is pinned or paused', () => {
  const set = { standbys: ['b', 'c'], isPinned: false, isPaused: false };
  const copy = (node, id, ageMs) => ({ node, newest: parseSnapshot(id), ageMs });
  const copies = [copy('b', '1-4-0', 9_000), copy('c', '1-5-0', 7_000), copy('d', '1-6-0', 0)];
  expect(chooseSuccessor(set, copies)).toBe('c');
  expect(chooseSuccessor(set, [copy('b', '1-4-0', null), copy('c', '1-5-0', 61_000)])).toBeUndefined();
  for (const flag of ['isPinned', 'isPaused']) expect(chooseSuccessor({ ...set, [flag]: true }, copies)).toBeUndefined();
});
