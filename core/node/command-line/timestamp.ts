/** Formats wall-clock times. It is not in core/terminal because pure code may not use `Date`. */
import type { Millis } from '#core/time/time.ts';

/** Formats a time in UTC as `2026-11-23 06:12:07Z`, which is sortable and the same on every machine. */
export function formatTimestamp(at: Millis): string {
  return `${new Date(at).toISOString().slice(0, 19).replace('T', ' ')}Z`;
}

/**
 * Replaces each UTC timestamp from `formatTimestamp` in a message with the result of `format`, so that it appears in
 * the reader's time zone.
 */
export function withLocalTimes(text: string, format: (at: Millis) => string): string {
  return text.replace(/\b\d{4}-\d\d-\d\d \d\d:\d\d:\d\dZ/g, (timestamp) => {
    const at = Date.parse(timestamp.replace(' ', 'T'));
    return Number.isNaN(at) ? timestamp : format(at);
  });
}
