/** Patterns in the syntax of .dockerignore. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import dockerignore from '@balena/dockerignore';

/**
 * Tests whether a relative path is ignored. A folder is not ignored if an exception may apply to something inside it.
 */
export type PathMatcher = (path: string, isFolder: boolean) => boolean;

export function matcherOf(patterns: string): PathMatcher {
  // The library would read these characters as regular expression syntax.
  const rules = dockerignore.default({ ignorecase: false }).add(patterns.replaceAll(/(?<!\\)[(){}+|]/g, '[$&]'));
  const exceptions = Array.from(patterns.matchAll(/^\s*!\s*(?:\.?\/)?([^*?[\r\n]*)(.*\/|\*\*)?/gm));
  const mayHoldException = (path: string): boolean =>
    exceptions.some(([, start = '', deeper]) => start.startsWith(`${path}/`) || (deeper && path.startsWith(start)));
  return (path, isFolder) => rules.ignores(path) && !(isFolder && mayHoldException(path));
}

/** Returns the possible paths of a build's ignore file. The first file that exists applies. */
export const dockerignoreFiles = (context: string, dockerfile: string): readonly string[] => [
  `${dockerfile}.dockerignore`,
  join(context, '.dockerignore'),
];

export function dockerignoreOf(context: string, dockerfile: string): PathMatcher {
  const file = dockerignoreFiles(context, dockerfile).find(existsSync);
  return matcherOf(file === undefined ? '' : readFileSync(file, 'utf8').replace(/^\uFEFF/, ''));
}
