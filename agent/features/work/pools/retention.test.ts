import { expect, test } from 'vitest';
import { DAY } from '#core/time/time.ts';
import { Job, type JobRecord } from './job.ts';
import { Retention } from './retention.ts';

test('results expire after a day, failed and parked jobs after a week, and waiting jobs never', () => {
  const retention = new Retention();
  for (const outcome of ['succeeded', 'cancelled', 'failed', 'parked', undefined] as const)
    retention.add(
      Object.assign(new Job({ id: outcome ?? 'waiting', outcome, finishedAt: outcome && 0 } as JobRecord), {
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
      Object.assign(new Job({ id, owner, outcome: 'succeeded', output: 'x'.repeat(100) } as JobRecord), {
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
