/** Patterns in the syntax of .dockerignore. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import dockerignore from '@balena/dockerignore';
import { Fault } from '#core/errors/fault.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import { errors } from './errors.ts';
import { APP_LIMITS as LIMITS } from '#agent/lib/compose/limits.ts';

const PATTERN_CHARACTERS_MAX = 1_024;

/**
 * Tests whether a relative path is ignored. A folder is not ignored if an exception may apply to something inside it.
 */
export type PathMatcher = (path: string, isFolder: boolean) => boolean;

const unusable = (source: string, why: string): Fault =>
  new Fault(errors.invalidComposeFile, `${source} cannot be used: ${why}`, { next: 'Correct the patterns.' });

/** `source` names the origin of the patterns in errors. */
export function matcherOf(patterns: string, source = 'a watch rule'): PathMatcher {
  const tooLong = patterns
    .split('\n')
    .findIndex((line) => line.length > PATTERN_CHARACTERS_MAX && !line.startsWith('#'));
  if (tooLong >= 0) throw unusable(source, `line ${tooLong + 1} has more than ${PATTERN_CHARACTERS_MAX} characters`);
  // The library would read these characters as regular expression syntax.
  const escaped = patterns.replaceAll(/(?<!\\)[(){}+|]/g, '[$&]');
  // Repeating `**` matches nothing more, but multiplies the time of each test.
  const rules = dockerignore.default({ ignorecase: false }).add(escaped.replaceAll(/(?:\*\*\/?)+(?=\*\*)/g, ''));
  const ignores = (path: string): boolean => {
    try {
      return rules.ignores(path);
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
      throw unusable(source, 'a pattern has an unclosed [ or an invalid range; write \\[ for a bracket');
    }
  };
  const exceptions = Array.from(patterns.matchAll(/^[^\S\n]*!\s*(?:\.?\/)?([^*?[\r\n]*)(.*\/|\*\*)?/gm));
  const mayHoldException = (path: string): boolean =>
    exceptions.some(([, start = '', deeper]) => start.startsWith(`${path}/`) || (deeper && path.startsWith(start)));
  return (path, isFolder) => ignores(path) && !(isFolder && mayHoldException(path));
}

/** Returns the possible paths of a build's ignore file. The first file that exists applies. */
export const dockerignoreFiles = (context: string, dockerfile: string): readonly string[] => [
  `${dockerfile}.dockerignore`,
  join(context, '.dockerignore'),
];

export function dockerignoreOf(context: string, dockerfile: string): PathMatcher {
  const file = dockerignoreFiles(context, dockerfile).find(existsSync);
  if (file === undefined) return matcherOf('');
  const read = readTextFile(file, LIMITS.fileBytesMax);
  if (read.kind === 'problem') throw unusable(file, read.why);
  return matcherOf(read.text, file);
}
