/** Lists and reads single files of the volumes and host paths in a backup. */
import { type Advice, inTerminal } from '#core/errors/advice.ts';
import { quoteWord } from '#core/terminal/quoting.ts';
import { posix } from 'node:path';
import { errors } from '#agent/features/storage/objects/public/errors.ts';
import { batchesOf } from '#agent/platform/control/concurrency.ts';
import { Fault } from '#core/errors/fault.ts';
import { printable } from '#core/terminal/table.ts';
import type { BackupFolder } from '../format/backup-folder.ts';
import { contentOf } from '../format/chunk-series.ts';
import type { FileListing } from '../model/schemas.ts';
import { type Entry, type Generation, snapshotOf, totalBytes } from '../model/generations.ts';
import { BACKUP_LIMITS as LIMITS } from '../model/limits.ts';
import { archiveOf } from '../restic/archive.ts';
import { nameOf, type TreeNode } from '../restic/format.ts';
import { paced } from '../restic/repository.ts';
import { hostPathOf } from '../state/manifest.ts';

export interface Selection {
  /** `APP/VOLUME/…` or `/HOST/PATH/…`. A listing also accepts a parent of these paths, including the empty path. */
  readonly path: string;
  readonly asOf?: number | undefined;
  /** The largest generation file to read. Generations with a larger file are skipped. */
  readonly generationBytesMax?: number;
}

/** The copy of one volume or host path in one generation of the backup. */
interface Root {
  readonly path: string;
  readonly folder: BackupFolder;
  readonly entries: readonly Entry[];
  /** The time at which the volume or host path was copied. */
  readonly time: number;
  /** The next older copy. Copies that are archives are skipped, because their entries take much memory. */
  readonly previous: Root | undefined;
}

const READS_AT_ONCE = 4;
/** A copy that was made without restic is listed as this one file. */
const ARCHIVE = 'archive.tar';
const LARGE_ADVICE = inTerminal(
  'For large copies that were made without restic, run `robonet backup ls --from TARGET`.',
);
const TYPES: Partial<Record<TreeNode['type'], FileListing['type']>> = { file: 'file', dir: 'folder', symlink: 'link' };

/** Normalizes a path and drops a trailing slash. A `..` remains only at the start, where it matches nothing. */
export const normalPath = (path: string): string => posix.normalize(path).replace(/^\.?\/?$|\/$/, '');
const isWithin = (path: string, folder: string): boolean => folder === '' || `${path}/`.startsWith(`${folder}/`);
const isArchive = ({ entries }: Root): boolean => !entries.some(snapshotOf);
const notFound = (text: string, next: Advice | string = 'List the folder above it, or choose another date.'): Fault =>
  new Fault(errors.storedFileNotFound, printable(text), { next });

export async function listFiles(backup: BackupFolder, selection: Selection): Promise<FileListing> {
  const path = normalPath(selection.path);
  const { roots, times } = await rootsOf(backup, path, selection);
  const root = roots.findLast((each) => isWithin(path, each.path));
  if (root === undefined) {
    const entries = roots.map(({ path: name, entries: own, time }) => ({
      name: path === '' ? name : name.slice(path.length + 1),
      type: 'folder' as const,
      bytes: totalBytes(own),
      modifiedAt: time,
    }));
    return { time: Math.max(...roots.map(({ time }) => time)), times, type: 'folder', entries, more: 0 };
  }
  if (isArchive(root) && isWithin(`${root.path}/${ARCHIVE}`, path)) {
    const entries = [{ name: ARCHIVE, type: 'file' as const, bytes: totalBytes(root.entries), modifiedAt: root.time }];
    return { time: root.time, times, type: path === root.path ? 'folder' : 'file', entries, more: 0 };
  }
  const node = await findNode(root, path);
  const listing: FileListing = { time: root.time, times, type: TYPES[node.type] ?? 'other', entries: [], more: 0 };
  for await (const each of node.subtree === undefined
    ? [node]
    : paced(await root.folder.repository.nodes(node.subtree)))
    if (listing.entries.length === LIMITS.listedFilesMax) listing.more += 1;
    else
      listing.entries.push({
        name: nameOf(each).toString(),
        type: TYPES[each.type] ?? 'other',
        bytes: each.size ?? 0,
        modifiedAt: Date.parse(each.mtime),
      });
  return listing;
}

/**
 * Yields a file's content. For a folder, or with `asArchive`, yields a tar archive whose top entry has the path's last
 * name.
 */
export async function* fetchFiles(
  backup: BackupFolder,
  selection: Selection & { readonly asArchive?: boolean | undefined },
): AsyncGenerator<Uint8Array> {
  const path = normalPath(selection.path);
  const { roots } = await rootsOf(backup, path, selection);
  const root = roots.findLast((each) => isWithin(path, each.path));
  if (root === undefined)
    throw notFound(`"${path}" is not in one volume or host path`, printable(`Name one, such as ${roots[0]?.path}.`));
  if (isArchive(root) && path === `${root.path}/${ARCHIVE}`) {
    yield* contentOf(root.folder, root.entries);
    return;
  }
  const node = await findNode(root, path);
  const { repository } = root.folder;
  if (node.type === 'file' && selection.asArchive !== true) yield* repository.content(node.content ?? []);
  else yield* archiveOf(repository, node, posix.basename(path));
}

/**
 * Returns the volumes and host paths that contain `path` or lie below it, each in its newest copy up to `asOf`, and the
 * times of all their copies.
 */
async function rootsOf(
  backup: BackupFolder,
  path: string,
  { asOf = Infinity, generationBytesMax = Infinity }: Selection,
): Promise<{ roots: Root[]; times: number[] }> {
  const roots = new Map<string, Root>();
  const times = new Set<number>();
  let advice: Advice | undefined;
  const add = (folder: BackupFolder, generation: Generation, pathOf: (name: string) => string | undefined): void => {
    for (const [name, entries] of Map.groupBy(generation.entries, (entry) => entry.name)) {
      const root = pathOf(name);
      if (root === undefined || !(isWithin(path, root) || isWithin(root, path))) continue;
      // A generation carries the earlier snapshot of files that were unchanged or could not be read.
      const made = entries[0] && snapshotOf(entries[0])?.time;
      const time = made === undefined ? (generation.time ?? 0) : Date.parse(made);
      times.add(time);
      const last = roots.get(root);
      const previous = last !== undefined && isArchive(last) ? last.previous : last;
      if (time <= asOf) roots.set(root, { path: root, folder, entries, time, previous });
    }
  };
  const addAll = async (folder: BackupFolder, pathOf: Parameters<typeof add>[2]): Promise<void> => {
    const all = await folder.numbers();
    const small: number[] = [];
    for (const number of all) if ((await folder.sizeOfGeneration(number)) <= generationBytesMax) small.push(number);
    if (small.at(-1) !== all.at(-1))
      throw notFound('the backup has archives that are too large for a node to list', LARGE_ADVICE);
    if (small.length < all.length) advice = LARGE_ADVICE;
    for (const numbers of batchesOf(small, READS_AT_ONCE))
      for (const { generation } of await Promise.all(numbers.map((number) => folder.readGeneration(number))))
        if (generation !== undefined) add(folder, generation, pathOf);
  };
  if (!path.startsWith('/')) await addAll(backup.volumes(), (name) => name);
  if (path === '' || path.startsWith('/')) await addAll(backup.mesh(), hostPathOf);
  if (roots.size === 0)
    throw notFound(
      `the backup has no ${path || 'volume or host path'}${times.size > 0 ? ' from that time' : ''}`,
      advice,
    );
  return {
    roots: [...roots.values()].sort((a, b) => (a.path < b.path ? -1 : 1)),
    times: [...times].sort((a, b) => a - b),
  };
}

/**
 * Returns the restic tree node at `path`. The error for a deleted file names the last date at which the backup has it.
 */
async function findNode(root: Root, path: string): Promise<TreeNode> {
  if (isArchive(root))
    throw notFound(
      `that copy of ${root.path} is one archive, because it was made without restic`,
      inTerminal(
        printable(`Get it with \`robonet backup get ${quoteWord(`${root.path}/${ARCHIVE}`)}\` and the same options.`),
      ),
    );
  const node = await nodeIn(root, path);
  if (node !== undefined) return node;
  let earlier = root.previous;
  while (earlier !== undefined && (await nodeIn(earlier, path)) === undefined) earlier = earlier.previous;
  const next = earlier && inTerminal(`An earlier backup has it; add --as-of ${new Date(earlier.time).toISOString()}`);
  throw notFound(`the backup has no ${path} from that time`, next);
}

async function nodeIn({ path: top, folder, entries: [entry] }: Root, path: string): Promise<TreeNode | undefined> {
  const snapshot = entry && snapshotOf(entry);
  let node: TreeNode | undefined = snapshot && (await folder.repository.root(snapshot.tree));
  for (const name of path.slice(top.length).split('/').slice(1))
    node = node?.subtree === undefined ? undefined : await findChild(folder, node.subtree, name);
  return node;
}

async function findChild({ repository }: BackupFolder, tree: string, name: string): Promise<TreeNode | undefined> {
  let found: TreeNode | undefined;
  for await (const node of paced(await repository.nodes(tree))) {
    if (nameOf(node).toString() !== name) continue;
    if (found !== undefined) throw notFound(`several names that are not UTF-8 read as ${name}`, 'Get their folder.');
    found = node;
  }
  return found;
}
