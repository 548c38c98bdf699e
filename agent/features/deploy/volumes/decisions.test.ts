import { expect, test } from 'vitest';
import { DAY, HOUR, MINUTE } from '#core/time/time.ts';
import { lossesOf } from './model/describe.ts';
import { handedOver, takenOver, withLoss } from './lease/lease.ts';
import { changeBy } from './sets/record-writes.ts';
import { withMark } from './public/records.ts';
import { parseSnapshot } from './public/snapshot-id.ts';
import {
  contradictionOf,
  isAhead,
  newestOf,
  nextSnapshotId,
  snapshotAsOf,
  snapshotToRestore,
  surplusSnapshots,
} from './model/snapshots.ts';

function thinned(times, first = []) {
  return times.reduce((ids, at) => {
    const all = [...ids, nextSnapshotId(ids, 1, at)];
    const surplus = surplusSnapshots(all, []);
    return all.filter((id) => !surplus.includes(id));
  }, first);
}

test('a month of changes is thinned to minutes, hours and days', () => {
  const end = 30 * 24 * HOUR;
  const kept = thinned(Array.from({ length: end / (20 * MINUTE) + 1 }, (_, index) => index * 20 * MINUTE)).map(
    (id) => end - parseSnapshot(id).at,
  );
  expect(kept).toEqual(expect.arrayContaining([0, 20 * MINUTE, 23 * HOUR, 13 * 24 * HOUR]));
  expect(kept.length).toBeLessThanOrEqual(36 + 24 + 14);
});

test('the state before a pause and labelled snapshots outlast a burst of changes', () => {
  const burst = Array.from({ length: 100 }, (_, index) => 90 * 24 * HOUR + index * MINUTE);
  const kept = thinned([2_000, 4_000, 6_000, ...burst], ['1-1-0-undo', '1-2-0-unreplicated']);
  expect(kept).toEqual(expect.arrayContaining(['1-1-0-undo', '1-2-0-unreplicated', '1-5-6']));
  expect(kept).not.toContain('1-4-4');
});

test('the state just before a mistake outlasts the changes that follow it', () => {
  const after = Array.from({ length: 60 }, (_, index) => 20_000 + index * 2_000);
  expect(snapshotAsOf(thinned([2_000, 4_000, 6_000, ...after]), 15_000).at).toBe(6_000);
});

test('the newest snapshot does not depend on clocks, and is never a set of unreplicated changes', () => {
  expect(newestOf(['1-99-5000', '2-9-30', '2-10-20', '2-11-40-unreplicated'])?.id).toBe('2-10-20');
});

test('a restore by time skips a later snapshot that a wrong clock has dated too early', () => {
  expect(snapshotAsOf(['1-1-5000', '1-2-6000', '1-3-10', '1-4-7000'], 6_500_000)?.id).toBe('1-2-6000');
});

test('a standby is ahead if it has a snapshot of this epoch that the holder has lost', () => {
  expect([
    isAhead('2-5-0', '2-4-0', 2),
    isAhead('2-5-0', '2-5-9', 2),
    isAhead('2-1-0', '1-9-0', 2),
    isAhead('2-1-0', undefined, 2),
  ]).not.toContain(false);
  expect([
    isAhead('2-5-0', '2-5-0', 2),
    isAhead('2-4-0', '2-5-0', 2),
    isAhead('1-9-0', '1-8-0', 2),
    isAhead(undefined, '2-1-0', 2),
  ]).not.toContain(true);
});

test('only the holder changes a record, and only a standby takes it over, with the whole wait and a stated loss', () => {
  const set = {
    id: '1',
    epoch: 1,
    holder: 'a',
    standbys: ['b'],
    waitMs: 0,
    isPaused: false,
    volumes: { data: 'replicated' },
    loss: null,
  };
  const takenBy = (node) => ({ ...takenOver(set, node, '1-1-0'), loss: { node: 'a', since: 0, maxMs: 1 } });
  const empty = { ...set, holder: 'c', volumes: {} };
  expect([
    changeBy('a', set, handedOver(set, 'b', '1-1-0')),
    changeBy('b', set, takenBy('b')),
    changeBy('c', undefined, empty),
  ]).toEqual(['update', 'takeover', 'creation']);
  for (const [node, after] of [
    ['c', takenBy('c')],
    ['c', { ...set, standbys: ['b', 'c'] }],
    ['c', empty],
    ['b', { ...takenBy('b'), waitMs: 0 }],
    ['b', { ...takenBy('b'), loss: null }],
    ['a', { ...set, volumes: {} }],
    ['a', handedOver(set, 'c', '1-1-0')],
  ])
    expect(changeBy(node, set, after), JSON.stringify(after)).toBeUndefined();
});

test('a takeover keeps the losses that were not dismissed', () => {
  const first = { node: 'c', since: 1, maxMs: 1 };
  const second = { ...first, node: 'a', since: 2 };
  const set = {
    id: '1',
    epoch: 2,
    holder: 'a',
    standbys: ['b'],
    waitMs: 0,
    isPaused: false,
    volumes: { data: 'replicated' },
    loss: first,
  };
  const after = withLoss(takenOver(set, 'b', '2-1-0'), second);
  expect(lossesOf(after)).toEqual([first, second]);
  expect([changeBy('b', set, after), changeBy('b', set, { ...after, earlierLosses: [] })]).toEqual([
    'takeover',
    undefined,
  ]);
  const many = Array.from({ length: 70 }, (_, since) => ({ ...first, since }));
  expect(lossesOf(many.reduce(withLoss, set))).toEqual(many.slice(-50));
});

test('a restore chooses the nearest snapshot of any node', () => {
  const own = ['1-1-1000', '1-90-900000'];
  const all = [...own, '1-2-1004', '1-50-500000', '1-51-500100-unreplicated'];
  expect(snapshotToRestore(own, all, 2_000_000).id).toBe('1-2-1004');
  expect(snapshotToRestore(own, all, 600_000_000).id).toBe('1-50-500000');
  expect(snapshotToRestore(own.slice(1), all, 2_000_000).id).toBe('1-2-1004');
  expect(snapshotToRestore(own, [...all, '1-99-990000'], 999_000_000).id).toBe('1-90-900000');
  expect(snapshotToRestore(own, all, 999_000)).toBeUndefined();
});

test('a snapshot that was taken after the requested time is found out by an earlier one', () => {
  const ids = ['1-1-5000', '1-2-6000', '1-3-10', '1-4-99000', '1-5-7000'];
  const against = (seconds) => contradictionOf(snapshotAsOf(ids, 1_000 * seconds), ids, 1_000 * seconds, 8_000_000)?.id;
  expect([100, 5_500, 6_500, 7_500].map(against)).toEqual(['1-2-6000', undefined, '1-3-10', undefined]);
});

test('every ten minutes of the last six hours keep a snapshot, unless the retention says otherwise', () => {
  const kept = thinned(Array.from({ length: 8 * 60 }, (_, index) => index * MINUTE));
  for (let at = 2 * HOUR; at < 8 * HOUR; at += 10 * MINUTE) expect(snapshotAsOf(kept, at).at).toBe(at);
  const surplus = surplusSnapshots(kept, [], { tenMinutely: 0, hourly: 2, daily: 0, weekly: 1 });
  const times = kept.filter((id) => !surplus.includes(id)).map((id) => parseSnapshot(id).at);
  expect(times.filter((at) => at < 7.5 * HOUR)).toEqual([0, 6 * HOUR, 7 * HOUR]);
});

test('a long series of imports keeps the data from before it, and a bounded number of snapshots', () => {
  let ids = ['1-1-0', '1-2-1-undo', '1-3-2-undo'];
  for (let second = 3; second < 500; second += 1) {
    const all = [...ids, nextSnapshotId(ids, 1, second * 1_000, 'undo')];
    const surplus = surplusSnapshots(all, []);
    ids = all.filter((id) => !surplus.includes(id));
  }
  expect(ids).toContain('1-3-2-undo');
  expect(ids.length).toBeLessThan(60);
});

test('a clock that is wrong after each of many restarts deletes no earlier day', () => {
  const days = Array.from({ length: 14 }, (_, index) => (100 + index) * DAY);
  const restarts = Array.from({ length: 60 }, (_, index) => (index % 2 === 0 ? 0 : 113 * DAY) + index * MINUTE);
  const kept = thinned([...days, ...restarts]).map((id) => parseSnapshot(id).at);
  expect(kept).toEqual(expect.arrayContaining(days.slice(1)));
});

test('thinning never deletes the changes that a failover has set aside', () => {
  const unreplicated = Array.from({ length: 40 }, (_, index) => `${index + 1}-1-${index}-unreplicated`);
  const surplus = surplusSnapshots([...unreplicated, '41-1-50', '41-2-900000000'], []);
  expect(surplus).toEqual([]);
});

test('many updates in one day keep the snapshots from before that day', () => {
  const times = [DAY, 8 * DAY, ...Array.from({ length: 30 }, (_, index) => 15 * DAY + index * MINUTE)];
  let record = {};
  for (const [index, at] of times.entries())
    record = withMark(record, { snapshot: `1-${index + 1}-${at / 1_000}`, from: `v${index}`, to: `v${index + 1}` });
  expect(record.marks.map(({ from }) => from).join()).toBe('v0,v1,v2,v25,v26,v27,v28,v29,v30,v31');
});

test("a standby's last snapshot outlasts thinning after a backup has replaced it", () => {
  const ids = (epoch) => ['1-1-0', '1-2-2', ...Array.from({ length: 50 }, (_, index) => `${epoch}-${index + 1}-4`)];
  expect(surplusSnapshots(ids(2), [])).toContain('1-2-2');
  expect(surplusSnapshots(ids(1_001), [])).not.toContain('1-2-2');
});
