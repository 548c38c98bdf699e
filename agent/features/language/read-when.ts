/** "Every night", "every 10 minutes", "on mondays at 8:30": when something is to happen again and again, from the words at one place of a sentence. Pure. */
import { SCHEDULE_LIMITS } from '#agent/features/plans/limits.ts';
import { type Timing, timingWords, WEEKDAYS, type Weekday } from '#agent/features/plans/timing.ts';

/** What stands there, and how many words it takes; a text is the question to ask back. */
export interface When {
  readonly timing: Timing | string;
  readonly length: number;
}

/** Where nobody says the time of day: 03:00 exists once on every day, also where clocks are changed. */
const AT_NIGHT = '03:00';
const EVERY = new Set(['every', 'each']);
const NUMBERS = ['one', 'two', 'three', 'four', 'five', 'six', 'seven', 'eight', 'nine', 'ten', 'eleven', 'twelve'];
const MINUTES: ReadonlyMap<string, number> = new Map([
  ['minute', 1],
  ['minutes', 1],
  ['hour', 60],
  ['hours', 60],
]);
const WORKDAYS = WEEKDAYS.slice(1, 6);
const DAYS: ReadonlyMap<string, readonly Weekday[]> = new Map<string, readonly Weekday[]>([
  ...['day', 'night', 'morning', 'afternoon', 'evening'].map((word) => [word, WEEKDAYS] as const),
  ...['weekday', 'workday'].map((word) => [word, WORKDAYS] as const),
  ['weekend', ['saturday', 'sunday']],
  ...WEEKDAYS.map((day) => [day, [day]] as const),
]);
/** Units that are known and not enough. */
const ASKS: ReadonlyMap<string, string> = new Map([
  ...['second', 'seconds'].map((word) => [word, 'how often? The shortest is every minute.'] as const),
  ...['week', 'weeks', 'weekly', 'fortnight'].map((word) => [word, 'on which day? Say for example "every monday at 8:00".'] as const),
  ...['month', 'months', 'monthly', 'year', 'years', 'yearly', 'quarter'].map(
    (word) => [word, 'on which days? Schedules know minutes, hours, days and weekdays: say for example "every sunday at 4:00".'] as const,
  ),
]);
/** Parts of the day, with their hours. */
const PARTS: ReadonlyMap<string, (hour: number) => boolean> = new Map([
  ['night', (hour) => hour <= 6 || hour >= 20],
  ['morning', (hour) => hour >= 4 && hour <= 12],
  ['afternoon', (hour) => hour >= 12 && hour <= 18],
  ['evening', (hour) => hour >= 17],
]);
const ADVERBS: ReadonlyMap<string, readonly string[]> = new Map([
  ['daily', ['every', 'day']],
  ['nightly', ['every', 'night']],
  ['hourly', ['every', 'hour']],
]);

/** For suggestions: what a slip may have been meant as. */
export const WHEN_WORDS: readonly string[] = [...new Set([...MINUTES.keys(), ...DAYS.keys(), ...ADVERBS.keys()])];

/** See the header; `undefined` where no schedule begins at this place. Words are in lower case. */
export function whenAt(words: readonly string[], from: number): When | undefined {
  const early = timeAt(words, from);
  const at = from + (early?.length ?? 0);
  const often = oftenAt(words, at);
  if (often === undefined) return undefined;
  const end = at + often.length;
  if (typeof often.said === 'string') return { timing: often.said, length: end - from };
  const late = early === undefined ? timeAt(words, end) : undefined;
  return { timing: timingOf(often.said, early ?? late), length: end - from + (late?.length ?? 0) };
}

interface Often {
  readonly said: { readonly minutes: number } | { readonly days: readonly Weekday[]; readonly part: string } | string;
  readonly length: number;
}

function oftenAt(words: readonly string[], from: number): Often | undefined {
  const [first = '', second, third] = words.slice(from, from + 3);
  const spelled = ADVERBS.get(first);
  if (spelled !== undefined) {
    const often = oftenAt(spelled, 0);
    return often === undefined ? undefined : { ...often, length: 1 };
  }
  if (first === 'weekly' || first === 'monthly' || first === 'yearly') return { said: ASKS.get(first) ?? '', length: 1 };
  if (first === 'on' && second?.endsWith('s') === true && DAYS.has(second.slice(0, -1))) return daysAt(words, from + 1, 1);
  if (!EVERY.has(first)) return undefined;
  if (second === undefined) return first === 'each' ? undefined : { said: 'every what? Say for example "every hour" or "every night".', length: 1 };
  if (second === 'other') return { said: 'on which days? Say for example "every monday, wednesday and friday at 8:00".', length: isUnit(third) ? 3 : 2 };
  const count = countOf(second);
  if (count === undefined) {
    const minutes = MINUTES.get(second);
    if (minutes !== undefined) return { said: { minutes }, length: 2 };
    const asks = ASKS.get(second);
    return asks === undefined ? daysAt(words, from + 1, 1) : { said: asks, length: 2 };
  }
  const minutes = MINUTES.get(third ?? '');
  if (minutes !== undefined) return { said: count === 0 ? 'how often? The shortest is every minute.' : { minutes: count * minutes }, length: 3 };
  const single = third?.replace(/s$/, '') ?? '';
  if (DAYS.has(single)) return { said: 'on which days? Say for example "every monday and thursday at 8:00".', length: 3 };
  const asks = ASKS.get(third ?? '');
  return asks === undefined
    ? { said: `every ${second} what? Say "every ${second} minutes" or "every ${second} hours".`, length: 2 }
    : { said: asks, length: 3 };
}

function isUnit(word = ''): boolean {
  return MINUTES.has(word) || DAYS.has(word) || ASKS.has(word);
}

/** "Monday, wednesday and friday": as many as stand there. */
function daysAt(words: readonly string[], from: number, before: number): Often | undefined {
  const dayOf = (at: number): string => words[at]?.replace(/s$/, '') ?? '';
  const first = DAYS.get(dayOf(from));
  if (first === undefined) return undefined;
  const days = new Set(first);
  let end = from + 1;
  for (;;) {
    const next = end + (words[end] === 'and' ? 1 : 0);
    const [day] = DAYS.get(dayOf(next)) ?? [];
    if (day === undefined || !WEEKDAYS.some((one) => one === dayOf(next))) break;
    days.add(day);
    end = next + 1;
  }
  // Monday first, as people say it.
  const inOrder = [...WORKDAYS, 'saturday' as const, 'sunday' as const].filter((day) => days.has(day));
  return { said: { days: inOrder, part: dayOf(from) }, length: end - from + before };
}

function countOf(word: string): number | undefined {
  const spelled = NUMBERS.indexOf(word);
  return spelled >= 0 ? spelled + 1 : /^\d{1,5}$/.test(word) ? Number(word) : undefined;
}

/** A time of day; a text where it is none. */
interface Time {
  readonly said: { readonly hour: number; readonly minute: number } | string;
  readonly length: number;
}

const HALVES: ReadonlyMap<string, 'am' | 'pm'> = new Map([
  ['am', 'am'],
  ['a.m', 'am'],
  ['pm', 'pm'],
  ['p.m', 'pm'],
  ['in the morning', 'am'],
  ['in the afternoon', 'pm'],
  ['in the evening', 'pm'],
]);

/** "At 8:30", "at 3 pm", "at eight o'clock in the morning". */
function timeAt(words: readonly string[], from: number): Time | undefined {
  const [at, word = ''] = words.slice(from, from + 2);
  if (at !== 'at') return undefined;
  if (word === 'noon' || word === 'midnight') return { said: { hour: word === 'noon' ? 12 : 0, minute: 0 }, length: 2 };
  const [, hours, minutes = '0', near] = /^(\d{1,2})(?::(\d{2}))?(am|pm)?$/.exec(String(countOf(word) ?? word)) ?? [];
  let end = from + (words[from + 2] === "o'clock" ? 3 : 2);
  const behind = near === undefined ? [1, 3].find((length) => HALVES.has(words.slice(end, end + length).join(' '))) : undefined;
  const half = near ?? (behind === undefined ? undefined : HALVES.get(words.slice(end, end + behind).join(' ')));
  end += behind ?? 0;
  const [typed, minute] = [Number(hours), Number(minutes)];
  const isHour = half === undefined ? typed <= 23 : typed >= 1 && typed <= 12;
  // Words that say no time are left to be read, so that none is overheard.
  if (hours === undefined || !isHour || minute > 59) return { said: 'at what time? Say for example "every day at 8:30".', length: /^\d/.test(word) ? 2 : 1 };
  return { said: { hour: half === undefined ? typed : (typed % 12) + (half === 'pm' ? 12 : 0), minute }, length: end - from };
}

function timingOf(often: Exclude<Often['said'], string>, time: Time | undefined): Timing | string {
  const said = time?.said;
  if (typeof said === 'string') return said;
  if ('minutes' in often) {
    const { minutes } = often;
    const timing = { kind: 'interval', minutes } as const;
    if (said !== undefined) return `${timingWords(timing)}, or at a time of day? Say "every day at 8:30" or "every 2 hours".`;
    return minutes > SCHEDULE_LIMITS.minutesMax ? 'on which days? Say for example "every monday and thursday at 8:00".' : timing;
  }
  const { days, part } = often;
  const fits = PARTS.get(part);
  if (said === undefined)
    return fits === undefined || part === 'night' ? { kind: 'days', days, at: AT_NIGHT } : 'at what time? Say for example "every day at 8:30".';
  const at = `${String(said.hour).padStart(2, '0')}:${String(said.minute).padStart(2, '0')}`;
  // Eight at night may be 20:00, and a slip for the morning.
  return fits === undefined || fits(said.hour)
    ? { kind: 'days', days, at }
    : `${at} is not in the ${part}: which time is meant? Say for example "every day at 20:00".`;
}
