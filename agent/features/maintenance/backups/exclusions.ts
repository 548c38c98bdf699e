/** What `--exclude` leaves out: `APP/VOLUME/PATH`, or a path inside a host path. */
import { posix } from 'node:path';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { printable } from '#core/terminal/table.ts';
import { excludes as schema } from './restic/job.ts';

/** Undefined if the option is not given. */
export function excludesOf(invocation: Invocation): string[] | undefined {
  const typed = invocation.texts('exclude');
  const paths = typed.filter((path) => path !== 'none').map((path) => posix.normalize(path).replace(/\/$/, ''));
  const wrong = paths.find((path) => path.split('/').length < 3 || path.startsWith('.'));
  if (wrong !== undefined)
    throw new Fault('RN-CLI-001', printable(`--exclude ${wrong} is not inside a volume or a host path`), {
      next: 'Give APP/VOLUME/FOLDER, such as photos/data/thumbs, the full path of a folder in a host path, or none.',
    });
  if (!schema.safeParse(paths).success)
    throw new Fault('RN-CLI-001', '--exclude takes at most 32 paths of 200 printable characters');
  return typed.length === 0 ? undefined : [...new Set(paths)].sort();
}

/** restic's patterns, relative to the volume or host path. Only `*` and `**` are wildcards. */
export function patternsWithin(root: string, excludes: readonly string[]): string[] {
  const prefix = posix.join(root, '/');
  const own = excludes.filter((path) => path.startsWith(prefix));
  return own.map((path) => path.slice(prefix.length).replaceAll(/[?[\\]/g, String.raw`\$&`));
}
