import { describe, expect, it } from 'vitest';
import { WEEKDAYS } from './public/plans/timing.ts';
import { DAY, HOUR, MINUTE, SECOND } from '#core/time/time.ts';
import { triggerOf } from './public/from-plan.ts';
import { WORKFLOW_LIMITS as LIMITS } from './public/limits.ts';
import { expiredRuns } from './retention.ts';
import { advance, isNew } from './scheduler.ts';
import { dueOf, nextAfter } from './public/timing.ts';

const noon = Date.parse('2026-05-01T12:00:00Z');

describe('a timed trigger', () => {
  const hourly = { cron: '0 * * * *' };
  const strict = { ...hourly, catch_up: 'none' };

  it('is due at its time, and once for all missed times', () => {
    expect(dueOf(hourly, noon - 1, noon - 1, 'UTC')).toEqual({ kind: 'wait', until: noon });
    expect(dueOf(hourly, noon - 1, noon, 'UTC')).toEqual({ kind: 'run', at: noon });
    expect(dueOf(hourly, noon, noon, 'UTC')).toEqual({ kind: 'wait', until: noon + HOUR });
    expect(dueOf(hourly, noon - 5 * DAY, noon + 20 * MINUTE, 'UTC').kind).toBe('run');
  });

  it('without catch-up runs at most 15 minutes late', () => {
    expect(dueOf(strict, noon - 5 * DAY, noon + 10 * MINUTE, 'UTC')).toEqual({ kind: 'run', at: noon });
    expect(dueOf(strict, noon - HOUR, noon + 20 * MINUTE, 'UTC')).toEqual({ kind: 'missed', at: noon });
  });

  it('does not repeat when the clock is set back a little, or stall after it was far ahead', () => {
    expect(dueOf(hourly, noon + SECOND, noon - 5 * SECOND, 'UTC')).toEqual({ kind: 'wait', until: noon + HOUR });
    expect(dueOf(hourly, noon + 1_000 * DAY, noon, 'UTC')).toEqual({ kind: 'rewind' });
  });

  it.each([
    ['2026-03-28T20:00:00Z', ['2026-03-29T01:00', '2026-03-30T00:30']],
    ['2026-10-24T20:00:00Z', ['2026-10-25T00:30', '2026-10-26T01:30']],
  ])('runs once in the night of the clock change after %s', (start, expected) => {
    const nightly = triggerOf({ kind: 'days', days: WEEKDAYS, at: '02:30' });
    const moments = Array.from({ length: 32 }, (_, quarter) => Date.parse(start) + quarter * 15 * MINUTE);
    expect([
      ...new Set(
        moments.map((after) => new Date(nextAfter(nightly, after, 'Europe/Berlin')).toISOString().slice(0, 16)),
      ),
    ]).toEqual(expected);
  });
});

it('an event fires once, also when it is late or replayed after many others', () => {
  const events = Array.from({ length: 3 * LIMITS.seenEventsMax }, (_, index) => ({
    id: `e${index}`,
    at: 1_000 + index - (index % 7 === 0 ? 50 : 0),
  }));
  let cursor = { position: 0, seen: [] };
  for (const event of events) {
    expect(isNew(cursor, event)).toBe(true);
    cursor = advance(cursor, event);
  }
  expect([events.filter((event) => isNew(cursor, event)), cursor.seen.length]).toEqual([[], LIMITS.seenEventsMax]);
});

describe('the history', () => {
  const runs = (workflow: string, count: number, endedAt: number, bytes = 1_000) =>
    Array.from({ length: count }, (_, index) => ({
      id: `${workflow}${index}`,
      workflow,
      state: 'succeeded',
      retry: null,
      endedAt: endedAt - index,
      bytes,
    }));

  it('keeps the newest runs of each workflow, and one that is being retried', () => {
    const retry = { id: 'r', workflow: 'a', state: 'running', retry: { of: 'a22' }, endedAt: null, bytes: 0 };
    expect(expiredRuns([...runs('a', 23, noon), retry], noon + HOUR)).toEqual(['a20', 'a21']);
  });

  it('stays within its count and size without losing a rare workflow', () => {
    expect(expiredRuns([...runs('often', 300, noon), ...runs('rare', 2, noon - DAY)], noon)).toEqual(
      runs('often', 300, noon)
        .slice(198)
        .map(({ id }) => id),
    );
    expect(expiredRuns([...runs('big', 6, noon, 500_000), ...runs('rare', 1, noon - DAY)], noon)).toEqual([
      'big4',
      'big5',
    ]);
  });
});
