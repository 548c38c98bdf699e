/** When a timed trigger fires, also after downtime or a change of the clock. Pure. */
import { Cron } from 'croner';
import { nextTime } from './plans/timing.ts';
import { MINUTE, type Millis } from '#core/time/time.ts';
import { millisOf, type Trigger } from './definition.ts';
import { WORKFLOW_LIMITS as LIMITS } from './limits.ts';

export function isTimed({ cron, every, at }: Trigger): boolean {
  return (cron ?? every ?? at) !== undefined;
}

/**
 * Returns a timed trigger's first time after `after`, or Infinity if there is none. Throws if the cron pattern is
 * malformed.
 */
export function nextAfter({ cron, every = 0, at, timezone }: Trigger, after: Millis, defaultZone: string): Millis {
  if (at !== undefined) return Date.parse(at) > after ? Date.parse(at) : Infinity;
  const zone = timezone ?? defaultZone;
  if (cron === undefined) return nextTime({ kind: 'interval', minutes: millisOf(every) / MINUTE }, after, zone);
  const pattern = new Cron(cron, { timezone: zone, mode: '5-part' });
  // In an hour that occurs twice, the next local time can lie in the first pass and so in the past.
  for (let from = after; ; from += MINUTE) {
    const next = pattern.nextRun(new Date(from))?.getTime() ?? Infinity;
    if (next > after) return next;
  }
}

export type Due =
  | { readonly kind: 'wait'; readonly until: Millis }
  | { readonly kind: 'run' | 'missed'; readonly at: Millis }
  | { readonly kind: 'rewind' };

export interface Tolerances {
  /** How late a run may start, in milliseconds; a time that has passed by more counts as missed. */
  readonly lateMsMax?: Millis;
  /**
   * How far the clock may be behind the last handled time, in milliseconds; if it is further behind, it counts as set
   * back.
   */
  readonly clockSetBackMsMax?: Millis;
}

/**
 * Decides whether scheduled work is due. All times up to `served` have been handled, and however many were missed, at most
 * one run makes up for them. A schedule with `afterMs` is due that long after `served`.
 */
export function dueOf(
  schedule: Trigger | { readonly afterMs: Millis },
  served: Millis,
  now: Millis,
  zone: string,
  { lateMsMax = LIMITS.lateMsMax, clockSetBackMsMax = LIMITS.clockSetBackMsMax }: Tolerances = {},
): Due {
  if (served - now > clockSetBackMsMax) return { kind: 'rewind' };
  const first = 'afterMs' in schedule ? served + schedule.afterMs : nextAfter(schedule, served, zone);
  if (first > now) return { kind: 'wait', until: first };
  if ('afterMs' in schedule) return { kind: 'run', at: first };
  const recent = nextAfter(schedule, Math.max(served, now - lateMsMax), zone);
  if (recent <= now) return { kind: 'run', at: recent };
  return { kind: schedule.catch_up === 'none' ? 'missed' : 'run', at: first };
}

export function nextTimes(trigger: Trigger, after: Millis, defaultZone: string, count: number): readonly Millis[] {
  const next = count === 0 ? Infinity : nextAfter(trigger, after, defaultZone);
  return next === Infinity ? [] : [next, ...nextTimes(trigger, next, defaultZone, count - 1)];
}

/**
 * Returns warnings for a valid cron pattern that means something else in other cron implementations, or does not mean
 * what it seems to.
 */
export function cronWarnings(pattern: string): readonly string[] {
  const [minute = '', hour = '', day = '*', , weekday = '*'] = pattern.trim().split(/\s+/);
  const warnings: string[] = [];
  if (![day, weekday].some((field) => field === '*' || field === '?') && !weekday.startsWith('+')) {
    const elsewhere = day.startsWith('*') || weekday.startsWith('*') ? "Debian's cron and systemd run" : 'systemd runs';
    warnings.push(
      `this runs when the day of the month OR the weekday matches; ${elsewhere} it only when both do. Set one of them to *`,
    );
  }
  if (minute === '*' && /^\d+$|^\*\/\d+$/.test(hour))
    warnings.push('this runs every minute of those hours; for one run, write 0 as the minute');
  for (const [field, size, period] of [
    [minute, 60, 'hour'],
    [hour, 24, 'day'],
    [day, 1, 'month'],
  ] as const) {
    const step = Number(/^\*\/(\d+)$/.exec(field)?.[1] ?? 1);
    if (size % step !== 0) warnings.push(`${field} starts again each ${period}, so the last interval can be shorter`);
  }
  return warnings;
}
