/** Finds out whether a volume or host path has lost most of its data between two copies. It reads only the folders that differ. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { type Entry, snapshotOf, totalBytes } from '../model/generations.ts';
import type { SourceLoss } from '../model/holds.ts';
import { BACKUP_LIMITS as LIMITS } from '../model/limits.ts';
import { nameOf, type TreeNode } from '../restic/format.ts';

export type Shrinkage = Pick<SourceLoss, 'cause' | 'below'>;

export interface Trees {
  root(tree: string): Promise<TreeNode>;
  nodes(tree: string): Promise<Iterable<TreeNode>>;
}

interface Amount {
  bytes: number;
  files: number;
}

/** Matches the journal files that a database empties by itself, which do not count as lost data. */
const JOURNAL = /-(?:wal|shm|journal)$/;
/** The inode numbers of the root folder in FAT and tmpfs, ext4, NTFS, XFS and btrfs. */
const ROOT_INODES = new Set([1, 2, 5, 128, 256]);

/**
 * Returns how the later copy has lost most of the earlier copy's data, or undefined if it has not. A copy that is an
 * archive or damaged is judged by its size alone.
 */
export async function shrinkageOf(
  trees: Trees,
  before: readonly Entry[],
  after: readonly Entry[],
  mayHaveMounts: boolean,
): Promise<Shrinkage | undefined> {
  const earlierTree = before[0] && snapshotOf(before[0])?.tree;
  const laterTree = after[0] && snapshotOf(after[0])?.tree;
  if (earlierTree !== undefined && earlierTree === laterTree) return undefined;
  try {
    if (earlierTree !== undefined && laterTree !== undefined) {
      const comparison = new Comparison(trees, mayHaveMounts);
      return await comparison.judge(await trees.root(earlierTree), await trees.root(laterTree), totalBytes(after));
    }
  } catch (error) {
    if (!isFault(error, ERROR_CODE.fileStoreBackupUnusable)) throw error;
  }
  const lostBytes = totalBytes(before) - totalBytes(after);
  return lostBytes > totalBytes(after) && lostBytes >= LIMITS.lostBytesMin ? { cause: 'bytes' } : undefined;
}

class Comparison {
  readonly #trees: Trees;
  readonly #mayHaveMounts: boolean;
  #unmounted: string | undefined;

  constructor(trees: Trees, mayHaveMounts: boolean) {
    this.#trees = trees;
    this.#mayHaveMounts = mayHaveMounts;
  }

  async judge(before: TreeNode, after: TreeNode, bytesAfter: number): Promise<Shrinkage | undefined> {
    const lost = await this.#lost(before, after, '');
    if (this.#unmounted !== undefined) return { cause: 'mount', below: this.#unmounted };
    const isNoticeable = lost.bytes >= LIMITS.lostBytesMin || lost.files > 0 || bytesAfter === 0;
    if (lost.bytes > bytesAfter && isNoticeable) return { cause: 'bytes' };
    return (await this.#hasFewerFiles(after, lost.files)) ? { cause: 'files' } : undefined;
  }

  /**
   * Returns the net bytes and files lost below a node. The amounts are negative after growth, so files that were moved
   * or replaced do not count.
   */
  async #lost(before: TreeNode | undefined, after: TreeNode | undefined, path: string): Promise<Amount> {
    const lost = { bytes: ownBytes(before) - ownBytes(after), files: ownFiles(before) - ownFiles(after) };
    if (before?.subtree === after?.subtree) return lost;
    const pairs = new Map<string, { earlier?: TreeNode; later?: TreeNode }>();
    for (const earlier of await this.#children(before)) pairs.set(earlier.name, { earlier });
    for (const later of await this.#children(after)) pairs.set(later.name, { ...pairs.get(later.name), later });
    for (const [name, { earlier, later }] of pairs) {
      const { bytes, files } = await this.#lost(earlier, later, `${path}/${nameOf({ name }).toString()}`);
      lost.bytes += bytes;
      lost.files += files;
    }
    const mayBeUnmounted = this.#mayHaveMounts && path !== '' && before && after && looksUnmounted(before, after);
    if (mayBeUnmounted && (await this.#hasLostMost(after, lost))) this.#unmounted = path.slice(1);
    return lost;
  }

  async #hasLostMost(folder: TreeNode, lost: Amount): Promise<boolean> {
    const left = await this.#lost(folder, undefined, '');
    return lost.bytes > left.bytes || lost.files > left.files;
  }

  /** Whether the tree has fewer than `count` files. Stops counting at `count`. */
  async #hasFewerFiles(root: TreeNode, count: number): Promise<boolean> {
    const waiting = [root];
    let found = 0;
    for (let node = waiting.pop(); node !== undefined && found < count; node = waiting.pop()) {
      found += ownFiles(node);
      for (const child of await this.#children(node)) waiting.push(child);
    }
    return found < count;
  }

  async #children(node: TreeNode | undefined): Promise<Iterable<TreeNode>> {
    return node?.subtree === undefined ? [] : this.#trees.nodes(node.subtree);
  }
}

const ownFiles = (node: TreeNode | undefined): number => Number(node?.type === 'file' && !JOURNAL.test(node.name));
const ownBytes = (node: TreeNode | undefined): number => ownFiles(node) * (node?.size ?? 0);

/**
 * Whether a folder looks like a mount point that has lost its disk: its inode has changed, and either it is now older
 * or it was the root of a file system.
 */
function looksUnmounted(before: TreeNode, after: TreeNode): boolean {
  if (before.type !== 'dir' || after.type !== 'dir' || before.inode === after.inode) return false;
  return ROOT_INODES.has(before.inode ?? 0) || Date.parse(after.mtime) < Date.parse(before.mtime);
}
