import { expect, test } from 'vitest';
import { grownBytes, isFilling } from './disk-rules.ts';

test.each([
  ['a fast writer near the floor', 600e6, {}, true],
  ['a fast writer with room', 2e9, {}, false],
  ['the same if it takes minutes to measure', 2e9, { tookMs: 100_000 }, false],
  ['an app whose library was moved into its folder', 50e9, { bytes: 400e9 }, false],
  ['an app beside a faster writer', 100e6, { bytes: 10e6 }, false],
  ['a few writes to a disk that was full before', 20e6, { bytes: 5e6, lostBytes: 5e6 }, false],
  ['a slow writer with days left', 400e6, { periodMs: 86_400_000 }, false],
  ['a slow writer at the very end', 100e6, { periodMs: 86_400_000 }, true],
])('%s', (_, freeBytes, change, isStopped) => {
  const growth = { bytes: 70e6, lostBytes: 70e6, periodMs: 7_000, tookMs: 50, ...change };
  expect(isFilling({ freeBytes, totalBytes: 500e9 }, [growth])).toBe(isStopped);
});

test('a deleted file that stays open still counts', () => {
  expect(grownBytes({ bytes: 100, unlinkedBytes: 0 }, { bytes: 0, unlinkedBytes: 130 }, false)).toBe(30);
});
