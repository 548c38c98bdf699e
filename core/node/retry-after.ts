/** Parses the `Retry-After` header of RFC 9110. Pure. */
import type { IncomingHttpHeaders } from 'node:http';
import { SECOND } from '#core/time/time.ts';

/**
 * Returns the delay in the `Retry-After` header in milliseconds, or undefined if it is missing or invalid. A date is
 * compared with the response's `Date`, if present, because this node's clock may be wrong.
 */
export function retryAfterMsOf(headers: IncomingHttpHeaders, wall: number): number | undefined {
  const text = headers['retry-after'] ?? '';
  if (/^\d{1,12}$/.test(text)) return Number(text) * SECOND;
  const until = parseHttpDate(text);
  return until === undefined ? undefined : Math.max(0, until - (parseHttpDate(headers.date ?? '') ?? wall));
}

function parseHttpDate(text: string): number | undefined {
  // `Date.parse` also accepts text such as "1.5".
  if (!/^(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun).* \d\d:\d\d:\d\d /.test(text)) return undefined;
  // The asctime format names no time zone.
  const time = Date.parse(text.endsWith(' GMT') ? text : `${text} GMT`);
  return Number.isNaN(time) ? undefined : time;
}
