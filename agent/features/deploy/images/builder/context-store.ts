/**
 * The files that a builder has received for one service. Each upload is kept as one pack, which is the contents of its
 * files in a row, so that a large context takes few writes.
 */
import { createHash, randomUUID } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { mkdir, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { buffer } from 'node:stream/consumers';
import type { Header } from 'tar-stream';
import * as z from 'zod';
import { entriesOf } from '#core/node/local-archive.ts';
import { BuildRefusal } from '../dockerfile/refusal.ts';
import { type ListedFile, LISTED_BYTES, LISTING_NAME } from '../public/listing.ts';
import type { ContextFile } from './context-tree.ts';

const INDEX_NAME = 'index.json';
/** The bytes that are read from a pack at once. Larger files are streamed. */
const WINDOW_BYTES = 1024 * 1024;
/** Packs may hold this many outdated bytes, and as many more as they hold current ones. */
const SLACK_BYTES = 64 * 1024 * 1024;

const count = z.int().min(0);
const listingSchema = z.array(
  z.tuple([z.string(), z.enum(['file', 'directory', 'symlink', 'unreadable']), count, z.int(), count, z.string()]),
);
const indexSchema = z.array(
  z.object({ path: z.string(), stamp: z.string(), pack: z.uuid(), offset: count, size: count, hash: z.string() }),
);
type Stored = z.infer<typeof indexSchema>[number];
type Save = (file: string, content: AsyncIterable<Uint8Array>) => Promise<void>;

export class DamagedContext extends Error {}

export class ContextStore {
  readonly #folder: string;
  readonly #listingBytesMax: number;
  /** The files whose stamp is that of the latest listing, by path. */
  readonly #files = new Map<string, Stored>();
  #window = { pack: '', offset: 0, bytes: Buffer.alloc(0) };

  constructor(folder: string, listingBytesMax: number) {
    this.#listingBytesMax = listingBytesMax;
    this.#folder = folder;
  }

  /** Takes an upload, and returns its listing. Without `isListed`, the upload is a plain archive of the whole context. */
  async receive(upload: AsyncIterable<Uint8Array>, isListed: boolean, save: Save): Promise<readonly ListedFile[]> {
    await mkdir(this.#folder, { recursive: true });
    const pack = randomUUID();
    const reader = new UploadReader(pack, isListed, this.#listingBytesMax);
    await save(join(this.#folder, pack), reader.contentsOf(upload));
    const listing = reader.listing();
    const earlier = new Map((await this.#readIndex()).map((file) => [file.path, file]));
    for (const [path, type, , , , stamp] of listing) {
      const received = reader.received.get(path);
      const file = received === undefined ? earlier.get(path) : { ...received, stamp };
      if (type === 'file' && file?.stamp === stamp) this.#files.set(path, file);
    }
    await this.#dropOutdatedPacks(reader.received.size === 0);
    if (reader.received.size > 0) {
      const index = join(this.#folder, INDEX_NAME);
      await writeFile(`${index}.new`, JSON.stringify([...this.#files.values()]));
      await rename(`${index}.new`, index);
    }
    return listing;
  }

  has({ path }: ContextFile): boolean {
    return this.#files.has(path);
  }

  describe({ path }: ContextFile): Stored {
    const stored = this.#files.get(path);
    if (stored === undefined) throw new Error(`${path} was not sent`);
    return stored;
  }

  /** Returns a file's content. It is verified, because a power cut may have damaged the pack. */
  async read(file: ContextFile): Promise<Buffer | AsyncIterable<Uint8Array>> {
    const stored = this.describe(file);
    const { pack, offset, size } = stored;
    if (size > WINDOW_BYTES) return this.#stream(stored);
    const isInWindow = (): boolean =>
      this.#window.pack === pack &&
      offset >= this.#window.offset &&
      offset + size <= this.#window.offset + this.#window.bytes.length;
    if (!isInWindow()) {
      // Packs hold files in the order in which builds read them, except for those that were edited since.
      const bytes = await buffer(this.#range(pack, offset, WINDOW_BYTES));
      this.#window = { pack, offset, bytes };
    }
    const start = offset - this.#window.offset;
    const content = this.#window.bytes.subarray(start, start + size);
    await this.#verify(stored, createHash('sha256').update(content).digest('base64'));
    return content;
  }

  async *#stream(stored: Stored): AsyncGenerator<Uint8Array> {
    const sum = createHash('sha256');
    for await (const piece of this.#range(stored.pack, stored.offset, stored.size)) {
      sum.update(piece);
      yield piece;
    }
    await this.#verify(stored, sum.digest('base64'));
  }

  #range(pack: string, start: number, size: number): AsyncIterable<Uint8Array> {
    return createReadStream(join(this.#folder, pack), { start, end: start + size - 1, highWaterMark: WINDOW_BYTES });
  }

  async #verify({ path, hash }: Stored, actual: string): Promise<void> {
    if (actual === hash) return;
    await rm(this.#folder, { recursive: true, force: true });
    this.#files.clear();
    throw new DamagedContext(`the builder's copy of ${path} was damaged`);
  }

  async #readIndex(): Promise<readonly Stored[]> {
    try {
      return indexSchema.parse(JSON.parse(await readFile(join(this.#folder, INDEX_NAME), 'utf8')));
    } catch {
      // The files are sent again.
      return [];
    }
  }

  /** Forgets files whose pack is gone. With `mayDropAll`, also deletes all packs if they are mostly outdated. */
  async #dropOutdatedPacks(mayDropAll: boolean): Promise<void> {
    const files = [...this.#files.values()];
    const used = new Set(files.map(({ pack }) => pack));
    const present = (await readdir(this.#folder)).filter((name) => name !== INDEX_NAME);
    const needed = present.filter((pack) => used.has(pack));
    let packedBytes = 0;
    for (const pack of needed) packedBytes += (await stat(join(this.#folder, pack))).size;
    const currentBytes = files.reduce((sum, { size }) => sum + size, 0);
    const isWasteful = mayDropAll && packedBytes > 2 * currentBytes + SLACK_BYTES;
    const kept = new Set(isWasteful ? [] : needed);
    for (const pack of present) if (!kept.has(pack)) await rm(join(this.#folder, pack));
    for (const { path, pack } of files) if (!kept.has(pack)) this.#files.delete(path);
  }
}

class UploadReader {
  readonly received = new Map<string, Omit<Stored, 'stamp'>>();
  readonly #pack: string;
  readonly #isListed: boolean;
  #listingBytesLeft: number;
  #sentListing = '';
  /** The entries of a plain archive, by path. */
  readonly #entries = new Map<string, ListedFile>([['0', ['0', 'directory', 0o755, 0, 0, '']]]);

  constructor(pack: string, isListed: boolean, listingBytesMax: number) {
    this.#listingBytesLeft = listingBytesMax;
    this.#pack = pack;
    this.#isListed = isListed;
  }

  listing(): readonly ListedFile[] {
    return this.#isListed ? listingSchema.parse(JSON.parse(this.#sentListing)) : [...this.#entries.values()];
  }

  /** Yields the pack, in large pieces. */
  async *contentsOf(upload: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    let pieces: Uint8Array[] = [];
    let offset = 0;
    let writtenBytes = 0;
    for await (const entry of entriesOf(upload)) {
      const { name, size, type } = entry.header;
      if (this.#isListed && name === LISTING_NAME) {
        this.#spend(size);
        this.#sentListing = (await buffer(entry as AsyncIterable<Uint8Array>)).toString();
        continue;
      }
      const path = this.#isListed ? name : this.#list(entry.header);
      const start = offset;
      const sum = createHash('sha256');
      for await (const piece of entry as AsyncIterable<Uint8Array>) {
        sum.update(piece);
        pieces.push(piece);
        offset += piece.length;
        if (offset - writtenBytes < WINDOW_BYTES) continue;
        yield Buffer.concat(pieces);
        pieces = [];
        writtenBytes = offset;
      }
      if (type === 'file')
        this.received.set(path, { path, pack: this.#pack, offset: start, size, hash: sum.digest('base64') });
    }
    yield Buffer.concat(pieces);
  }

  #spend(listingBytes: number): void {
    this.#listingBytesLeft -= listingBytes;
    if (this.#listingBytesLeft < 0)
      throw new BuildRefusal(
        "the context has too many files for this node's memory; list some folders in .dockerignore",
      );
  }

  /** Lists an entry of a plain archive and the folders above it, and returns its path. */
  #list({ name, type, mode, mtime, size, linkname }: Header): string {
    const pathOf = (given: string): string => `0${posix.resolve('/', given)}`.replace(/\/$/, '');
    const path = pathOf(name);
    this.#spend(path.length + LISTED_BYTES);
    for (let end = path.indexOf('/'); end > 0; end = path.indexOf('/', end + 1)) {
      const folder = path.slice(0, end);
      if (!this.#entries.has(folder)) this.#entries.set(folder, [folder, 'directory', 0o755, 0, 0, '']);
    }
    const linked = type === 'link' ? this.received.get(pathOf(linkname ?? '')) : undefined;
    if (linked !== undefined) this.received.set(path, { ...linked, path });
    const common = [mode & 0o7777, Math.floor(mtime.getTime() / 1_000), linked?.size ?? size] as const;
    if (type === 'file' || linked !== undefined) this.#entries.set(path, [path, 'file', ...common, '']);
    else if (type === 'directory' || type === 'symlink')
      this.#entries.set(path, [path, type, ...common, linkname ?? '']);
    return path;
  }
}
