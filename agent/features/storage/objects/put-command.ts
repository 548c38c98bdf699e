import { createHash } from 'node:crypto';
import { constants, type Stats } from 'node:fs';
import { access, type FileHandle, open, readlink, stat } from 'node:fs/promises';
import { basename, resolve } from 'node:path';
import { Readable } from 'node:stream';
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { type LocalPlan, runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { validate } from '#agent/platform/codec/validate.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { tuneHeapForTransfers } from '#core/node/buffer-collection.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { bytesOf, encodePath } from '#core/node/local-path.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import { ContentCheck } from './content-check.ts';
import { contract, type KeptAttributes } from './contract.ts';
import type { ObjectInfo } from './public/object-info.ts';
import { versionOfPartial } from './download.ts';
import { errors } from './public/errors.ts';
import { OBJECT_LIMITS as LIMITS } from './public/limits.ts';
import { redundancy } from './public/wording.ts';
import {
  type Described,
  describesFile,
  folderAttributes,
  hasAttributes,
  metadataOf,
  nextSequence,
} from './file-attributes.ts';
import { isFolderMarker } from './public/file-attributes.ts';
import { type LocalEntry, type LocalTree, readTree } from './local-tree.ts';
import { countFiles, deletedLocally, refuseIfEmptied, replacedByOtherKind } from './mirror.ts';
import { removeObjects } from './public/remove-objects.ts';
import { asFolder, foldersOf, objectsUnder } from './public/names.ts';
import { type Advance, patient, rethrowLocal, transfer, type TransferReport } from './public/transfer.ts';
import { finish } from './public/transfer-output.ts';
import { transferPlan } from './public/transfer-texts.ts';
import { checkMayChange } from './reserved-check.ts';

const READ_BYTES = 256 * 1024;

type Source = Pick<LocalEntry, 'path' | 'name' | 'size' | 'parents'>;

/** What a new version takes over from the current one, if only the mode or date has changed. */
interface Inherited {
  readonly metadata?: ObjectInfo['metadata'];
  readonly tags?: KeptAttributes['tags'];
}

interface Session {
  readonly client: AgentClient;
  readonly options: ReturnType<typeof patient>;
  readonly acceptRisk: boolean;
  readonly note: (text: string) => void;
}

/**
 * Uploads one file, and returns the new version, or undefined if nothing was stored. `same` is the stored version that
 * has the file's content.
 */
type SendFile = (file: LocalEntry, advance: Advance, same: ObjectInfo | undefined) => Promise<ObjectInfo | undefined>;

/** A local folder, and what the store has under its name. */
interface Folder {
  readonly name: string;
  readonly tree: LocalTree;
  readonly stored: readonly ObjectInfo[];
  readonly isMirror: boolean;
  /** The objects that a mirror deletes if no file fails. */
  readonly missing: readonly ObjectInfo[];
  readonly sequence: number;
  readonly content: ContentCheck;
}

interface SentFolder {
  readonly report: TransferReport;
  /** The objects to delete. */
  readonly gone: readonly ObjectInfo[];
  /** The folder's objects after that deletion, by name. */
  readonly objects: ReadonlyMap<string, ObjectInfo>;
}

export async function put(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const [typedPath = '', typed = ''] = invocation.arguments;
  const stats = typedPath === '-' ? undefined : await stat(typedPath).catch(rethrowLocal);
  const session: Session = {
    client: clientFor(invocation),
    options: patient(context),
    acceptRisk: invocation.flag('acceptRisk'),
    note: (text) => context.output.note(printable(text)),
  };
  const isNamed = typed !== '' && !typed.endsWith('/');
  if (typedPath === '-' && !isNamed)
    throw new Fault(ERROR_CODE.invalidCommandLine, 'standard input needs a name', {
      next: 'Run `robonet store put - NAME`.',
    });
  const path = encodePath(typedPath);
  const name = isNamed ? typed : asFolder(typed) + encodePath(basename(resolve(typedPath)));
  validate(contract.api['objects.stat'].input, { name });
  await checkMayChange(session.client, [stats?.isDirectory() === true ? asFolder(name) : name], context.signal);
  tuneHeapForTransfers();
  if (stats?.isDirectory() === true) {
    const read = (): Promise<Folder> => readFolder(invocation, context, session, { path, name, stats });
    const plan = async (): Promise<LocalPlan> => planFolder(await read(), context, session);
    const run = async (): Promise<number> => putFolder(await read(), context, session);
    return runLocalChange({ method: 'objects.put', plan, run }, invocation, context);
  }
  if (invocation.flag('mirror'))
    throw new Fault(ERROR_CODE.invalidCommandLine, `--mirror needs a folder, and ${path} is not one`);
  const plan = async (): Promise<LocalPlan> => {
    if (stats !== undefined) await checkStorable({ path, name, stats }).catch(rethrowLocal);
    return { steps: [`store ${path} as ${name}`] };
  };
  const run = (): Promise<number> => putOne({ path, name, stats }, context, session);
  return runLocalChange({ method: 'objects.put', plan, run }, invocation, context);
}

async function putOne(
  { path, name, stats }: { readonly path: string; readonly name: string; readonly stats: Stats | undefined },
  context: VerbContext,
  session: Session,
): Promise<number> {
  const { objects: namesakes } = await session.client.call(
    'objects.list',
    { prefix: asFolder(name), limit: 1 },
    session.options,
  );
  if (namesakes.length > 0)
    session.note(`the store also has a folder ${name}, which stays; write ${name}/ to mean the folder`);
  const send = stats?.isFile() !== true || stats.size === 0 ? putStream : putFile;
  const report = await transfer(
    context,
    [{ path, name, size: stats?.size ?? 0, parents: [] }],
    true,
    (source, advance) => send(session, source, advance),
  );
  return finishPut(context, report);
}

async function readFolder(
  invocation: Invocation,
  context: VerbContext,
  session: Session,
  root: Parameters<typeof readTree>[0],
): Promise<Folder> {
  const { client } = session;
  const [whole, stored] = await Promise.all([
    readTree(root),
    Array.fromAsync(objectsUnder(client, asFolder(root.name), context.signal)),
  ]);
  const tree = { ...whole, files: whole.files.filter(({ path }) => versionOfPartial(basename(path)) === undefined) };
  for (const { path } of tree.special) session.note(`skipped ${path}: not a file, folder or link`);
  const isMirror = invocation.flag('mirror');
  const missing = isMirror ? deletedLocally(tree, stored) : [];
  if (missing.length > 0 && !invocation.flag('force'))
    refuseIfEmptied(root.path, tree.files.length, countFiles(stored));
  const content = new ContentCheck(client, context);
  await content.load(root.path, asFolder(root.name));
  const sequence = nextSequence(stored, systemClock.wall());
  return { name: root.name, tree, stored, isMirror, missing, sequence, content };
}

/** Calls `send` for each file that differs from the store. */
async function sendChanged(
  { name: rootName, tree, stored, isMirror, missing, content }: Folder,
  context: VerbContext,
  { client, options }: Session,
  send: SendFile,
): Promise<SentFolder> {
  const objects = new Map(stored.map((object) => [object.name, object]));
  const withSameContent = async ({ path, name, stats }: LocalEntry): Promise<ObjectInfo | undefined> => {
    const object = objects.get(name);
    return object !== undefined && (await content.matches(path, stats, object)) ? object : undefined;
  };
  const filledFolders = foldersOf(
    isMirror ? [] : stored.flatMap((object) => (isFolderMarker(object) ? [] : [object.name])),
  );
  const report = await transfer(context, tree.files, false, async (file, advance) => {
    const same = await withSameContent(file);
    if (same !== undefined && same.copies > 0 && describesFile(same, file.stats)) return undefined;
    if (filledFolders.has(`${file.name}/`))
      throw new Fault(
        errors.invalidFileStoreRequest,
        'the store has a folder of that name; delete it with `robonet store rm -r`, or add --mirror',
      );
    return send(file, advance, same);
  });
  report.failed.push(...tree.unreadable);
  const isWhole = report.failed.length === 0;
  const namesake = rootName.endsWith('/') ? null : await client.call('objects.stat', { name: rootName }, options);
  const replaced =
    isMirror && !isWhole
      ? []
      : replacedByOtherKind(tree, namesake === null ? stored : [namesake, ...stored], report.failed);
  const gone = [...new Set([...(isWhole ? missing : []), ...replaced])];
  for (const object of report.done) objects.set(object.name, object);
  for (const { name } of gone) objects.delete(name);
  return { report, gone, objects };
}

/** The folders whose mode and date none of these objects records. */
function undescribed(tree: LocalTree, described: readonly Described[]): LocalEntry[] {
  const known = folderAttributes(described);
  return tree.folders.filter(({ name, stats }) => !hasAttributes(known.get(name), stats));
}

async function planFolder(folder: Folder, context: VerbContext, session: Session): Promise<LocalPlan> {
  const { tree, isMirror, sequence } = folder;
  const toSend = new Set<LocalEntry>();
  const { report, gone, objects } = await sendChanged(folder, context, session, async (file) => {
    await checkStorable(file);
    toSend.add(file);
    return undefined;
  });
  const isWhole = report.failed.length === 0;
  if (isMirror && !isWhole) session.note('nothing would be deleted, because some files failed');
  const files = tree.files.filter((file) => toSend.has(file));
  const described = new Map<string, Described>(objects);
  for (const { name, stats, parents } of files)
    described.set(name, { name, metadata: metadataOf(stats, parents, sequence) });
  const steps = [
    ...[...files, ...undescribed(tree, [...described.values()])].map(({ path, name }) => `store ${path} as ${name}`),
    ...gone.map(({ name }) => `delete ${name}`),
  ];
  return transferPlan(steps, 'store', report.failed);
}

async function putFolder(folder: Folder, context: VerbContext, session: Session): Promise<number> {
  const { tree, isMirror, sequence, content } = folder;
  const { client, options, acceptRisk } = session;
  const { report, gone, objects } = await sendChanged(folder, context, session, async (file, advance, same) => {
    const object = await (file.stats.isSymbolicLink()
      ? putLink(session, file, sequence)
      : putFile(session, file, advance, sequence, await inheritedFrom(session, same)));
    content.confirm(file.path, file.stats, object);
    return object;
  });
  const isWhole = report.failed.length === 0;
  if (isMirror && !isWhole) session.note('nothing was deleted, because some files failed');
  await content.save();
  await removeObjects(client, gone, acceptRisk, context);
  if ((isMirror && isWhole) || gone.length > 0) report.removed = gone.map(({ name }) => name);
  const markers = await transfer(context, undescribed(tree, [...objects.values()]), false, ({ name, stats }) =>
    client.call(
      'objects.put',
      { name, metadata: metadataOf(stats, [], sequence + 1), acceptRisk },
      { ...options, body: Readable.from([]) },
    ),
  );
  report.failed.push(...markers.failed);
  return finishPut(context, report);
}

/** Throws the errors that uploading this file would, without uploading it. A dry run uses it. */
async function checkStorable({ path, name, stats }: Pick<LocalEntry, 'path' | 'name' | 'stats'>): Promise<void> {
  validate(contract.api['objects.stat'].input, { name });
  checkSize(path, stats.size);
  if (stats.isFile()) await access(bytesOf(path), constants.R_OK);
}

function checkSize(path: string, size: number): void {
  if (size > LIMITS.objectBytesMax)
    throw new Fault(
      errors.invalidFileStoreRequest,
      `${path} has ${formatBytes(size)}; the limit is ${formatBytes(LIMITS.objectBytesMax)}`,
      {
        next: 'Split the file.',
      },
    );
}

function finishPut(context: VerbContext, report: TransferReport): number {
  const [weakest] = report.done.toSorted((a, b) => a.copies - b.copies);
  return finish(context, report, 'stored', weakest === undefined ? '' : `, ${redundancy(weakest)}`);
}

async function inheritedFrom({ client, options }: Session, object: ObjectInfo | undefined): Promise<Inherited> {
  if (object === undefined) return {};
  const [found] = await client.call('objects.attributes', { versions: [object.version] }, options);
  return { metadata: object.metadata, tags: found?.attributes.tags };
}

async function putLink(
  { client, options, acceptRisk }: Session,
  { path, name, stats, parents }: LocalEntry,
  sequence: number,
): Promise<ObjectInfo> {
  const body = Readable.from([await readlink(bytesOf(path), 'buffer')]);
  return client.call(
    'objects.put',
    { name, metadata: metadataOf(stats, parents, sequence), acceptRisk },
    { ...options, body },
  );
}

/** Uploads input of unknown size, such as a pipe or a file in /proc. */
async function putStream(
  { client, options, acceptRisk }: Session,
  { path, name }: Source,
  advance: Advance,
): Promise<ObjectInfo> {
  const file = path === '-' ? undefined : await open(bytesOf(path));
  const stats = await file?.stat();
  const metadata = stats?.isFile() === true ? metadataOf(stats) : {};
  const input = file?.createReadStream() ?? process.stdin;
  async function* body(): AsyncGenerator<Uint8Array> {
    for await (const piece of input as AsyncIterable<Uint8Array>) {
      advance(piece.length);
      yield piece;
    }
  }
  return client
    .call('objects.put', { name, metadata, acceptRisk }, { ...options, body: body() })
    .finally(() => input.destroy());
}

async function putFile(
  session: Session,
  { path, name, parents }: Source,
  advance: Advance,
  sequence?: number,
  inherited: Inherited = {},
): Promise<ObjectInfo> {
  const { client, options, acceptRisk } = session;
  const file = await open(bytesOf(path));
  try {
    const stats = await file.stat();
    const { size } = stats;
    checkSize(path, size);
    const metadata = { ...inherited.metadata, ...metadataOf(stats, parents, sequence) };
    const range = (start: number, count: Advance): AsyncGenerator<Uint8Array> =>
      readUnchanged(file, path, stats, start, count);
    async function* body(): AsyncGenerator<Uint8Array> {
      for (let start = 0; start === 0 || start < size; start += LIMITS.partBytes) yield* range(start, advance);
    }
    const { tags } = inherited;
    // An upload in parts cannot carry tags.
    if (size <= LIMITS.partBytes || tags !== undefined)
      return await client.call(
        'objects.put',
        { name, metadata, acceptRisk, ...(tags && { attributes: { tags } }) },
        { ...options, body: body() },
      );

    const id = {
      name,
      acceptRisk,
      upload: createHash('md5').update([name, size, stats.mtimeMs].join('\n')).digest('hex'),
    };
    const earlier = await client.call('objects.upload-begin', { ...id, metadata }, options);
    if (earlier.length > 0)
      session.note(
        `resuming ${name}: ${earlier.length} of ${Math.ceil(size / LIMITS.partBytes)} parts are already stored`,
      );
    const parts: typeof earlier = [];
    try {
      for (let start = 0, number = 1; start < size; start += LIMITS.partBytes, number += 1) {
        const known = earlier.find((part) => part.number === number);
        if (known !== undefined && known.etag === (await md5Of(range(start, () => undefined)))) {
          parts.push(known);
          advance(Math.min(LIMITS.partBytes, size - start));
        } else
          parts.push(
            await client.call('objects.upload-part', { ...id, number }, { ...options, body: range(start, advance) }),
          );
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

/** Reads one upload part of a file. Throws before the part's end if the file has changed, which cancels the upload. */
async function* readUnchanged(
  file: FileHandle,
  path: string,
  stats: Stats,
  start: number,
  advance: Advance,
): AsyncGenerator<Uint8Array> {
  const end = Math.min(stats.size, start + LIMITS.partBytes);
  let position = start;
  while (position < end) {
    const { buffer, bytesRead } = await file.read({
      buffer: Buffer.allocUnsafe(Math.min(READ_BYTES, end - position)),
      position,
    });
    if (bytesRead === 0) break;
    position += bytesRead;
    advance(bytesRead);
    yield buffer.subarray(0, bytesRead);
  }
  if (position < end || hasChanged(stats, await file.stat()))
    throw new Fault(errors.localFileUnusable, `${path} changed while it was being read`, {
      next: 'Run the command again when nothing writes to the file.',
    });
}

function hasChanged(before: Stats, after: Stats): boolean {
  return before.size !== after.size || before.mtimeMs !== after.mtimeMs;
}

async function md5Of(pieces: AsyncIterable<Uint8Array>): Promise<string> {
  const hash = createHash('md5');
  for await (const piece of pieces) hash.update(piece);
  return hash.digest('hex');
}
