import { expect, test } from 'vitest';
import { DAY, HOUR } from '#core/time/time.ts';
import { Scheduler } from './scheduler.ts';

/** A node whose last good run was an hour ago by its clock. Each run succeeds at once. */
function nodeWithDailySchedule() {
  const time = { mono: 0, wall: 100 * DAY };
  const schedule = { host: 'a', path: '/b', everyMs: DAY, author: { signature: 's', at: 0 } };
  const lastGood = { at: time.wall - HOUR };
  const runs = [];
  const platform = {
    clock: { now: () => ({ ...time }), mono: () => time.mono, wall: () => time.wall },
    members: { self: () => ({ aid: 'a' }) },
    authority: { ofAgent: () => ({}) },
  };
  const scheduler = new Scheduler(platform, {
    registry: {
      schedules: () => [schedule],
      whyEnded: () => null,
      find: () => ({ lastGood, lastFailure: null }),
      drills: { local: { list: () => ({ entries: [] }) } },
    },
    operations: {
      list: () => runs.map((_, id) => ({ id, state: 'done' })),
      async start({ input }) {
        lastGood.at = time.wall;
        return { id: runs.push(input.isDue ? 'due' : 'extra') - 1 };
      },
    },
    restores: { isReading: () => false },
  });
  const pass = async (ms, clockStepMs = 0) => {
    time.mono += ms;
    time.wall += ms + clockStepMs;
    await scheduler.check();
    return runs;
  };
  return { scheduler, pass };
}

test('a run that has become overdue starts when the clock is corrected, and a later jump is no interval', async () => {
  const { pass } = nodeWithDailySchedule();
  expect(await pass(0)).toEqual([]);
  expect(await pass(HOUR, 2 * HOUR)).toEqual([]);
  expect(await pass(0, 5 * DAY)).toEqual(['due']);
  expect(await pass(HOUR, 400 * DAY)).toEqual(['due', 'extra']);
  expect(await pass(HOUR)).toHaveLength(2);
  expect(await pass(22 * HOUR)).toEqual(['due', 'extra', 'due']);
});

test('a run that a person starts does not move the scheduled one', async () => {
  const { scheduler, pass } = nodeWithDailySchedule();
  await pass(0);
  await pass(20 * HOUR);
  await scheduler.runNow('/b', false, false);
  expect(await pass(3 * HOUR)).toEqual(['extra', 'due']);
});
