import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { systemTimeZone } from '#core/node/time-zone.ts';
import { DAY, HOUR, MINUTE } from '#core/time/time.ts';
import { nextTime, type Timing, timingWords, WEEKDAYS } from './timing.ts';

const zone = process.env['TZ'];
beforeEach(() => {
  process.env['TZ'] = 'Europe/Berlin';
});
afterEach(() => {
  if (zone === undefined) delete process.env['TZ'];
  else process.env['TZ'] = zone;
});

const daily = (at: string): Timing => ({ kind: 'days', days: WEEKDAYS, at });
const next = (timing: Timing, after: string): string => new Date(nextTime(timing, Date.parse(after))).toISOString();

describe('the next time', () => {
  it('of an interval follows the clock, and is never the moment itself', () => {
    const tenMinutes: Timing = { kind: 'interval', minutes: 10 };
    expect(next(tenMinutes, '2026-05-01T10:03:07Z')).toBe('2026-05-01T10:10:00.000Z');
    expect(next(tenMinutes, '2026-05-01T10:10:00Z')).toBe('2026-05-01T10:20:00.000Z');
  });

  it('of a time of day is that of the machine’s own zone', () => {
    expect(next(daily('03:00'), '2026-01-10T01:59:59Z')).toBe('2026-01-10T02:00:00.000Z');
    expect(next(daily('03:00'), '2026-01-10T02:00:00Z')).toBe('2026-01-11T02:00:00.000Z');
    expect(next({ kind: 'days', days: ['monday', 'thursday'], at: '08:30' }, '2026-05-01T10:00:00Z')).toBe(
      '2026-05-04T06:30:00.000Z',
    );
  });

  it('of a long interval is aligned to local midnight, also across daylight saving', () => {
    const sixHours: Timing = { kind: 'interval', minutes: 360 };
    expect(next(sixHours, '2026-03-28T20:00:00Z')).toBe('2026-03-28T23:00:00.000Z');
    expect(next(sixHours, '2026-03-28T23:00:00Z')).toBe('2026-03-29T04:00:00.000Z');
    expect(next({ kind: 'interval', minutes: 10 }, '2026-10-25T00:55:00Z')).toBe('2026-10-25T01:00:00.000Z');
  });

  it('uses a zone that was set after the process started', () => {
    const folder = mkdtempSync(join(tmpdir(), 'zone-'));
    symlinkSync('../usr/share/zoneinfo/America/St_Johns', join(folder, 'localtime'));
    delete process.env['TZ'];
    const linked = systemTimeZone(join(folder, 'localtime'));
    rmSync(folder, { recursive: true });
    expect(nextTime(daily('03:00'), Date.parse('2026-01-10T00:00:00Z'), linked)).toBe(
      Date.parse('2026-01-10T06:30:00Z'),
    );
  });

  it('comes once a day where the clock is put forward over it, or back to it', () => {
    // 02:30 does not exist on 29 March 2026, and twice on 25 October.
    expect(next(daily('02:30'), '2026-03-28T12:00:00Z')).toBe('2026-03-29T01:30:00.000Z');
    expect(next(daily('02:30'), '2026-03-29T01:30:00Z')).toBe('2026-03-30T00:30:00.000Z');
    expect(next(daily('02:30'), '2026-10-24T12:00:00Z')).toBe('2026-10-25T00:30:00.000Z');
    expect(next(daily('02:30'), '2026-10-25T00:30:00Z')).toBe('2026-10-26T01:30:00.000Z');
    for (const timing of [daily('00:00'), daily('02:00'), daily('03:00'), daily('23:59')]) {
      let at = Date.parse('2026-01-01T12:00:00Z');
      let count = 0;
      while (at < Date.parse('2027-01-01T12:00:00Z')) {
        const then = nextTime(timing, at);
        expect(Math.abs(then - at - DAY)).toBeLessThanOrEqual(count === 0 ? DAY : HOUR);
        at = then;
        count = count + 1;
      }
      expect(count).toBeGreaterThanOrEqual(365);
    }
  });
});

it('is told in words that mean the same when they are typed', () => {
  expect([1, 10, 60, 90, 120].map((minutes) => timingWords({ kind: 'interval', minutes }))).toEqual([
    'every minute',
    'every 10 minutes',
    'every hour',
    'every 90 minutes',
    'every 2 hours',
  ]);
  expect(timingWords({ kind: 'days', days: ['monday', 'wednesday', 'friday'], at: '08:00' })).toBe(
    'every monday, wednesday and friday at 08:00',
  );
  expect(nextTime({ kind: 'interval', minutes: 1 }, 0)).toBe(MINUTE);
});
