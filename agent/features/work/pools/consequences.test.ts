import { expect, test } from 'vitest';
import { poolConsequences } from './consequences.ts';

const [shed, attic, offline] = ['up', 'up', 'down'].map((liveness, aid) => ({ aid, name: 'shed', liveness }));

test('a pool stops with its last online node', () => {
  const pools = Object.entries({ only: [shed], last: [shed, offline], shared: [shed, attic], other: [offline] });
  const stopped = (change) =>
    poolConsequences(
      pools.map(([name, nodes]) => ({ name, nodes })),
      shed,
      change,
    ).map(({ name }) => name);
  expect(stopped('drain')).toEqual(['only', 'last']);
  expect(stopped('readdress')).toEqual([]);
});
