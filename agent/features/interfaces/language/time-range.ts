/** Spans of the past, in local time: "last night", "since Tuesday", "in the last 6 hours". Pure. */
import { WEEKDAYS } from '#agent/features/work/workflows/public/plans/timing.ts';
import { momentWords } from '#agent/platform/contract/answers.ts';
import type { TimeRange } from '#agent/platform/contract/vocabulary.ts';
import { DAY, HOUR, MINUTE, SECOND } from '#core/time/time.ts';
import { UNITS } from './english.ts';

type Span = readonly [from: number, to: number];

/** The start and end of each part of a day, in hours after midnight. A night ends on the next day. */
const PARTS: Readonly<Record<string, Span>> = {
  '': [0, 24],
  morning: [4, 12],
  afternoon: [12, 18],
  evening: [17, 24],
  night: [18, 32],
};
const SYNONYMS: Readonly<Record<string, string>> = {
  overnight: 'last night',
  night: 'last night',
  'over night': 'last night',
  'while i was asleep': 'last night',
  'while i slept': 'last night',
  'while i was sleeping': 'last night',
  'earlier today': 'today',
  'so far today': 'today',
  'today so far': 'today',
  'all day': 'today',
  tonight: 'last 12 hours',
  earlier: 'last 24 hours',
  recently: 'last 24 hours',
  lately: 'last 7 days',
  'just now': 'last 15 minutes',
  'while i was away': 'last 30 days',
  'while i was gone': 'last 30 days',
  'while i was out': 'last 24 hours',
  'all night': 'last night',
  'while i was on holiday': 'last 30 days',
  'while i was on vacation': 'last 30 days',
  'since i left': 'last 30 days',
  'all week': 'this week',
  'last fortnight': 'last 14 days',
  'past fortnight': 'last 14 days',
  'this past week': 'last 7 days',
  'earlier this week': 'this week',
  'earlier this morning': 'this morning',
  'early this morning': 'this morning',
  'past weekend': 'weekend',
  'at weekend': 'weekend',
  'at night': 'last night',
  'while i was at work': 'last 12 hours',
  'since i last looked': 'last 30 days',
  'since i last checked': 'last 30 days',
  'last time i looked': 'last 30 days',
  'while we were away': 'last 30 days',
  'while we were out': 'last 24 hours',
  'while we were on holiday': 'last 30 days',
  'while we slept': 'last night',
  'for week': 'last 7 days',
  'for month': 'last 30 days',
  'of week': 'last 7 days',
  'of month': 'last 30 days',
  'of day': 'today',
  'of night': 'last night',
  'during day': 'today',
  'over week': 'last 7 days',
  'in morning': 'this morning',
  'other day': 'last 7 days',
  'these last days': 'last 7 days',
  'last days': 'last 7 days',
  'recent days': 'last 7 days',
  'last hours': 'last 6 hours',
  'moment ago': 'last 15 minutes',
  'while ago': 'last 24 hours',
  'this night': 'last night',
  'today morning': 'this morning',
};
const DAY_PHRASE = new RegExp(
  `^(?:last )?(today|this(?= )|yesterday|${WEEKDAYS.join('|')})(?: (morning|afternoon|evening|night))?$`,
);
const CLOCK =
  /^(?:(.+?) )??(?:at about |at around |at |around |about )?(?:(noon|midnight)|(\d\d?)(?::(\d\d)|(?= [ap]m))(?: ([ap]m))?)(?: (?:on )?(.+))?$/;

const MONTHS = 'january february march april may june july august september october november december'.split(' ');
const DATE = /^(?:(\d\d?)(?:st|nd|rd|th)? (?:of )?([a-z]{3,9})|([a-z]{3,9}) (\d\d?)(?:st|nd|rd|th)?)$/;

const HAS_TIME =
  /\d|day|night|morning|noon|evening|week|month|year|hour|min|sec|while|earlier|recently|lately|just now|left|look|check|ago/;

export const RANGE_WORDS: readonly string[] = [
  ...Object.keys(SYNONYMS),
  'yesterday since ago past previous during weekend within',
].flatMap((text) => text.split(' '));

/**
 * Parses a duration such as "2 hours", "one day", "few minutes" or "hour" into milliseconds. Returns undefined for
 * other text.
 */
export function durationOf(text: string): number | undefined {
  const [, count = '1', unit = ''] = /^(?:(\d+(?:\.\d+)?|one|few|several) )?([a-z]+)$/.exec(text) ?? [];
  const scale = UNITS.get(unit);
  const value = count === 'one' ? 1 : count === 'few' || count === 'several' ? 5 : Number(count);
  return scale?.unit === 'seconds' && value > 0 ? scale.convert(value) * SECOND : undefined;
}

/**
 * Parses words without articles, such as "last night", as a time range. Returns undefined unless the whole text is a
 * range.
 */
export function rangeOf(words: string, now: number): TimeRange | undefined {
  if (!HAS_TIME.test(words)) return undefined;
  const away = /^while i was (?:away|gone|out|asleep) (.+)$/.exec(words)?.[1];
  if (away !== undefined) return rangeOf(away, now);
  const [, preposition, rest = ''] =
    /^(?:(in|over|during|for|within|from|on|since|after|through|throughout) )?(.*)$/.exec(words) ?? [];
  const text = SYNONYMS[words] ?? SYNONYMS[rest] ?? rest;
  const [, last, length = ''] = /^(last |past |previous )?(.+)$/.exec(text) ?? [];
  const duration =
    last !== undefined || (/^(over|for|during|within|since)$/.test(preposition ?? '') && /^\d/.test(length))
      ? durationOf(length)
      : undefined;
  if (duration !== undefined)
    return { from: now - duration, to: undefined, text: `in the last ${length.replace(/^(few|several)/, '5')}` };
  const span = spanOf(text, now);
  if (span === undefined || span[0] > now) return undefined;
  const [from, to] = span;
  if (preposition === 'after' && from !== to) return undefined;
  if (preposition === 'since' || preposition === 'after')
    return { from, to: undefined, text: `since ${momentWords(from)}` };
  // A moment stands for the hour around it.
  if (from === to) return { from: from - HOUR / 2, to: to + HOUR / 2, text: `around ${momentWords(from)}` };
  const isNamed = /^(today|yesterday|this |last night)/.test(text);
  return {
    from,
    to: to >= now ? undefined : to,
    text: isNamed ? text : `from ${momentWords(from)} to ${momentWords(Math.min(to, now))}`,
  };
}

/**
 * Parses words such as "2 hours ago", "by 30 minutes" or "at 3 pm" as one past time, or returns undefined. A day stands
 * for the present time of day on that day.
 */
export function momentOf(words: string, now: number): number | undefined {
  if (!HAS_TIME.test(words)) return undefined;
  const length = /^(?:by (.+)|(.+) ago)$/.exec(words)?.slice(1).join('');
  const ago = length === undefined ? undefined : durationOf(length);
  if (ago !== undefined) return now - ago;
  const [from, to = 0] = spanOf(words === 'last week' ? 'week ago' : words, now) ?? [];
  if (from === undefined || (to >= now && to - from > DAY / 2) || from > now) return undefined;
  const sinceMidnight = now - new Date(now).setHours(0, 0, 0, 0);
  return Math.abs(to - from - DAY) <= HOUR ? from + sinceMidnight : from;
}

function spanOf(text: string, now: number): Span | undefined {
  const today = new Date(now);
  const at = (daysBack: number, hours = 0): number =>
    new Date(today.getFullYear(), today.getMonth(), today.getDate() - daysBack, hours).getTime();
  const part = (daysBack: number, name = ''): Span => [at(daysBack, PARTS[name]?.[0]), at(daysBack, PARTS[name]?.[1])];
  const backTo = (weekday: number): number => (today.getDay() - weekday + 7) % 7;
  if (text === 'last night') return part(1, 'night');
  if (text === 'day before yesterday') return part(2);
  if (text === 'this week') return [at(backTo(1)), now];
  if (text === 'this month') return [at(today.getDate() - 1), now];
  if (/^(this |last )?weekend$/.test(text)) {
    const saturday = backTo(6) + (text.startsWith('last') && backTo(6) < 2 ? 7 : 0);
    return [at(saturday), at(saturday - 2)];
  }
  const [, day, name] = DAY_PHRASE.exec(text) ?? [];
  if (day === 'today' || day === 'this' || day === 'yesterday') return part(day === 'yesterday' ? 1 : 0, name);
  if (day !== undefined) return part(backTo('sunmontuewedthufrisat'.indexOf(day.slice(0, 3)) / 3) || 7, name);
  const [, dayFirst, monthLast, monthFirst, dayLast] = DATE.exec(text) ?? [];
  const month = MONTHS.findIndex((one) => one.startsWith(monthLast ?? monthFirst ?? '?'));
  if (month >= 0) {
    const date = Number(dayFirst ?? dayLast);
    const start = [0, 1]
      .map((back) => new Date(today.getFullYear() - back, month, date))
      .find((one) => one.getTime() <= now && one.getMonth() === month);
    return start === undefined ? undefined : [start.getTime(), new Date(start).setDate(date + 1)];
  }
  const ago = text.endsWith(' ago') ? durationOf(text.slice(0, -4)) : undefined;
  if (ago !== undefined) return ago >= DAY ? part(Math.round(ago / DAY)) : [now - ago, now - ago];
  const [, start, end] = /^between (.+) and (.+)$/.exec(text) ?? [];
  if (start !== undefined && end !== undefined) {
    const from = spanOf(start, now)?.[0];
    const to = spanOf(end, now)?.[1];
    return from !== undefined && to !== undefined && from < to ? [from, to] : undefined;
  }
  const [, before, named, hour, minute = '0', half, after] = CLOCK.exec(text) ?? [];
  if (
    (named ?? hour) === undefined ||
    Number(hour) > 23 ||
    Number(minute) > 59 ||
    (before !== undefined && after !== undefined)
  )
    return undefined;
  const hours =
    named !== undefined
      ? named === 'noon'
        ? 12
        : 0
      : half === undefined
        ? Number(hour)
        : (Number(hour) % 12) + (half === 'pm' ? 12 : 0);
  const [from, to] =
    (before ?? after) === undefined ? [now - DAY, now] : (spanOf(before ?? after ?? '', now) ?? [0, 0]);
  const moment = Array.from({ length: 9 }, (_, daysBack) => at(daysBack, hours) + Number(minute) * MINUTE).find(
    (one) => one >= from && one < to,
  );
  return moment === undefined ? undefined : [moment, moment];
}
