import { describe, expect, it } from 'vitest';
import { DAY, HOUR, MINUTE, SECOND } from '#core/time/time.ts';
import { dueOf } from './due.ts';
import type { Timing } from '#agent/features/plans/timing.ts';

const hourly: Timing = { kind: 'interval', minutes: 60 };
const noon = Date.parse('2026-05-01T12:00:00Z');

describe('a schedule is due', () => {
  it('at its time, and not again before the next one', () => {
    expect(dueOf(hourly, false, noon - 1, noon - 1)).toMatchObject({ kind: 'wait', until: noon });
    expect(dueOf(hourly, false, noon - 1, noon)).toEqual({ kind: 'run' });
    expect(dueOf(hourly, false, noon, noon)).toMatchObject({ kind: 'wait', until: noon + HOUR });
  });

  it('once for all times that were missed, where it only asks', () => {
    expect(dueOf(hourly, false, noon - 5 * DAY, noon + 20 * MINUTE)).toEqual({ kind: 'run' });
    expect(dueOf(hourly, false, noon + 20 * MINUTE, noon + 20 * MINUTE)).toMatchObject({ kind: 'wait', until: noon + HOUR });
  });

  it('a while after its time where machines are to do something, and then no more', () => {
    expect(dueOf(hourly, true, noon - 5 * DAY, noon + 10 * MINUTE)).toEqual({ kind: 'run' });
    expect(dueOf(hourly, true, noon - HOUR, noon + 20 * MINUTE)).toEqual({ kind: 'missed', at: noon });
  });

  it('not twice because the clock was set back a little, and not never because it was far ahead', () => {
    expect(dueOf(hourly, true, noon + SECOND, noon - 5 * SECOND)).toMatchObject({ kind: 'wait', until: noon + HOUR, served: noon + SECOND });
    const ahead = noon + 1_000 * DAY;
    expect(dueOf(hourly, true, ahead, noon + MINUTE)).toEqual({ kind: 'wait', until: noon + HOUR, served: noon + MINUTE });
  });
});
