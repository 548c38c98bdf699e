import type { Stats } from 'node:fs';
import { lstat, rename, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { tuneHeapForTransfers } from '#core/node/buffer-collection.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { bytesOf, encodePath } from '#core/node/local-path.ts';
import { printable } from '#core/terminal/table.ts';
import { stateAt } from './public/as-of.ts';
import { ContentCheck } from './content-check.ts';
import type { ObjectInfo } from './public/object-info.ts';
import {
  asidePath,
  checkFolders,
  compare,
  differingAttributes,
  download,
  makeFolder,
  mtimeOf,
  safeParts,
  setFolderAttributes,
  updateAttributes,
} from './download.ts';
import { errors, notFound } from './public/errors.ts';
import { type Attributes, attributesOf, isFolderMarker, isLink } from './public/file-attributes.ts';
import { folderAttributes } from './file-attributes.ts';
import { deleteExtra, isRetained, type MirrorSource } from './local-mirror.ts';
import { readTree } from './local-tree.ts';
import { asFolder, foldersOf, historyUnder, objectsUnder } from './public/names.ts';
import { ReadOnlyFolders } from './read-only-folders.ts';
import { SimilarNames } from './similar-names.ts';
import { type Advance, patient, requireCopy, rethrowLocal, transfer, type TransferReport } from './public/transfer.ts';
import { finish, finishDryRun } from './public/transfer-output.ts';

/**
 * How an existing local file relates to the stored one. A file that is `newer`, or `unstored` because the store lacks
 * its content, is kept under another name.
 */
type LocalState = 'current' | 'replaceable' | 'newer' | 'unstored';

interface Session {
  readonly client: AgentClient;
  readonly context: VerbContext;
  readonly isDryRun: boolean;
  readonly isForced: boolean;
  readonly content: ContentCheck;
  readonly readOnly: ReadOnlyFolders;
  /** The retained versions of each name. Loaded only for `--mirror`. */
  readonly history: MirrorSource['history'] | undefined;
  readonly would: string[];
  readonly kept: NonNullable<TransferReport['kept']>;
}

export async function get(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const { output, signal } = context;
  const [name = '', typed] = invocation.arguments;
  const client = clientFor(invocation);
  const isDryRun = invocation.flag('dryRun');
  if (isDryRun) await client.checkRole('objects.get', signal);
  const { object, objects, unknown = [] } = await select(client, name, invocation, context);
  tuneHeapForTransfers();
  // /dev/stdout is a link, which a download would replace.
  if (typed === '-' || typed === '/dev/stdout') {
    if (object === undefined || output.json)
      throw new Fault(ERROR_CODE.invalidCommandLine, 'standard output takes one object, without --json', {
        next: 'Name a file or folder instead of -.',
      });
    if (isDryRun) {
      requireCopy(object);
      return sayWould(context, `write ${name} to standard output`);
    }
    for await (const piece of client.stream('objects.get', { name, version: object.version }, { signal })) {
      output.passOn('stdout', piece);
      await output.drained(signal);
    }
    return undefined;
  }

  const isMirror = invocation.flag('mirror');
  if (object !== undefined && isMirror)
    throw new Fault(ERROR_CODE.invalidCommandLine, `--mirror needs a folder, and "${name}" is an object`);
  const session: Session = {
    client,
    context,
    isDryRun,
    isForced: invocation.flag('force'),
    content: new ContentCheck(client, context),
    readOnly: new ReadOnlyFolders(),
    history: isMirror ? await historyUnder(client, asFolder(name), signal) : undefined,
    would: [],
    kept: [],
  };
  const lastPart = (): string => safeParts(name.replace(/\/$/, '').split('/').at(-1) ?? '').join('');
  const isInFolder =
    typed === undefined || typed.endsWith('/') || (await stat(typed).catch(() => undefined))?.isDirectory() === true;
  const given = encodePath(typed ?? '');
  const target = object === undefined ? given || lastPart() : isInFolder ? join(given, lastPart()) : given;
  const getFolderAndRelock = async (): ReturnType<typeof getFolder> => {
    try {
      return await getFolder(session, asFolder(name), objects, target);
    } finally {
      await session.readOnly.relock();
    }
  };
  const report =
    object === undefined
      ? await getFolderAndRelock().catch(rethrowLocal)
      : await transfer(context, [object], true, async (_, advance) => {
          if (!session.isDryRun) await makeFolder(dirname(target), undefined);
          return write(session, object, target, await stateOf(session, target, object), advance);
        });
  const failed = report.failed.concat(unknown);
  if (session.isDryRun) return finishDryRun(context, session.would, 'download', failed);
  return finish(
    context,
    { ...report, failed, ...(session.kept.length > 0 && { kept: session.kept }) },
    'downloaded',
    ` to ${target}`,
  );
}

/** Looks up what to download: the stored file of this name, or else the contents of the folder. */
async function select(
  client: AgentClient,
  name: string,
  invocation: Invocation,
  context: VerbContext,
): Promise<{
  readonly object?: ObjectInfo;
  readonly objects: readonly ObjectInfo[];
  readonly unknown?: TransferReport['failed'];
}> {
  const version = invocation.text('versionId');
  const asOf = invocation.number('asOf');
  if (asOf !== undefined) {
    const { objects, isFolder, unknown } = await stateAt(client, name, asOf, context);
    return isFolder || objects[0] === undefined ? { objects, unknown } : { object: objects[0], objects };
  }
  const object = name.endsWith('/') ? null : await client.call('objects.stat', { name, version }, patient(context));
  const objects =
    object === null && version === undefined
      ? await Array.fromAsync(objectsUnder(client, asFolder(name), context.signal))
      : [];
  if (object === null ? objects.length === 0 : object.deleted) throw notFound(name, version);
  return object === null ? { objects } : { object, objects };
}

async function getFolder(
  session: Session,
  prefix: string,
  objects: readonly ObjectInfo[],
  target: string,
): Promise<TransferReport> {
  const { context, isDryRun, content, readOnly } = session;
  const isMirror = session.history !== undefined;
  if (!session.isForced) await content.load(target, prefix);
  const deletions = await mirrorDeletions(session, prefix, objects, target);
  const folders = folderAttributes(objects);
  const folderNames = foldersOf(objects.map(({ name }) => name));
  const partsOf = (name: string): string[] =>
    name === prefix ? [] : safeParts(name.slice(prefix.length).replace(/\/$/, ''));
  const attributesAt = (parts: readonly string[]): ReturnType<typeof folders.get> =>
    folders.get(prefix + asFolder(parts.join('/')));
  // A dry run still finds what the mirror deletes first.
  const pretended = new Set(isDryRun ? deletions.removed : []);
  const isCleared = (parts: readonly string[]): boolean =>
    parts.some((_, index) => pretended.has(join(target, ...parts.slice(0, index + 1))));
  // A folder that the user made read-only stays so, unless it is a copy of a stored one.
  const unlock = async (parts: readonly string[]): Promise<void> => {
    const mode = attributesAt(parts)?.mode;
    if (isMirror || (mode !== undefined && (parts.length > 0 || (mode & 0o200) === 0)))
      await readOnly.unlock(join(target, ...parts));
  };
  const create = (parts: readonly string[]): Promise<string> =>
    checkFolders(target, parts, (path, depth) =>
      unlock(parts.slice(0, depth - 1)).then(() => makeFolder(path, attributesAt(parts.slice(0, depth)))),
    );
  const isNew = (await stat(bytesOf(target)).catch(() => undefined)) === undefined;
  if (isNew && !isDryRun)
    await makeFolder(dirname(target), undefined).then(() => makeFolder(target, folders.get(prefix)));
  const similar = new SimilarNames(objects.map(({ name }) => name));
  const getFile = async (object: ObjectInfo, advance: Advance): Promise<ObjectInfo | undefined> => {
    const parts = partsOf(object.name);
    const parents = parts.slice(0, -1);
    const path = join(target, ...parts);
    if (folderNames.has(`${object.name}/`))
      throw new Fault(
        errors.localFileUnusable,
        'the store also has a folder of that name; download the object by itself, under another name',
      );
    if (isCleared(parts)) return write(session, object, path, 'replaceable', advance);
    return similar.guard(object.name, target, parts, async () => {
      await checkFolders(target, parents);
      const state = await stateOf(session, path, object);
      if (!isDryRun)
        await (state === 'current' ? updateAttributes(path, object) : create(parents).then(() => unlock(parents)));
      else if (state === 'current')
        wouldSet(session, path, await lstat(bytesOf(path)), { ...attributesOf(object), mtimeMs: mtimeOf(object) });
      return state === 'current' ? undefined : write(session, object, path, state, advance);
    });
  };
  const files = objects.filter((object) => !isFolderMarker(object) && !isLink(object));
  const report = await transfer(context, files, false, getFile);
  const inTurn = async <Item extends { name: string; size: number }>(
    items: readonly Item[],
    work: Parameters<typeof transfer<Item>>[3],
  ): Promise<TransferReport> => {
    const result = await transfer(context, items, false, work, 1);
    for (const failure of result.failed) report.failed.push(failure);
    return result;
  };
  await inTurn(objects.filter(isFolderMarker), async ({ name }) => {
    const parts = partsOf(name);
    if (!isDryRun) await create(parts);
    else if (
      isCleared(parts) ||
      (await stat(bytesOf(await checkFolders(target, parts))).catch(() => undefined)) === undefined
    )
      session.would.push(`create the folder ${join(target, ...parts)}`);
    return undefined;
  });
  // Links come last and one at a time, so that none appears between the check of a path and its use.
  const links = await inTurn(
    objects.filter((object) => !isFolderMarker(object) && isLink(object)),
    getFile,
  );
  await readOnly.relock();
  const described = [...folders].filter(([name]) => name.startsWith(prefix) && (isNew || isMirror || name !== prefix));
  const deepestFirst = described
    .map(([name, attributes]) => ({ name, attributes, size: 0 }))
    .sort((a, b) => b.name.length - a.name.length);
  await inTurn(deepestFirst, async ({ name, attributes }) => {
    try {
      // A target that existed is the user's own folder, and keeps its mode.
      const parts = partsOf(name);
      const wanted = isNew || name !== prefix ? attributes : { ...attributes, mode: undefined };
      if (!isDryRun) await setFolderAttributes(await create(parts), wanted);
      else if (!isCleared(parts)) {
        const path = await checkFolders(target, parts);
        wouldSet(session, path, await stat(bytesOf(path)).catch(() => undefined), wanted);
      }
    } catch (error) {
      if (!report.failed.some((failed) => failed.name.startsWith(name))) throw error;
    }
    return undefined;
  });
  if (!isDryRun) await content.save();
  return {
    done: report.done.concat(links.done),
    unchanged: report.unchanged.concat(links.unchanged),
    failed: deletions.failed.concat(report.failed),
    ...(isMirror && { removed: deletions.removed }),
  };
}

function wouldSet({ would }: Session, path: string, found: Stats | undefined, attributes: Attributes): void {
  const differing = differingAttributes(found, attributes);
  if (differing.length > 0) would.push(`set the ${differing.join(' and ')} of ${path}`);
}

/**
 * Decides whether a local file may be overwritten. A date proves nothing about the content, so it is replaceable only
 * if the store retains its content. Only a mirror replaces a newer file.
 */
async function stateOf(
  { client, context, content, history, isForced }: Session,
  path: string,
  object: ObjectInfo,
): Promise<LocalState> {
  const state = await compare(path, object, content);
  if (state === 'current') return state;
  if (state === 'absent' || isForced) return 'replaceable';
  if (state === 'newer' && history === undefined) return state;
  const stats = await lstat(bytesOf(path));
  const versions =
    history?.get(object.name) ??
    (await Array.fromAsync(client.stream('objects.versions', { name: object.name }, patient(context))));
  const others = versions.filter(({ version }) => version !== object.version);
  if ((state === 'older' && stats.size === 0) || (await isRetained(content, path, stats, others))) return 'replaceable';
  return state === 'newer' ? state : 'unstored';
}

async function write(
  session: Session,
  object: ObjectInfo,
  path: string,
  state: LocalState,
  advance: Advance,
): Promise<ObjectInfo> {
  const { client, context, isForced, would } = session;
  if (session.isDryRun) {
    requireCopy(object);
    if (state === 'newer' || state === 'unstored')
      would.push(`keep ${state === 'newer' ? 'the newer ' : ''}${path} as ${await asidePath(path)}`);
    would.push(`write ${object.name} to ${path}`);
    return object;
  }
  // Compared again, because the file may have been saved during the download.
  const beforeReplacing = async (): Promise<void> => {
    const found = isForced ? 'replaceable' : await stateOf(session, path, object);
    if (found === 'current' || found === 'replaceable') return;
    const keptAs = await asidePath(path);
    await rename(bytesOf(path), bytesOf(keptAs));
    keep(
      session,
      path,
      keptAs,
      `${path} ${found === 'newer' ? 'was newer than the stored file' : 'had content that the store lacks'}, and is kept as ${keptAs}`,
    );
  };
  await download(object, path, { client, signal: context.signal, advance, beforeReplacing });
  client.noteChange();
  return object;
}

function keep({ kept, context }: Session, path: string, keptAs: string, text: string): void {
  kept.push({ path, keptAs });
  if (!context.output.json) context.output.complain(printable(text));
}

async function mirrorDeletions(
  session: Session,
  prefix: string,
  objects: readonly ObjectInfo[],
  target: string,
): ReturnType<typeof deleteExtra> {
  const { history, isDryRun } = session;
  const stats = await stat(bytesOf(target)).catch(() => undefined);
  if (history === undefined || stats?.isDirectory() !== true) return { removed: [], kept: [], failed: [] };
  const deletions = await deleteExtra(
    await readTree({ path: target, name: prefix.slice(0, -1), stats }),
    { prefix, objects, history },
    session,
  );
  // Before a link can take the place of a deleted folder.
  await session.readOnly.relock();
  for (const path of deletions.kept)
    keep(session, path, path, `kept ${path}: the store has no copy of it; --force deletes it`);
  if (isDryRun) for (const path of deletions.removed) session.would.push(`delete ${path}`);
  else if (deletions.removed.length > 0) session.client.noteChange();
  return deletions;
}
