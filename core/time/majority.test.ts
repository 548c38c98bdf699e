import { expect, test } from 'vitest';
import { majorityWall } from './majority.ts';
import { DAY, SECOND } from './time.ts';

const now = Date.UTC(2026, 5, 1);

test.each([
  ['alone', now, [], now],
  ['outvoted', now - DAY, [now, now + 40], now],
  ['in the majority', now + 5, [now, now + 40 * DAY], now + 5],
  ['tied', now, [now - DAY], now],
  ['never set', 0, [now], now],
  ['never set, like the others', 9, [0, 0], 9],
])('a clock that is %s', (_, own, others, expected) => {
  const clocks = others.map((wall) => ({ wall }));
  expect(majorityWall({ wall: own }, clocks, 5 * SECOND)).toBe(expected);
});

test('network time breaks a tie', () => {
  expect(majorityWall({ wall: now - DAY }, [{ wall: now, hasNetworkTime: true }], SECOND)).toBe(now);
});
