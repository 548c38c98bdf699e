/** Points in time as users type and read them, in the local time zone. */
import { systemClock } from '#agent/platform/time/clock.ts';
import { parseDuration } from '#core/terminal/duration.ts';
import { parsed, type Parsed, problem } from '#core/terminal/parsed.ts';
import { MINUTE } from '#core/time/time.ts';

/**
 * Parses a time as a user types it: `2h` (ago), `03:12` (its latest occurrence), `2026-03-01` or `2026-03-01 03:12:30`,
 * with an optional `Z` or offset.
 */
export function parseMoment(typed: string, now: number = systemClock.wall()): Parsed<number> {
  const text = typed.trim();
  const invalid = problem(`'${typed}' is not a time; write 2h, 03:12 or "2026-03-01 03:12"`);
  const [, day, clock, zone = ''] =
    /^(\d{4}-\d\d-\d\d)?[T ]?(?:(\d\d?:\d\d(?::\d\d(?:\.\d+)?)?) ?(Z|[+-]\d\d:\d\d)?)?$/.exec(text) ?? [];
  if (day === undefined && clock === undefined) {
    const ago = parseDuration(text.replace(/ ago$/, ''));
    return ago.kind === 'value' ? parsed(now - ago.value) : invalid;
  }
  const on = (date: string): number => Date.parse(`${date}T${(clock ?? '00:00').replace(/^\d:/, '0$&')}${zone}`);
  const nearbyDays = [1, 0, -1, -2].map((days) =>
    formatLocal(new Date(now).setDate(new Date(now).getDate() + days)).slice(0, 10),
  );
  const at = day === undefined ? nearbyDays.map(on).find((each) => each <= now) : on(day);
  return at === undefined || Number.isNaN(at) ? invalid : parsed(at);
}

/** Formats a timestamp in local time, such as `2026-03-01 03:12:30.250`. */
export function formatLocal(at: number): string {
  return new Date(at - new Date(at).getTimezoneOffset() * MINUTE).toISOString().slice(0, 23).replace('T', ' ');
}
