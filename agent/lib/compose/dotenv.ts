/** Environment files, such as `.env`, and what Compose makes of them. An error names the line but not its text, which may be a password. */
import { ENCODING_ADVICE, UNDECODABLE } from '#core/node/text-encoding.ts';
import type { Position } from '#core/node/user-files/problem.ts';
import { type Field, FieldError, type Findings, textOf } from './field.ts';
import { type Lookup, substitute } from './interpolation.ts';

const BLANK = /\s+|#[^\n]*/y;
const NAME = /(?:export[^\S\n]+)?([\p{L}\p{N}_.[\]-]+)[^\S\n]*(?:([=:])|(?=\n|$))/uy;
const QUOTED = /[^\S\n]*(?:"((?:[^"\\]|\\[^])*)"|'((?:[^'\\]|\\[^])*)')/y;
const REST_OF_LINE = /[^\n]*/y;
const ESCAPES: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  $: '$$',
  '"': '"',
  '\\': '\\',
};

/** One variable of an environment file, as it was typed. */
export interface DotenvEntry {
  readonly at: Position;
  readonly name: string;
  readonly quote: 'none' | 'single' | 'double';
  /** The text between the quotes, or else the rest of the line. Undefined for a name that stands alone. */
  readonly text: string | undefined;
  /** Whether the entry starts on the line where the quoted value before it ends. */
  readonly followsQuote: boolean;
}

/** Splits an environment file into its entries, or throws a `FieldError`. `isRaw` turns off quotes. */
export function* dotenvEntries(source: string, file: string, isRaw = false): Generator<DotenvEntry> {
  const whole = source.replace(/\r\n?/g, '\n');
  let position = 0;
  let line = 1;
  let quoteEndLine = 0;
  const take = (pattern: RegExp): RegExpExecArray | null => {
    pattern.lastIndex = position;
    const match = pattern.exec(whole);
    position += match?.[0].length ?? 0;
    line += (match?.[0] ?? '').split('\n').length - 1;
    return match;
  };
  while (position < whole.length) {
    if (take(BLANK) !== null) continue;
    const at = { file, line, column: 1 };
    const [, name, separator] = take(NAME) ?? [];
    if (name === undefined) throw new FieldError(at, 'expected NAME=value, without spaces in the name');
    const entry = { at, name, followsQuote: line === quoteEndLine };
    if (separator === undefined) {
      yield { ...entry, quote: 'none', text: undefined };
      continue;
    }
    const [quoted, double, single] = (isRaw ? null : take(QUOTED)) ?? [];
    const text = double ?? single ?? take(REST_OF_LINE)?.[0] ?? '';
    if (quoted !== undefined) {
      quoteEndLine = line;
      yield { ...entry, quote: double === undefined ? 'single' : 'double', text };
    } else if (!isRaw && /^\s*["']/.test(text)) throw new FieldError(at, 'the quotation mark is not closed');
    else yield { ...entry, quote: 'none', text };
  }
}

/** Returns the value that stands between single quotes. */
export function singleQuotedValue(text: string): string {
  return text.replace(/\\[^]/g, (escape) => (escape === "\\'" ? "'" : escape));
}

/**
 * Adds the variables of an environment file to `variables`, as Compose reads them. When a value refers to a variable,
 * `outer` takes precedence over the file. `isRaw` turns off quotes and substitution.
 */
export function readDotenv(
  source: string,
  file: string,
  variables: Map<string, Field>,
  outer: Lookup,
  findings: Findings,
  isRaw = false,
): void {
  const lookup: Lookup = (name) => outer(name) ?? (variables.has(name) ? textOf(variables.get(name)) : undefined);
  const valueOf = ({ at, name, quote, text }: DotenvEntry): string | undefined => {
    if (text === undefined) return outer(name);
    if (isRaw) return text;
    if (quote === 'single') return singleQuotedValue(text);
    const template =
      quote === 'double'
        ? text.replace(/\\(0[0-3][0-7]{2}|[^])/g, unescape)
        : (text.trimStart().split(' #')[0] ?? '').trimEnd();
    return substitute(template, lookup, at, findings);
  };
  for (const entry of dotenvEntries(source, file, isRaw)) {
    const { at, name } = entry;
    const value = valueOf(entry);
    if (value?.includes(UNDECODABLE) === true) throw new FieldError(at, ENCODING_ADVICE);
    if (value !== undefined) variables.set(name, { value, at, isPrivate: true });
  }
}

function unescape(escape: string, code: string): string {
  return code.length > 1 ? String.fromCharCode(Number.parseInt(code, 8)) : (ESCAPES[code] ?? escape);
}
