/** Finds what a backup has copied of a file, without reading the copy. */
import { type Entry, snapshotOf } from '../model/generations.ts';
import { nameOf, type TreeNode } from '../restic/format.ts';
import type { Repository } from '../restic/repository.ts';
import type { Chunk } from './schemas.ts';

/**
 * Returns the chunks of a file in a source's copy. `file` is relative to the source, and empty if the source is the
 * file. Undefined if the copy has no such file, or is an archive instead of a snapshot of restic.
 */
export async function copiedChunks(
  repository: Pick<Repository, 'root' | 'nodes' | 'lengthOf'>,
  [entry]: readonly Entry[],
  file: string,
): Promise<readonly Chunk[] | undefined> {
  const tree = entry && snapshotOf(entry)?.tree;
  if (tree === undefined) return undefined;
  let node: TreeNode | undefined = await repository.root(tree);
  for (const name of file.split('/').filter(Boolean)) {
    if (node?.subtree === undefined) return undefined;
    const children: Generator<TreeNode> = await repository.nodes(node.subtree);
    node = children.find((child) => nameOf(child).toString() === name);
  }
  if (node?.type !== 'file') return undefined;
  const chunks: Chunk[] = [];
  let offset = 0;
  // restic names each blob by the SHA-256 of its content.
  for (const sha256 of node.content ?? []) {
    const length = await repository.lengthOf(sha256);
    chunks.push({ offset, length, sha256 });
    offset += length;
  }
  return chunks;
}
