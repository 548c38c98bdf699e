/** What a fake volume disk stores, and which of it a power cut undoes. */
import { basename, dirname } from 'node:path';
import { unavailable } from '#agent/features/deploy/volumes/public/errors.ts';
import type { FakeHost } from './host.ts';
import type { Files } from './volume-archives.ts';

/** A subvolume, or the folder of a service's local volumes. A change replaces it, so a snapshot can share it. */
export interface Tree {
  /** Of a snapshot. A received one has its sender's. */
  readonly uuid?: string;
  readonly volumes: ReadonlyMap<string, Files>;
}

const COMMIT_INTERVAL_MS = 30_000;

export class Medium {
  /** By their path on the disk, where a pool is `FOLDER/pool`. */
  readonly trees = new Map<string, Tree>();
  readonly folders = new Set<string>();
  /** By copy, its snapshots from before a transfer that is not committed. */
  readonly transfers = new Map<string, ReadonlyMap<string, Tree>>();
  /** The path on the disk of each mount point. */
  readonly mounts = new Map<string, string>();
  /** By the subvolume that they are in, and by `VOLUME/PATH`. No snapshot has them. */
  readonly nested = new Map<string, ReadonlyMap<string, Files>>();
  /** Reads that have met a bad block. */
  errors = 0;
  isFull = false;
  isMissing = false;
  /** The mounted pool has met a write error. */
  isReadOnly = false;
  hang: PromiseWithResolvers<void> | undefined;
  completed = 0;
  readonly #host: FakeHost;
  /** The durable state of the trees that have changed since the last sync. */
  readonly #durable = new Map<string, Tree | undefined>();

  constructor(host: FakeHost) {
    this.#host = host;
  }

  async read<Result>(name: string, typicalMs: number, effect: () => Result): Promise<Result> {
    while (this.hang !== undefined) await this.hang.promise;
    return this.#host.call(`volumeDisk.${name}`, typicalMs, () => {
      this.requirePresent();
      this.completed += 1;
      return effect();
    });
  }

  /** Ends with a sync. */
  write<Result>(name: string, path: string, effect: () => Result): Promise<Result> {
    return this.read(name, 40, () => {
      this.requireWritable(path);
      const result = effect();
      this.sync();
      return result;
    });
  }

  requirePresent(): void {
    if (this.isMissing) throw unavailable('the data disk is missing', 'Connect and mount it.');
  }

  failRead(): never {
    this.errors += 1;
    throw new Error('Input/output error');
  }

  requireWritable(path: string): void {
    this.requirePresent();
    if (this.isReadOnly && isInPool(path)) throw new Error('Read-only file system');
    if (this.isFull) throw new Error('No space left on device');
    if (isInPool(this.locate(path))) throw new Error('the file system of volumes is not mounted');
  }

  locate(path: string): string {
    for (const [point, source] of this.mounts) if (path.startsWith(point)) return source + path.slice(point.length);
    return path;
  }

  find(path: string): Tree | undefined {
    return this.trees.get(this.locate(path));
  }

  get(path: string): Tree {
    const tree = this.find(path);
    if (tree === undefined) throw new Error(`${path}: No such file or directory`);
    return tree;
  }

  /** The trees below a folder, by their relative paths. */
  below(folder: string): Map<string, Tree> {
    const prefix = `${this.locate(folder)}/`;
    const found = this.trees.entries().filter(([path]) => path.startsWith(prefix));
    return new Map(found.map(([path, tree]) => [path.slice(prefix.length), tree]));
  }

  /** Undefined deletes it. */
  set(path: string, tree: Tree | undefined): void {
    const located = this.locate(path);
    if (!this.#durable.has(located)) this.#durable.set(located, this.trees.get(located));
    this.#store(located, tree);
    if (tree === undefined) this.nested.delete(located);
  }

  create(path: string, tree: Tree): void {
    if (this.find(path) !== undefined) throw new Error(`${path}: File exists`);
    this.set(path, tree);
  }

  volume(path: string): Files | undefined {
    return this.find(dirname(path))?.volumes.get(basename(path));
  }

  setVolume(path: string, files: Files | undefined): void {
    const volumes = new Map(this.find(dirname(path))?.volumes);
    if (files !== undefined) volumes.set(basename(path), files);
    else if (!volumes.delete(basename(path))) return;
    this.set(dirname(path), { volumes });
  }

  /** One tree, or all. */
  sync(path?: string): void {
    if (path === undefined) this.#durable.clear();
    else this.#durable.delete(this.locate(path));
  }

  syncLater(): void {
    this.#host.after(COMMIT_INTERVAL_MS, () => {
      if (this.hang === undefined) this.sync();
    });
  }

  loseUnsynced(): void {
    for (const [path, tree] of this.#durable) this.#store(path, tree);
    this.sync();
  }

  #store(path: string, tree: Tree | undefined): void {
    if (tree === undefined) this.trees.delete(path);
    else this.trees.set(path, tree);
  }
}

const isInPool = (path: string): boolean => path.startsWith('/run/robonet-volumes/');
