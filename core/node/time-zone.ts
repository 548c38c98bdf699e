/** IANA time zones. A "local time" is a wall-clock reading counted in milliseconds as if it were UTC. */
import { lstatSync, readlinkSync } from 'node:fs';
import { DAY, type Millis, SECOND } from '#core/time/time.ts';

const formats = new Map<string, Intl.DateTimeFormat>();

/**
 * Returns the machine's current IANA time zone. Node's own value may be outdated, because Node reads it only at
 * startup.
 */
export function systemTimeZone(link: string = '/etc/localtime'): string {
  const isLinked =
    process.env['TZ'] === undefined && lstatSync(link, { throwIfNoEntry: false })?.isSymbolicLink() === true;
  const linked = isLinked ? /zoneinfo\/(?:posix\/)?(.+)$/.exec(readlinkSync(link))?.[1] : undefined;
  if (linked !== undefined && isTimeZone(linked)) return linked;
  const { timeZone } = new Intl.DateTimeFormat().resolvedOptions();
  return typeof timeZone === 'string' && isTimeZone(timeZone) ? timeZone : 'UTC';
}

export function isTimeZone(name: string): boolean {
  if (!/^[A-Za-z0-9+_-]+(\/[A-Za-z0-9+_-]+){0,2}$/.test(name)) return false;
  try {
    formatOf(name);
    return true;
  } catch (error) {
    if (error instanceof RangeError) return false;
    throw error;
  }
}

/** Returns a time zone's offset from UTC at an instant, as local time minus UTC. */
export function zoneOffset(zone: string, instant: Millis): Millis {
  const [, sign, hours = 0, minutes = 0, seconds = 0] =
    /GMT([+-])(\d+):(\d+)(?::(\d+))?/.exec(formatOf(zone).format(instant)) ?? [];
  return (sign === '-' ? -1 : 1) * SECOND * (Number(hours) * 3_600 + Number(minutes) * 60 + Number(seconds));
}

/**
 * Converts a local time in a zone to a UTC timestamp. A local time that occurs twice gives its first occurrence. A
 * skipped local time moves forward by the length of the gap.
 */
export function instantOf(zone: string, local: Millis): Millis {
  const before = zoneOffset(zone, local - DAY);
  return (
    local -
    ([before, zoneOffset(zone, local + DAY)].find((offset) => zoneOffset(zone, local - offset) === offset) ?? before)
  );
}

function formatOf(timeZone: string): Intl.DateTimeFormat {
  const format = formats.get(timeZone) ?? new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' });
  formats.set(timeZone, format);
  return format;
}
