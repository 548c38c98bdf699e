/** `backup ls` and `backup get`. With --from and --key-file they need no mesh. */
import { createWriteStream, existsSync, lstatSync, statSync } from 'node:fs';
import { mkdtemp, realpath, rename, rm, utimes } from 'node:fs/promises';
import { dirname, join, posix } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { clientFor } from '#agent/cli/connection.ts';
import { formatLocal } from '#agent/cli/moment.ts';
import { type LocalPlan, runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { extractEntry, withProgress } from '#agent/features/deploy/volumes/public/archive.ts';
import { patient, rethrowLocal } from '#agent/features/storage/objects/public/transfer.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import { fetchFiles, listFiles, normalPath } from '../browse/browse.ts';
import type { FileListing } from '../model/schemas.ts';
import { withBackup } from './target-options.ts';
import { formatDate } from './restore-output.ts';

type Work<Result> = (
  path: string,
  listing: FileListing,
  fetch: () => AsyncIterable<Uint8Array>,
) => Promise<Result> | Result;

async function withFiles<Result>(invocation: Invocation, context: VerbContext, work: Work<Result>): Promise<Result> {
  const path = normalPath(invocation.argument(0) ?? '');
  const selection = { path, asOf: invocation.number('asOf') };
  const from = invocation.text('from');
  if (from !== undefined) {
    return withBackup(from, invocation, context, async ({ folder }) => {
      const listing = await listFiles(folder, selection);
      return work(path, listing, () => fetchFiles(folder, { path, asOf: listing.time }));
    });
  }
  if ((invocation.text('keyFile') ?? invocation.text('credentials')) !== undefined)
    throw new Fault(ERROR_CODE.invalidCommandLine, '--key-file and --credentials need --from TARGET');
  const client = clientFor(invocation);
  const listing = await client.call('backups.files', selection, patient(context));
  return work(path, listing, () => client.stream('backups.fetch', { path, asOf: listing.time }, patient(context)));
}

function describeTime({ time, times }: FileListing): string {
  const newest = Math.max(time, ...times);
  return `the backup of ${formatDate(time)}${newest > time ? `; the newest is of ${formatDate(newest)}` : ', which is its newest'}`;
}

export async function listBackedUp(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const { output } = context;
  await withFiles(invocation, context, (path, listing) => {
    const { type: pathType, ...rest } = listing;
    output.document('backup-files', { path, pathType, ...rest });
    // Times are rounded up to the second, so that --as-of with the printed text selects that copy.
    if (invocation.flag('dates'))
      return output.line(...new Set(listing.times.map((time) => formatLocal(time + 999).slice(0, 19))));
    const rows = listing.entries.map(({ name, type, bytes, modifiedAt }) => [
      formatLocal(modifiedAt).slice(0, 16),
      type === 'file' || bytes > 0 ? formatBytes(bytes) : '-',
      printable(type === 'folder' ? `${name}/` : name),
    ]);
    output.note(`from ${describeTime(listing)}`);
    output.table(['CHANGED', 'SIZE', 'NAME'], rows);
    if (listing.more > 0) output.line(`and ${listing.more} more`);
  });
}

export function getBackedUp(invocation: Invocation, context: VerbContext): Promise<number> {
  const { output, signal } = context;
  const given = invocation.argument(1) ?? '.';
  if (given === '-' && output.json)
    throw new Fault(ERROR_CODE.invalidCommandLine, 'standard output takes the file, so --json needs a target');
  return withFiles(invocation, context, (path, listing, fetch) => {
    const name = posix.basename(path);
    const target =
      given !== '-' && statSync(given, { throwIfNoEntry: false })?.isDirectory() === true ? join(given, name) : given;
    if (target !== '-') requireFree(target);
    const what = printable(`${path} to ${target} from ${describeTime(listing)}`);
    const plan = async (): Promise<LocalPlan> => {
      // Reading the first piece shows that the content is readable.
      for await (const _ of fetch()) break;
      return { steps: [`copy ${what}`] };
    };
    const run = async (): Promise<undefined> => {
      const content = withProgress(fetch(), context, { bytes: 0 });
      if (target === '-') {
        for await (const piece of content) {
          output.passOn('stdout', piece);
          await output.drained(signal);
        }
        output.note(`from ${describeTime(listing)}`);
        return;
      }
      await save(content, listing, name, target);
      output.document('backup-get', { path, target, time: listing.time });
      output.line(`Copied ${what}.`);
    };
    return runLocalChange({ plan, run }, invocation, context);
  }).catch(rethrowLocal);
}

function requireFree(target: string): void {
  if (lstatSync(target, { throwIfNoEntry: false }) !== undefined)
    throw new Fault(ERROR_CODE.invalidCommandLine, printable(`${target} exists`), {
      next: 'Name a new file or folder.',
    });
  const folder = target.endsWith('/') ? target : dirname(target);
  if (!existsSync(folder))
    throw new Fault(ERROR_CODE.invalidCommandLine, printable(`there is no folder ${folder}`), { next: 'Create it.' });
}

/** Writes the fetched file or folder to `target`, which appears only when it is complete. */
async function save(
  content: AsyncIterable<Uint8Array>,
  { type, entries, time }: FileListing,
  name: string,
  target: string,
): Promise<void> {
  const staging = await realpath(await mkdtemp(join(dirname(target), '.robonet-')));
  try {
    const file = join(staging, name);
    if (type === 'file') {
      const modified = new Date(entries[0]?.modifiedAt ?? time);
      await pipeline(content, createWriteStream(file, { flush: true }));
      await utimes(file, modified, modified);
    } else await extractEntry(content, staging, name);
    requireFree(target);
    await rename(file, target);
  } finally {
    await rm(staging, { recursive: true, force: true });
  }
}
