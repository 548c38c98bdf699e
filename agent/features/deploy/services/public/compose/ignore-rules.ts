/** Patterns in the syntax of .dockerignore. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { PathPatterns, PatternError } from '#agent/features/deploy/images/public/path-patterns.ts';
import { Fault } from '#core/errors/fault.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import { errors } from './errors.ts';
import { APP_LIMITS as LIMITS } from '#agent/lib/compose/limits.ts';

/**
 * Tests whether a relative path is ignored. A folder is not ignored if an exception may apply to something inside it.
 */
export type PathMatcher = (path: string, isFolder: boolean) => boolean;

const unusable = (source: string, why: string): Fault =>
  new Fault(errors.invalidComposeFile, `${source} cannot be used: ${why}`, { next: 'Correct the patterns.' });

/** `source` names the origin of the patterns in errors. */
export function matcherOf(patterns: string, source = 'a watch rule'): PathMatcher {
  try {
    const rules = new PathPatterns(patterns.split('\n').filter((line) => !line.startsWith('#')));
    return (path, isFolder) => rules.matches(path) && !(isFolder && rules.mayExceptInside(path));
  } catch (error) {
    throw error instanceof PatternError ? unusable(source, error.message) : error;
  }
}

/** Returns the possible paths of a build's ignore file. The first file that exists applies. */
export const dockerignoreFiles = (context: string, dockerfile?: string): readonly string[] => [
  ...(dockerfile === undefined ? [] : [`${dockerfile}.dockerignore`]),
  join(context, '.dockerignore'),
];

export function dockerignoreOf(context: string, dockerfile?: string): PathMatcher {
  const file = dockerignoreFiles(context, dockerfile).find(existsSync);
  if (file === undefined) return matcherOf('');
  const read = readTextFile(file, LIMITS.fileBytesMax);
  if (read.kind === 'problem') throw unusable(file, read.why);
  return matcherOf(read.text, file);
}
