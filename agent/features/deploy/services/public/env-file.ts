/** Environment files, in the dotenv format that Docker Compose reads. */
import { readTextFile } from '#core/node/read-text-file.ts';
import { parsed, type Parsed, problem } from '#core/terminal/parsed.ts';
import { refused } from './errors.ts';

const FILE_BYTES_MAX = 64 * 1024;
const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', '"': '"', '\\': '\\', $: '$' };
const BLANK = /[^\S\n]*(?:#[^\n]*)?(?:\n|$)/y;
const NAME = /[^\S\n]*(?:export[^\S\n]+)?([A-Za-z_]\w*)[^\S\n]*(?:=|:(?=\s))/y;
const QUOTED = /[^\S\n]*(?:"((?:[^"\\]|\\[^])*)"|'((?:[^'\\]|\\[^])*)')/y;
const UNQUOTED = /[^\n]*/y;

/**
 * Parses an environment file. A later line overrides an earlier line, and `$` is literal. An error names the line but
 * not its text, which may be a password.
 */
export function parseEnvFile(source: string): Parsed<Record<string, string>> {
  const text = source.replace(/^\uFEFF/, '').replace(/\r\n?/g, '\n');
  const variables = new Map<string, string>();
  let at = 0;
  const take = (pattern: RegExp): RegExpExecArray | null => {
    pattern.lastIndex = at;
    const match = pattern.exec(text);
    at += match?.[0].length ?? 0;
    return match;
  };
  while (at < text.length) {
    if (take(BLANK) !== null) continue;
    const start = at;
    const refuse = (why: string): Parsed<never> =>
      problem(`line ${String(text.slice(0, start).split('\n').length)}: ${why}`);
    const name = take(NAME)?.[1];
    if (name === undefined) return refuse('expected NAME=value, with only letters, digits and _ in the name');
    const quoted = take(QUOTED);
    if (quoted === null) {
      const value = (take(UNQUOTED)?.[0] ?? '').replace(/\s#.*/s, '').trim();
      if (/^["']/.test(value)) return refuse(`the quote in the value of ${name} is not closed`);
      if (/^[“”„‘’].*[“”‘’]$/.test(value)) return refuse(`the value of ${name} is in typographic quotes; use " or '`);
      variables.set(name, value);
    } else {
      if (take(BLANK) === null) return refuse(`text follows the closing quote in the value of ${name}`);
      variables.set(
        name,
        quoted[1]?.replace(/\\([^])/g, (whole, letter: string) => ESCAPES[letter] ?? whole) ??
          (quoted[2] ?? '').replaceAll("\\'", "'"),
      );
    }
  }
  return parsed(Object.fromEntries(variables));
}

/** Reads the variables of environment files. Later files override earlier files. */
export function readEnvFiles(paths: readonly string[]): Record<string, string> {
  const entries = paths.flatMap((path) => {
    const file = readTextFile(path, FILE_BYTES_MAX);
    const variables = file.kind === 'problem' ? problem(file.why) : parseEnvFile(file.text);
    if (variables.kind === 'value') return Object.entries(variables.value);
    throw refused(`cannot use the environment file ${path}: ${variables.problem}`, 'Correct the file or its path.');
  });
  return Object.fromEntries(entries);
}
