/** The files that a build's steps read from its contexts. */
import { BuildRefusal, at } from '../dockerfile/refusal.ts';
import type { Copy, Mount, Step } from '../dockerfile/steps.ts';
import { IMAGE_LIMITS as LIMITS } from '../public/limits.ts';
import { PatternError } from '../public/path-patterns.ts';
import { formatBytes } from '#core/terminal/size.ts';
import type { ContextStore } from './context-store.ts';
import type { ContextFile, ContextTree, Placed, Source } from './context-tree.ts';
import type { Item } from './layer-entries.ts';

/** How gzip, bzip2, xz and zstd files start. */
const COMPRESSED_START = /^(?:1f8b08|425a68|fd377a585a00|28b52ffd)/;
const TAR_MAGIC_OFFSET = 257;

export class StepInputs {
  readonly #store: ContextStore;
  readonly #sources = new Map<Copy | Mount, readonly Source[]>();
  readonly #used = new Set<ContextFile>();

  /** Refuses a step whose source is missing. */
  constructor(steps: readonly Step[], tree: ContextTree, store: ContextStore) {
    this.#store = store;
    for (const step of steps) at(step, () => this.#select(step, tree));
    for (const { files } of this.#sources.values().flatMap((sources) => sources))
      for (const [, file] of files) if (file.type === 'file') this.#used.add(file);
    const bytes = this.#used.values().reduce((sum, { size }) => sum + size, 0);
    if (bytes > LIMITS.contextBytesMax)
      throw new BuildRefusal(
        `the Dockerfile uses ${formatBytes(bytes)} of files, and the limit is ${formatBytes(LIMITS.contextBytesMax)}; list what the image does not need in .dockerignore`,
      );
  }

  #select({ action }: Step, tree: ContextTree): void {
    try {
      if (action.kind === 'copy' && action.from.kind === 'context')
        this.#sources.set(action, tree.sourcesOf(action.from.name, action));
    } catch (error) {
      throw error instanceof PatternError ? new BuildRefusal(error.message) : error;
    }
    for (const mount of action.kind === 'run' ? action.mounts : [])
      if (mount.kind === 'bind' && mount.from.kind === 'context')
        this.#sources.set(mount, [{ isFolder: true, files: tree.subtree(mount.from.name, mount.source) }]);
  }

  /** Returns the positions in the listing of the files that the builder lacks, in the order in which they are read. */
  missing(): readonly number[] {
    return [...this.#used].filter((file) => !this.#store.has(file)).map(({ index }) => index);
  }

  sourcesOf(reader: Copy | Mount): readonly Source[] {
    return this.#sources.get(reader) ?? [];
  }

  itemsOf(sources: readonly Source[]): readonly Item[] {
    return sources.flatMap(({ files }) => files.map((placed) => this.#itemOf(placed)));
  }

  /** False for what `ADD` copies as it is. Buildah decides about the rest. */
  async mayBeArchive({ isFolder, files }: Source): Promise<boolean> {
    const [name = '', file] = files[0] ?? [];
    if (isFolder || file === undefined) return false;
    const content = await this.#store.read(file);
    for await (const piece of Buffer.isBuffer(content) ? [content] : content) {
      const start = Buffer.from(piece.subarray(0, 2 * TAR_MAGIC_OFFSET));
      const isTar = name.endsWith('.tar') || start.toString('latin1', TAR_MAGIC_OFFSET).startsWith('ustar');
      return isTar || COMPRESSED_START.test(start.toString('hex'));
    }
    return false;
  }

  #itemOf([path, file]: Placed): Item {
    const { type, mode, modifiedSeconds, detail } = file;
    if (type !== 'file') return { path, type: type === 'symlink' ? type : 'directory', mode, modifiedSeconds, detail };
    const { size, hash } = this.#store.describe(file);
    return { path, type, mode, modifiedSeconds, size, detail: hash, read: () => this.#store.read(file) };
  }
}
