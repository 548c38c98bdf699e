import { expect, test } from 'vitest';
import { steadyGrowthOf } from '../public/trends.ts';
import { rangeToDelete } from './snapshot-space.ts';
import { snapshotsIn } from './snapshots.ts';

const ids = 'abcdefg'.split('');
/** Each file is named after the snapshots that have it. */
const differenceOf = (files) => async (id, other) =>
  Object.entries(files).reduce(
    (sum, [name, bytes]) => sum + (name.includes(id) && !name.includes(other) ? bytes : 0),
    0,
  );

test.each([
  ['only those with the large file', { ab: 1, de: 100 }, {}, { after: 'c', before: 'f', bytes: 100 }],
  ['none for a file that still exists', { defg: 100 }, {}, undefined],
  ['none for a file that a kept one has', { cde: 100 }, { kept: ['d'] }, undefined],
  [
    'the oldest of equal ones',
    { a: 9, b: 9, c: 9, d: 9 },
    { wantedBytes: 18 },
    { after: null, before: 'c', bytes: 18 },
  ],
  ['only those of the named deletion', { ab: 900, ef: 50 }, { before: 'g' }, { after: 'd', before: 'g', bytes: 50 }],
  ['none if the named deletion is in no snapshot', { ab: 900 }, { before: 'g' }, undefined],
  ['none on a node that lacks the named snapshot', { ab: 900 }, { before: 'h' }, undefined],
])('deletes %s', async (_, files, request, range) => {
  expect(await rangeToDelete(ids, differenceOf(files), { kept: [], wantedBytes: 10, ...request })).toEqual(range);
});

test('a range spares the newest snapshot, and those from which the service did not go on', () => {
  const all = ['1-1-0', '1-2-0', '1-3-0-unreplicated', '2-1-0-undo', '3-1-0', '3-2-0', '1003-1-0', '1003-2-0'];
  const deleted = snapshotsIn(all, { after: null, before: '1003-9-0' }, [{ epoch: 2, base: '1-1-0' }]);
  expect(deleted).toEqual(['1-1-0', '3-1-0', '1003-1-0']);
});

test.each([
  [[0, 10, 20, 30], 10],
  [[0, 0, 500, 500], 0],
  [[0, 0, 0, 0, 0, 10, 20], 10],
])('the daily sizes %j grow steadily by %d', (sizes, growth) => {
  expect(steadyGrowthOf(sizes.map((bytes, day) => ({ at: day * 86_400_000, bytes })))).toBe(growth);
});
