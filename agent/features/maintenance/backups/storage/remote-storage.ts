/** A backup on a remote of rclone. Each folder is listed once, and that listing says which files exist. */
import { posix } from 'node:path';
import { text } from 'node:stream/consumers';
import * as z from 'zod';
import { systemClock } from '#agent/platform/time/clock.ts';
import { isFault } from '#core/errors/fault.ts';
import { SECOND } from '#core/time/time.ts';
import { type Connection, Rclone } from './rclone.ts';
import type { Content, Storage } from './storage.ts';

const UPLOAD_ATTEMPTS = 3;
const PROBE = 'expected/probe';
/** The others have subfolders, which a listing would include. */
const LISTED_FOLDERS = new Set(['data', 'generations', 'expected']);

/** rclone's types of remote that show a file only once it is complete. */
const ATOMIC_TYPES = new Set(['s3', 'b2', 'azureblob', 'google cloud storage', 'drive', 'dropbox']);

const listing = z.array(z.object({ name: z.string(), size: z.number() }));

export class RemoteStorage implements Storage {
  readonly name: string;
  readonly isRemote: boolean = true;
  readonly hasAtomicUploads: boolean;
  readonly #rclone: Rclone;
  /** By folder, the size of each file. Writes and deletes keep it current. */
  readonly #listings = new Map<string, Promise<Map<string, number>>>();
  #canDelete: Promise<boolean> | undefined;

  private constructor({ address, credentials }: Connection, rclone: Rclone) {
    const type = address.kind === 'rclone' ? credentials.remotes[address.remote]?.['type'] : address.kind;
    this.name = address.text;
    this.hasAtomicUploads = ATOMIC_TYPES.has(type ?? '');
    this.#rclone = rclone;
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

  async size(path: string): Promise<number | undefined> {
    return (await this.#siblingsOf(path))?.get(posix.basename(path));
  }

  /** rclone answers 404 to any failed look-up, and may end a failed download early. Neither must pass for damage. */
  async get(path: string): Promise<AsyncIterable<Uint8Array> | undefined> {
    if ((await this.#siblingsOf(path)) === undefined) return this.#rclone.request('GET', path);
    const size = await this.size(path);
    return size === undefined ? undefined : this.#download(path, size);
  }

  async put(path: string, size: number, content: Content): Promise<void> {
    const siblings = await this.#siblingsOf(path);
    for (let attempt = 1; ; attempt += 1)
      try {
        await this.#rclone.request('POST', path, { size, content });
        siblings?.set(posix.basename(path), size);
        return;
      } catch (error) {
        const mayPass = isFault(error, 'RN-BACKUP-007') && Array.isArray(content);
        if (!mayPass || attempt === UPLOAD_ATTEMPTS) throw error;
        await systemClock.sleep(attempt * SECOND);
      }
  }

  async rename(from: string, to: string): Promise<void> {
    const size = await this.size(from);
    if (size === undefined) return;
    await this.put(to, size, this.#download(from, size));
    if (await this.canDelete()) await this.delete(from);
    else await this.put(from, 0, []);
  }

  canDelete(): Promise<boolean> {
    this.#canDelete ??= this.#probe();
    return this.#canDelete;
  }

  async delete(path: string): Promise<void> {
    if ((await this.size(path)) === undefined || !(await this.canDelete())) return;
    await this.#rclone.request('DELETE', path);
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
    return this.#rclone.request('DELETE', PROBE).then(
      () => true,
      () => false,
    );
  }

  async *#download(path: string, size: number): AsyncGenerator<Uint8Array> {
    let received = 0;
    for await (const piece of (await this.#rclone.request('GET', path)) ?? []) {
      received += piece.length;
      yield piece;
    }
    if (received < size) throw await this.#rclone.failure();
  }

  async #siblingsOf(path: string): Promise<Map<string, number> | undefined> {
    const folder = posix.dirname(path);
    return LISTED_FOLDERS.has(posix.basename(folder)) ? this.#listingOf(folder) : undefined;
  }

  #listingOf(folder: string): Promise<Map<string, number>> {
    const known = this.#listings.get(folder) ?? this.#fetchListing(folder);
    this.#listings.set(folder, known);
    return known;
  }

  /** A folder that does not exist has an empty listing, so 404 is a failure. */
  async #fetchListing(folder: string): Promise<Map<string, number>> {
    const body = await this.#rclone.request('GET', folder === '' ? '' : `${folder}/`);
    if (body === undefined) throw await this.#rclone.failure();
    return new Map(listing.parse(JSON.parse(await text(body))).map(({ name, size }) => [name, size]));
  }
}
