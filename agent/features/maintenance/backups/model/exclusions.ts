/** What `--exclude` leaves out: `APP/VOLUME/PATH`, or a path inside a host path. */
import { posix } from 'node:path';

/**
 * Returns the exclusions below `root` as restic patterns, relative to that volume or host path. Only `*` and `**` are
 * wildcards.
 */
export function patternsWithin(root: string, excludes: readonly string[]): string[] {
  const prefix = posix.join(root, '/');
  const own = excludes.filter((path) => path.startsWith(prefix));
  return own.map((path) => path.slice(prefix.length).replaceAll(/[?[\\]/g, String.raw`\$&`));
}
