/** What a recogniser may hear: templates with `(either|or)`, `[optional]` and `{list}`. */
import * as z from 'zod';

const phrase = z.string().regex(/^[a-z0-9']+( [a-z0-9']+)*$/);

const templateList = z
  .array(
    z
      .string()
      .max(50_000)
      .regex(/^[a-z0-9' ()[\]{}|]+$/),
  )
  .max(500);

export const grammar = z.object({
  templates: templateList.min(1).readonly(),
  lists: z.record(z.string().regex(/^[a-z0-9]+$/), z.array(phrase.max(200)).min(1).max(2_000).readonly()),
  prefix: phrase.optional().describe('comes before any template, or alone'),
  unprefixed: z.array(phrase).max(50).readonly().optional().describe('phrases that need no prefix'),
  words: z
    .array(phrase.max(40))
    .max(5_000)
    .readonly()
    .optional()
    .describe('further words; with them, the speech is also decoded in free word order'),
  phrasings: templateList
    .readonly()
    .optional()
    .describe('further templates, which only make word orders likely in that decoding'),
});
export type Grammar = z.output<typeof grammar>;

/**
 * A parsed template: each item is a word, or a list of alternative sequences. An optional part has an empty sequence
 * among its alternatives.
 */
export type Sequence = readonly (string | readonly Sequence[])[];

/** Returns the text as lower-case words without accents or punctuation. */
export function plainWords(text: string): string {
  const unaccented = text.normalize('NFD').replaceAll(/\p{M}/gu, '').replaceAll('’', "'");
  return (unaccented.toLowerCase().match(/[a-z0-9]+(?:'[a-z]+)?/g) ?? []).join(' ');
}

export function listsIn(template: string): string[] {
  return [...template.matchAll(/\{(\w+)\}/g)].map(([, name = '']) => name);
}

export function wordsOf({ templates, lists, prefix = '', unprefixed = [] }: Grammar): string[] {
  const text = [...templates, ...Object.values(lists).flat(), prefix, ...unprefixed].join(' ');
  return [...new Set(text.replaceAll(/\{\w+\}/g, ' ').match(/[a-z0-9']+/g))];
}

export function toJsgf({ templates, lists, prefix, unprefixed = [] }: Grammar): string {
  const any = templates.map((template) => `(${template.replaceAll(/\{(\w+)\}/g, ' <list_$1> ')})`).join(' | ');
  const top = [prefix === undefined ? any : `${prefix} [${any}]`, ...unprefixed].join(' | ');
  const rules = Object.entries(lists).map(([name, phrases]) => `<list_${name}> = ${phrases.join(' | ')};`);
  return ['#JSGF V1.0;', 'grammar voice;', `public <top> = ${top};`, ...rules, ''].join('\n');
}

/** Whether the text is a whole sentence of the templates. */
export function accepts({ templates, lists }: Grammar, text: string): boolean {
  const matches = (sequence: Sequence, rest: string): boolean =>
    expand(sequence).some(([first, ...others]) =>
      typeof first === 'string'
        ? rest.startsWith(`${first} `) && matches(others, rest.slice(first.length + 1))
        : rest === '',
    );
  return templates.some((template) => matches(parse(template, lists), `${text} `));
}

/**
 * Returns the words that may follow `chosen` in the templates. A list entry counts as one word, and '' stands for the
 * end of a sentence.
 */
export function nextWords({ templates, lists }: Grammar, chosen: readonly string[]): string[] {
  let rests = templates.flatMap((template) => expand(parse(template, lists)));
  for (const word of chosen) rests = rests.filter(([first]) => first === word).flatMap((rest) => expand(rest.slice(1)));
  return [...new Set(rests.map(([first]) => (typeof first === 'string' ? first : '')))].sort();
}

/** Expands a sequence's leading choices into equivalent sequences that each begin with a word or are empty. */
function expand(sequence: Sequence): Sequence[] {
  const [first, ...rest] = sequence;
  return first === undefined || typeof first === 'string'
    ? [sequence]
    : first.flatMap((choice) => expand([...choice, ...rest]));
}

export function parse(template: string, lists: Grammar['lists']): Sequence {
  const tokens = template.match(/\{\w+\}|[()[\]|]|[a-z0-9']+/g) ?? [];
  const choices = (): Sequence[] => {
    const found: Sequence[] = [];
    let current: Sequence[number][] = [];
    for (let token = tokens.shift(); token !== undefined && token !== ')' && token !== ']'; token = tokens.shift()) {
      if (token === '|') {
        found.push(current);
        current = [];
      } else if (token === '(') current.push(choices());
      else if (token === '[') current.push([[], ...choices()]);
      else current.push(token.startsWith('{') ? (lists[token.slice(1, -1)] ?? []).map((entry) => [entry]) : token);
    }
    return [...found, current];
  };
  return [choices()];
}
