/**
 * How a line of a story is understood. A form is a sentence with blanks in capitals, `NODE loses power`; a table gives each
 * form its meaning, which is called with what stands in the blanks.
 */
import { parseDuration } from '#core/terminal/duration.ts';
import { nearest } from '#core/terminal/suggest.ts';
import type { Millis } from '#core/time/time.ts';

/** The story is wrong, not the mesh. */
export class Unreadable extends Error {}

const WORD = String.raw`[\w.-]+`;
const BLANKS: ReadonlyMap<string, string> = new Map([
  ['NODE', WORD],
  ['NODES', `${WORD}(?:(?:, | and )${WORD})*`],
  ['WORD', WORD],
  ['SPAN', String.raw`\d\S*`],
  ['N', String.raw`\d+`],
  ['TEXT', '.+'],
]);

/** What stands in the blanks; undefined where the line has another form. */
export function blanksOf(form: string, line: string): readonly string[] | undefined {
  const pattern = form.replaceAll(/[A-Z]+/g, (blank) => `(${BLANKS.get(blank) ?? blank})`);
  return new RegExp(`^${pattern}$`).exec(line)?.slice(1);
}

/** The meaning of a line by the first form of a table that fits, with its blanks filled in. */
export function understand<On, Result>(
  table: Readonly<Record<string, (on: On, ...blanks: string[]) => Result>>,
  line: string,
): (on: On) => Result {
  for (const [form, meaning] of Object.entries(table)) {
    const blanks = blanksOf(form, line);
    if (blanks !== undefined) return (on) => meaning(on, ...blanks);
  }
  const forms = Object.keys(table);
  const [meant] = forms
    .filter((form) => likeness(form, line) > 0)
    .toSorted((a, b) => likeness(b, line) - likeness(a, line));
  throw new Unreadable(
    `"${line}" is not understood; ${meant === undefined ? ['one can say', ...forms].join('\n  ') : `did you mean "${meant}"?`}`,
  );
}

/** Letters of the form's own words that the line has, typing slips forgiven, less those that it lacks. */
function likeness(form: string, line: string): number {
  const own = form.match(/[a-z]+/g) ?? [];
  const found = new Set(line.split(' ').map((word) => nearest(word, own)));
  return [...own].reduce((sum, word) => sum + (found.has(word) ? word.length : -word.length), 0);
}

/** What stands in a blank SPAN. */
export function spanOf(text: string): Millis {
  const span = parseDuration(text);
  if (span.kind === 'problem') throw new Unreadable(span.problem);
  return span.value;
}
