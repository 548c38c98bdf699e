import { constants } from 'node:fs';
import { lstat, mkdir, open, rename, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { Fault } from '#core/errors/fault.ts';
import { collectBuffersEarly } from '#core/node/buffer-collection.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import type { ObjectInfo } from './contract.ts';
import { errors, notFound } from './engine/errors.ts';
import { asFolder, mtimeText, objectsUnder } from './names.ts';
import { type Advance, finish, patient, transfer } from './transfer.ts';

export async function get(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const { output, signal } = context;
  const [name = '', typed] = invocation.arguments;
  const [client, version] = [clientFor(invocation), invocation.text('versionId')];
  const object = name.endsWith('/') ? null : await client.call('objects.stat', { name, version }, patient(context));
  const objects = object === null && version === undefined ? await Array.fromAsync(objectsUnder(client, asFolder(name), signal)) : [];
  if (object === null ? objects.length === 0 : object.deleted) throw notFound(name, version);
  collectBuffersEarly();
  if (typed === '-') {
    if (object === null || output.json)
      throw new Fault('RN-CLI-001', 'standard output takes one object, without --json', { next: 'Name a file or folder instead of -.' });
    if (invocation.flag('dryRun')) return sayWould(context, `write ${name} to standard output`);
    for await (const piece of client.stream('objects.get', { name, version: object.version }, { signal })) {
      output.passOn('stdout', piece);
      await output.drained(signal);
    }
    return undefined;
  }

  const lastPart = (): string => safeParts(name.replace(/\/$/, '').split('/').at(-1) ?? '').join('');
  const isInFolder = typed === undefined || typed.endsWith('/') || (await stat(typed).catch(() => undefined))?.isDirectory() === true;
  const target = object === null ? (typed ?? lastPart()) : isInFolder ? join(typed ?? '', lastPart()) : typed;
  const files = object === null ? objects.filter((each) => !each.name.endsWith('/')) : [object];
  const partsOf = (each: ObjectInfo): string[] => (object === null ? safeParts(each.name.slice(asFolder(name).length)) : []);
  const isDryRun = invocation.flag('dryRun');
  const report = await transfer(context, files, object !== null, async (each, advance) => {
    const parts = partsOf(each);
    const path = join(target, ...parts);
    if ((await isCurrent(path, each)) && object === null) return undefined;
    if (isDryRun) return each;
    await makeFolders(object === null ? target : dirname(target), parts.slice(0, -1));
    await download(client, each, path, advance, signal);
    return each;
  });
  if (isDryRun) return sayWould(context, ...report.done.map((each) => `write ${each.name} to ${join(target, ...partsOf(each))}`));
  return finish(context, report, 'downloaded', ` to ${target}`);
}

/** Refuses a name that would lead outside the target folder. */
function safeParts(relative: string): string[] {
  const parts = relative.split('/');
  if (parts.some((part) => ['', '.', '..'].includes(part) || (process.platform === 'win32' && /[\\:]/.test(part))))
    throw new Fault(errors['RN-OBJECT-005'], `"${relative}" is not a path inside the target folder`, {
      next: 'Download it by itself, with a file name of your choice: `robonet store get NAME FILE`.',
    });
  return parts;
}

/** Does not follow links below the root. */
async function makeFolders(root: string, parts: readonly string[]): Promise<void> {
  await mkdir(root, { recursive: true });
  let path = root;
  for (const part of parts) {
    path = join(path, part);
    const found = await lstat(path).catch(() => undefined);
    if (found === undefined) await mkdir(path, { recursive: true });
    else if (!found.isDirectory()) throw new Fault(errors['RN-OBJECT-006'], `${path} is a ${found.isSymbolicLink() ? 'link' : 'file'}, not a folder`);
  }
}

function mtimeOf({ metadata, storedAt }: ObjectInfo): number {
  const recorded = Number(metadata['mtime']);
  return recorded > 0 && recorded < 2 ** 32 ? Math.round(1_000 * recorded) : storedAt;
}

async function isCurrent(path: string, object: ObjectInfo): Promise<boolean> {
  const found = await lstat(path).catch(() => undefined);
  if (found !== undefined && !found.isFile() && !found.isSymbolicLink())
    throw new Fault(errors['RN-OBJECT-006'], `${path} is not a regular file`, { next: 'Choose another path, or - for standard output.' });
  return found?.isFile() === true && found.size === object.size && mtimeText(found.mtimeMs) === mtimeText(mtimeOf(object));
}

/** Appends to what an earlier attempt at the same version has left, and renames the file when it is complete. */
async function download(client: AgentClient, object: ObjectInfo, path: string, advance: Advance, signal: AbortSignal): Promise<void> {
  const { name, version, size, metadata } = object;
  const partial = join(dirname(path), `.robonet-${version}.part`);
  const mode = Number.parseInt(metadata['mode'] ?? '666', 8) & 0o777;
  const file = await open(partial, constants.O_WRONLY | constants.O_CREAT | constants.O_APPEND | constants.O_NOFOLLOW, mode | 0o600);
  try {
    if ((await file.stat()).size > size) await file.truncate();
    const offset = (await file.stat()).size;
    advance(offset);
    for await (const piece of client.stream('objects.get', { name, version, offset }, { signal })) {
      await file.appendFile(piece);
      advance(piece.length);
    }
    await file.utimes(new Date(), new Date(mtimeOf(object)));
    await file.sync();
  } finally {
    await file.close();
  }
  await rename(partial, path);
}
