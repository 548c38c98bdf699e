/** Wildcards as Docker reads them in .dockerignore and in `COPY`. Pure. */
import { posix } from 'node:path';

export class PatternError extends Error {}

const PATTERN_CHARACTERS_MAX = 1_024;
const TOKEN = /(?:\*\*\/?)+|\[\^?(?:\\.|[^\\\]])*\]|\\?./gsu;

/** Returns a regular expression, for the flag `u`, that matches this character. */
export const literalOf = (character: string): string => `\\u{${(character.codePointAt(0) ?? 0).toString(16)}}`;

export const hasWildcards = (pattern: string): boolean => /[*?[]/.test(pattern.replaceAll(/\\./gs, ''));

function classOf(token: string): string {
  const [, negation = '', members = ''] = /^\[(\^?)(.*)\]$/s.exec(token) ?? [];
  if (members === '') throw new PatternError('a pattern has an unclosed or empty [; write \\[ for a bracket');
  const escaped = members.replaceAll(/\\?(.)/gsu, (all, member: string) => (all === '-' ? all : literalOf(member)));
  return `[${negation}${escaped}]`;
}

/** With `crossesFolders`, a doubled star also matches slashes. */
export function regExpOf(pattern: string, crossesFolders: boolean): RegExp {
  if (pattern.length > PATTERN_CHARACTERS_MAX)
    throw new PatternError(`a pattern has more than ${PATTERN_CHARACTERS_MAX} characters`);
  const tokens = pattern.match(TOKEN) ?? [];
  // Before plain text, Docker takes a leading `**` for any start of a name, and elsewhere for whole folders.
  const isSuffix = /^\*\*[^/*?[\]\\][^*?[\]\\]*$/.test(pattern);
  const parts = tokens.map((token, index) => {
    if (token.startsWith('**') && crossesFolders) return isSuffix || index === tokens.length - 1 ? '.*' : '(?:.*/)?';
    if (token.startsWith('*')) return '[^/]*';
    if (token.startsWith('[')) return classOf(token);
    return token === '?' ? '[^/]' : literalOf(token.replace(/^\\(?=.)/s, ''));
  });
  try {
    return new RegExp(`^${parts.join('')}$`, 'su');
  } catch {
    throw new PatternError('a pattern has an invalid range between [ and ]');
  }
}

interface Rule {
  readonly isException: boolean;
  readonly expression: RegExp;
  /** The pattern up to its first wildcard. */
  readonly start: string;
  /** The most parts that a matching path has. */
  readonly depth: number;
}

/** A list of patterns, in which the last that matches a path or one of its folders decides. `!` starts an exception. */
export class PathPatterns {
  readonly #rules: readonly Rule[];

  constructor(patterns: readonly string[]) {
    this.#rules = patterns.flatMap((typed) => {
      const isException = typed.trim().startsWith('!');
      const given = typed.trim().replace(/^!\s*/, '');
      if (given === '') return [];
      const pattern = posix.normalize(given).replace(/^\/|\/$/g, '');
      const depth = pattern.includes('**') ? Infinity : pattern.split('/').length;
      const [start = ''] = pattern.split(/[*?[\\]/, 1);
      return { isException, expression: regExpOf(pattern, true), start, depth };
    });
  }

  matches(path: string): boolean {
    if (this.#rules.length === 0) return false;
    const paths = [path];
    for (let end = path.indexOf('/'); end > 0; end = path.indexOf('/', end + 1)) paths.push(path.slice(0, end));
    const applies = ({ start, expression }: Rule): boolean =>
      path.startsWith(start) && paths.some((each) => expression.test(each));
    return this.#rules.findLast(applies)?.isException === false;
  }

  /** Whether an exception may apply to something inside this folder. */
  mayExceptInside(folder: string): boolean {
    const inside = `${folder}/`;
    return this.#rules.some(
      ({ isException, start, depth }) =>
        isException && depth >= inside.split('/').length && (start.startsWith(inside) || inside.startsWith(start)),
    );
  }
}
