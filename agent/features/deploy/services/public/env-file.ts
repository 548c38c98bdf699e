/** The environment files of a service. They have the syntax of Compose's, but `$` is literal. */
import { type DotenvEntry, dotenvEntries, singleQuotedValue } from '#agent/lib/compose/dotenv.ts';
import { FieldError } from '#agent/lib/compose/field.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import { ENCODING_ADVICE, UNDECODABLE } from '#core/node/text-encoding.ts';
import { parsed, type Parsed, problem } from '#core/terminal/parsed.ts';
import { refused } from './errors.ts';

const FILE_BYTES_MAX = 64 * 1024;
const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', '"': '"', '\\': '\\', $: '$' };

/**
 * Parses an environment file. A later line overrides an earlier line, and `$` is literal. An error names the line but
 * not its text, which may be a password.
 */
export function parseEnvFile(source: string): Parsed<Record<string, string>> {
  try {
    return parsed(Object.fromEntries(Array.from(dotenvEntries(source, ''), (entry) => [entry.name, valueOf(entry)])));
  } catch (error) {
    if (!(error instanceof FieldError)) throw error;
    return problem(`line ${String(error.at.line)}: ${error.message}`);
  }
}

function valueOf({ at, name, quote, text, followsQuote }: DotenvEntry): string {
  if (followsQuote) throw new FieldError(at, 'text follows a closing quote');
  if (text === undefined || !/^[A-Za-z_]\w*$/.test(name))
    throw new FieldError(at, 'expected NAME=value, with only letters, digits and _ in the name');
  const value = unquoted(quote, text);
  if (value.includes(UNDECODABLE)) throw new FieldError(at, ENCODING_ADVICE);
  if (quote === 'none' && /^[“”„‘’].*[“”‘’]$/.test(value))
    throw new FieldError(at, `the value of ${name} is in typographic quotes; use " or '`);
  return value;
}

function unquoted(quote: DotenvEntry['quote'], text: string): string {
  if (quote === 'single') return singleQuotedValue(text);
  if (quote === 'double') return text.replace(/\\([^])/g, (whole, letter: string) => ESCAPES[letter] ?? whole);
  return text.replace(/\s#.*/s, '').trim();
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
