/** The content of a backup's versions, in sealed blocks. A version is one file, or that file cut into parts. */
import { randomBytes } from 'node:crypto';
import { errors as objectErrors } from '#agent/features/storage/objects/public/errors.ts';
import type { StoreKey } from '#agent/features/storage/objects/public/store-key.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Entry } from './generations.ts';
import type { Content, Storage } from './storage/storage.ts';

export const NONCE_BYTES = 12;
const BLOCK_BYTES = 1024 * 1024;
const OVERHEAD_BYTES = NONCE_BYTES + 16;
/** A larger version goes to a remote target in parts, so that its upload can resume. The format depends on it. */
const PART_BYTES = 16 * BLOCK_BYTES;

type Version = Pick<Entry, 'version' | 'size'>;

/** A file, with the range of the version's content that it holds. */
interface Part {
  readonly version: string;
  readonly path: string;
  readonly offset: number;
  readonly length: number;
}

const unusable = (text: string): Fault => new Fault(objectErrors['RN-OBJECT-008'], text);
const sealedSize = (size: number): number => size + OVERHEAD_BYTES * Math.ceil(size / BLOCK_BYTES);

export class DataFiles {
  readonly #storage: Storage;
  readonly #key: StoreKey;
  readonly #folder: string;

  constructor(storage: Storage, key: StoreKey, folder: string) {
    this.#storage = storage;
    this.#key = key;
    this.#folder = folder;
  }

  /** All that are in one file, listed or not. */
  async versions(): Promise<string[]> {
    return (await this.#storage.list(this.#folder)).filter((name) => /^[0-9a-f]{32}$/.test(name));
  }

  /** The versions whose files have the right lengths. */
  async present(entries: Iterable<Version>): Promise<Set<string>> {
    const versions = new Set<string>();
    for (const entry of entries) if (await this.#hasAll(await this.#filesOf(entry))) versions.add(entry.version);
    return versions;
  }

  /** Skips the parts that an interrupted run has uploaded. */
  async write(entry: Version, open: (offset: number, length: number) => Content): Promise<void> {
    const parts = this.#storage.isRemote ? this.#partsOf(entry) : [];
    for (const file of parts.length > 0 ? parts : [this.#wholeOf(entry)]) {
      if (parts.length > 0 && (await this.#isReusable(file))) continue;
      const content = open(file.offset, file.length);
      const blocks = this.#seal(file, content);
      const sealed = Array.isArray(content) ? await Array.fromAsync(blocks) : blocks;
      await this.#storage.put(file.path, sealedSize(file.length), sealed);
      await this.#storage.delete(`${file.path}.damaged`);
    }
  }

  /** Yields only verified bytes. */
  async *read(entry: Version): AsyncGenerator<Uint8Array> {
    for (const file of await this.#filesOf(entry)) yield* this.#open(file);
  }

  /** From then on the version counts as missing, so every run tries to copy it again. Its intact parts stay. */
  async setAside(entry: Version): Promise<void> {
    const files = await this.#filesOf(entry);
    for (const file of files)
      if (files.length === 1 || !(await this.#isIntact(file)))
        await this.#storage.rename(file.path, `${file.path}.damaged`);
  }

  async remove(entry: Version): Promise<void> {
    for (const { path } of [this.#wholeOf(entry), ...this.#partsOf(entry)])
      for (const suffix of ['', '.damaged']) await this.#storage.delete(path + suffix);
  }

  #wholeOf({ version, size }: Version): Part {
    return { version, path: `${this.#folder}/${version}`, offset: 0, length: size };
  }

  /** None for a small version. */
  #partsOf({ version, size }: Version): Part[] {
    return Array.from({ length: size > PART_BYTES ? Math.ceil(size / PART_BYTES) : 0 }, (_, index) => ({
      version,
      path: `${this.#folder}/${version}.${index}`,
      offset: index * PART_BYTES,
      length: Math.min(PART_BYTES, size - index * PART_BYTES),
    }));
  }

  /** A backup may have been moved between a folder and a remote target, so either can have both forms. */
  async #filesOf(entry: Version): Promise<Part[]> {
    const whole = [this.#wholeOf(entry)];
    const parts = this.#partsOf(entry);
    const isInParts = parts.length > 0 && !(await this.#hasAll(whole)) && (await this.#hasAll(parts));
    return isInParts ? parts : whole;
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
      (error: unknown) => (isFault(error, 'RN-OBJECT-008') ? false : Promise.reject(error)),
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

/** The last block may be shorter. Each is valid until the next is requested. */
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
