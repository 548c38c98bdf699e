/**
 * A backup: `backup.json` names the format and the key, `index` lists the objects, and `data/VERSION` holds each one's content in blocks.
 * The index and every block are sealed with the store's key, and a block is bound to its object and position.
 */
import { randomBytes } from 'node:crypto';
import { mkdir, open, readdir, readFile, rename, rm, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import * as z from 'zod';
import { Fault } from '#core/errors/fault.ts';
import { type ObjectInfo, objectInfo } from './contract.ts';
import { errors } from './engine/errors.ts';
import type { StoreKey } from './engine/store-key.ts';
import { syncFolder } from './sync-folder.ts';

const BLOCK_BYTES = 1024 * 1024;
const NONCE_BYTES = 12;
const OVERHEAD_BYTES = NONCE_BYTES + 16;

const marker = z.object({ format: z.literal(1), key: z.string() });
const index = z.array(z.object(objectInfo.pick({ name: true, version: true, size: true, etag: true, metadata: true }).shape));
export type BackupEntry = z.infer<typeof index>[number];

/** The id of the key that the backup was made with; undefined if the folder holds no backup. */
export async function backupKeyId(folder: string): Promise<string | undefined> {
  const text = await readFile(join(folder, 'backup.json'), 'utf8').catch((error: NodeJS.ErrnoException) =>
    error.code === 'ENOENT' ? undefined : Promise.reject(error),
  );
  if (text === undefined) return undefined;
  try {
    return marker.parse(JSON.parse(text)).key;
  } catch (error) {
    throw new Fault(errors['RN-OBJECT-008'], `${join(folder, 'backup.json')} is damaged, or from a newer version`, { cause: error });
  }
}

export class BackupFolder {
  readonly #folder: string;
  readonly #key: StoreKey;

  constructor(folder: string, key: StoreKey) {
    this.#folder = folder;
    this.#key = key;
  }

  async create(): Promise<void> {
    await mkdir(this.#folder, { recursive: true });
    await replace(join(this.#folder, 'backup.json'), [Buffer.from(`${JSON.stringify({ format: 1, key: this.#key.id })}\n`)]);
    await mkdir(join(this.#folder, 'data'), { recursive: true });
  }

  async readIndex(): Promise<BackupEntry[]> {
    const path = join(this.#folder, 'index');
    const plain = this.#key.open('backup index', await readFile(path));
    if (plain === undefined) throw new Fault(errors['RN-OBJECT-008'], `${path} is damaged`, { next: 'Use another copy of the backup.' });
    return index.parse(JSON.parse(Buffer.from(plain).toString()));
  }

  /** Then deletes the content that it no longer lists. */
  async writeIndex(entries: readonly BackupEntry[]): Promise<void> {
    await replace(join(this.#folder, 'index'), [this.#seal('backup index', Buffer.from(JSON.stringify(index.parse(entries))))]);
    const kept = new Set(entries.map(({ version }) => version));
    for (const name of await readdir(join(this.#folder, 'data'))) if (/^[0-9a-f]{32}(?:\.part)?$/.test(name) && !kept.has(name)) await rm(this.#pathOf(name));
  }

  async has({ version, size }: BackupEntry): Promise<boolean> {
    return (await stat(this.#pathOf(version)).catch(() => undefined))?.size === size + OVERHEAD_BYTES * Math.ceil(size / BLOCK_BYTES);
  }

  write({ version }: ObjectInfo, content: AsyncIterable<Uint8Array>): Promise<void> {
    const seal = (position: number, plain: Uint8Array): Uint8Array => this.#seal(`backup ${version} ${position}`, plain);
    async function* blocks(): AsyncGenerator<Uint8Array> {
      const block = Buffer.allocUnsafe(BLOCK_BYTES);
      let length = 0;
      for await (const piece of content)
        for (let at = 0; at < piece.length;) {
          const part = piece.subarray(at, at + BLOCK_BYTES - (length % BLOCK_BYTES));
          block.set(part, length % BLOCK_BYTES);
          [at, length] = [at + part.length, length + part.length];
          if (length % BLOCK_BYTES === 0) yield seal(length - BLOCK_BYTES, block);
        }
      if (length % BLOCK_BYTES > 0) yield seal(length - (length % BLOCK_BYTES), block.subarray(0, length % BLOCK_BYTES));
    }
    return replace(this.#pathOf(version), blocks());
  }

  /** Yields only verified bytes. */
  async *read({ version, size }: BackupEntry): AsyncGenerator<Uint8Array> {
    const file = await open(this.#pathOf(version)).catch((error: NodeJS.ErrnoException) => {
      throw error.code === 'ENOENT' ? new Fault(errors['RN-OBJECT-008'], 'missing from the backup') : error;
    });
    try {
      for (let position = 0; position < size; position += BLOCK_BYTES) {
        const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(Math.min(BLOCK_BYTES, size - position) + OVERHEAD_BYTES));
        const plain = this.#key.open(`backup ${version} ${position}`, buffer.subarray(0, bytesRead));
        if (plain === undefined) throw new Fault(errors['RN-OBJECT-008'], 'damaged in the backup');
        yield plain;
      }
    } finally {
      await file.close();
    }
  }

  #seal(label: string, plain: Uint8Array): Uint8Array {
    return this.#key.seal(label, plain, randomBytes(NONCE_BYTES));
  }

  #pathOf(version: string): string {
    return join(this.#folder, 'data', version);
  }
}

async function replace(path: string, content: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<void> {
  const file = await open(`${path}.part`, 'w');
  try {
    for await (const piece of content) await file.appendFile(piece);
    await file.sync();
  } finally {
    await file.close();
  }
  await rename(`${path}.part`, path);
  await syncFolder(dirname(path));
}
