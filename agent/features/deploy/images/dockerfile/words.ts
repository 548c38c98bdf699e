/** Splits an instruction into words, and expands their variables, by BuildKit's rules. Pure. */
import { IMAGE_LIMITS as LIMITS } from '../public/limits.ts';
import { literalOf } from '../public/path-patterns.ts';
import { BuildRefusal } from './refusal.ts';

export type Variables = ReadonlyMap<string, string>;

const NAME = /\p{Nd}+|[@*#?$!-]|[\p{L}\p{Nd}_]*/uy;
const OPERATOR = /\}|:?[-+?]|##?|%%?|\/\/?/y;
const NESTING_MAX = 32;
/** The most comparisons that matching one pattern may take. */
const PATTERN_WORK_MAX = 1e9;

/** Splits text at white space outside quotes. The words keep their quotes and escapes. */
export function wordsOf(text: string, escape: string): readonly string[] {
  const mark = literalOf(escape);
  const word = `(?:[^\\s'"${mark}]|${mark}.?|'[^']*'?|"(?:[^"${mark}]|${mark}.?)*"?)+`;
  return text.match(new RegExp(word, 'gsu')) ?? [];
}

/** Returns the words of an instruction in JSON form, or undefined if it is in shell form. */
export function jsonWordsOf(text: string): readonly string[] | undefined {
  if (!text.startsWith('[')) return undefined;
  let words: readonly unknown[];
  try {
    words = JSON.parse(text) as unknown[];
  } catch {
    return undefined;
  }
  if (words.every((word) => typeof word === 'string')) return words;
  throw new BuildRefusal('a list in JSON form may hold only strings; put each word in double quotes');
}

/** Expands the words of one Dockerfile. */
export class Expander {
  readonly #escape: string;
  /** Without a limit, each variable could double the one before. */
  #charactersLeft: number = LIMITS.expandedCharactersMax;

  constructor(escape: string) {
    this.#escape = escape;
  }

  /** Returns a word with its variables expanded, and without its quotes and escapes. */
  word(word: string, variables: Variables): string {
    return new Reader(word, this.#escape, true, this.#lookupIn(variables)).readUntil('');
  }

  /** Expands a here-document, in which quotes are ordinary characters. */
  document(text: string, variables: Variables): string {
    return new Reader(text, '\\', false, this.#lookupIn(variables)).readUntil('');
  }

  #lookupIn(variables: Variables): Lookup {
    return {
      valueOf: (name) => variables.get(name),
      spend: (characters) => {
        this.#charactersLeft -= characters;
        if (this.#charactersLeft < 0)
          throw new BuildRefusal(`variables expand to more than ${LIMITS.expandedCharactersMax} characters`);
      },
    };
  }
}

interface Lookup {
  valueOf(name: string): string | undefined;
  spend(characters: number): void;
}

class Reader {
  readonly #text: string;
  readonly #escape: string;
  readonly #hasQuotes: boolean;
  readonly #lookup: Lookup;
  #next = 0;
  #depth = 0;

  constructor(text: string, escape: string, hasQuotes: boolean, lookup: Lookup) {
    this.#text = text;
    this.#escape = escape;
    this.#hasQuotes = hasQuotes;
    this.#lookup = lookup;
  }

  /** Reads up to and including `end`, which is '' for the end of the text. */
  readUntil(end: string, keepsEscapes = false): string {
    let result = '';
    for (let character = this.#take(end); character !== end; character = this.#take(end)) {
      if (character === '$') result += this.#variable();
      else if (character === this.#escape) result += (keepsEscapes ? character : '') + this.#take('');
      else if (character === "'" && this.#hasQuotes) result += this.#singleQuoted();
      else if (character === '"' && this.#hasQuotes) result += this.#doubleQuoted();
      else result += character;
    }
    return result;
  }

  /** Takes the next character. The text must not end while `awaited` is missing. */
  #take(awaited: string): string {
    const character = this.#text.charAt(this.#next);
    if (character === '' && awaited !== '') throw new BuildRefusal(`a closing ${awaited} is missing`);
    this.#next += 1;
    return character;
  }

  #match(pattern: RegExp): string {
    pattern.lastIndex = this.#next;
    const found = pattern.exec(this.#text)?.[0] ?? '';
    this.#next += found.length;
    return found;
  }

  #singleQuoted(): string {
    const content = this.#match(/[^']*/y);
    this.#take("'");
    return content;
  }

  #doubleQuoted(): string {
    let result = '';
    for (let character = this.#take('"'); character !== '"'; character = this.#take('"')) {
      const isEscape = character === this.#escape && ['"', '$', this.#escape].includes(this.#text.charAt(this.#next));
      if (character === '$') result += this.#variable();
      else result += isEscape ? this.#take('') : character;
    }
    return result;
  }

  #variable(): string {
    const isBraced = this.#match(/\{/y) !== '';
    const name = this.#match(NAME);
    if (name === '' && !isBraced) return '$';
    const operator = isBraced ? this.#match(OPERATOR) : '}';
    if (name === '' || operator === '')
      throw new BuildRefusal(`\${${name}… is not a substitution that Docker knows; write \\$ for a dollar sign`);
    this.#depth += 1;
    if (this.#depth > NESTING_MAX) throw new BuildRefusal('substitutions are nested too deeply');
    const value = this.#substitute(name, operator);
    this.#depth -= 1;
    this.#lookup.spend(value.length);
    return value;
  }

  #substitute(name: string, operator: string): string {
    const given = this.#lookup.valueOf(name);
    const value = given ?? '';
    if (operator === '}') return value;
    if (operator.startsWith('/')) {
      const pattern = regExpPartsOf(this.readUntil('/', true), value, '.*').join('');
      const replacement = this.readUntil('}', true);
      return value.replace(new RegExp(pattern, operator === '//' ? 'gu' : 'u'), () => {
        this.#lookup.spend(replacement.length);
        return replacement;
      });
    }
    if (/^[#%]/.test(operator)) return trimmed(value, operator, this.readUntil('}', true));
    const word = this.readUntil('}');
    const isMissing = operator.startsWith(':') ? value === '' : given === undefined;
    if (operator.endsWith('+')) return isMissing ? '' : word;
    if (!isMissing) return value;
    if (operator.endsWith('-')) return word;
    throw new BuildRefusal(`${name} has no value: ${word || 'set it under `build.args`'}`);
  }
}

/** Returns a regular expression for each character of a shell pattern that will be matched against `value`. */
function regExpPartsOf(pattern: string, value: string, star: string): readonly string[] {
  const parts = (pattern.match(/\*+|\\.|./gsu) ?? []).map((part) => {
    if (part.startsWith('*')) return star;
    return part === '?' ? '.' : literalOf(part.replace(/^\\(?=.)/s, ''));
  });
  const stars = parts.filter((part) => part === star).length;
  if (value.length ** (stars + 1) > PATTERN_WORK_MAX)
    throw new BuildRefusal(`the pattern ${pattern} has too many wildcards for so long a value`);
  return parts;
}

/** Removes a prefix (`#`) or suffix (`%`): the shortest, or with a doubled operator the longest. */
function trimmed(value: string, operator: string, pattern: string): string {
  const parts = regExpPartsOf(pattern, value, operator.length === 2 ? '.*' : '.*?');
  if (operator.startsWith('#')) return value.replace(new RegExp(`^${parts.join('')}`, 'u'), '');
  const reversed = (text: string): string => Array.from(text).reverse().join('');
  return reversed(reversed(value).replace(new RegExp(`^${parts.toReversed().join('')}`, 'u'), ''));
}
