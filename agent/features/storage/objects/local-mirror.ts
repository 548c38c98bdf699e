/** The local side of `store get --mirror`. A local deletion cannot be undone, so without --force a file goes only if the store has its content. */
import type { Stats } from 'node:fs';
import { rmdir, unlink } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { messageOf } from '#core/node/command-line/report.ts';
import { bytesOf, namesIn } from '#core/node/local-path.ts';
import type { ContentCheck } from './content-check.ts';
import type { ObjectInfo } from './public/object-info.ts';
import { ignoreUnreadable, versionOfPartial } from './download.ts';
import type { LocalEntry, LocalTree } from './local-tree.ts';
import { countFiles, refuseIfEmptied } from './mirror.ts';
import { foldersOf } from './public/names.ts';
import type { ReadOnlyFolders } from './read-only-folders.ts';
import { localFault, type TransferReport } from './public/transfer.ts';

export interface MirrorSource {
  readonly prefix: string;
  readonly objects: readonly ObjectInfo[];
  readonly history: ReadonlyMap<string, readonly ObjectInfo[]>;
}

interface MirrorOptions {
  readonly isForced: boolean;
  readonly isDryRun: boolean;
  readonly content: ContentCheck;
  readonly readOnly: ReadOnlyFolders;
}

export interface Deletions {
  readonly removed: string[];
  /** Files that the store has no copy of. */
  readonly kept: string[];
  readonly failed: TransferReport['failed'];
}

/** Whether one of the versions is readable and has the file's content. */
export async function isRetained(
  content: ContentCheck,
  path: string,
  stats: Stats,
  versions: readonly ObjectInfo[] = [],
): Promise<boolean> {
  for (const version of versions)
    if (!version.deleted && version.copies > 0 && (await content.matches(path, stats, version).catch(ignoreUnreadable)))
      return true;
  return false;
}

export async function deleteExtra(
  tree: LocalTree,
  { prefix, objects, history }: MirrorSource,
  options: MirrorOptions,
): Promise<Deletions> {
  const { isForced, isDryRun, content, readOnly } = options;
  const names = new Set(objects.map(({ name }) => name));
  const versions = new Set(objects.map(({ version }) => version));
  const gone = [] as LocalEntry[];
  const abandoned = [] as LocalEntry[];
  const kept = [] as string[];
  for (const file of tree.files.filter(({ name }) => !names.has(name))) {
    const partial = versionOfPartial(basename(file.path));
    if (partial !== undefined) abandoned.push(...(versions.has(partial) ? [] : [file]));
    else if (isForced || (await isRetained(content, file.path, file.stats, history.get(file.name)))) gone.push(file);
    else kept.push(file.path);
  }
  if (!isForced && gone.length > 0)
    refuseIfEmptied(
      `"${prefix}"`,
      countFiles(objects),
      tree.files.filter(({ name }) => names.has(name)).length + gone.length,
    );

  const removed = new Set<string>();
  const failed = [...tree.unreadable];
  const remove = async ({ path, name }: LocalEntry, how: typeof unlink): Promise<void> => {
    try {
      if (!isDryRun) await readOnly.unlock(dirname(path)).then(() => how(bytesOf(path)));
      removed.add(path);
    } catch (error) {
      failed.push({ name, error: messageOf(localFault(error)) });
    }
  };
  for (const file of [...gone, ...abandoned]) await remove(file, unlink);
  const current = foldersOf(names);
  const former = foldersOf(history.keys());
  for (const folder of tree.folders) {
    const { name, path } = folder;
    if (
      name === prefix ||
      current.has(name) ||
      !(isForced || former.has(name)) ||
      tree.unreadable.some((each) => `${each.name}/` === name)
    )
      continue;
    if ((await namesIn(path)).every((part) => removed.has(join(path, part)))) await remove(folder, rmdir);
  }
  return { removed: [...removed], kept, failed };
}
