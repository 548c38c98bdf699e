/** Dates as people say them, for the server and the browser. */

/** Formats a time as "today 07:14" or "Mar 3, 2026 07:14". */
export function formatDate(
  at: number,
  now: number,
  timeZone?: string,
  timeStyle: 'short' | 'medium' = 'short',
): string {
  const dayOf = (time: number): string => new Date(time).toLocaleDateString('en', { dateStyle: 'medium', timeZone });
  const clock = new Date(at).toLocaleTimeString('en', { timeStyle, hourCycle: 'h23', timeZone });
  return `${dayOf(at) === dayOf(now) ? 'today' : dayOf(at)} ${clock}`;
}

/** Returns the canonical name of a time zone, or UTC if this runtime does not have that zone. */
export function knownTimeZone(timeZone = 'UTC'): string {
  try {
    return new Intl.DateTimeFormat('en', { timeZone }).resolvedOptions().timeZone;
  } catch {
    return 'UTC';
  }
}
