/**
 * Reads a snapshot that may be damaged as a tar archive, in one pass. Zeros stand in for a damaged blob. The archive
 * then ends with the last intact version of each such file, which tar unpacks over the damaged one.
 */
import { archiveOf, childOf, END_OF_ARCHIVE, type Item, membersOf } from './archive.ts';
import { nameOf, type TreeNode } from './format.ts';
import { isDamage, type Repository, unusable } from './repository.ts';
import type { Snapshot } from './writer.ts';

/** The most damaged files and folders for which an earlier version is looked up. */
const LOOKUPS_MAX = 1_000;

export interface Damage extends Item {
  /** The blobs for which zeros stand in. Empty if the file was left out, or the folder stayed empty. */
  readonly blobs: readonly string[];
  /** The time of the earlier snapshot from which the item was taken instead, if there is an intact version. */
  readonly replacedFrom?: string;
}

export interface SalvageSources {
  /** Blobs that were found elsewhere, and checked against their hashes. */
  readonly recovered: ReadonlyMap<string, Uint8Array>;
  /** Returns the same volume's earlier snapshots, newest first. */
  earlier(): Promise<readonly Snapshot[]>;
}

export class Salvage {
  /** The damaged files and folders. The list is complete once the archive has ended. */
  readonly damage: Damage[] = [];
  /** The number of files without a lost blob. They are counted only if there is damage. */
  intactFiles = 0;
  readonly #repository: Repository;
  readonly #sources: SalvageSources;
  readonly #lostBlobs = new Set<string>();
  #hasReadableBlob = false;

  constructor(repository: Repository, sources: SalvageSources) {
    this.#repository = repository;
    this.#sources = sources;
  }

  /**
   * Yields the snapshot as a tar archive. Throws if the top folder is damaged, or no file has a readable part. Call it
   * only once.
   */
  async *archive(tree: string): AsyncGenerator<Uint8Array> {
    const repository = this.#repository;
    const top = { node: await repository.root(tree), path: Buffer.from('.') };
    const skipped = new Map<string, Item>();
    const members = membersOf(repository, top, (item) => skipped.set(item.path.toString('latin1'), item));
    yield* repository.content(members, (blob, length) => Promise.resolve(this.#standIn(blob, length)));
    if (skipped.size + this.#lostBlobs.size > 0) {
      const found = await Array.fromAsync(this.#damageIn(top, skipped));
      const snapshots = await this.#sources.earlier();
      for (const [index, damage] of found.entries()) {
        const version = index < LOOKUPS_MAX ? await this.#intactVersion(damage, snapshots) : undefined;
        if (version !== undefined) yield* repository.content(membersOf(repository, { ...damage, node: version.node }));
        this.damage.push({ ...damage, ...(version && { replacedFrom: version.time }) });
      }
      const hasData = this.#hasReadableBlob || this.damage.some(({ replacedFrom }) => replacedFrom !== undefined);
      if (!hasData) throw unusable('damaged in the backup');
    }
    yield Buffer.from(END_OF_ARCHIVE);
  }

  #standIn(blob: string, length: number): Uint8Array {
    const recovered = this.#sources.recovered.get(blob);
    if (recovered === undefined) this.#lostBlobs.add(blob);
    return recovered ?? Buffer.alloc(length);
  }

  async *#damageIn(item: Item, skipped: ReadonlyMap<string, Item>): AsyncGenerator<Damage> {
    const { subtree, content } = item.node;
    if (skipped.has(item.path.toString('latin1'))) yield { ...item, blobs: [] };
    else if (subtree !== undefined)
      for (const child of await this.#repository.nodes(subtree)) yield* this.#damageIn(childOf(item, child), skipped);
    else if (content != null) {
      const blobs = content.filter((blob) => this.#lostBlobs.has(blob));
      this.#hasReadableBlob ||= blobs.length < content.length;
      if (blobs.length > 0) yield { ...item, blobs };
      else this.intactFiles += 1;
    }
  }

  async #intactVersion(
    { node: damaged, path }: Item,
    snapshots: readonly Snapshot[],
  ): Promise<{ node: TreeNode; time: string } | undefined> {
    const contentOf = ({ subtree, content }: TreeNode): string => subtree ?? String(content);
    const tried = new Set([contentOf(damaged)]);
    for (const { tree, time } of snapshots) {
      try {
        const node = await this.#find(tree, path);
        if (node?.type !== damaged.type || tried.has(contentOf(node))) continue;
        tried.add(contentOf(node));
        await Array.fromAsync(archiveOf(this.#repository, node, '.'), ({ length }) => length);
        return { node, time };
      } catch (error) {
        if (!isDamage(error)) throw error;
      }
    }
    return undefined;
  }

  async #find(tree: string, path: Buffer): Promise<TreeNode | undefined> {
    let node: TreeNode | undefined = await this.#repository.root(tree);
    for (const name of path.toString('latin1').split('/').slice(1)) {
      if (node?.subtree === undefined) return undefined;
      const children: Generator<TreeNode> = await this.#repository.nodes(node.subtree);
      node = children.find((child) => nameOf(child).toString('latin1') === name);
    }
    return node;
  }
}
