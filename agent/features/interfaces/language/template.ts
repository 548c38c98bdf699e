/** Phrase templates with `(either|or)`, `[optional]` and `{slot}`, as orders and features' intents declare them. Pure. */
import { assert } from '#core/errors/assert.ts';
import type { Word } from './tokenize.ts';

export type Template = readonly Part[];
type Part = { readonly word: string } | { readonly slot: string } | { readonly choices: readonly Template[] };

/** The words in each slot. */
export type Captures = Readonly<Record<string, readonly Word[]>>;

export interface Matcher {
  /** Whether a slot may hold these words. */
  accepts(slot: string, words: readonly Word[]): boolean;
  equals(literal: string, word: Word): boolean;
  /** Words, such as articles, that are skipped before a literal word of the template. */
  readonly skipped: ReadonlySet<string>;
}

export function parseTemplate(source: string): Template {
  const pieces = source.match(/\{\w+\}|[()[\]|]|[^\s()[\]|{}]+/g) ?? [];
  const alternatives = (close: string | undefined): Template[] => {
    const choices: Part[][] = [[]];
    for (let piece = pieces.shift(); piece !== close; piece = pieces.shift()) {
      assert(piece !== undefined && piece !== ')' && piece !== ']', `the brackets of "${source}" are balanced`);
      if (piece === '|') choices.push([]);
      else if (piece === '(') choices.at(-1)?.push({ choices: alternatives(')') });
      else if (piece === '[') choices.at(-1)?.push({ choices: [...alternatives(']'), []] });
      else choices.at(-1)?.push(piece.startsWith('{') ? { slot: piece.slice(1, -1) } : { word: piece });
    }
    return choices;
  };
  return [{ choices: alternatives(undefined) }];
}

/** Yields the slots' words for every way in which the template matches all the words, shorter slots first. */
export function* matchTemplate(
  template: Template,
  words: readonly Word[],
  matcher: Matcher,
  captures: Captures = {},
): Generator<Captures> {
  const [part, ...rest] = template;
  if (part === undefined) {
    if (words.length === 0) yield captures;
  } else if ('choices' in part) {
    for (const choice of part.choices) yield* matchTemplate([...choice, ...rest], words, matcher, captures);
  } else if ('word' in part) {
    const at = words.findIndex((word) => matcher.equals(part.word, word) || !matcher.skipped.has(word.text));
    const word = words[at];
    if (word !== undefined && matcher.equals(part.word, word))
      yield* matchTemplate(rest, words.slice(at + 1), matcher, captures);
  } else {
    for (let length = rest.length === 0 ? words.length : 0; length <= words.length; length += 1) {
      const taken = words.slice(0, length);
      if (matcher.accepts(part.slot, taken))
        yield* matchTemplate(rest, words.slice(length), matcher, { ...captures, [part.slot]: taken });
    }
  }
}

/** Whether `words` contains every word that the template requires. This quick test rules out most templates. */
export function mayMatch(template: Template, words: ReadonlySet<string>): boolean {
  return template.every((part) =>
    'choices' in part ? part.choices.some((choice) => mayMatch(choice, words)) : 'slot' in part || words.has(part.word),
  );
}

export function literalsOf(template: Template): readonly string[] {
  return template.flatMap((part) =>
    'choices' in part ? part.choices.flatMap(literalsOf) : 'word' in part ? [part.word] : [],
  );
}

/** Returns the words with which a match of the template can begin. */
export function firstWordsOf([part, ...rest]: Template): readonly string[] {
  if (part === undefined || 'slot' in part) return [];
  return 'word' in part ? [part.word] : part.choices.flatMap((choice) => firstWordsOf([...choice, ...rest]));
}

/** Returns a short label for a template: its first alternatives, without optional parts, and with "…" for each slot. */
export function labelOf(source: string): string {
  return source
    .replaceAll(/ ?\[[^\]]*\] ?/g, ' ')
    .replaceAll(/\(([^|)]*)[^)]*\)/g, '$1')
    .replaceAll(/\{\w+\}/g, '…')
    .trim();
}
