import { expect, test } from 'vitest';
import { Health } from './health.ts';

test('a container that starts after a slow database still gets its time to listen', () => {
  const health = new Health();
  health.observe({ pid: 1, restarts: 0 }, 'waiting for db', 0);
  health.awaitsPorts(1, 60_000, false);
  expect([61_000, 91_000].map((now) => health.awaitsPorts(1, now, true))).toEqual([true, false]);
});
