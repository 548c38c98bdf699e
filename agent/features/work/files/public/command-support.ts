/** Helpers that `robonet file get` and `robonet file put` share. */
import { normalize } from 'node:path/posix';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { fileTrouble } from '#core/node/read-text-file.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import { SECOND } from '#core/time/time.ts';

/** Parses `NODE:/PATH`, such as `attic:/etc/motd`. For a plain absolute path, `node` is null. */
export function placeOf(text = ''): { readonly node: string | null; readonly path: string } {
  const [, node, path] = /^([^/:]+):(\/.*)$/.exec(text) ?? [];
  if (node !== undefined && path !== undefined) return { node, path: normalize(path) };
  if (text.startsWith('/')) return { node: null, path: normalize(text) };
  throw new Fault(ERROR_CODE.invalidCommandLine, `'${text}' is not NODE:/ABSOLUTE/PATH`, {
    next: 'There is no login user on the node, so give an absolute path, such as attic:/home/pi/notes.txt.',
  });
}

/** Returns a callback that prints a transfer's progress on a terminal, at most once a second. */
export function progress({ output }: VerbContext, before = ''): (done: number, all: number) => void {
  let toldAt = systemClock.mono();
  return (done, all) => {
    if (!output.noteInteractive || systemClock.mono() - toldAt < SECOND) return;
    toldAt = systemClock.mono();
    output.note(`${printable(before)}${formatBytes(done)} of ${formatBytes(all)}`);
  };
}

export function unusable(error: unknown): never {
  const path = error instanceof Error && 'path' in error ? `${String(error.path)}: ` : '';
  throw new Fault(ERROR_CODE.localFileInaccessible, `${path}${fileTrouble(error)}`, { cause: error });
}
