/** When a timed trigger fires, also after downtime or a change of the clock. Pure. */
import { type Due, nextCronTime, type Tolerances, whatIsDue } from '#agent/platform/time/cron.ts';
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
  return nextCronTime(cron, after, zone);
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
  { lateMsMax = LIMITS.lateMsMax, clockSetBackMsMax = LIMITS.clockSetBackMsMax }: Partial<Tolerances> = {},
): Due {
  const next = (after: Millis): Millis =>
    'afterMs' in schedule ? served + schedule.afterMs : nextAfter(schedule, after, zone);
  const catchesUp = 'afterMs' in schedule || schedule.catch_up !== 'none';
  return whatIsDue(next, served, now, { lateMsMax, clockSetBackMsMax, catchesUp });
}

export function nextTimes(trigger: Trigger, after: Millis, defaultZone: string, count: number): readonly Millis[] {
  const next = count === 0 ? Infinity : nextAfter(trigger, after, defaultZone);
  return next === Infinity ? [] : [next, ...nextTimes(trigger, next, defaultZone, count - 1)];
}
