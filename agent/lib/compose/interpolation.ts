/**
 * Compose's variable substitution: `$NAME`, `${NAME}`, the operators `-`, `+` and `?` with or without a colon, and
 * `$$`.
 */
import type { Position } from '#core/node/user-files/problem.ts';
import { UNKNOWN } from '../secrets/passwords.ts';
import { type Field, FieldError, type Findings, isList, isMapping, mapEntries } from './field.ts';

export type Lookup = (name: string) => string | undefined;

/** The longest result of a substitution. A limit is needed because each variable can double the length of another. */
const CHARACTERS_MAX = 1024 * 1024;
/** The most characters that all substitutions in a project may produce. */
const PROJECT_CHARACTERS_MAX = 16 * CHARACTERS_MAX;
const DEPTH_MAX = 32;

export function substitute(template: string, lookup: Lookup, at: Position, findings: Findings, depth = 0): string {
  const invalid = (): FieldError =>
    new FieldError(at, 'a ${ starts no valid variable; write ${NAME} or ${NAME:-default}, or $$ for a dollar sign');
  if (depth > DEPTH_MAX) throw invalid();
  const pattern = /\$(?:(\$)|([a-z_]\w*)|\{(?:([a-z_]\w*)(\}|:?[-+?]))?)/gi;
  let result = '';
  let position = 0;
  for (let match = pattern.exec(template); match !== null; match = pattern.exec(template)) {
    const [, dollar, bare, braced, operator = '}'] = match;
    const name = bare ?? braced;
    result += template.slice(position, match.index);
    if (dollar !== undefined) result += '$';
    else if (name === undefined) throw invalid();
    else if (operator === '}') {
      const value = lookup(name);
      if (value === undefined)
        findings.warn(
          'unsetVariable',
          at,
          `the variable ${name} is not set, so it is empty; set it in .env, or write $$ for a dollar sign`,
        );
      result += value ?? '';
    } else {
      const end = closingBrace(template, pattern.lastIndex);
      if (end < 0) throw invalid();
      const word = template.slice(pattern.lastIndex, end);
      const alternative = (): string => substitute(word, lookup, at, findings, depth + 1);
      const value = lookup(name);
      const isSet = value !== undefined && (value !== '' || !operator.startsWith(':'));
      if (operator.endsWith('?') && !isSet)
        throw new FieldError(at, `the variable ${name} is required${word && ` (${alternative()})`}; set it in .env`);
      result += isSet === operator.endsWith('+') ? alternative() : (value ?? '');
      pattern.lastIndex = end + 1;
    }
    if (result.length > CHARACTERS_MAX)
      throw new FieldError(at, 'the variables expand to more than 1 MiB; shorten them');
    position = pattern.lastIndex;
  }
  findings.substitutedCharacters += result.length;
  if (findings.substitutedCharacters > PROJECT_CHARACTERS_MAX && result !== '')
    throw new FieldError(at, "the project's variables expand to more than 16 MiB in all; shorten them");
  return result + template.slice(position);
}

/** Returns the index of the matching closing brace on this line, or else of the line's last closing brace, or -1. */
function closingBrace(template: string, start: number): number {
  let open = 1;
  let last = -1;
  for (let index = start; index < template.length && template[index] !== '\n' && open > 0; index++) {
    if (template[index] === '{') open++;
    if (template[index] === '}') {
      open = open - 1;
      last = index;
    }
  }
  return last;
}

/** Returns a text of the same length, in which each character of a variable reference is `UNKNOWN`. */
export function withoutVariables(template: string): string {
  let depth = 0;
  return template.replace(/\$\$|\$\{|\$[a-z_]\w*|[^]/gi, (token) => {
    if (token === '${' || (token === '{' && depth > 0)) depth += 1;
    const isReference = depth > 0 || /^\$\w/.test(token);
    if (token === '}' && depth > 0) depth -= 1;
    return isReference ? UNKNOWN.repeat(token.length) : token;
  });
}

/** Substitutes variables in all values of a field, but not in its keys. */
export function interpolate(field: Field, lookup: Lookup, findings: Findings): Field {
  const { value, at } = field;
  if (isList(value)) return { ...field, value: value.map((item) => interpolate(item, lookup, findings)) };
  if (isMapping(value)) return mapEntries(field, (entry) => interpolate(entry, lookup, findings));
  if (typeof value !== 'string' || !value.includes('$')) return field;
  let isPrivate = false;
  const recording: Lookup = (name) => {
    isPrivate ||= Boolean(lookup(name));
    return lookup(name);
  };
  const text = findings.attempt(() => substitute(value, recording, at, findings)) ?? '';
  // The name in `NAME=${VALUE}` is not part of the value.
  const hasPublicText =
    withoutVariables(value.replace(/^[\w.-]+=/, ''))
      .replaceAll(UNKNOWN, '')
      .trim() !== '';
  return { ...field, value: text, isPrivate, hasPublicText, isRelative: /^\$\{?PWD\b/.test(value) };
}
