/** Reads a restic repository. Every blob is checked against its hash, starting from a tree that a sealed generation names. */
import { setImmediate } from 'node:timers/promises';
import { constants, zstdDecompressSync } from 'node:zlib';
import { errors } from '#agent/features/storage/objects/public/errors.ts';
import type { StoreKey } from '#agent/features/storage/objects/public/store-key.ts';
import { forEachLimited } from '#agent/platform/control/concurrency.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Storage } from '../storage/storage.ts';
import { BlobIndex, type BlobPlace, compact, type CompactPack } from './blob-index.ts';
import * as format from './format.ts';
import { RepositoryKey } from './repository-key.ts';

const READS_AT_ONCE = 4;
/** The size of the aligned windows in which trees are read and cached, because the next tree is usually nearby. */
const WINDOW_BYTES = 256 * 1024;
const WINDOWS_MAX = 32;
/** The largest gap between two blobs that are still read in one request. */
const GAP_BYTES_MAX = 256 * 1024;
const BATCH_BYTES = 4 * 1024 ** 2;
const ITEMS_PER_TURN = 2_000;
const MEASURED_TREES_MAX = 100_000;

/** One piece of content to read: literal bytes, or the ID of a blob. */
export type Piece = Uint8Array | string;

/** The repository's blobs, index files and packs. `indexes` and `packs` map each file's ID to its size. */
export interface Catalog {
  readonly blobs: BlobIndex;
  readonly indexes: Map<string, number>;
  /** The size of each pack, by ID, for exactly the packs whose blobs are in `blobs`. */
  readonly packs: Map<string, number>;
  /** Index files that are damaged, or list a pack that is missing. */
  readonly staleIndexes: string[];
  /** Packs that no valid index lists, as after an interrupted run. They are known from their headers. */
  readonly unindexed: string[];
  readonly unreadable: string[];
}

/**
 * Holds the catalog that a reader loaded last. Index files are named by their hashes, so a catalog with the same names
 * cannot be outdated.
 */
export interface IndexCache {
  last?: Catalog | undefined;
}

export const unusable = (text: string): Fault =>
  new Fault(errors.fileStoreBackupUnusable, text, {
    next: advise`${inTerminal('If the mesh still has the files, repair the backup with `robonet backup run TARGET --verify`.')} Otherwise choose another date, or get the intact files with \`restic restore\`, as the file of the recovery key says.`,
  });

export const isDamage = (error: unknown): boolean => isFault(error, ERROR_CODE.fileStoreBackupUnusable);

/** Returns the bytes that replace a damaged or missing blob. */
export type StandIn = (blob: string, length: number) => Promise<Uint8Array>;

export class Repository {
  readonly storage: Storage;
  readonly folder: string;
  readonly key: RepositoryKey;
  /** The IDs of the packs in which a read has found damage. */
  readonly damagedPacks: Set<string> = new Set();
  /** The cache of the last loaded index. Several readers may share one cache. */
  indexCache: IndexCache = {};
  readonly #windows = new Map<string, Buffer>();
  /** The total size of the files under each measured tree. Only trees that are complete are listed. */
  readonly #sizes = new Map<string, number>();
  #catalog: Promise<Catalog> | undefined;
  #hasListedPacks = false;
  /**
   * The blobs that a reader found in the index files. Unlike the catalog, this keeps the blobs of a pack that proves
   * missing.
   */
  #indexed: BlobIndex | undefined;

  constructor(storage: Storage, key: StoreKey, folder: string) {
    this.storage = storage;
    this.folder = folder;
    this.key = new RepositoryKey(key, folder);
  }

  /**
   * Loads the catalog anew. With `isWithPacks`, it also compares the index with the packs, which needs a listing of all
   * packs.
   */
  load(isWithPacks: boolean): Promise<Catalog> {
    this.#sizes.clear();
    this.#hasListedPacks = isWithPacks;
    this.#catalog = this.#load(isWithPacks);
    return this.#catalog;
  }

  catalog(): Promise<Catalog> {
    return this.#hasListedPacks && this.#catalog !== undefined ? this.#catalog : this.load(true);
  }

  /** Returns the sizes of the files in one of the repository's folders, such as `index`, by ID. */
  async files(type: string): Promise<Map<string, number>> {
    return new Map([...(await this.storage.sizes(`${this.folder}/${type}`))].filter(([name]) => format.isId(name)));
  }

  read(path: string, offset: number, length: number): Promise<Buffer> {
    return this.storage.read(`${this.folder}/${path}`, offset, length);
  }

  /** Reads a pack's list of blobs from its header. Undefined if the header is damaged. */
  async readPack(id: string, size: number): Promise<format.Pack | undefined> {
    const end = size - format.TRAILER_BYTES;
    const trailer = end > 0 ? await this.read(format.packPath(id), end, format.TRAILER_BYTES) : undefined;
    const length = trailer?.length === format.TRAILER_BYTES ? trailer.readUInt32LE() : Infinity;
    const header = length > end ? undefined : this.key.open(await this.read(format.packPath(id), end - length, length));
    const pack = header && { id, blobs: format.blobsOfHeader(header) };
    return pack !== undefined && format.sizeOfPack(pack) === size ? pack : undefined;
  }

  /**
   * Adds an index file's packs to the catalog. An index that is damaged or disagrees with the `stored` packs is only
   * recorded as stale.
   */
  async addIndex(catalog: Catalog, id: string, file: Buffer, stored?: ReadonlyMap<string, number>): Promise<void> {
    const plain = this.key.open(file);
    const listed = paced(plain === undefined ? [] : format.packsOf(format.jsonOf(plain)), ({ blobs }) => blobs.length);
    const packs = await Array.fromAsync(listed, (pack) => compact(pack));
    const isStored = (pack: CompactPack): boolean => stored === undefined || stored.get(pack.id) === pack.size;
    if (plain === undefined || !packs.every(isStored)) {
      catalog.staleIndexes.push(id);
      return;
    }
    catalog.indexes.set(id, file.length);
    for (const pack of packs) addPack(catalog, pack);
  }

  async placeOf(blob: string): Promise<BlobPlace> {
    const { blobs } = await (this.#catalog ?? this.load(false));
    const place = blobs.find(blob) ?? (await this.catalog()).blobs.find(blob);
    if (place === undefined) throw unusable('missing from the backup');
    return place;
  }

  async lengthOf(blob: string): Promise<number> {
    return (this.#indexed?.find(blob) ?? (await this.placeOf(blob))).plainLength;
  }

  async nodes(tree: string): Promise<Generator<format.TreeNode>> {
    return format.nodesOf(await this.#blob(tree, await this.#readNear(await this.placeOf(tree))));
  }

  /** Returns the only entry of a snapshot's tree: the folder or file that was backed up. */
  async root(tree: string): Promise<format.TreeNode> {
    const [root] = await this.nodes(tree);
    if (root === undefined) throw unusable('missing from the backup');
    return root;
  }

  /**
   * Returns the total size of a snapshot's files, without reading their content. Undefined if a tree is damaged or a
   * blob is missing.
   */
  async measure(tree: string): Promise<number | undefined> {
    const { blobs } = await this.catalog();
    try {
      await this.root(tree);
      return await this.#measure(tree, blobs);
    } catch (error) {
      if (isDamage(error)) return undefined;
      throw error;
    }
  }

  /** Whether a snapshot has all its parts. Walks its trees only if the repository shows signs of damage. */
  async isWhole(tree: string): Promise<boolean> {
    const { blobs, staleIndexes } = await this.catalog();
    const isSuspect = staleIndexes.length + (await this.files('damaged')).size > 0;
    return (isSuspect ? await this.measure(tree) : blobs.find(tree)) !== undefined;
  }

  /**
   * Yields the bytes of the pieces in order, reading one batch ahead. Without `standIn`, throws at the first damaged
   * blob.
   */
  async *content(pieces: AsyncIterable<Piece> | Iterable<Piece>, standIn?: StandIn): AsyncGenerator<Uint8Array> {
    const read = (all: readonly Piece[]): Promise<Buffer> =>
      this.#readBatch(all).catch((error: unknown) => {
        if (standIn === undefined || !isDamage(error)) throw error;
        return this.#readSingly(all, standIn);
      });
    let reading: Promise<Buffer> | undefined;
    let batch: Piece[] = [];
    let bytes = 0;
    for await (const piece of pieces) {
      batch.push(piece);
      bytes += typeof piece === 'string' ? await this.lengthOf(piece) : piece.length;
      if (bytes < BATCH_BYTES) continue;
      const earlier = reading;
      reading = read(batch);
      reading.catch(() => undefined); // it is awaited later
      batch = [];
      bytes = 0;
      if (earlier !== undefined) yield await earlier;
    }
    if (reading !== undefined) yield await reading;
    if (bytes > 0) yield await read(batch);
  }

  async #load(isWithPacks: boolean): Promise<Catalog> {
    const catalog: Catalog = {
      blobs: new BlobIndex(),
      indexes: new Map(),
      packs: new Map(),
      staleIndexes: [],
      unindexed: [],
      unreadable: [],
    };
    const [indexes, stored] = await Promise.all([this.files('index'), isWithPacks ? this.files('data') : undefined]);
    const { last } = this.indexCache;
    const isCached = last?.indexes.size === indexes.size && indexes.keys().every((id) => last.indexes.has(id));
    if (isCached && !isWithPacks) {
      this.#indexed = last.blobs;
      return last;
    }
    this.indexCache.last = undefined;
    await forEachLimited([...indexes], READS_AT_ONCE, async ([id, size]) => {
      await this.addIndex(catalog, id, await this.read(`index/${id}`, 0, size), stored);
    });
    const others = [...(stored ?? [])].filter(([id]) => !catalog.packs.has(id));
    await forEachLimited(others, READS_AT_ONCE, async ([id, size]) => {
      const pack = await this.readPack(id, size);
      catalog[pack === undefined ? 'unreadable' : 'unindexed'].push(id);
      if (pack !== undefined) addPack(catalog, compact(pack));
    });
    if (isWithPacks) return catalog;
    this.indexCache.last = catalog;
    this.#indexed = catalog.blobs;
    return catalog;
  }

  async #measure(tree: string, blobs: BlobIndex): Promise<number> {
    let bytes = 0;
    for (const { subtree, content, size = 0 } of await this.nodes(tree)) {
      if (content?.some((blob) => blobs.find(blob) === undefined) === true) throw unusable('missing from the backup');
      bytes += subtree === undefined ? size : (this.#sizes.get(subtree) ?? (await this.#measure(subtree, blobs)));
    }
    if (this.#sizes.size < MEASURED_TREES_MAX) this.#sizes.set(tree, bytes);
    return bytes;
  }

  async #readNear({ pack, offset, length }: BlobPlace): Promise<Buffer> {
    const start = offset - (offset % WINDOW_BYTES);
    if (offset + length > start + WINDOW_BYTES) return this.read(format.packPath(pack), offset, length);
    const name = `${pack} ${start}`;
    const left = ((await this.#catalog)?.packs.get(pack) ?? start) - start;
    const window =
      this.#windows.get(name) ?? (await this.read(format.packPath(pack), start, Math.min(WINDOW_BYTES, left)));
    this.#windows.delete(name);
    this.#windows.set(name, window);
    const [oldest = ''] = this.#windows.keys();
    if (this.#windows.size > WINDOWS_MAX) this.#windows.delete(oldest);
    return window.subarray(offset - start, offset - start + length);
  }

  async #readBatch(pieces: readonly Piece[]): Promise<Buffer> {
    const ids = new Set(pieces.filter((piece) => typeof piece === 'string'));
    const places = await Array.fromAsync(ids, async (id) => ({ id, ...(await this.placeOf(id)) }));
    const ranges: { pack: string; start: number; end: number; blobs: typeof places }[] = [];
    for (const [pack, own] of Map.groupBy(places, (place) => place.pack))
      for (const blob of own.sort((a, b) => a.offset - b.offset)) {
        const last = ranges.at(-1);
        const end = blob.offset + blob.length;
        if (last?.pack === pack && blob.offset - last.end <= GAP_BYTES_MAX) {
          last.end = end;
          last.blobs.push(blob);
        } else ranges.push({ pack, start: blob.offset, end, blobs: [blob] });
      }
    const plain = new Map<Piece, Uint8Array>();
    await forEachLimited(ranges, READS_AT_ONCE, async ({ pack, start, end, blobs }) => {
      const range = await this.read(format.packPath(pack), start, end - start);
      for (const { id, offset, length } of blobs)
        plain.set(id, await this.#blob(id, range.subarray(offset - start, offset - start + length)));
    });
    return Buffer.concat(pieces.map((piece) => plain.get(piece) ?? (piece as Uint8Array)));
  }

  async #readSingly(pieces: readonly Piece[], standIn: StandIn): Promise<Buffer> {
    const parts: Uint8Array[] = [];
    for (const piece of pieces) {
      const part = await this.#readBatch([piece]).catch(async (error: unknown) => {
        if (typeof piece !== 'string' || !isDamage(error)) throw error;
        return standIn(piece, await this.lengthOf(piece));
      });
      parts.push(part);
    }
    return Buffer.concat(parts);
  }

  /**
   * Decodes and checks a blob. If that fails, looks the blob up again, because after a repair a stale index may name a
   * pack that is gone.
   */
  async #blob(id: string, sealed: Buffer): Promise<Buffer> {
    const plain = this.#decode(id, await this.placeOf(id), sealed);
    if (plain !== undefined) return plain;
    await this.catalog();
    const place = await this.placeOf(id);
    const again = this.#decode(id, place, await this.read(format.packPath(place.pack), place.offset, place.length));
    if (again !== undefined) return again;
    this.damagedPacks.add(place.pack);
    throw unusable('damaged in the backup');
  }

  #decode(id: string, { isCompressed, plainLength }: BlobPlace, sealed: Buffer): Buffer | undefined {
    try {
      const stored = this.key.decrypt(sealed);
      const sizes = { maxOutputLength: plainLength, chunkSize: plainLength + constants.Z_MIN_CHUNK };
      const plain = isCompressed ? zstdDecompressSync(stored, sizes) : stored;
      return format.idOf(plain) === id ? plain : undefined;
    } catch {
      return undefined;
    }
  }
}

/**
 * Yields the items, and pauses regularly for the event loop, because an agent that browses a backup must keep renewing
 * its leases.
 */
export async function* paced<Item>(
  items: Iterable<Item>,
  weightOf: (item: Item) => number = () => 1,
): AsyncGenerator<Item> {
  let weight = 0;
  for (const item of items) {
    yield item;
    weight += weightOf(item);
    if (weight < ITEMS_PER_TURN) continue;
    weight = 0;
    await setImmediate();
  }
}

function addPack({ blobs, packs }: Catalog, pack: CompactPack): void {
  if (!packs.has(pack.id)) blobs.add(pack);
  packs.set(pack.id, pack.size);
}
