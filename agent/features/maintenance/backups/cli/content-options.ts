/** The options that select what a backup contains. */
import { posix } from 'node:path';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { printable } from '#core/terminal/table.ts';
import { excludes as schema } from '../restic/job.ts';
import { type Include, include, UNDECIDED, withoutSlash } from '../model/contents.ts';

/** Returns the words and host paths that `--include` names. Undefined if the option is not given. */
export function includeOf(invocation: Invocation): Include | undefined {
  const words = invocation
    .texts('include')
    .flatMap((text) => (text.startsWith('/') ? withoutSlash(posix.normalize(text)) : text.split(/[\s,]+/)));
  const unknown = words.find((word) => word === UNDECIDED || !include.safeParse([word]).success);
  if (unknown !== undefined)
    throw new Fault(ERROR_CODE.invalidCommandLine, printable(`--include does not know '${unknown}'`), {
      next: 'Give the full path of a host path, host-paths, images, or none.',
    });
  return words.length === 0 ? undefined : words;
}

/** Returns the paths that `--exclude` names, normalized and sorted. Undefined if the option is not given. */
export function excludesOf(invocation: Invocation): string[] | undefined {
  const typed = invocation.texts('exclude');
  const paths = typed.filter((path) => path !== 'none').map((path) => withoutSlash(posix.normalize(path)));
  const wrong = paths.find((path) => path.split('/').length < (path.startsWith('/') ? 2 : 3) || path.startsWith('.'));
  if (wrong !== undefined)
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      printable(`--exclude ${wrong} is not inside a volume or a host path`),
      {
        next: 'Give APP/VOLUME/FOLDER, such as photos/data/thumbs, the full path of a host path or of a folder in one, or none.',
      },
    );
  if (!schema.safeParse(paths).success)
    throw new Fault(ERROR_CODE.invalidCommandLine, '--exclude takes at most 32 paths of 200 printable characters');
  return typed.length === 0 ? undefined : [...new Set(paths)].sort();
}
