import { rename, rmdir, stat, unlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { Fault } from '#core/errors/fault.ts';
import { collectBuffersEarly } from '#core/node/buffer-collection.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { stateAt } from './as-of.ts';
import type { ObjectInfo } from './contract.ts';
import {
  asidePath,
  checkFolders,
  compare,
  download,
  ignoreUnreadable,
  makeFolder,
  mtimeOf,
  safeParts,
  setFolderAttributes,
  updateAttributes,
} from './download.ts';
import { notFound } from './engine/errors.ts';
import { hasContentOf } from './etag.ts';
import { type Attributes, folderAttributes, isFolderMarker, isLink, isSameTime } from './file-attributes.ts';
import { bytesOf, encodePath, namesIn } from './local-path.ts';
import { type LocalEntry, readTree } from './local-tree.ts';
import { countFiles, refuseIfEmptied } from './mirror.ts';
import { asFolder, historyUnder, objectsUnder } from './names.ts';
import { SimilarNames } from './similar-names.ts';
import { type Advance, finish, patient, rethrowLocal, transfer, type TransferReport } from './transfer.ts';

interface Session {
  readonly client: AgentClient;
  readonly context: VerbContext;
  readonly isDryRun: boolean;
  readonly isForced: boolean;
  readonly would: string[];
  readonly kept: NonNullable<TransferReport['kept']>;
}

export async function get(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const { output, signal } = context;
  const [name = '', typed] = invocation.arguments;
  const client = clientFor(invocation);
  const { object, objects } = await select(client, name, invocation, context);
  collectBuffersEarly();
  if (typed === '-') {
    if (object === undefined || output.json)
      throw new Fault('RN-CLI-001', 'standard output takes one object, without --json', { next: 'Name a file or folder instead of -.' });
    if (invocation.flag('dryRun')) return sayWould(context, `write ${name} to standard output`);
    for await (const piece of client.stream('objects.get', { name, version: object.version }, { signal })) {
      output.passOn('stdout', piece);
      await output.drained(signal);
    }
    return undefined;
  }

  const session: Session = { client, context, isDryRun: invocation.flag('dryRun'), isForced: invocation.flag('force'), would: [], kept: [] };
  const lastPart = (): string => safeParts(name.replace(/\/$/, '').split('/').at(-1) ?? '').join('');
  const isInFolder = typed === undefined || typed.endsWith('/') || (await stat(typed).catch(() => undefined))?.isDirectory() === true;
  const given = encodePath(typed ?? '');
  const target = object === undefined ? given || lastPart() : isInFolder ? join(given, lastPart()) : given;
  if (object !== undefined && invocation.flag('mirror')) throw new Fault('RN-CLI-001', `--mirror needs a folder, and "${name}" is an object`);
  const removed = invocation.flag('mirror') ? await mirrorDeletions(session, asFolder(name), objects, target).catch(rethrowLocal) : undefined;
  const report =
    object === undefined
      ? await getFolder(session, asFolder(name), objects, target).catch(rethrowLocal)
      : await transfer(context, [object], true, async (_, advance) => {
          if (!session.isDryRun) await makeFolder(dirname(target), undefined);
          return write(session, object, target, await compare(target, object), advance);
        });
  if (session.isDryRun) return sayWould(context, ...session.would, ...report.failed.map((each) => `fail to download ${each.name}: ${each.error}`));
  return finish(context, { ...report, ...(removed && { removed }), ...(session.kept.length > 0 && { kept: session.kept }) }, 'downloaded', ` to ${target}`);
}

/** One object, or else the content of the folder. */
async function select(
  client: AgentClient,
  name: string,
  invocation: Invocation,
  context: VerbContext,
): Promise<{ readonly object?: ObjectInfo; readonly objects: readonly ObjectInfo[] }> {
  const [version, asOf] = [invocation.text('versionId'), invocation.number('asOf')];
  if (asOf !== undefined) {
    const { objects, isFolder } = await stateAt(client, name, asOf, context);
    return isFolder || objects[0] === undefined ? { objects } : { object: objects[0], objects };
  }
  const object = name.endsWith('/') ? null : await client.call('objects.stat', { name, version }, patient(context));
  const objects = object === null && version === undefined ? await Array.fromAsync(objectsUnder(client, asFolder(name), context.signal)) : [];
  if (object === null ? objects.length === 0 : object.deleted) throw notFound(name, version);
  return object === null ? { objects } : { object, objects };
}

async function getFolder(session: Session, prefix: string, objects: readonly ObjectInfo[], target: string): Promise<TransferReport> {
  const { context, isDryRun } = session;
  const folders = folderAttributes(objects);
  const partsOf = (name: string): string[] => (name === prefix ? [] : safeParts(name.slice(prefix.length).replace(/\/$/, '')));
  const enter = (parts: readonly string[]): Promise<string> =>
    checkFolders(target, parts, isDryRun ? undefined : (depth): Attributes | undefined => folders.get(`${prefix}${parts.slice(0, depth).join('/')}/`));
  const isNew = (await stat(bytesOf(target)).catch(() => undefined)) === undefined;
  if (isNew && !isDryRun) await makeFolder(dirname(target), undefined).then(() => makeFolder(target, folders.get(prefix)));
  const similar = new SimilarNames(objects.map(({ name }) => name));
  const getFile = async (object: ObjectInfo, advance: Advance): Promise<ObjectInfo | undefined> => {
    const parts = partsOf(object.name);
    return similar.guard(object.name, target, parts, async () => {
      const path = join(await checkFolders(target, parts.slice(0, -1)), parts.at(-1) ?? '');
      const state = await compare(path, object);
      if (state !== 'current') return enter(parts.slice(0, -1)).then(() => write(session, object, path, state, advance));
      if (!isDryRun) await updateAttributes(path, object);
      return undefined;
    });
  };
  const files = objects.filter((object) => !isFolderMarker(object) && !isLink(object));
  const report = await transfer(context, files, false, getFile);
  const inTurn = async <Item extends { name: string; size: number }>(
    items: readonly Item[],
    work: Parameters<typeof transfer<Item>>[3],
  ): Promise<TransferReport> => {
    const result = await transfer(context, items, false, work, 1);
    report.failed.push(...result.failed);
    return result;
  };
  await inTurn(objects.filter(isFolderMarker), async ({ name }) => {
    const path = await enter(partsOf(name));
    if (isDryRun && (await stat(bytesOf(path)).catch(() => undefined)) === undefined) session.would.push(`create the folder ${path}`);
    return undefined;
  });
  // Links come last and one at a time, so that none appears between the check of a path and its use.
  const links = await inTurn(
    objects.filter((object) => !isFolderMarker(object) && isLink(object)),
    getFile,
  );
  // A target that existed is the user's own folder, and keeps its mode.
  const described = [...folders].filter(([name]) => name.startsWith(prefix) && (isNew || name !== prefix) && !isDryRun);
  const deepestFirst = described.map(([name, attributes]) => ({ name, attributes, size: 0 })).sort((a, b) => b.name.length - a.name.length);
  await inTurn(deepestFirst, async ({ name, attributes }) => {
    if (!report.failed.some((failed) => failed.name === name)) await setFolderAttributes(await enter(partsOf(name)), attributes);
    return undefined;
  });
  return { done: report.done.concat(links.done), unchanged: report.unchanged.concat(links.unchanged), failed: report.failed };
}

async function write(session: Session, object: ObjectInfo, path: string, state: Awaited<ReturnType<typeof compare>>, advance: Advance): Promise<ObjectInfo> {
  const { client, context, isForced, would } = session;
  if (session.isDryRun) {
    if (state === 'newer' && !isForced) would.push(`keep the newer ${path} as ${await asidePath(path)}`);
    would.push(`write ${object.name} to ${path}`);
    return object;
  }
  // Compared again, because the file may have been saved during the download.
  const beforeReplacing = async (): Promise<void> => {
    if (isForced || (await compare(path, object)) !== 'newer') return;
    const keptAs = await asidePath(path);
    await rename(bytesOf(path), bytesOf(keptAs));
    keep(session, path, keptAs, `${path} was newer than the stored file, and is kept as ${keptAs}`);
  };
  await download(object, path, { client, signal: context.signal, advance, beforeReplacing });
  return object;
}

function keep({ kept, context }: Session, path: string, keptAs: string, text: string): void {
  kept.push({ path, keptAs });
  if (!context.output.json) context.output.complain(printable(text));
}

/** A local deletion cannot be undone, so a file goes only if it matches a readable version of an object that was deleted. */
async function mirrorDeletions(session: Session, prefix: string, objects: readonly ObjectInfo[], target: string): Promise<string[]> {
  const { client, context, isForced, isDryRun } = session;
  const stats = await stat(bytesOf(target)).catch(() => undefined);
  if (stats?.isDirectory() !== true) return [];
  const [tree, history] = await Promise.all([readTree({ path: target, name: prefix.slice(0, -1), stats }), historyUnder(client, prefix, context.signal)]);
  const names = new Set(objects.map(({ name }) => name));
  const wasStored = async ({ name, path, stats: { size, mtimeMs } }: LocalEntry): Promise<boolean> => {
    for (const version of history.get(name)?.filter((each) => !each.deleted && each.copies > 0 && each.size === size) ?? [])
      if (isSameTime(mtimeOf(version), mtimeMs) || (await hasContentOf(bytesOf(path), version).catch(ignoreUnreadable))) return true;
    return false;
  };
  const extra = tree.files.filter(({ name }) => !names.has(name));
  const gone = new Set<LocalEntry>();
  for (const file of extra) if (isForced || (await wasStored(file))) gone.add(file);
  if (!isForced && gone.size > 0) refuseIfEmptied(`"${prefix}"`, countFiles(objects), tree.files.length - extra.length + gone.size);
  for (const file of extra) if (!gone.has(file)) keep(session, file.path, file.path, `kept ${file.path}: the store has no copy of it; --force deletes it`);
  const parentsOf = (all: Iterable<string>): Set<string> =>
    new Set([...all].flatMap((name) => [...name.matchAll(/\//g)].map(({ index }) => name.slice(0, index + 1))));
  const [current, former] = [parentsOf(names), parentsOf(history.keys())];
  const removed = new Set<string>();
  const remove = async (path: string, how: typeof unlink): Promise<void> => {
    if (isDryRun) session.would.push(`delete ${path}`);
    else await how(bytesOf(path));
    removed.add(path);
  };
  for (const { path } of gone) await remove(path, unlink);
  for (const { name, path } of tree.folders)
    if (name !== prefix && !current.has(name) && (isForced || former.has(name)) && (await namesIn(path)).every((part) => removed.has(join(path, part))))
      await remove(path, rmdir);
  return [...removed];
}
