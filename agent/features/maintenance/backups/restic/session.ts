/** The repository as one run of restic sees it. Its keys, locks and snapshots are in memory, and never reach the target. */
import { createHash } from 'node:crypto';
import * as z from 'zod';
import { idOf, jsonOf, packPath } from './format.ts';
import type { Repository } from './repository.ts';
import { type Request, type Response, SESSION_PASSWORD } from './tunnel.ts';

const PATH = /^\/(?:config|(data|index|keys|locks|snapshots)\/([0-9a-f]{64})?)$/;
const madeSnapshot = z.object({
  tree: z.string().regex(/^[0-9a-f]{64}$/),
  hostname: z.string().max(100),
  /** The snapshot's statistics, which restic writes from version 0.17. */
  summary: z.object({ total_bytes_processed: z.int().min(0) }).optional(),
});

export interface SessionOptions {
  readonly snapshots: readonly Buffer[];
  /** Whether restic may delete packs and index files. Otherwise it can only add files. */
  readonly mayDelete: boolean;
  /** The index files that could not be written because the target was full, by ID. */
  readonly unsavedIndexes: ReadonlyMap<string, Buffer>;
  saveIndex(file: Buffer): Promise<void>;
  onPack(id: string, bytes: number): void;
}

export class Session {
  /** The snapshot that restic has saved in this session, if any. */
  snapshot: z.infer<typeof madeSnapshot> | undefined;
  readonly #repository: Repository;
  readonly #options: SessionOptions;
  /** The configuration, key, lock and snapshot files, by their request path. */
  readonly #inMemory: Map<string, Buffer>;
  /** The sizes of the packs that exist, by ID. The catalog gets a new pack only when its index is saved. */
  readonly #packs: Map<string, number>;

  constructor(repository: Repository, packs: ReadonlyMap<string, number>, options: SessionOptions) {
    const { key, storage, folder } = repository;
    const keyFile = key.keyFile(SESSION_PASSWORD);
    this.#repository = repository;
    this.#options = options;
    this.#packs = new Map(packs);
    this.#inMemory = new Map([
      ['/config', key.configFile(`${storage.name}/${folder}`)],
      [`/keys/${idOf(keyFile)}`, keyFile],
      ...options.snapshots.map((file) => [`/snapshots/${idOf(file)}`, file] as const),
    ]);
  }

  async respond({ method, path, range }: Request, body: readonly Uint8Array[]): Promise<Response> {
    const [isKnown, type, id = ''] = PATH.exec(path) ?? [];
    if (isKnown === undefined) return { status: 404 };
    const { indexes } = await this.#repository.catalog();
    const stored = type === 'data' ? this.#packs : type === 'index' ? indexes : undefined;
    if (path.endsWith('/')) return this.#list(path, stored);
    const file = type === 'data' ? packPath(id) : `index/${id}`;
    const held = this.#inMemory.get(path) ?? this.#options.unsavedIndexes.get(id);
    const size = held?.length ?? stored?.get(id);
    if (method === 'POST') {
      const digest = body.reduce((hash, piece) => hash.update(piece), createHash('sha256')).digest('hex');
      if (digest !== id) return { status: 400 };
      if (size === undefined) await this.#save(type ?? '', id, body);
      return { status: 200 };
    }
    if (size === undefined) return { status: 404 };
    if (method === 'HEAD') return { status: 200, size };
    if (method === 'DELETE') {
      if (this.#inMemory.delete(path)) return { status: 200 };
      if (!this.#options.mayDelete) return { status: 403 };
      await this.#repository.storage.delete(`${this.#repository.folder}/${file}`);
      stored?.delete(id);
      return { status: 200 };
    }
    const [, first = 0, last = size] = /^bytes=(\d+)-(\d+)?$/.exec(range ?? '') ?? [];
    const start = Number(first);
    const end = Math.min(Number(last) + 1, size);
    if (start >= end) return { status: 416 };
    const content = held?.subarray(start, end) ?? (await this.#repository.read(file, start, end - start));
    return content.length < end - start ? { status: 404 } : { status: 206, body: content };
  }

  #list(folder: string, stored: ReadonlyMap<string, number> | undefined): Response {
    const files = [...(stored ?? [])].map(([name, size]) => ({ name, size }));
    for (const [path, { length }] of this.#inMemory)
      if (path.startsWith(folder)) files.push({ name: path.slice(folder.length), size: length });
    return { status: 200, body: Buffer.from(JSON.stringify(files)) };
  }

  async #save(type: string, id: string, body: readonly Uint8Array[]): Promise<void> {
    const repository = this.#repository;
    if (type === 'data') {
      const size = body.reduce((sum, { length }) => sum + length, 0);
      await repository.storage.put(`${repository.folder}/${packPath(id)}`, size, body);
      this.#packs.set(id, size);
      return this.#options.onPack(id, size);
    }
    const file = Buffer.concat(body);
    if (type === 'index') {
      await repository.addIndex(await repository.catalog(), id, file, this.#packs);
      return this.#options.saveIndex(file);
    }
    this.#inMemory.set(`/${type}/${id}`, file);
    const plain = type === 'snapshots' ? repository.key.open(file) : undefined;
    if (plain !== undefined) this.snapshot = madeSnapshot.parse(JSON.parse(jsonOf(plain).toString()));
  }
}
