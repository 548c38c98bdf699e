/**
 * Computes when a schedule runs, by the clock of its time zone. An interval follows that clock (every 6 hours: at
 * 00:00, 06:00, …), so it needs no state. A time that daylight saving skips comes an hour later; a time that occurs
 * twice runs the first time.
 */
import { instantOf, systemTimeZone, zoneOffset } from '#core/node/time-zone.ts';
import { DAY, HOUR, MINUTE, type Millis } from '#core/time/time.ts';
import { SCHEDULE_LIMITS as LIMITS } from './limits.ts';

/** The days of the week, in the order of JavaScript's `Date.getDay`. */
export const WEEKDAYS = ['sunday', 'monday', 'tuesday', 'wednesday', 'thursday', 'friday', 'saturday'] as const;

export type Weekday = (typeof WEEKDAYS)[number];

export type Timing =
  | { readonly kind: 'once'; readonly at: Millis }
  | { readonly kind: 'interval'; readonly minutes: number }
  /** A time of day on certain weekdays. `at` has the form `HH:MM`. */
  | { readonly kind: 'days'; readonly days: readonly Weekday[]; readonly at: string };

/** Returns the schedule's first time after `after`, or Infinity if it has none. */
export function nextTime(timing: Timing, after: Millis, zone: string = systemTimeZone()): Millis {
  if (timing.kind === 'once') return timing.at > after ? timing.at : Infinity;
  const offset = zoneOffset(zone, after);
  if (timing.kind === 'interval') {
    const span = timing.minutes * MINUTE;
    let local = Math.floor((after + offset) / span) * span;
    // Short intervals keep running through an hour that occurs twice.
    if (span <= HOUR) return local + span - offset;
    while (instantOf(zone, local) <= after) local += span;
    return instantOf(zone, local);
  }
  const [hour = 0, minute = 0] = timing.at.split(':').map(Number);
  const midnight = Math.floor((after + offset) / DAY) * DAY;
  for (let ahead = 0; ahead < LIMITS.daysAhead; ahead += 1) {
    const local = midnight + ahead * DAY + hour * HOUR + minute * MINUTE;
    const day = WEEKDAYS[new Date(local).getUTCDay()];
    if (day === undefined || !timing.days.includes(day)) continue;
    const at = instantOf(zone, local);
    if (at > after) return at;
  }
  // This is unreachable if `days` is not empty; a week from now is a safe fallback.
  return after + 7 * DAY;
}

/** Describes a timing, as in "every 10 minutes" or "every monday and thursday at 08:00". */
export function timingWords(timing: Timing): string {
  if (timing.kind === 'once') {
    const local = new Date(timing.at + zoneOffset(systemTimeZone(), timing.at)).toISOString();
    return `once, on ${local.slice(0, 10)} at ${local.slice(11, 16)}`;
  }
  if (timing.kind === 'interval') {
    const isHours = timing.minutes % (HOUR / MINUTE) === 0;
    const count = isHours ? timing.minutes / (HOUR / MINUTE) : timing.minutes;
    const unit = isHours ? 'hour' : 'minute';
    return count === 1 ? `every ${unit}` : `every ${String(count)} ${unit}s`;
  }
  const { days, at } = timing;
  if (days.length === WEEKDAYS.length) return `every day at ${at}`;
  const named = days.length === 1 ? (days[0] ?? '') : `${days.slice(0, -1).join(', ')} and ${days.at(-1) ?? ''}`;
  return `every ${named} at ${at}`;
}
