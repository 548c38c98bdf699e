import { expect, test } from 'vitest';
import { DAY, HOUR } from '#core/time/time.ts';
import { intervalAfter } from '../model/timing.ts';
import { Scheduler } from './scheduler.ts';

/** A node whose last good run was an hour ago by its clock. Each run succeeds at once. */
function nodeWithDailySchedule(timeOfDay) {
  const time = { mono: 0, wall: 100 * DAY };
  const schedule = { host: 'a', path: '/b', everyMs: DAY, timeOfDay, author: { signature: 's', at: 0 } };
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

test('a backup with a time of day runs at that time, and returns to it after a late run', async () => {
  const { pass } = nodeWithDailySchedule({ time: '05:00', timezone: 'Etc/GMT-2' });
  expect(await pass(0)).toHaveLength(0);
  expect(await pass(3 * HOUR - 1)).toHaveLength(0);
  expect(await pass(1)).toHaveLength(1);
  expect(await pass(DAY - 1)).toHaveLength(1);
  expect(await pass(9 * HOUR + 1)).toHaveLength(2);
  expect(await pass(15 * HOUR - 1)).toHaveLength(2);
  expect(await pass(1)).toEqual(['due', 'due', 'due']);
});

test.each([
  [1, '2026-03-28T03:00:05Z', '2026-03-29T02:00:00Z'],
  [1, '2026-10-24T02:00:05Z', '2026-10-25T03:00:00Z'],
  [7, '2026-10-21T02:00:05Z', '2026-10-28T03:00:00Z'],
  [1, '2026-01-10T02:59:59Z', '2026-01-11T03:00:00Z'],
])('every %i days, a run at %s is followed by one at 04:00 in Oslo', (days, from, next) => {
  const timing = { everyMs: days * DAY, timeOfDay: { time: '04:00', timezone: 'Europe/Oslo' } };
  expect(Date.parse(from) + intervalAfter(timing, Date.parse(from))).toBe(Date.parse(next));
});
