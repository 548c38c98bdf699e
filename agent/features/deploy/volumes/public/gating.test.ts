import { expect, test } from 'vitest';
import { mayHaveCompleteStandby, needsFilter } from './gating.ts';

const THREE = { members: 3, hasLocalVolume: false, on: [] };

test('an app that any of three members may run has the filter', () => {
  expect([mayHaveCompleteStandby(THREE), needsFilter(THREE)]).toEqual([true, true]);
});

test.each([
  [{ members: 1 }, false],
  [{ hasLocalVolume: true }, false],
  [{ on: ['a'] }, false],
  [{ members: 2 }, true],
  [{ isManual: true }, true],
  [{ acceptsLoss: true }, true],
  [{ devices: ['stick'] }, true],
])('with %j an app has no filter, unless it mounts a file and can move: %s', (change, canMove) => {
  const facts = { ...THREE, ...change };
  expect([needsFilter(facts), needsFilter({ ...facts, mountsFile: true })]).toEqual([false, canMove]);
});
