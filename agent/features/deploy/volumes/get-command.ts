/** `robonet volume get`. */
import { createReadStream, lstatSync, statSync } from 'node:fs';
import { mkdtemp, realpath, rename, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { clientFor } from '#agent/cli/connection.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { extractEntry, withProgress } from './public/archive.ts';
import { refused } from './public/errors.ts';
import { fetchFiles, isIncremental, isPattern, pathInVolume } from './public/fetch-files.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';

export async function getFromVolume(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const { output, signal } = context;
  const [volume = '', typed = '', given = '.'] = invocation.arguments;
  const path = pathInVolume(typed);
  const isInto = !isPattern(path) && statSync(given, { throwIfNoEntry: false })?.isDirectory() === true;
  const target = isInto ? join(given, basename(path || volume)) : given;
  if (target === '-' && output.json)
    throw new Fault(ERROR_CODE.invalidCommandLine, 'standard output takes the file, so --json needs a target');
  const client = clientFor(invocation);
  const input = { volume, path: path || undefined, at: invocation.number('at'), snapshot: invocation.text('snapshot') };
  const isPresent = (input.at ?? input.snapshot) === undefined;
  if (isIncremental(path, invocation) && isPresent && target !== '-')
    return fetchFiles(client, { volume, path, target }, invocation, context);
  if (invocation.flag('skipExisting') || invocation.flag('removeSourceFiles') || /[*?]/.test(path))
    throw new Fault(ERROR_CODE.invalidCommandLine, 'only the present files can be fetched in this way, into a folder', {
      next: 'Name one file or folder, and leave out --skip-existing and --remove-source-files.',
    });
  const [view] = isPresent && path !== '' ? await client.call('volumes.list', { volume }, { signal }) : [];
  // A local volume has no snapshot to take the files from.
  const isLocal = view?.kind === 'local';
  if (!isLocal) await Array.fromAsync(client.stream('volumes.export', { ...input, dryRun: true }, { signal }));
  if (target !== '-' && lstatSync(target, { throwIfNoEntry: false }) !== undefined)
    throw new Fault(ERROR_CODE.invalidCommandLine, printable(`${target} exists`), {
      next: 'Name a new file or folder, or add --skip-existing.',
    });
  if (isLocal && target !== '-') return fetchFiles(client, { volume, path, target }, invocation, context);
  const archive = isLocal
    ? client.stream('volumes.read-file', { volume, path }, { signal })
    : client.stream('volumes.export', input, { signal });
  const what = printable(`${path || 'everything'} from ${volume} to ${target}`);
  const plan = async (): Promise<{ steps: string[] }> => {
    // The first piece shows that the path exists.
    for await (const _ of archive) break;
    return { steps: [`copy ${what}`] };
  };
  const run = async (): Promise<undefined> => {
    if (isLocal) return print(archive, context);
    await extract(archive, path, target, context);
    if (target === '-') return;
    output.document('volume-get', { path, target });
    output.line(`Copied ${what}.`);
  };
  return runLocalChange({ plan, run }, invocation, context);
}

async function extract(
  archive: AsyncIterable<Uint8Array>,
  path: string,
  target: string,
  context: VerbContext,
): Promise<void> {
  const unwritable = (error: unknown): never => {
    throw isFault(error)
      ? error
      : refused(printable(`${target} cannot be written: ${messageOf(error)}`), 'Name another target.');
  };
  const staging = await mkdtemp(join(target === '-' ? tmpdir() : dirname(target), '.robonet-')).catch(unwritable);
  try {
    const entry = await extractEntry(withProgress(archive, context, { bytes: 0 }), await realpath(staging), path).catch(
      unwritable,
    );
    if (target === '-') return await printFile(entry, context);
    await rename(entry, target).catch(unwritable);
  } finally {
    await rm(staging, { recursive: true, force: true });
  }
}

function printFile(file: string, context: VerbContext): Promise<undefined> {
  if (!lstatSync(file).isFile())
    throw new Fault(ERROR_CODE.invalidCommandLine, 'only a regular file can go to standard output', {
      next: 'Name a target.',
    });
  return print(createReadStream(file), context);
}

async function print(pieces: AsyncIterable<Uint8Array>, { output, signal }: VerbContext): Promise<undefined> {
  for await (const piece of pieces) {
    output.passOn('stdout', piece);
    await output.drained(signal);
  }
}
