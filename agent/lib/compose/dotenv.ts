/** `.env` and `env_file`, in Compose's dialect. An error names the line but not its text, which may be a password. */
import { ENCODING_ADVICE, UNDECODABLE } from '#core/node/text-encoding.ts';
import { type Field, FieldError, type Findings, textOf } from './field.ts';
import { type Lookup, substitute } from './interpolation.ts';

const BLANK = /\s+|#[^\n]*/y;
const NAME = /(?:export[^\S\n]+)?([\p{L}\p{N}_.[\]-]+)[^\S\n]*(?:([=:])[^\S\n]*|(?=\n|$))/uy;
const QUOTED = /"((?:[^"\\]|\\[^])*)"|'((?:[^'\\]|\\[^])*)'/y;
const UNQUOTED = /(?!["'])[^\n]*/y;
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

/**
 * Parses an environment file, and adds its variables to `variables`. When a value refers to a variable, `outer` takes
 * precedence over the file. `isRaw` turns off quotes and substitution.
 */
export function readDotenv(
  source: string,
  file: string,
  variables: Map<string, Field>,
  outer: Lookup,
  findings: Findings,
  isRaw = false,
): void {
  const text = source.replace(/\r\n?/g, '\n');
  const lookup: Lookup = (name) => outer(name) ?? (variables.has(name) ? textOf(variables.get(name)) : undefined);
  let position = 0;
  let line = 1;
  const take = (pattern: RegExp): RegExpExecArray | null => {
    pattern.lastIndex = position;
    const match = pattern.exec(text);
    position += match?.[0].length ?? 0;
    line += (match?.[0] ?? '').split('\n').length - 1;
    return match;
  };
  while (position < text.length) {
    if (take(BLANK) !== null) continue;
    const at = { file, line, column: 1 };
    const [head = '', name, separator] = take(NAME) ?? [];
    if (name === undefined) throw new FieldError(at, 'expected NAME=value, without spaces in the name');
    const valueOf = (): string => {
      if (isRaw) return head.slice(head.indexOf('=') + 1) + (take(/[^\n]*/y)?.[0] ?? '');
      const [, double, single] = take(QUOTED) ?? [];
      if (single !== undefined) return single.replace(/\\[^]/g, (escape) => (escape === "\\'" ? "'" : escape));
      const template =
        double?.replace(/\\(0[0-3][0-7]{2}|[^])/g, unescape) ?? take(UNQUOTED)?.[0].split(' #')[0]?.trimEnd();
      if (template === undefined) throw new FieldError(at, 'the quotation mark is not closed');
      return substitute(template, lookup, at, findings);
    };
    const value = separator === undefined ? outer(name) : valueOf();
    if (value?.includes(UNDECODABLE) === true) throw new FieldError(at, ENCODING_ADVICE);
    if (value !== undefined) variables.set(name, { value, at, isPrivate: true });
  }
}

function unescape(escape: string, code: string): string {
  return code.length > 1 ? String.fromCharCode(Number.parseInt(code, 8)) : (ESCAPES[code] ?? escape);
}
