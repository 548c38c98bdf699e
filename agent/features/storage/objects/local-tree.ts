/** Reads a local folder with everything below it, without following links. */
import type { Stats } from 'node:fs';
import { lstat } from 'node:fs/promises';
import { join } from 'node:path';
import { messageOf } from '#core/node/command-line/report.ts';
import { bytesOf, namesIn } from '#core/node/local-path.ts';
import { asFolder } from './public/names.ts';
import { localFault, type TransferReport } from './public/transfer.ts';

export interface LocalEntry {
  readonly path: string;
  /** The name under which the entry is stored. A folder's name ends with a slash. */
  readonly name: string;
  readonly size: number;
  readonly stats: Stats;
  /** The status of each parent folder, nearest first. */
  readonly parents: readonly Stats[];
}

export interface LocalTree {
  /** Regular files and links. */
  readonly files: LocalEntry[];
  /** The folders, each listed after the folders that it contains. */
  readonly folders: LocalEntry[];
  /** Sockets, pipes and devices. */
  readonly special: LocalEntry[];
  readonly unreadable: TransferReport['failed'];
}

export async function readTree(root: Pick<LocalEntry, 'path' | 'name' | 'stats'>): Promise<LocalTree> {
  const tree: LocalTree = { files: [], folders: [], special: [], unreadable: [] };
  const fail = (name: string) => (error: unknown) =>
    void tree.unreadable.push({ name, error: messageOf(localFault(error)) });
  const visit = async (entry: LocalEntry): Promise<void> => {
    const { stats } = entry;
    if (!stats.isDirectory())
      return void (stats.isFile() || stats.isSymbolicLink() ? tree.files : tree.special).push(entry);
    const parents = [stats, ...entry.parents];
    for (const part of (await namesIn(entry.path).catch(fail(entry.name))) ?? []) {
      const path = join(entry.path, part);
      const name = asFolder(entry.name) + part;
      const found = await lstat(bytesOf(path)).catch(fail(name));
      if (found !== undefined) await visit({ path, name, size: found.size, stats: found, parents });
    }
    tree.folders.push({ ...entry, name: asFolder(entry.name), size: 0 });
  };
  await visit({ ...root, size: 0, parents: [] });
  return tree;
}
