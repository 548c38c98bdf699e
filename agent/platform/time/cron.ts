/** When scheduled work is due, also after downtime or a change of the clock. Pure. */
import { Cron } from 'croner';
import { MINUTE, type Millis } from '#core/time/time.ts';

/** Returns a pattern's first time after `after`, or Infinity if there is none. Throws if the pattern is malformed. */
export function nextCronTime(cron: string, after: Millis, timezone: string): Millis {
  const pattern = new Cron(cron, { timezone, mode: '5-part' });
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
  readonly lateMsMax: Millis;
  /**
   * How far the clock may be behind the last handled time, in milliseconds; if it is further behind, it counts as set
   * back.
   */
  readonly clockSetBackMsMax: Millis;
}

/**
 * Decides whether scheduled work is due. All times up to `served` have been handled, and however many were missed, at
 * most one run makes up for them.
 */
export function whatIsDue(
  nextAfter: (after: Millis) => Millis,
  served: Millis,
  now: Millis,
  { lateMsMax, clockSetBackMsMax, catchesUp }: Tolerances & { readonly catchesUp: boolean },
): Due {
  if (served - now > clockSetBackMsMax) return { kind: 'rewind' };
  const first = nextAfter(served);
  if (first > now) return { kind: 'wait', until: first };
  const recent = nextAfter(Math.max(served, now - lateMsMax));
  if (recent <= now) return { kind: 'run', at: recent };
  return { kind: catchesUp ? 'run' : 'missed', at: first };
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
