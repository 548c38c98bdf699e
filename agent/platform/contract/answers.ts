/** Wording that the answers of several vocabularies share. */
import type { Answer, TimeRange } from './vocabulary.ts';

export function counted(count: number, one: string, many = `${one}s`): string {
  return `${String(count)} ${count === 1 ? one : many}`;
}

/** Joins items as "a, b and c", or as "a, b and 7 more" if there are too many. */
export function listOf(items: readonly string[], max = 8): string {
  const shown = items.length > max + 1 ? [...items.slice(0, max), `${String(items.length - max)} more`] : items;
  return shown.length < 2 ? shown.join('') : `${shown.slice(0, -1).join(', ')} and ${shown.at(-1) ?? ''}`;
}

/** Turns a clause into a sentence. The clause must not begin with a name, which would lose its case. */
export const sentenceOf = (clause: string): string => `${clause.charAt(0).toUpperCase()}${clause.slice(1)}.`;

/** Whether the text has the name as a whole word. */
export function mentions(text: string, name: string): boolean {
  return new RegExp(`(?<![\\w.-])${name.replaceAll(/[^\w\s-]/g, '\\$&')}(?![\\w-])`).test(text);
}

/** Returns a sentence that counts and lists the names, such as "2 pools: a and b." */
export function listing(noun: string, names: readonly string[]): string {
  return names.length === 0 ? `There are no ${noun}s.` : `${counted(names.length, noun)}: ${listOf(names)}.`;
}

/** Formats a timestamp in local time, such as "Tue 3 Mar at 04:10". */
export function momentWords(at: number): string {
  const date = new Date(at);
  const [weekday = '', month = ''] = date.toDateString().split(' ');
  return `${weekday} ${String(date.getDate())} ${month} at ${date.toTimeString().slice(0, 5)}`;
}

export function isWithin(at: number, range: TimeRange | undefined): boolean {
  return range === undefined || (at >= range.from && at <= (range.to ?? Infinity));
}

/** Returns the range's text with a leading space, or an empty string without a range. */
export function rangeWords(range: TimeRange | undefined): string {
  return range === undefined ? '' : ` ${range.text}`;
}

/** Puts sentences before an answer's own. */
export function withLead(answer: Answer, ...sentences: readonly string[]): Answer {
  return { ...answer, text: [...sentences, answer.text].filter(Boolean).join(' ') };
}

/**
 * Returns a sentence that says that entries before `oldestAt` are no longer kept, or no sentence if the range starts
 * later.
 */
export function droppedBefore(what: string, oldestAt: number, range: TimeRange | undefined): readonly string[] {
  return (range?.from ?? -Infinity) < oldestAt
    ? [`${what} before ${momentWords(oldestAt)} are no longer kept, so that time is unknown.`]
    : [];
}

/** Returns a sentence to append that names the nodes that did not respond, or an empty string if there are none. */
export function unknownFor(nodes: readonly string[]): string {
  return nodes.length === 0 ? '' : ` It is unknown for ${listOf(nodes)}, which did not answer.`;
}

/**
 * Summarizes the errors and warnings in a program's output. The lines have no log levels, so keywords are matched.
 * Returns an empty string if `asked` is undefined.
 */
export function troubleIn(lines: readonly { readonly text: string }[], asked: readonly string[] | undefined): string {
  if (asked === undefined || lines.length === 0) return '';
  const found = lines.filter(({ text }) => /error|\berr\b|warn|exception|fail|fatal|panic|crash|crit/i.test(text));
  const last = found.at(-1);
  const read = `Of the latest ${counted(lines.length, 'line')}`;
  return last === undefined
    ? `${read}, none names an error or a warning.`
    : `${read}, ${String(found.length)} with an error or a warning; the last: "${last.text}".`;
}
