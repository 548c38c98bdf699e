import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { retryAfterMsOf } from './retry-after.ts';

const WALL = Date.UTC(1994, 10, 6, 8, 49, 30);

test.each([
  ['120', 120_000],
  ['Sun, 06 Nov 1994 08:49:37 GMT', 7000],
  ['Sunday, 06-Nov-94 08:49:37 GMT', 7000],
  ['Sun Nov  6 08:49:37 1994', 7000],
  ['Sun, 06 Nov 1994 08:00:00 GMT', 0],
  ['Sun, 66 Nov 1994 08:49:37 GMT', undefined],
  ['1.5', undefined],
  ['-1', undefined],
  ['', undefined],
])('"%s" is %s', (text, ms) => expect(retryAfterMsOf({ 'retry-after': text }, WALL)).toBe(ms));

test("a date is relative to the server's clock", async () => {
  const dateAt = (seconds) => new Date(WALL + seconds * 1000).toUTCString();
  await fc.assert(
    fc.property(fc.nat(1e8), fc.nat(1e6), (skew, seconds) => {
      expect(retryAfterMsOf({ date: dateAt(skew), 'retry-after': dateAt(skew + seconds) }, WALL)).toBe(seconds * 1000);
    }),
    { seed: 1 },
  );
});

test('any text gives a usable delay or none', async () => {
  await fc.assert(
    fc.property(fc.oneof(fc.string(), fc.stringMatching(/^\d+$/)), (text) => {
      const ms = retryAfterMsOf({ 'retry-after': text }, WALL) ?? 0;
      expect(Number.isSafeInteger(ms) && ms >= 0).toBe(true);
    }),
    { seed: 1 },
  );
});
