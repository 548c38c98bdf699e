/** Copies the files of a volume that a path or pattern names, for `volume get` and `app cp`. */
import { lstatSync, statSync } from 'node:fs';
import { mkdir, open } from 'node:fs/promises';
import { dirname, join, posix, relative, resolve } from 'node:path';
import type { AgentClient } from '#agent/api/client.ts';
import { rememberFetched } from './fetched-files.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { listOf } from '#agent/platform/contract/answers.ts';
import { forEachLimited } from '#agent/platform/control/concurrency.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { escapesFolder } from '#core/node/portable-path.ts';
import { fileTrouble } from '#core/node/read-text-file.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import { HOUR, SECOND } from '#core/time/time.ts';
import { withProgress } from './archive.ts';
import { notFound, refused } from './errors.ts';
import { download, looksSame, type ReadFile, setTime, startOf, update } from './local-copy.ts';
import type { FileEntry } from './schemas.ts';
import { isSmall, readBatch, readBatchesOf } from './small-files.ts';

/** The most levels of folders that a listing may have. */
export const ALL_LEVELS = 1_000;
const PROGRESS_MS = 5 * SECOND;
/** A small file mostly waits: for the node, and for this computer's disk. */
const COPIES_AT_ONCE = 6;
/** Some file systems round a time to two seconds. */
const TIME_RESOLUTION_MS = 3 * SECOND;

/** Returns a typed path from the volume's top, which is the empty path. */
export const pathInVolume = (typed: string): string => posix.normalize(typed).replace(/^\.?\/|\/$|^\.$/g, '');

export const isPattern = (path: string): boolean => /[*?[]/.test(path);

/** Whether the command copies only what this computer lacks. */
export const isIncremental = (path: string, invocation: Invocation): boolean =>
  isPattern(path) || invocation.flag('skipExisting') || invocation.flag('removeSourceFiles');

export interface Fetch {
  readonly volume: string;
  /** From the volume's top, which is the empty path. */
  readonly path: string;
  /** The name of the copy, or the folder that gets the matches of a pattern. */
  readonly target: string;
}

interface FileCopy {
  readonly entry: FileEntry;
  readonly to: string;
}

/** Returns the folder above a pattern's first wildcard. */
function baseOf(pattern: string): string {
  const parts = pattern.split('/');
  return parts.slice(0, parts.findIndex(isPattern)).join('/');
}

/** Lists what a path or pattern names, with `depth` levels of each folder among that. */
export async function* matchingFiles(
  client: AgentClient,
  {
    path,
    depth,
    ...source
  }: { volume: string; path: string; depth: number; at?: number | undefined; snapshot?: string | undefined },
  signal: AbortSignal,
): AsyncGenerator<FileEntry> {
  if (!isPattern(path)) {
    yield* client.stream('volumes.files', { ...source, path: path || undefined, depth }, { signal });
    return;
  }
  const base = baseOf(path);
  const levels = path.includes('**') ? ALL_LEVELS : path.slice(base.length).split('/').filter(Boolean).length + depth;
  const input = { ...source, path: base || undefined, depth: Math.min(levels, ALL_LEVELS) };
  // A folder is listed before its entries.
  const folders = new Set<string>();
  for await (const entry of client.stream('volumes.files', input, { signal })) {
    const isInMatch = depth > 0 && folders.has(posix.dirname(entry.path));
    if (entry.path === base || !(isInMatch || entry.path === path || posix.matchesGlob(entry.path, path))) continue;
    if (entry.type === 'folder') folders.add(entry.path);
    yield entry;
  }
}

export async function fetchFiles(
  client: AgentClient,
  fetch: Fetch,
  invocation: Invocation,
  context: VerbContext,
): Promise<number> {
  const { volume, path, target } = fetch;
  const entries = await Array.fromAsync(matchingFiles(client, { volume, path, depth: ALL_LEVELS }, context.signal));
  const removes = invocation.flag('removeSourceFiles');
  // A repeated fetch finds nothing once it has removed the files.
  if (entries.length === 0 && !removes)
    throw notFound(
      printable(`nothing in ${volume} matches ${path}`),
      inTerminal(`See \`robonet volume files ${volume}\`.`),
    );
  if (isPattern(path) && statSync(target, { throwIfNoEntry: false })?.isDirectory() === false)
    throw refused(printable(`${target} is not a folder`), 'Name a folder for the files that match.');
  const base = isPattern(path) ? baseOf(path) : path;
  const copies = entries
    .map((entry) => ({ entry, parts: entry.path.slice(base.length).split('/').filter(Boolean) }))
    .map(({ entry, parts }) => ({ entry, to: parts.some(escapesFolder) ? undefined : join(target, ...parts) }))
    .sort((a, b) => (a.entry.path < b.entry.path ? -1 : 1));
  const steps = copies.flatMap(({ entry, to }) => {
    if (entry.type !== 'file' || to === undefined) return [];
    const isThere = isIncremental(path, invocation) && looksSame(to, entry);
    const copy = isThere ? [] : [`copy ${entry.path} (${formatBytes(entry.bytes)}) from ${volume} to ${to}`];
    return [
      ...copy,
      ...(removes ? [`delete ${entry.path} in ${volume} once its copy is verified, unless it is open`] : []),
    ];
  });
  const run = (): Promise<number> => copyAll(client, fetch, copies, invocation, context);
  return runLocalChange(
    { plan: { steps: steps.length > 0 ? steps : [`copy nothing from ${volume}`] }, run },
    invocation,
    context,
  );
}

async function copyAll(
  client: AgentClient,
  { volume, path, target }: Fetch,
  copies: readonly { readonly entry: FileEntry; readonly to: string | undefined }[],
  invocation: Invocation,
  context: VerbContext,
): Promise<number> {
  const { output, signal } = context;
  const removes = invocation.flag('removeSourceFiles');
  const total = { bytes: 0 };
  const result = { copied: [] as string[], present: [] as string[], deleted: [] as string[] };
  const left: { readonly path: string; readonly why: string }[] = [];
  const copy = async ({ entry, to }: FileCopy, content: Uint8Array | undefined): Promise<void> => {
    const file = { volume, path: entry.path };
    const read: ReadFile = (after) => {
      const isRead = content !== undefined && after === undefined;
      const pieces = isRead ? [content] : client.stream('volumes.read-file', { ...file, after }, { signal });
      return withProgress(pieces, context, total);
    };
    const local = await (isIncremental(path, invocation)
      ? update(read, entry, to, removes)
      : download(read, entry, to));
    (local.isNew ? result.copied : result.present).push(local.path);
    if (local.isNew && local.path !== to)
      output.note(printable(`${to} has other content, so the copy is ${local.path}.`));
    if (!removes) return;
    if (!local.isNew) await requireOtherFile(client, volume, entry, local.path, signal);
    await syncFolders(local.path, target);
    const { sha256 } = await startOf(local.path);
    await client
      .call('volumes.delete-copied', { ...file, sha256 }, { signal, timeoutMs: 0 })
      .catch((error: unknown) => {
        // An approval would cover only this one file, so the command asks for none.
        throw isFault(error) && error.lacking !== undefined ? new Fault(error, error.message) : error;
      });
    result.deleted.push(entry.path);
  };
  const timer = systemClock
    .every(PROGRESS_MS, () => output.note(`${volume}: ${filesText(result.copied)} copied so far`))
    .unref();
  try {
    const files: FileCopy[] = [];
    for (const { entry, to } of copies) {
      if (to === undefined) left.push({ path: entry.path, why: 'this computer cannot have its name' });
      else if (entry.path.includes('\uFFFD'))
        left.push({ path: entry.path, why: 'its name is not UTF-8; `robonet volume export` includes it' });
      else if (entry.type === 'folder') await mkdir(to, { recursive: true });
      else if (entry.type !== 'file') left.push({ path: entry.path, why: 'it is a link or a special file' });
      else files.push({ entry, to });
    }
    const attempt = ({ entry, to }: FileCopy, content?: Uint8Array): Promise<void> =>
      copy({ entry, to }, content).catch((error: unknown) => {
        if (isFault(error, ERROR_CODE.volumeNotFound)) left.push({ path: entry.path, why: 'it is no longer there' });
        else if (!isFault(error, ERROR_CODE.volumeFileDiffers)) throw error;
        else left.push({ path: entry.path, why: `copied but not deleted, because ${error.message}` });
      });
    const { independent = [], dependent = [] } = byIndependence(files);
    const smallFiles = independent.filter(({ entry }) => isSmall(entry));
    const batches = readBatchesOf(smallFiles).filter(({ length }) => length > COPIES_AT_ONCE);
    for (const batch of batches) {
      const paths = batch.map(({ entry }) => entry.path);
      const contents = await readBatch(client, volume, paths, signal);
      await forEachLimited(batch, COPIES_AT_ONCE, (file) => attempt(file, contents.get(file.entry.path)));
    }
    const batched = new Set(batches.flat());
    const others = independent.filter((file) => !batched.has(file));
    await forEachLimited(others, COPIES_AT_ONCE, attempt);
    for (const file of dependent) await attempt(file);
  } catch (error) {
    throw isFault(error) || signal.aborted
      ? error
      : refused(
          printable(`${target} cannot be written: ${fileTrouble(error)}`),
          'Free some space, or name another target.',
        );
  } finally {
    clearInterval(timer);
    const counts = [
      `copied ${filesText(result.copied)} (${formatBytes(total.bytes)}) to ${target}`,
      ...(result.present.length > 0 ? [`skipped ${filesText(result.present)} already there`] : []),
      ...(removes ? [`deleted ${filesText(result.deleted)} in the volume`] : []),
    ];
    output.line(printable(`${volume}: ${counts.join(', ')}.`));
  }
  rememberFetched(context.env, result.copied);
  // The copies end in any order.
  for (const paths of Object.values(result)) paths.sort();
  left.sort((a, b) => (a.path < b.path ? -1 : 1));
  output.document('volume-fetch', { volume, target, ...result, left });
  for (const [why, files] of Map.groupBy(left, (each) => each.why))
    output.complain(printable(`${listOf(files.map((each) => each.path))}: ${why}.`));
  return left.length === 0 ? EXIT.ok : EXIT.partlyFailed;
}

/**
 * Tells apart the copies that cannot affect each other. Such a copy has a name that is free, and that differs from every
 * other also on a file system that ignores case and Unicode normalisation. It thus needs no number.
 */
function byIndependence(files: readonly FileCopy[]): Partial<Record<'independent' | 'dependent', FileCopy[]>> {
  const keyOf = ({ to }: FileCopy): string => to.normalize().toUpperCase();
  const namesakes = Map.groupBy(files, keyOf);
  return Object.groupBy(files, (file) => {
    const isFree = lstatSync(file.to, { throwIfNoEntry: false }) === undefined;
    return isFree && namesakes.get(keyOf(file))?.length === 1 ? 'independent' : 'dependent';
  });
}

/**
 * Throws if the copy is the source itself, as on the volume's node or through a network share. Only then does the source
 * follow a change of the copy's time.
 */
async function requireOtherFile(
  client: AgentClient,
  volume: string,
  { path, modifiedAt }: FileEntry,
  copy: string,
  signal: AbortSignal,
): Promise<void> {
  const probe = modifiedAt + HOUR;
  await setTime(copy, probe);
  let source: FileEntry | undefined;
  try {
    [source] = await Array.fromAsync(client.stream('volumes.files', { volume, path, depth: 0 }, { signal }));
  } finally {
    await setTime(copy, modifiedAt);
  }
  if (Math.abs((source?.modifiedAt ?? 0) - probe) < TIME_RESOLUTION_MS)
    throw refused(
      printable(`${copy} is the file in the volume itself, so it was not deleted`),
      'Name a folder outside the volume.',
    );
}

const filesText = ({ length }: readonly string[]): string => `${String(length)} ${length === 1 ? 'file' : 'files'}`;

/** Makes the names on the way to a copy outlast a power cut of this computer. Windows cannot sync a folder. */
async function syncFolders(file: string, target: string): Promise<void> {
  if (process.platform === 'win32') return;
  const top = dirname(dirname(resolve(target)));
  for (let folder = dirname(resolve(file)); relative(top, folder) !== ''; folder = dirname(folder)) {
    const handle = await open(folder);
    try {
      await handle.sync();
    } finally {
      await handle.close();
    }
  }
}
