/** `robonet volume import` and `export`. */
import { createReadStream, existsSync, statSync } from 'node:fs';
import { access, constants, rename, rm, writeFile } from 'node:fs/promises';
import { basename } from 'node:path/posix';
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import { archiveOf, withProgress } from './public/archive.ts';
import { refused } from './public/errors.ts';
import { FILE_VOLUME_PREFIX } from './public/support.ts';

export async function importVolume(invocation: Invocation, context: VerbContext): Promise<number> {
  const { signal } = context;
  const client = clientFor(invocation);
  const [volume = '', source = ''] = invocation.arguments;
  if (source !== '-')
    await access(source, constants.R_OK).catch(() => {
      throw new Fault(ERROR_CODE.invalidCommandLine, printable(`${source} does not exist, or you may not read it`));
    });
  const input = { volume, on: invocation.text('on') };
  const { service, name, node } = await client.call('volumes.import', { ...input, dryRun: true }, { signal });
  const steps = [`fill ${service}/${name} on ${node} from ${source}, while ${service} is stopped`];
  const run = (): Promise<undefined> => upload(client, input, source, context);
  return runLocalChange({ plan: { steps }, run }, invocation, context);
}

/** A file is a tar archive already, unless it is the one file of its volume. */
function archiveFor(volume: string, source: string): AsyncIterable<Uint8Array> {
  const isMountedFile = basename(volume).startsWith(FILE_VOLUME_PREFIX) && !source.endsWith('.tar');
  return isMountedFile || statSync(source).isDirectory() ? archiveOf(source) : createReadStream(source);
}

async function upload(
  client: AgentClient,
  input: { readonly volume: string; readonly on: string | undefined },
  source: string,
  context: VerbContext,
): Promise<undefined> {
  const { output, signal } = context;
  const archive = source === '-' ? process.stdin : archiveFor(input.volume, source);
  const result = await client.call('volumes.import', input, {
    signal,
    body: withProgress(archive, context, { bytes: 0 }),
  });
  const { service, name } = result;
  output.document('volume-import', result);
  output.line(printable(`Imported ${source} into ${service}/${name} on ${result.node}.`));
  const [view] = await client
    .call('volumes.list', { volume: `${service}/${name}` }, { signal })
    .catch((error: unknown) => (isFault(error) ? [] : Promise.reject(error)));
  if (view?.pinned != null) output.note(printable(`${result.node} has the only copy: ${view.pinned}.`));
  output.note(
    'A container keeps the owners and modes. A program becomes the owner of the files when it starts, which clears their set-ID bits.',
  );
  if (result.undo !== null)
    output.line(
      printable(`The earlier contents are in ${result.undo.startsWith('/') ? '' : 'snapshot '}${result.undo}.`),
    );
  return undefined;
}

export async function exportVolume(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const [volume = '', file = ''] = invocation.arguments;
  if (file === '-' ? output.json : existsSync(file))
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      file === '-' ? 'standard output takes the archive, so --json needs a file' : printable(`${file} exists`),
      {
        next: 'Name a new file.',
      },
    );
  const [view] = await client.call('volumes.list', { volume }, { signal });
  const input = { volume, snapshot: invocation.text('snapshot') };
  const plan = async (): Promise<{ steps: string[] }> => {
    await Array.fromAsync(client.stream('volumes.export', { ...input, dryRun: true }, { signal }));
    return { steps: [`write ${volume} to ${file}`] };
  };
  const run = (): Promise<undefined> => {
    if (view?.kind === 'local')
      output.note('A local volume has no snapshots. The archive is consistent only if the service is stopped.');
    return save(client.stream('volumes.export', input, { signal }), file, context);
  };
  return runLocalChange({ plan, run }, invocation, context);
}

async function save(pieces: AsyncIterable<Uint8Array>, file: string, context: VerbContext): Promise<undefined> {
  const { output, signal } = context;
  const total = { bytes: 0 };
  const archive = withProgress(pieces, context, total);
  if (file === '-') {
    for await (const piece of archive) {
      output.passOn('stdout', piece);
      await output.drained(signal);
    }
    return undefined;
  }
  const partial = `${file}.partial`;
  try {
    await writeFile(partial, archive, { mode: 0o600, flush: true });
    await rename(partial, file);
  } catch (error) {
    await rm(partial, { force: true });
    throw isFault(error)
      ? error
      : refused(printable(`${file} cannot be written: ${messageOf(error)}`), 'Name another file.');
  }
  output.document('volume-export', { file, ...total });
  output.line(printable(`Wrote ${formatBytes(total.bytes)} to ${file}.`));
  return undefined;
}
