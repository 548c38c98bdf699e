/** Lists and reads single files of the volumes and host paths in a backup. */
import { posix } from 'node:path';
import { errors } from '#agent/features/storage/objects/public/errors.ts';
import { batchesOf } from '#agent/platform/control/concurrency.ts';
import { Fault } from '#core/errors/fault.ts';
import { printable } from '#core/terminal/table.ts';
import type { BackupFolder } from './backup-folder.ts';
import type { FileListing } from './contract.ts';
import { type Entry, type Generation, snapshotOf, totalBytes } from './generations.ts';
import { BACKUP_LIMITS as LIMITS } from './limits.ts';
import { archiveOf } from './restic/archive.ts';
import { nameOf, type TreeNode } from './restic/format.ts';
import { paced } from './restic/repository.ts';
import { hostPathOf } from './state/manifest.ts';

export interface Selection {
  /** `APP/VOLUME/…` or `/HOST/PATH/…`. A listing also takes what comes before those, down to the empty path. */
  readonly path: string;
  readonly asOf?: number | undefined;
}

/** A volume or a host path. */
interface Root {
  readonly path: string;
  readonly folder: BackupFolder;
  readonly entries: readonly Entry[];
  /** When it was copied. */
  readonly time: number;
  readonly previous: Root | undefined;
}

const READS_AT_ONCE = 4;
/** A larger one lists archives of some 100 GB. Parsing it would keep an agent from renewing its leases. */
const GENERATION_BYTES_MAX = 1024 ** 2;
const ARCHIVE_ADVICE =
  'Restore the app beside the original with `robonet backup restore APP --as COPY --as-of DATE`, and take the files from there.';
const TYPES: Partial<Record<TreeNode['type'], FileListing['type']>> = { file: 'file', dir: 'folder', symlink: 'link' };

/** No `..` is left unless it leads, and then it matches nothing. */
export const normalPath = (path: string): string => posix.normalize(path).replace(/^\.?\/?$|\/$/, '');
const isWithin = (path: string, folder: string): boolean => folder === '' || `${path}/`.startsWith(`${folder}/`);
const notFound = (text: string, next = 'List the folder above it, or choose another date.'): Fault =>
  new Fault(errors['RN-OBJECT-001'], printable(text), { next });

export async function listFiles(backup: BackupFolder, selection: Selection): Promise<FileListing> {
  const path = normalPath(selection.path);
  const { roots, times } = await rootsOf(backup, path, selection.asOf);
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

/** A file's content, or else a tar archive whose top member has the path's last name. */
export async function* fetchFiles(
  backup: BackupFolder,
  selection: Selection & { readonly asArchive?: boolean | undefined },
): AsyncGenerator<Uint8Array> {
  const path = normalPath(selection.path);
  const { roots } = await rootsOf(backup, path, selection.asOf);
  const root = roots.findLast((each) => isWithin(path, each.path));
  if (root === undefined)
    throw notFound(`"${path}" is not in one volume or host path`, printable(`Name one, such as ${roots[0]?.path}.`));
  const node = await findNode(root, path);
  const { repository } = root.folder;
  if (node.type === 'file' && selection.asArchive !== true) yield* repository.content(node.content ?? []);
  else yield* archiveOf(repository, node, posix.basename(path));
}

/** Those above or below the path, each from the newest generation up to the time that has it. */
async function rootsOf(
  backup: BackupFolder,
  path: string,
  asOf = Infinity,
): Promise<{ roots: Root[]; times: number[] }> {
  const roots = new Map<string, Root>();
  const times = new Set<number>();
  let advice: string | undefined;
  const add = (folder: BackupFolder, generation: Generation, pathOf: (name: string) => string | undefined): void => {
    for (const [name, entries] of Map.groupBy(generation.entries, (entry) => entry.name)) {
      const root = pathOf(name);
      if (root === undefined || !(isWithin(path, root) || isWithin(root, path))) continue;
      // A generation carries the earlier snapshot of files that were unchanged or could not be read.
      const made = entries[0] && snapshotOf(entries[0])?.time;
      const time = made === undefined ? (generation.time ?? 0) : Date.parse(made);
      times.add(time);
      if (time <= asOf) roots.set(root, { path: root, folder, entries, time, previous: roots.get(root) });
    }
  };
  const addAll = async (folder: BackupFolder, pathOf: Parameters<typeof add>[2]): Promise<void> => {
    const all = await folder.numbers();
    const small: number[] = [];
    for (const number of all) if ((await folder.sizeOfGeneration(number)) <= GENERATION_BYTES_MAX) small.push(number);
    if (small.at(-1) !== all.at(-1))
      throw notFound(
        'the backup has large archives that were made without restic, and cannot be browsed',
        ARCHIVE_ADVICE,
      );
    if (small.length < all.length) advice = ARCHIVE_ADVICE;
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

/** The error for a deleted file names the last date that has it. */
async function findNode(root: Root, path: string): Promise<TreeNode> {
  if (!root.entries.some(snapshotOf))
    throw notFound(`that copy of ${root.path} was made without restic, and cannot be browsed`, ARCHIVE_ADVICE);
  const node = await nodeIn(root, path);
  if (node !== undefined) return node;
  let earlier = root.previous;
  while (earlier !== undefined && (await nodeIn(earlier, path)) === undefined) earlier = earlier.previous;
  const next = earlier && `An earlier backup has it; add --as-of ${new Date(earlier.time).toISOString()}`;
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
