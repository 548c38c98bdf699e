/** When a scheduled backup runs. Pure. */
import { nextCronTime } from '#agent/platform/time/cron.ts';
import { formatLimit } from '#core/terminal/duration.ts';
import { HOUR, type Millis } from '#core/time/time.ts';
import type { TimeOfDay } from './schemas.ts';

export interface Timing {
  /** A whole number of days if there is a `timeOfDay`. */
  readonly everyMs: Millis;
  readonly timeOfDay?: TimeOfDay | null | undefined;
}

/**
 * How much sooner than its interval a run may follow, to meet its time of day. It is less than a day, so that neither a
 * change to winter time nor a run that began a moment early makes the same time due again.
 */
const EARLY_MS_MAX = 22 * HOUR;

/** Returns how long after a run at `at` the next one is due. */
export function intervalAfter({ everyMs, timeOfDay }: Timing, at: Millis): Millis {
  if (timeOfDay == null) return everyMs;
  const [hour = 0, minute = 0] = timeOfDay.time.split(':').map(Number);
  return nextCronTime(`${minute} ${hour} * * *`, at + everyMs - EARLY_MS_MAX, timeOfDay.timezone) - at;
}

/** Returns words such as " at 03:00 (Europe/Oslo)", or an empty string without a time of day. */
export const describeTimeOfDay = ({ timeOfDay }: Timing): string =>
  timeOfDay == null ? '' : ` at ${timeOfDay.time} (${timeOfDay.timezone})`;

export const describeTiming = (timing: Timing): string =>
  `every ${formatLimit(timing.everyMs)}${describeTimeOfDay(timing)}`;
