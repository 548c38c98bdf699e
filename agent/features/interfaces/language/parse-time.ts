/** Finds when something is to happen: "every monday at 8:30", "in 10 minutes", "tomorrow at 6 am". Pure. */
import type { Step } from '#agent/features/work/workflows/public/plans/graph.ts';
import { SCHEDULE_LIMITS } from '#agent/features/work/workflows/public/plans/limits.ts';
import { WEEKDAYS, type Weekday } from '#agent/features/work/workflows/public/plans/timing.ts';
import { ask, type Span, spanOf } from './reading.ts';
import { findWords, type Word } from './tokenize.ts';

export type TimeStep = Extract<Step, { readonly kind: 'schedule' | 'wait' }>;

export interface TimePhrase {
  /**
   * Returns the schedule or wait step. Throws a `ParseError` if the phrase is incomplete. Call this last, so that an
   * error in the rest of the sentence is reported first.
   */
  step(): TimeStep;
  /** The words of the sentence outside the time phrase. */
  readonly rest: readonly Word[];
  readonly spans: readonly Span[];
  readonly isRecurring: boolean;
}

type Groups = Readonly<Record<string, string | undefined>>;

const DAY = `(?:${WEEKDAYS.join('|')}|weekday|workday|weekend)`;
const PART = '(?:night|morning|afternoon|evening)';
const DAYS = `${DAY}s?(?: (?:, and |and |, )?${DAY}s?)*`;
const UNIT = '(?:second|sec|minute|min|m|hour|hr|h|day|night|week|month|year)s?';
const pattern = (source: string): RegExp => new RegExp(`(?<!\\S)(?:${source})(?!\\S)`);

const RECURRING = [
  `(?:every|each) (?:single )?(?<days>${DAYS})(?: (?<part>${PART})s?)?`,
  `(?:on |at )?(?<days>(?=${DAY}s)${DAYS})(?: (?<part>${PART})s?)?`,
  `(?:on )?(?<days>${DAY}) (?<part>${PART})s`,
  `(?:every|each|once a|once per) (?:single )?(?<part>${PART})`,
  `(?:once )?(?:every|each) (?<count>\\d+|few|other(?= ${UNIT}))(?: (?<unit>${UNIT}))?`,
  `(?:(?<times>once|twice|\\d+ times) (?:an?|per|every|each)|every|each) (?:single )?(?<unit>${UNIT})(?: on the hour)?(?: on (?<days>${DAYS}))?`,
  `(?<adverb>hourly|half-hourly|half hourly|daily|everyday|nightly|weekly|monthly|yearly)(?! workflow| pipeline)(?: on (?<days>${DAYS}))?`,
].map(pattern);
const DELAY = pattern(
  `(?<!(?:booted|restarted|updated) )(?:in|after) (?<count>\\d+) (?<unit>(?:minute|min|m|hour|hr|h)s?)(?: from now| time)?|(?<count2>\\d+) (?<unit2>(?:minute|hour)s?) from now`,
);
const DATE = pattern(
  `(?:(?<day>tomorrow)|(?:on |next |this )(?<weekday>${WEEKDAYS.join('|')})|(?<weekday2>${WEEKDAYS.join('|')}))(?: (?<part>${PART}))?|(?<today>tonight|today|this (?<part2>${PART}))`,
);
const CLOCK = pattern(
  `(?:at|(?=\\d+(?::\\d\\d)? [ap]m|\\d+:\\d\\d))(?: ?(?<named>noon|midday|midnight)| ?(?<hour>\\d{1,2})(?:[:. ](?<minute>\\d\\d))?(?: o'clock| oclock)?(?: (?<half>am|pm))?(?: (?:in the|at) (?<part>${PART}))?)(?! (?:%|percent|degrees?|°\\S*|c|f|gb|mb|ms|or|\\d+)(?!\\S))`,
);

/**
 * The time of day to use for each part of the day if the sentence gives no clock time. 03:00 occurs exactly once on
 * every day, also when clocks change.
 */
const DEFAULT_TIMES: Readonly<Record<string, string>> = {
  night: '03:00',
  morning: '07:00',
  afternoon: '15:00',
  evening: '19:00',
};
const ADVERBS: Readonly<Record<string, Groups>> = {
  ...{ hourly: { unit: 'hour' }, daily: { unit: 'day' }, everyday: { unit: 'day' }, nightly: { part: 'night' } },
  'half-hourly': { count: '30', unit: 'minute' },
  'half hourly': { count: '30', unit: 'minute' },
  weekly: { unit: 'week' },
  monthly: { unit: 'month' },
  yearly: { unit: 'year' },
};

export const TIME_WORDS: readonly string[] = [
  ...WEEKDAYS.flatMap((day) => [day, `${day}s`]),
  ...[...RECURRING, DELAY, DATE, CLOCK].flatMap(
    ({ source }) => source.replaceAll(/<\w+>|\\\w/g, ' ').match(/[a-z]{2,}/g) ?? [],
  ),
];

export function findTime(words: readonly Word[]): TimePhrase | undefined {
  let rest = words;
  const spans: Span[] = [];
  const take = (...patterns: readonly RegExp[]): Groups | undefined => {
    const match = patterns.map((one) => findWords(rest, one)).find((found) => found !== undefined);
    if (match === undefined) return undefined;
    spans.push(spanOf(rest.slice(match.from, match.to)));
    rest = rest.toSpliced(match.from, match.to - match.from);
    return match.groups;
  };
  const recurring = take(...RECURRING);
  if (recurring !== undefined) {
    const clock = take(CLOCK);
    const second = take(...RECURRING);
    // "A weekly scan on sundays" is one schedule.
    const another = recurring['days'] !== undefined && second?.['adverb'] === 'weekly' ? undefined : second;
    const isUnread =
      clock === undefined &&
      rest.some(
        ({ text, start }, at) =>
          text === 'at' && start === (spans[0]?.end ?? 0) + 1 && !/^(least|most)$/.test(rest[at + 1]?.text ?? ''),
      );
    const step = (): TimeStep =>
      isUnread
        ? ask('at what time? Say for example "at 8:30".')
        : another === undefined
          ? scheduleOf({ ...recurring, ...ADVERBS[recurring['adverb'] ?? ''] }, clock, spans)
          : ask('how often? The sentence has two schedules.');
    return { step, rest, spans, isRecurring: true };
  }
  const delay = take(DELAY);
  const [date, clock] = delay === undefined ? [take(DATE), take(CLOCK)] : [];
  if (spans.length === 0) return undefined;
  return {
    step: () => (delay === undefined ? waitUntil(date ?? {}, clock, spans) : waitFor(delay)),
    rest,
    spans,
    isRecurring: false,
  };
}

function minutesIn(unit: string): number | undefined {
  return /^m(in|s?$)/.test(unit) ? 1 : unit.startsWith('h') ? 60 : undefined;
}

function waitFor({ count, unit, count2, unit2 }: Groups): TimeStep {
  const minutes = Number(count ?? count2) * (minutesIn(unit ?? unit2 ?? '') ?? 0);
  return minutes >= 1 && minutes <= SCHEDULE_LIMITS.minutesMax
    ? { kind: 'wait', minutes }
    : ask('a delay is between 1 minute and 24 hours. For a later time, say "on sunday at 4 am".');
}

function waitUntil(date: Groups, clock: Groups | undefined, spans: readonly Span[]): TimeStep {
  const last = spans.at(-1) ?? { start: 0, end: 0 };
  const end = { start: last.end, end: last.end };
  const part = date['part'] ?? date['part2'] ?? (date['today'] === 'tonight' ? 'night' : undefined);
  if (clock === undefined)
    return ask(
      'at what time?',
      end,
      ...(part === 'night' || part === 'evening' ? [' at 9 pm', ' at 11 pm'] : [' at 7 am', ' at 3 pm']),
    );
  const hour = Number(clock['hour']);
  if (
    hour >= 1 &&
    hour <= 12 &&
    (clock['half'] ?? clock['part'] ?? part) === undefined &&
    !(clock['hour'] ?? '').startsWith('0')
  )
    ask('in the morning or in the afternoon?', end, ' am', ' pm');
  const at = timeOfDay(clock, part);
  const day =
    WEEKDAYS.find((one) => one === (date['weekday'] ?? date['weekday2'])) ??
    (date['day'] === undefined ? undefined : 'tomorrow');
  if (day !== undefined && (part === 'night' || clock['named'] === 'midnight') && at < '12')
    ask('which date is meant after midnight? Say for example "on sunday at 1 am".');
  return { kind: 'wait', day: day ?? (date['today'] === undefined || at < '06' ? 'next' : 'today'), at };
}

function scheduleOf(
  { days, part, count = '1', unit, times = 'once' }: Groups,
  clock: Groups | undefined,
  [span]: readonly Span[],
): TimeStep {
  if (days === undefined && part === undefined) {
    if (unit === undefined)
      ask(
        `every ${count} what? Say "every ${count} minutes" or "every ${count} hours".`,
        span,
        `every ${count} minutes`,
        `every ${count} hours`,
      );
    if (unit.startsWith('s') || count === '0') ask('how often? The shortest is every minute.', span, 'every minute');
    if (count === 'few') ask('how often?', span, `every 2 ${unit}`, `every 5 ${unit}`);
    const isDays = /^(day|night)/.test(unit);
    const divisor = times === 'once' ? 1 : times === 'twice' ? 2 : Number.parseInt(times);
    const minutes =
      ((count === 'other' ? 2 : Number(count)) * (minutesIn(unit) ?? (isDays ? 1_440 : Infinity))) / divisor;
    if (!Number.isInteger(minutes) || minutes > SCHEDULE_LIMITS.minutesMax)
      ask('on which day? Schedules repeat within a day or on weekdays.', span, 'every monday', 'every sunday');
    if (!isDays || divisor > 1)
      return clock === undefined
        ? { kind: 'schedule', timing: { kind: 'interval', minutes } }
        : ask('at an interval, or at a time of day? Say "every day at 8:30" or "every 2 hours".');
  }
  if (days !== undefined && unit !== undefined && (unit !== 'week' || times !== 'once'))
    ask('an interval cannot be limited to some days.');
  const said = (day: Weekday): boolean =>
    days === undefined ||
    days.includes(day) ||
    days.includes(day.startsWith('s') ? 'weekend' : 'weekday') ||
    (days.includes('workday') && !day.startsWith('s'));
  const at = clock === undefined ? (DEFAULT_TIMES[part ?? 'night'] ?? '') : timeOfDay(clock, part);
  // Monday first, as people say it.
  return {
    kind: 'schedule',
    timing: { kind: 'days', days: [...WEEKDAYS.slice(1), 'sunday' as const].filter(said), at },
  };
}

function timeOfDay(clock: Groups, dayPart: string | undefined): string {
  if (clock['named'] !== undefined) return clock['named'] === 'midnight' ? '00:00' : '12:00';
  const typed = Number(clock['hour']);
  const minute = Number(clock['minute'] ?? 0);
  const half = clock['half'];
  const part = clock['part'] ?? dayPart;
  if (minute > 59 || (half === undefined ? typed > 23 : typed < 1 || typed > 12))
    ask('at what time? Say for example "at 8:30".');
  const isLate = part === 'afternoon' || part === 'evening' || (part === 'night' && typed > 6 && typed < 12);
  const hour =
    half !== undefined
      ? (typed % 12) + (half === 'pm' ? 12 : 0)
      : typed < 12 && isLate
        ? typed + 12
        : typed === 12 && part === 'night'
          ? 0
          : typed;
  const fits =
    { night: hour <= 6 || hour >= 19, morning: hour <= 12, afternoon: hour >= 12 && hour <= 18, evening: hour >= 16 }[
      part ?? ''
    ] ?? true;
  const at = `${String(hour).padStart(2, '0')}:${String(minute).padStart(2, '0')}`;
  return fits ? at : ask(`${at} is not in the ${part ?? ''}. Which time is meant?`);
}
