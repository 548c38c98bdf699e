/** What several forge commands read from their command line. */
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import { errors } from './public/errors.ts';

export function readText(path: string, bytesMax: number): string {
  const file = readTextFile(path, bytesMax);
  if (file.kind === 'problem')
    throw new Fault(errors.invalidModelRequest, `cannot read ${path}: ${file.why}`, { next: 'Check the file.' });
  return file.text;
}

/**
 * Returns the login name of the person who runs the command. Usage is recorded under this name for requests on a node's
 * local socket.
 */
export function localUser({ env }: Invocation): string | undefined {
  return [env['SUDO_USER'], env['USER']].find((name) => /^[\w.@-]{1,64}$/.test(name ?? ''));
}

export function nameFrom(text: string): string {
  return text
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-')
    .replace(/^-/, '')
    .slice(0, 32)
    .replace(/-$/, '');
}
