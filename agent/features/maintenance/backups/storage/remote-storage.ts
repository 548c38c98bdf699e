/** A backup on a remote of rclone. Each folder is listed once, and that listing determines which files exist. */
import { posix } from 'node:path';
import { Readable } from 'node:stream';
import { buffer, text } from 'node:stream/consumers';
import * as z from 'zod';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { backoffMs } from '#core/time/backoff.ts';
import { installRclone } from './programs.ts';
import { type Connection, Rclone } from './rclone.ts';
import type { Content, Storage } from './storage.ts';

/** The most attempts of one request. The waits between them double, and add up to 25 s. */
const ATTEMPTS = 9;
/** The most attempts of a request before the target has responded once, and of a request that it may always refuse. */
const FEW_ATTEMPTS = 4;
const FIRST_WAIT_MS = 100;
const PROBE = 'expected/probe';
/**
 * Matches the start of a path up to the folder whose listing contains the file. A listing includes the files in
 * subfolders.
 */
const LISTED_FOLDER = /^(?:.*\/)?(?:data|overflow|generations|expected|index|keys|snapshots|damaged)(?=\/)/;

/** rclone's types of remote that show a file only once it is complete. */
const ATOMIC_TYPES = new Set(['s3', 'b2', 'azureblob', 'google cloud storage', 'drive', 'dropbox']);

const listing = z.array(z.object({ name: z.string(), size: z.number() }));

export class RemoteStorage implements Storage {
  readonly name: string;
  readonly isRemote: boolean = true;
  readonly hasAtomicUploads: boolean;
  readonly #rclone: Rclone;
  /** The cached listing of each folder, with the size of each file. Writes and deletes keep it current. */
  readonly #listings = new Map<string, Promise<Map<string, number>>>();
  #canDelete: Promise<boolean> | undefined;
  #hasResponded = false;

  private constructor({ address, credentials }: Connection, rclone: Rclone) {
    const type = address.kind === 'rclone' ? credentials.remotes[address.remote]?.['type'] : address.kind;
    this.name = address.text;
    this.hasAtomicUploads = ATOMIC_TYPES.has(type ?? '');
    this.#rclone = rclone;
  }

  /** Installs what `open` needs on a node. */
  static install(): Promise<void> {
    return installRclone();
  }

  static async open(connection: Connection): Promise<RemoteStorage> {
    return new RemoteStorage(connection, await Rclone.start(connection));
  }

  prepare(): Promise<void> {
    return Promise.resolve();
  }

  async list(folder: string): Promise<string[]> {
    return [...(await this.#listingOf(folder)).keys()];
  }

  sizes(folder: string): Promise<ReadonlyMap<string, number>> {
    return this.#listingOf(folder);
  }

  async size(path: string): Promise<number | undefined> {
    return (await this.#siblingsOf(path))?.get(posix.basename(path));
  }

  /**
   * Returns a file's content, or undefined if the listing lacks it. rclone responds with 404 to any failed look-up, and
   * may end a failed download early; neither must be mistaken for damage.
   */
  async get(path: string): Promise<AsyncIterable<Uint8Array> | undefined> {
    if ((await this.#siblingsOf(path)) === undefined) return this.#getUnlisted(path);
    const size = await this.size(path);
    return size === undefined ? undefined : this.#download(path, 0, size);
  }

  read(path: string, offset: number, length: number): Promise<Buffer> {
    return buffer(this.#download(path, offset, offset + length));
  }

  async put(path: string, size: number, content: Content): Promise<void> {
    const siblings = await this.#siblingsOf(path);
    await this.#retry(() => this.#rclone.request('POST', path, { size, content }));
    siblings?.set(posix.basename(path), size);
  }

  async rename(from: string, to: string): Promise<void> {
    const size = await this.size(from);
    if (size === undefined) return;
    await this.put(to, size, { [Symbol.asyncIterator]: () => this.#download(from, 0, size) });
    if (await this.canDelete()) await this.delete(from);
    else await this.put(from, 0, []);
  }

  canDelete(): Promise<boolean> {
    this.#canDelete ??= this.#probe();
    return this.#canDelete;
  }

  async delete(path: string): Promise<void> {
    if ((await this.size(path)) === undefined || !(await this.canDelete())) return;
    await this.#retry(() => this.#rclone.request('DELETE', path));
    (await this.#siblingsOf(path))?.delete(posix.basename(path));
  }

  sync(): Promise<void> {
    return Promise.resolve();
  }

  close(): Promise<void> {
    return this.#rclone.stop();
  }

  async #probe(): Promise<boolean> {
    if ((await this.size(PROBE)) === undefined) await this.put(PROBE, 1, [Buffer.from('\n')]);
    return this.#retry(() => this.#rclone.request('DELETE', PROBE), FEW_ATTEMPTS).then(
      () => true,
      () => false,
    );
  }

  async #retry<Result>(request: () => Promise<Result>, attempts?: number): Promise<Result> {
    for (let attempt = 1; ; attempt += 1)
      try {
        const result = await request();
        this.#hasResponded = true;
        return result;
      } catch (error) {
        await this.#waitOrThrow(error, attempt, attempts);
      }
  }

  async #waitOrThrow(error: unknown, attempt: number, attempts = ATTEMPTS): Promise<void> {
    const isLast = attempt >= (this.#hasResponded ? attempts : FEW_ATTEMPTS) || this.#rclone.hasEnded;
    if (isLast || !isFault(error, ERROR_CODE.backupTargetUnreachable)) throw error;
    await systemClock.sleep(backoffMs(attempt - 1, { firstMs: FIRST_WAIT_MS }));
  }

  /** Downloads a file outside the listed folders into memory. Such files are small. */
  #getUnlisted(path: string): Promise<AsyncIterable<Uint8Array> | undefined> {
    return this.#retry(async () => {
      const body = await this.#rclone.request('GET', path);
      return body && Readable.from([await buffer(body)]);
    });
  }

  /**
   * Yields a range of a file, and resumes an interrupted download. Ends early only if the listing shows that the file
   * is shorter.
   */
  async *#download(path: string, start: number, end: number): AsyncGenerator<Uint8Array> {
    for (let position = start, attempt = 1; position < end; attempt += 1)
      try {
        const body = await this.#rclone.request('GET', path, undefined, `bytes=${position}-${end - 1}`);
        for await (const piece of body ?? []) {
          position += piece.length;
          attempt = 1;
          yield piece;
        }
        if (position < end) throw await this.#rclone.failure();
      } catch (error) {
        if (attempt > 1 && ((await this.size(path)) ?? 0) <= position) return;
        await this.#waitOrThrow(error, attempt);
      }
  }

  async #siblingsOf(path: string): Promise<Map<string, number> | undefined> {
    const folder = LISTED_FOLDER.exec(path)?.[0];
    return folder === undefined ? undefined : this.#listingOf(folder);
  }

  #listingOf(folder: string): Promise<Map<string, number>> {
    const known = this.#listings.get(folder) ?? this.#retry(() => this.#fetchListing(folder));
    this.#listings.set(folder, known);
    return known;
  }

  /** Requests a folder's listing. A folder that does not exist has an empty listing, so 404 is a failure. */
  async #fetchListing(folder: string): Promise<Map<string, number>> {
    const body = await this.#rclone.request('GET', folder === '' ? '' : `${folder}/`);
    if (body === undefined) throw await this.#rclone.failure();
    return new Map(listing.parse(JSON.parse(await text(body))).map(({ name, size }) => [name, size]));
  }
}
