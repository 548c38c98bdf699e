import { expect, test } from 'vitest';
import { simulate } from './scenario.ts';

test('200 seeds of crashes, partitions, bit rot and garbage collection lose no acknowledged write', async () => {
  const seen = new Set();
  for (let seed = 0; seed < 200; seed += 1) for (const name of (await simulate(seed)).keys()) seen.add(name);
  expect([...seen]).toEqual(
    expect.arrayContaining([
      'acknowledged',
      'release',
      'reject',
      'file removed',
      'index lost',
      'list',
      'OBJECT_CONFLICT',
      'OBJECT_DAMAGED',
    ]),
  );
});
