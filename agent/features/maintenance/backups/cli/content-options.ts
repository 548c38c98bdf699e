/** The options that select what a backup contains. */
import { posix } from 'node:path';
import { OPTIONAL_PARTS, type OptionalPart } from '#agent/platform/contract/backup.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { printable } from '#core/terminal/table.ts';
import { excludes as schema } from '../restic/job.ts';

/** Returns the parts that `--include` names. Undefined if the option is not given. */
export function partsOf(invocation: Invocation): OptionalPart[] | undefined {
  const words = invocation.text('include')?.split(/[\s,]+/);
  const unknown = words?.find((word) => word !== 'none' && !OPTIONAL_PARTS.some((part) => part === word));
  if (unknown !== undefined)
    throw new Fault(ERROR_CODE.invalidCommandLine, `--include does not know '${unknown}'`, {
      next: 'Give images, host-paths, both with a comma between them, or none.',
    });
  return words && OPTIONAL_PARTS.filter((part) => words.includes(part));
}

/** Returns the paths that `--exclude` names, normalized and sorted. Undefined if the option is not given. */
export function excludesOf(invocation: Invocation): string[] | undefined {
  const typed = invocation.texts('exclude');
  const paths = typed.filter((path) => path !== 'none').map((path) => posix.normalize(path).replace(/\/$/, ''));
  const wrong = paths.find((path) => path.split('/').length < 3 || path.startsWith('.'));
  if (wrong !== undefined)
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      printable(`--exclude ${wrong} is not inside a volume or a host path`),
      {
        next: 'Give APP/VOLUME/FOLDER, such as photos/data/thumbs, the full path of a folder in a host path, or none.',
      },
    );
  if (!schema.safeParse(paths).success)
    throw new Fault(ERROR_CODE.invalidCommandLine, '--exclude takes at most 32 paths of 200 printable characters');
  return typed.length === 0 ? undefined : [...new Set(paths)].sort();
}
