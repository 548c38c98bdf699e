import { createHash } from 'node:crypto';
import type { Stats } from 'node:fs';
import { type FileHandle, lstat, open, readdir, stat } from 'node:fs/promises';
import { basename, join, resolve } from 'node:path';
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { validate } from '#agent/platform/validate.ts';
import { Fault } from '#core/errors/fault.ts';
import { collectBuffersEarly } from '#core/node/buffer-collection.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import { contract, type ObjectInfo } from './contract.ts';
import { errors } from './engine/errors.ts';
import { OBJECT_LIMITS as LIMITS } from './engine/limits.ts';
import { redundancy } from './wording.ts';
import { asFolder, mtimeText } from './names.ts';
import { type Advance, finish, localFault, patient, rethrowLocal, transfer, type TransferReport } from './transfer.ts';

const READ_BYTES = 256 * 1024;

interface Source {
  readonly path: string;
  readonly name: string;
  readonly size: number;
}

interface Session {
  readonly client: AgentClient;
  readonly options: ReturnType<typeof patient>;
  readonly acceptRisk: boolean;
  /** Size and time identify a file only within its folder, so a single file is always sent. */
  readonly skipsUnchanged: boolean;
  readonly note: (text: string) => void;
}

export async function put(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const [path = '', typed = ''] = invocation.arguments;
  const unreadable: TransferReport['failed'] = [];
  const stats = path === '-' ? undefined : await stat(path).catch(rethrowLocal);
  const isFolder = stats?.isDirectory() === true;
  const session: Session = {
    client: clientFor(invocation),
    options: patient(context),
    acceptRisk: invocation.flag('acceptRisk'),
    skipsUnchanged: isFolder,
    note: (text) => context.output.note(printable(text)),
  };
  const isNamed = typed !== '' && !typed.endsWith('/');
  if (path === '-' && !isNamed) throw new Fault('RN-CLI-001', 'standard input needs a name', { next: 'Run `robonet store put - NAME`.' });
  const name = isNamed ? typed : asFolder(typed) + basename(resolve(path));
  validate(contract.api['objects.stat'].input, { name });
  const sources = isFolder ? await Array.fromAsync(walk(path, name, context, unreadable)) : [{ path, name, size: stats?.size ?? 0 }];
  const isStream = !isFolder && (stats?.isFile() !== true || stats.size === 0);
  if (invocation.flag('dryRun')) {
    const would: string[] = [];
    for (const source of sources)
      if (isStream || !(await isStored(session, source.name, await stat(source.path)))) would.push(`store ${source.path} as ${source.name}`);
    return sayWould(context, ...(would.length === 0 ? ['store nothing'] : would));
  }
  collectBuffersEarly();
  const report = await transfer(context, sources, !isFolder, (source, advance) => (isStream ? putStream : putFile)(session, source, advance));
  report.failed.push(...unreadable);
  const [weakest] = report.done.toSorted((a, b) => a.copies - b.copies);
  return finish(context, report, 'stored', weakest === undefined ? '' : `, ${redundancy(weakest)}`);
}

async function* walk(folder: string, name: string, context: VerbContext, unreadable: TransferReport['failed']): AsyncGenerator<Source> {
  const fail = (failed: string) => (error: unknown) => void unreadable.push({ name: failed, error: messageOf(localFault(error)) });
  for (const entry of ((await readdir(folder).catch(fail(name))) ?? []).sort()) {
    const source = { path: join(folder, entry), name: `${name}/${entry}` };
    const stats = await lstat(source.path).catch(fail(source.name));
    if (stats?.isDirectory() === true) yield* walk(source.path, source.name, context, unreadable);
    else if (stats?.isFile() === true) yield { ...source, size: stats.size };
    else if (stats !== undefined) context.output.note(printable(`skipped ${source.path}: not a regular file`));
  }
}

async function isStored({ client, options, skipsUnchanged }: Session, name: string, { size, mtimeMs }: Stats): Promise<boolean> {
  const stored = skipsUnchanged ? await client.call('objects.stat', { name }, options) : null;
  return stored?.size === size && stored.metadata['mtime'] === mtimeText(mtimeMs);
}

/** For pipes, and for files such as those in /proc, whose size is unknown. */
async function putStream({ client, options, acceptRisk }: Session, { path, name }: Source, advance: Advance): Promise<ObjectInfo> {
  const input = path === '-' ? process.stdin : (await open(path)).createReadStream();
  async function* body(): AsyncGenerator<Uint8Array> {
    for await (const piece of input as AsyncIterable<Uint8Array>) {
      advance(piece.length);
      yield piece;
    }
  }
  return client.call('objects.put', { name, acceptRisk }, { ...options, body: body() }).finally(() => input.destroy());
}

async function putFile(session: Session, { path, name }: Source, advance: Advance): Promise<ObjectInfo | undefined> {
  const { client, options, acceptRisk } = session;
  const file = await open(path);
  try {
    const stats = await file.stat();
    const { size } = stats;
    if (size > LIMITS.objectBytesMax)
      throw new Fault(errors['RN-OBJECT-005'], `${path} has ${formatBytes(size)}; the limit is ${formatBytes(LIMITS.objectBytesMax)}`, {
        next: 'Split the file.',
      });
    if (await isStored(session, name, stats)) return undefined;
    const metadata = { mtime: mtimeText(stats.mtimeMs), mode: stats.mode.toString(8) };
    const range = (start: number, count: Advance): AsyncGenerator<Uint8Array> => readUnchanged(file, path, stats, start, count);
    if (size <= LIMITS.partBytes) return await client.call('objects.put', { name, metadata, acceptRisk }, { ...options, body: range(0, advance) });

    const id = { name, acceptRisk, upload: createHash('md5').update([name, size, stats.mtimeMs].join('\n')).digest('hex') };
    const earlier = await client.call('objects.upload-begin', { ...id, metadata }, options);
    if (earlier.length > 0) session.note(`resuming ${name}: ${earlier.length} of ${Math.ceil(size / LIMITS.partBytes)} parts are already stored`);
    const parts: typeof earlier = [];
    try {
      for (let start = 0, number = 1; start < size; start += LIMITS.partBytes, number += 1) {
        const known = earlier.find((part) => part.number === number);
        if (known !== undefined && known.etag === (await md5Of(range(start, () => undefined)))) {
          parts.push(known);
          advance(Math.min(LIMITS.partBytes, size - start));
        } else parts.push(await client.call('objects.upload-part', { ...id, number }, { ...options, body: range(start, advance) }));
      }
    } catch (error) {
      if (hasChanged(stats, await file.stat())) await client.call('objects.upload-abort', id, options);
      throw error;
    }
    return await client.call('objects.upload-complete', { ...id, parts }, options);
  } finally {
    await file.close();
  }
}

/** One part of a file. It throws before its end if the file has changed, which cancels the upload. */
async function* readUnchanged(file: FileHandle, path: string, stats: Stats, start: number, advance: Advance): AsyncGenerator<Uint8Array> {
  const end = Math.min(stats.size, start + LIMITS.partBytes);
  let position = start;
  while (position < end) {
    const { buffer, bytesRead } = await file.read({ buffer: Buffer.allocUnsafe(Math.min(READ_BYTES, end - position)), position });
    if (bytesRead === 0) break;
    position += bytesRead;
    advance(bytesRead);
    yield buffer.subarray(0, bytesRead);
  }
  if (position < end || hasChanged(stats, await file.stat()))
    throw new Fault(errors['RN-OBJECT-006'], `${path} changed while it was being read`, { next: 'Run the command again when nothing writes to the file.' });
}

function hasChanged(before: Stats, after: Stats): boolean {
  return before.size !== after.size || before.mtimeMs !== after.mtimeMs;
}

async function md5Of(pieces: AsyncIterable<Uint8Array>): Promise<string> {
  const hash = createHash('md5');
  for await (const piece of pieces) hash.update(piece);
  return hash.digest('hex');
}
