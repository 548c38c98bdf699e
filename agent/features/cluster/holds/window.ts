/** The weekly window for unattended changes, such as `Sat,Sun 02:00-05:00 Europe/Berlin`. */
import { instantOf, isTimeZone, zoneOffset } from '#core/node/time-zone.ts';
import { parsed, type Parsed, problem } from '#core/terminal/parsed.ts';
import { DAY, HOUR, type Millis, MINUTE } from '#core/time/time.ts';

export interface WeeklyWindow {
  /** The days on which the window opens. Sunday is 0. */
  readonly days: ReadonlySet<number>;
  /** The opening time, in milliseconds since local midnight. */
  readonly opensMs: Millis;
  /**
   * The closing time, in milliseconds since the same midnight as `opensMs`, and always above it. It exceeds a day if
   * the window closes on the next day.
   */
  readonly closesMs: Millis;
  /** The window's time zone, or undefined for the node's own time zone. */
  readonly zone: string | undefined;
}

const DAY_NAMES = ['sunday', 'monday', 'tuesday', 'wednesday', 'thursday', 'friday', 'saturday'];
const DAY_GROUPS: ReadonlyMap<string, string> = new Map([
  ['', 'sun-sat'],
  ['daily', 'sun-sat'],
  ['weekdays', 'mon-fri'],
  ['weekends', 'sat-sun'],
]);
const PARTS = /^(?<days>\D*?) ?(?<opens>\d\d?(?::\d\d)?)-(?<closes>\d\d?(?::\d\d)?)(?: (?<zone>\S+))?$/;
const WINDOW_FORMAT =
  'days, hours and an optional time zone, such as "Sat,Sun 02:00-05:00" or "Mon-Fri 22:00-06:00 Europe/Berlin"';

export function parseWindow(text: string): Parsed<WeeklyWindow> {
  const normalized = text
    .trim()
    .replaceAll(/\s+/g, ' ')
    .replaceAll(/ ?(?:[-–]|\.\.) ?/g, '-');
  const parts = PARTS.exec(normalized)?.groups;
  if (parts === undefined) return problem(`expected ${WINDOW_FORMAT}`);
  const { days: dayList = '', opens = '', closes = '', zone } = parts;
  const days = parseDays(dayList.toLowerCase());
  if (days === undefined) return problem(`'${dayList}' names no days; write them as Sun, as Sat,Sun or as Mon-Fri`);
  const opensMs = parseTime(opens);
  const closesMs = parseTime(closes);
  if (opensMs === undefined || closesMs === undefined || opensMs === DAY)
    return problem(`'${opens}-${closes}' is not a range of hours between 00:00 and 24:00`);
  if (opensMs === closesMs) return problem('the window closes when it opens; write 00:00-24:00 for a whole day');
  if (zone !== undefined && !isTimeZone(zone)) return problem(`'${zone}' is not a time zone such as Europe/Berlin`);
  return parsed({ days, opensMs, closesMs: closesMs > opensMs ? closesMs : closesMs + DAY, zone });
}

function parseTime(text: string): Millis | undefined {
  const [hours = 0, minutes = 0] = text.split(':').map(Number);
  const time = hours * HOUR + minutes * MINUTE;
  return minutes < 60 && time <= DAY ? time : undefined;
}

function parseDays(text: string): ReadonlySet<number> | undefined {
  const days = new Set<number>();
  for (const item of text.split(/ ?, ?| /)) {
    const ends = (DAY_GROUPS.get(item) ?? item).split('-').map(dayOf);
    const [first = -1, last = first] = ends;
    const isStrayComma = item === '' && text !== '';
    if (isStrayComma || ends.length > 2 || ends.includes(-1)) return undefined;
    const count = ((last - first + 7) % 7) + 1;
    for (let offset = 0; offset < count; offset += 1) days.add((first + offset) % 7);
  }
  return days;
}

/**
 * Returns a weekday's number, with Sunday as 0, from its name, its plural, or at least its first three letters. Returns
 * -1 for anything else.
 */
function dayOf(word: string): number {
  return DAY_NAMES.findIndex((name) => word.length >= 3 && `${name}s`.startsWith(word));
}

/** Returns `now` while the window is open, and otherwise the time at which it opens next. */
export function nextOpening(window: WeeklyWindow, now: Millis, nodeZone: string): Millis {
  const zone = window.zone ?? nodeZone;
  const today = Math.floor((now + zoneOffset(zone, now)) / DAY) * DAY;
  // Yesterday's window may still be open.
  for (let midnight = today - DAY; ; midnight += DAY) {
    if (!window.days.has(new Date(midnight).getUTCDay())) continue;
    const opensAt = instantOf(zone, midnight + window.opensMs);
    const localClose = instantOf(zone, midnight + window.closesMs);
    // A window inside the hour that summer time skips keeps its length.
    const closesAt = localClose > opensAt ? localClose : opensAt + window.closesMs - window.opensMs;
    if (now < closesAt) return Math.max(now, opensAt);
  }
}
