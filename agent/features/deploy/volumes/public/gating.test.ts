import { expect, test } from 'vitest';
import { mayHaveCompleteStandby } from './gating.ts';

const THREE = { members: 3, hasLocalVolume: false, on: [] };

test('an app that any of three members may run has the filter', () => {
  expect(mayHaveCompleteStandby(THREE)).toBe(true);
});

test.each([
  { members: 1 },
  { members: 2 },
  { hasLocalVolume: true },
  { on: ['a'] },
  { isManual: true },
  { acceptsLoss: true },
  { devices: ['stick'] },
])('with %j an app has no filter', (change) => {
  expect(mayHaveCompleteStandby({ ...THREE, ...change })).toBe(false);
});
