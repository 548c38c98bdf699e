/**
 * When something runs again and again. An interval follows the clock (every 10 minutes: at :00, :10, …), so that it needs no memory; a time of day is that of the machine's own time zone. Where
 * a clock is put forward over it, it comes an hour later by the clock; where an hour comes twice, it runs in the first. Pure but for the time zone.
 */
import { DAY, HOUR, MINUTE, type Millis } from '#core/time/time.ts';
import { SCHEDULE_LIMITS as LIMITS } from './limits.ts';

/** In the order of JavaScript's weeks. */
export const WEEKDAYS = ['sunday', 'monday', 'tuesday', 'wednesday', 'thursday', 'friday', 'saturday'] as const;

export type Weekday = (typeof WEEKDAYS)[number];

export type Timing =
  | { readonly kind: 'interval'; readonly minutes: number }
  /** `at`: `HH:MM`. */
  | { readonly kind: 'days'; readonly days: readonly Weekday[]; readonly at: string };

/** The first time after this moment. */
export function nextTime(timing: Timing, after: Millis): Millis {
  if (timing.kind === 'interval') {
    const span = timing.minutes * MINUTE;
    return (Math.floor(after / span) + 1) * span;
  }
  const [hour = 0, minute = 0] = timing.at.split(':').map(Number);
  const from = new Date(after);
  for (let ahead = 0; ahead < LIMITS.daysAhead; ahead += 1) {
    const at = new Date(from.getFullYear(), from.getMonth(), from.getDate() + ahead, hour, minute);
    const day = WEEKDAYS[at.getDay()];
    if (at.getTime() > after && day !== undefined && timing.days.includes(day)) return at.getTime();
  }
  // Unreachable with any day in it; a week from now is never wrong by much.
  return after + 7 * DAY;
}

/** "every 10 minutes", "every monday and thursday at 08:00". */
export function timingWords(timing: Timing): string {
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
