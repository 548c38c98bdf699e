/** Reads one generation of the features' state. */
import { recoveryKeysOf } from '../public/migrations.ts';
import { json } from 'node:stream/consumers';
import { errors as objectErrors } from '#agent/features/storage/objects/public/errors.ts';
import { publicKeyOf, unseal } from '#agent/lib/secrets/envelope.ts';
import type { Envelope } from '#agent/lib/secrets/schemas.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { BackupFolder } from './backup-folder.ts';
import { contentOf, verifyContent } from './chunk-series.ts';
import { errors } from '../storage/errors.ts';
import { type Entry, type Generation, snapshotOf } from '../model/generations.ts';
import { MISSED } from '../model/schemas.ts';
import { chooseGeneration } from './choose-generation.ts';
import { privateKeyOf } from '../public/private-key.ts';
import {
  blobName,
  hostPathOf,
  MANIFEST,
  type Manifest,
  manifestSchema,
  type SavedItem,
  SERVICE,
  titleOf,
} from '../state/manifest.ts';
import { VolumeReader } from './volume-reader.ts';

export async function readManifest(folder: BackupFolder, entries: readonly Entry[] = []): Promise<Manifest> {
  return manifestSchema.parse(await json(contentOf(folder, entries)));
}

/** Returns a generation's manifest, or undefined if it is damaged. */
export function intactManifestOf(folder: BackupFolder, { entries }: Generation): Promise<Manifest | undefined> {
  const own = entries.filter(({ name }) => name === MANIFEST);
  return readManifest(folder, own).catch((error: unknown) =>
    isFault(error, ERROR_CODE.fileStoreBackupUnusable) ? undefined : Promise.reject(error),
  );
}

/**
 * Whether the backup began after `time`. Checks every generation, because a clock may have been ahead when the first
 * was written.
 */
async function beganAfter(folder: BackupFolder, time: number): Promise<boolean> {
  for (const number of new Set([1, ...(await folder.numbers())])) {
    const { generation } = await folder.readGeneration(number);
    if (generation === undefined && number > 1) continue;
    if ((generation?.time ?? 0) <= time) return false;
  }
  return true;
}

export class SavedState {
  readonly manifest: Manifest;
  /** The start time of the last run that found a change. */
  readonly time: number;
  readonly #folder: BackupFolder;
  readonly #reader: VolumeReader;
  readonly #streams: ReadonlyMap<string, Entry[]>;

  private constructor(folder: BackupFolder, generation: Generation, manifest: Manifest) {
    this.time = generation.time ?? 0;
    this.#reader = new VolumeReader(folder, generation.number);
    this.manifest = manifest;
    this.#folder = folder;
    this.#streams = Map.groupBy(generation.entries, ({ name }) => name);
  }

  /**
   * Opens the newest intact generation up to `asOf`, and adds the skipped generations to `failed`. Undefined if the
   * backup held no state at that time.
   */
  static async open(
    backup: BackupFolder,
    asOf: number | undefined,
    failed: { name: string; error: string }[],
  ): Promise<SavedState | undefined> {
    const folder = backup.mesh();
    if ((await folder.numbers()).length + (await folder.vanished()).length === 0) return undefined;
    if (asOf !== undefined && (await beganAfter(folder, asOf))) return undefined;
    for (let until = asOf; ;) {
      const { generation, skipped } = await chooseGeneration(folder, undefined, until);
      const skip = (number: number, why: string): void =>
        void failed.push({ name: `generation ${number} of apps and settings`, error: `${why}, so it was passed over` });
      for (const { number, why } of skipped) skip(number, why);
      const ofManifest = generation.entries.filter(({ name }) => name === MANIFEST);
      try {
        return new SavedState(folder, generation, await readManifest(folder, ofManifest));
      } catch (error) {
        if (!isFault(error, ERROR_CODE.fileStoreBackupUnusable)) throw error;
        skip(generation.number, 'damaged');
        until = (generation.time ?? 0) - 1;
      }
    }
  }

  read(kind: string, id: string): AsyncIterable<Uint8Array> {
    return contentOf(this.#folder, this.#entriesOf(kind, id));
  }

  /** Yields a blob like `read`, but tolerates damaged files in a host path, and adds them to `failed`. */
  async *salvage(kind: string, id: string, failed: { name: string; error: string }[]): AsyncGenerator<Uint8Array> {
    const name = hostPathOf(blobName(kind, id)) ?? id;
    yield* this.#reader.content(name, this.#entriesOf(kind, id));
    failed.push(...this.#reader.losses(name));
  }

  /** The regular files in a service's host path, relative to it. */
  filesOf(id: string): AsyncIterable<string> {
    return this.#reader.files(this.#entriesOf(SERVICE, id));
  }

  /** Returns the date of the oldest copy of an app's host paths if the run could not read them, or else undefined. */
  dateOfMissedPaths(app: SavedItem): number | undefined {
    const wasOffline = app.omitted.some((text) => text.startsWith(MISSED));
    if (!wasOffline && !this.manifest.outdated.includes(titleOf(app))) return undefined;
    const entries = app.blobs.flatMap(({ id }) => this.#streams.get(blobName(app.kind, id)) ?? []);
    const times = entries.flatMap((entry) => Date.parse(snapshotOf(entry)?.time ?? '') || []);
    return times.length === 0 ? undefined : Math.min(...times);
  }

  isEmpty(kind: string, id: string): boolean {
    return (this.#streams.get(blobName(kind, id)) ?? []).every(({ size }) => size === 0);
  }

  async envelope(kind: string, id: string): Promise<Envelope> {
    return (await json(this.read(kind, id))) as Envelope;
  }

  async readPrivate(kind: string, id: string, keys: readonly string[]): Promise<string> {
    const envelope = await this.envelope(kind, id);
    for (const key of keys) {
      const value = unseal(blobName(kind, id), envelope, privateKeyOf(key));
      if (value !== undefined) return value;
    }
    const why =
      keys.length === 0
        ? 'this key lacks the line "secrets key"'
        : 'the secrets key has a typing error, or it was sealed to another secrets key';
    throw new Fault(errors.wrongRecoveryKey, `${why}; give the whole recovery key with --key-file`);
  }

  /**
   * Returns the public key of the last of `keys` that this generation is sealed to, or null. A mistyped key must not
   * become the mesh's key.
   */
  recoveryKeyOf(keys: readonly string[]): string | null {
    const given = keys.map((key) => publicKeyOf(privateKeyOf(key)));
    const known = recoveryKeysOf(this.manifest, (name) => this.#streams.get(name)?.[0]?.etag);
    return given.findLast((key) => known.length === 0 || known.includes(key)) ?? null;
  }

  /** Throws unless all of the item's blobs are intact. */
  async verify({ kind, blobs }: SavedItem): Promise<void> {
    for (const { id } of blobs) await verifyContent(this.#folder, this.#entriesOf(kind, id));
  }

  /** Returns the item without the blobs that the backup run did not copy. */
  copiedPart(item: SavedItem): SavedItem {
    return { ...item, blobs: item.blobs.filter(({ id }) => this.#streams.has(blobName(item.kind, id))) };
  }

  #entriesOf(kind: string, id: string): Entry[] {
    const entries = this.#streams.get(blobName(kind, id));
    if (entries === undefined)
      throw new Fault(objectErrors.fileStoreBackupUnusable, 'its content is not in the backup');
    return entries;
  }
}
