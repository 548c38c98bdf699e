/** Shared by `robonet file get` and `put`. */
import { normalize } from 'node:path/posix';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault } from '#core/errors/fault.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { fileTrouble } from '#core/node/read-text-file.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import { SECOND } from '#core/time/time.ts';

/** Parses `attic:/etc/motd`. A plain path has no node. */
export function placeOf(text = ''): { readonly node: string | null; readonly path: string } {
  const [, node, path] = /^([^/:]+):(\/.*)$/.exec(text) ?? [];
  if (node !== undefined && path !== undefined) return { node, path: normalize(path) };
  if (text.startsWith('/')) return { node: null, path: normalize(text) };
  throw new Fault('RN-CLI-001', `'${text}' is not NODE:/ABSOLUTE/PATH`, {
    next: 'There is no login user on the node, so give an absolute path, such as attic:/home/pi/notes.txt.',
  });
}

/** Reports progress on a terminal, once a second. */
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
  throw new Fault('RN-FILE-004', `${path}${fileTrouble(error)}`, { cause: error });
}
