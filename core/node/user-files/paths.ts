/** Paths that users write inside files. */
import { homedir } from 'node:os';
import { dirname, join, resolve } from 'node:path';

/**
 * Resolves a path that is written inside `file`. `~` is the home folder, and a relative path starts at the folder of
 * `file`.
 */
export function resolveFrom(file: string, path: string): string {
  return /^~([/\\]|$)/.test(path) ? join(homedir(), path.slice(1)) : resolve(dirname(file), path);
}
