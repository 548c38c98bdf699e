import { type Graph, stepWords } from './plans/graph.ts';
import type { Millis } from '#core/time/time.ts';

const DAYS = ['Sun', 'Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat'];

/** Formats a time in this machine's time zone, which schedules use, as in "Fri 2026-12-25 03:00". */
export function localTime(at: Millis): string {
  const date = new Date(at);
  const two = (number: number): string => String(number).padStart(2, '0');
  return `${DAYS[date.getDay()] ?? ''} ${String(date.getFullYear())}-${two(date.getMonth() + 1)}-${two(date.getDate())} ${two(date.getHours())}:${two(date.getMinutes())}`;
}

/** Formats a local time followed by the zone's name, because a workflow's trigger can have another `timezone`. */
export function zonedTime(at: Millis): string {
  return `${localTime(at)} ${new Intl.DateTimeFormat().resolvedOptions().timeZone}`;
}

/** Describes all steps of a plan in one line. */
export function planWords(steps: Graph): string {
  return steps.map((step) => stepWords(step).replaceAll(/ +/g, ' ')).join('; ');
}
