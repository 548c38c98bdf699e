/** The content of a backup's versions, in sealed blocks. A version is one file, that file cut into parts, or a snapshot of restic. */
import { randomBytes } from 'node:crypto';
import { errors as objectErrors } from '#agent/features/storage/objects/public/errors.ts';
import type { StoreKey } from '#agent/features/storage/objects/public/store-key.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { type Entry, snapshotOf } from '../model/generations.ts';
import { isId } from '../restic/format.ts';
import type { Repository } from '../restic/repository.ts';
import type { Content, Storage } from '../storage/storage.ts';

export const NONCE_BYTES = 12;
const BLOCK_BYTES = 1024 * 1024;
const OVERHEAD_BYTES = NONCE_BYTES + 16;
/**
 * The size of one part. A larger version goes to a remote target in parts, so that its upload can resume. The backup
 * format depends on this value.
 */
const PART_BYTES = 16 * BLOCK_BYTES;
/** The largest file that FAT32 can hold. */
const FILE_BYTES_MAX = 2 ** 32 - 1;
/**
 * The most files in the folder `data`, because a FAT32 folder holds only 16,000 such names. Further files go to the 256
 * subfolders of `overflow`.
 */
const FOLDER_FILES_MAX = 8_000;

type Version = Pick<Entry, 'version' | 'size'> & Partial<Pick<Entry, 'metadata'>>;
type Area = 'data' | 'overflow';

/** A file, with the range of the version's content that it holds. */
interface Part {
  readonly version: string;
  readonly path: string;
  readonly offset: number;
  readonly length: number;
}

const unusable = (text: string): Fault => new Fault(objectErrors.fileStoreBackupUnusable, text);
const sealedSize = (size: number): number => size + OVERHEAD_BYTES * Math.ceil(size / BLOCK_BYTES);

export class DataFiles {
  readonly #storage: Storage;
  readonly #key: StoreKey;
  /** The path of the backup's subfolder, ending with a slash. Empty for the top folder. */
  readonly #prefix: string;
  readonly #repository: Repository | undefined;
  /** The number of files in `data`. Undefined until the first write. */
  #count: number | undefined;

  constructor(storage: Storage, key: StoreKey, prefix: string, repository: Repository | undefined) {
    this.#storage = storage;
    this.#key = key;
    this.#prefix = prefix;
    this.#repository = repository;
  }

  /** Returns every version that is stored as a single file, whether or not a generation lists it. */
  async versions(): Promise<string[]> {
    const overflow = await this.#storage.sizes(`${this.#prefix}overflow`);
    const names = [...(await this.#storage.list(`${this.#prefix}data`)), ...overflow.keys()];
    return names.filter((name) => /^[0-9a-f]{32}$/.test(name));
  }

  /** Returns the versions among `entries` whose files exist and have the right lengths. */
  async present(entries: Iterable<Version>): Promise<Set<string>> {
    const versions = new Set<string>();
    for (const entry of entries) {
      const snapshot = snapshotOf({ metadata: entry.metadata ?? {} });
      const isWhole = snapshot && (await this.#repository?.isWhole(snapshot.tree));
      if (isWhole ?? (await this.#findFiles(entry)) !== undefined) versions.add(entry.version);
    }
    return versions;
  }

  /** Seals and writes a version's content. Skips the parts that an interrupted run has already written. */
  async write(entry: Version, open: (offset: number, length: number) => Content): Promise<void> {
    const files = await this.#newFilesOf(entry);
    for (const file of files) {
      if (files.length > 1 && (await this.#isReusable(file))) continue;
      const sealed = { [Symbol.asyncIterator]: () => this.#seal(file, open(file.offset, file.length)) };
      await this.#storage.put(file.path, sealedSize(file.length), sealed);
      await this.#storage.delete(`${file.path}.damaged`);
    }
  }

  /**
   * Yields a version's content, each block only after it has been authenticated. Throws if a block is damaged or
   * missing.
   */
  async *read(entry: Version): AsyncGenerator<Uint8Array> {
    for (const file of await this.#filesOf(entry)) yield* this.#open(file);
  }

  /**
   * Renames a version's damaged files. The version then counts as missing, so every run tries to copy it again. Its
   * intact parts stay.
   */
  async setAside(entry: Version): Promise<void> {
    const files = await this.#filesOf(entry);
    for (const file of files)
      if (files.length === 1 || !(await this.#isIntact(file)))
        await this.#storage.rename(file.path, `${file.path}.damaged`);
  }

  /** Deletes a version's files. The space of a restic snapshot is freed only by the next prune. */
  async remove(entry: Version): Promise<void> {
    const id = entry.metadata?.['id'] ?? '';
    if (this.#repository !== undefined && isId(id))
      return this.#storage.delete(`${this.#repository.folder}/snapshots/${id}`);
    for (const { path } of this.#formsOf(entry).flat())
      for (const suffix of ['', '.damaged']) await this.#storage.delete(path + suffix);
  }

  #wholeOf({ version, size }: Version, area: Area): Part {
    const folder = area === 'data' ? area : `${area}/${version.slice(-2)}`;
    return { version, path: `${this.#prefix}${folder}/${version}`, offset: 0, length: size };
  }

  #partsOf(entry: Version, area: Area): Part[] {
    const { version, path, length } = this.#wholeOf(entry, area);
    return Array.from({ length: Math.ceil(length / PART_BYTES) }, (_, index) => ({
      version,
      path: `${path}.${index}`,
      offset: index * PART_BYTES,
      length: Math.min(PART_BYTES, length - index * PART_BYTES),
    }));
  }

  /**
   * Returns every layout in which a version may be stored. A backup may have been moved between a folder and a remote
   * target, so either can have any layout.
   */
  #formsOf(entry: Version): Part[][] {
    return (['data', 'overflow'] as const).flatMap((area) => [
      [this.#wholeOf(entry, area)],
      ...(entry.size > PART_BYTES ? [this.#partsOf(entry, area)] : []),
    ]);
  }

  async #newFilesOf(entry: Version): Promise<Part[]> {
    if (this.#storage.isRemote)
      return entry.size > PART_BYTES ? this.#partsOf(entry, 'data') : [this.#wholeOf(entry, 'data')];
    // A damaged file must be replaced, or it would hide the new one.
    const existing = await this.#findFiles(entry);
    if (existing !== undefined) return existing;
    if (sealedSize(entry.size) > FILE_BYTES_MAX) return this.#partsOf(entry, 'overflow');
    this.#count ??= (await this.#storage.list(`${this.#prefix}data`)).length;
    this.#count += 1;
    return [this.#wholeOf(entry, this.#count > FOLDER_FILES_MAX ? 'overflow' : 'data')];
  }

  async #findFiles(entry: Version): Promise<Part[] | undefined> {
    for (const files of this.#formsOf(entry)) if (await this.#hasAll(files)) return files;
    return undefined;
  }

  async #filesOf(entry: Version): Promise<Part[]> {
    return (await this.#findFiles(entry)) ?? [this.#wholeOf(entry, 'data')];
  }

  async #hasAll(files: readonly Part[]): Promise<boolean> {
    for (const { path, length } of files) if ((await this.#storage.size(path)) !== sealedSize(length)) return false;
    return true;
  }

  async #isReusable(part: Part): Promise<boolean> {
    return (await this.#hasAll([part])) && (this.#storage.hasAtomicUploads || this.#isIntact(part));
  }

  #isIntact(part: Part): Promise<boolean> {
    return Array.fromAsync(this.#open(part), ({ length }) => length).then(
      () => true,
      (error: unknown) => (isFault(error, ERROR_CODE.fileStoreBackupUnusable) ? false : Promise.reject(error)),
    );
  }

  async *#seal({ version, offset }: Part, content: Content): AsyncGenerator<Uint8Array> {
    let position = offset;
    for await (const block of blocksOf(content, BLOCK_BYTES)) {
      yield this.#key.seal(`backup ${version} ${position}`, block, randomBytes(NONCE_BYTES));
      position += block.length;
    }
  }

  async *#open({ version, path, offset, length }: Part): AsyncGenerator<Uint8Array> {
    const content = await this.#storage.get(path);
    if (content === undefined) throw unusable('missing from the backup');
    const end = offset + length;
    let position = offset;
    try {
      for await (const block of blocksOf(content, BLOCK_BYTES + OVERHEAD_BYTES)) {
        if (position === end) break;
        const sealed = block.subarray(0, end - position + OVERHEAD_BYTES);
        const plain = this.#key.open(`backup ${version} ${position}`, sealed);
        if (plain === undefined) break;
        position += plain.length;
        yield plain;
      }
    } catch (error) {
      throw (error as NodeJS.ErrnoException).code === 'EIO' ? unusable('unreadable in the backup') : error;
    }
    if (position < end) throw unusable('damaged in the backup');
  }
}

/**
 * Splits content into blocks of `blockBytes`; the last block may be shorter. Each block is valid only until the next is
 * requested.
 */
async function* blocksOf(content: Content, blockBytes: number): AsyncGenerator<Uint8Array> {
  const block = Buffer.allocUnsafe(blockBytes);
  let length = 0;
  for await (const piece of content)
    for (let at = 0; at < piece.length;) {
      const part = piece.subarray(at, at + blockBytes - length);
      at += part.length;
      if (part.length === blockBytes) {
        yield part;
        continue;
      }
      block.set(part, length);
      length = (length + part.length) % blockBytes;
      if (length === 0) yield block;
    }
  if (length > 0) yield block.subarray(0, length);
}
