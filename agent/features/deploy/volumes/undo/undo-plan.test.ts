import { expect, test } from 'vitest';
import { withPoint } from '#agent/platform/definitions/undo-points.ts';
import { keptSnapshots } from '../public/records.ts';
import { surplusSnapshots } from '../model/snapshots.ts';
import { snapshotBefore } from './undo-plan.ts';

const idOf = (second) => `1-${second}-${second}`;
const pointOf = (second, node = 'b') => ({ node, at: second * 1_000, until: second * 1_000, snapshot: idOf(second) });
const range = (from, count) => Array.from({ length: count }, (_, index) => from + index);
const before = (dataPoints, second, node = 'b') =>
  snapshotBefore('wiki', { dataPoints }, { node, since: second * 1_000 });

test("a flood of changes displaces neither the snapshot before it nor another node's", () => {
  const flood = [10, 50, ...range(100, 2_000)].map((second) => pointOf(second));
  const dataPoints = flood.reduce((points, point) => withPoint(points, point), [pointOf(5, 'c')]);
  expect(dataPoints).toHaveLength(9);
  expect([before(dataPoints, 60).snapshot, before(dataPoints, 0, 'c').snapshot]).toEqual([idOf(100), idOf(5)]);
  expect(before(dataPoints, 1_000).whyKept).toContain('use a longer --since');
  expect(before(dataPoints, 3_000)).toBeUndefined();
  const surplus = (cutoff) => surplusSnapshots(range(1, 2_100).map(idOf), keptSnapshots({ dataPoints }, cutoff));
  expect(surplus(0)).not.toContain(idOf(100));
  expect(surplus(Infinity)).toContain(idOf(100));
});

test('data stays, with a reason, if somebody else has replaced it since or it had no snapshot', () => {
  const replaced = { ...pointOf(1), replacedBy: 'kim' };
  expect(before([replaced], 0).whyKept).toContain('kim replaced its data afterwards');
  expect(before([replaced, pointOf(2)], 0).snapshot).toBe(idOf(2));
  expect(before([{ ...pointOf(1), snapshot: null }], 0).whyKept).toContain('no snapshot');
});
