import { expect, test } from 'vitest';
import { DAY } from '#core/time/time.ts';
import { Job, type JobRecord } from './job.ts';
import { Retention } from './retention.ts';

test('results expire after a day, failed and parked jobs after a week, and waiting jobs never', () => {
  const retention = new Retention();
  for (const outcome of ['succeeded', 'cancelled', 'failed', 'parked', undefined] as const)
    retention.add(
      Object.assign(new Job({ pool: 'p', id: outcome ?? 'waiting', outcome, finishedAt: outcome && 0 } as JobRecord), {
        isCommitted: true,
      }),
      0,
    );
  const expiredAt = (now: number) => Array.from(retention.expired(now), (job) => (retention.remove(job), job.id));
  expect([DAY, DAY + 1, 7 * DAY + 1, 100 * DAY].map(expiredAt)).toEqual([
    [],
    ['succeeded', 'cancelled'],
    ['failed', 'parked'],
    [],
  ]);
  expect(retention.bytes).toBe(16 + 'waiting'.length);
});

test("one owner's flood leaves the results of the others", () => {
  const retention = new Retention();
  const add = (id, owner) =>
    retention.add(
      Object.assign(new Job({ pool: 'p', id, owner, outcome: 'succeeded', output: 'x'.repeat(100) } as JobRecord), {
        isCommitted: true,
      }),
      0,
    );
  add('first', 'ann');
  for (let index = 0; index < 100; index += 1) add(`flood ${index}`, 'bob');
  expect(new Set(Array.from(retention.expired(0, 1_000), (job) => (retention.remove(job), job.owner)))).toEqual(
    new Set(['bob']),
  );
  expect(retention.bytes).toBeLessThanOrEqual(1_000);
});

/** Adds results of 100 bytes each. */
function addResults(retention, owner, pool, count) {
  return Array.from({ length: count }, (_, index) => {
    const job = new Job({ pool, id: String(index).padStart(84), owner, outcome: 'succeeded' } as JobRecord);
    job.isCommitted = true;
    retention.add(job, 0);
    return job;
  });
}
const deletedBeyond = (retention, bytes) =>
  Array.from(retention.expired(0, bytes), (job) => (retention.remove(job), job));

test("one pool's flood leaves the results of its owner's other pools", () => {
  const retention = new Retention();
  addResults(retention, 'ann', 'primes', 2);
  const flood = addResults(retention, 'ann', 'flood', 20);
  expect(deletedBeyond(retention, 1_000)).toEqual(flood.slice(0, 12));
});

test('many small pools do not give their owner more space', () => {
  const retention = new Retention();
  addResults(retention, 'ann', 'primes', 4);
  for (let index = 0; index < 10; index += 1) addResults(retention, 'bob', `pool ${index}`, 1);
  expect(deletedBeyond(retention, 1_000).map(({ owner }) => owner)).toEqual(['bob', 'bob', 'bob', 'bob']);
});

test('the results that a map has received are deleted first, and each only once', () => {
  const retention = new Retention();
  const named = addResults(retention, 'ann', 'primes', 8);
  const [unread, dropped, ...received] = addResults(retention, 'ann', '_map-1', 4);
  retention.remove(dropped);
  for (const job of [...named, dropped, ...received]) retention.noteDelivery(job);
  expect(deletedBeyond(retention, 1_100)).toEqual([]);
  expect(deletedBeyond(retention, 800)).toEqual([...received, named[0]]);
  expect(deletedBeyond(retention, 0)).toContain(unread);
  expect(retention.bytes).toBe(0);
});
