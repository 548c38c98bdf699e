/** Words for cron expressions. */

const WEEKDAYS = ['Sunday', 'Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday', 'Sunday'];

/**
 * Describes a daily or weekly cron expression in words, such as "every Sunday at 02:00". Any other expression is
 * quoted.
 */
export function describeCron(cron: string): string {
  const [, minute, hour, weekday] = /^(\d\d?) (\d\d?) \* \* ([0-7*])$/.exec(cron) ?? [];
  if (minute === undefined || hour === undefined) return `on the schedule "${cron}"`;
  return `every ${WEEKDAYS[Number(weekday)] ?? 'day'} at ${hour.padStart(2, '0')}:${minute.padStart(2, '0')}`;
}
