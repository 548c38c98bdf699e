/** The mesh's catalogues. Each is one file in the file store, whose digest is in the key-value store. */
import { createHash } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { setImmediate } from 'node:timers/promises';
import * as z from 'zod';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { ObjectStore } from '#agent/features/storage/objects/public/interface.ts';
import { systemName } from '#agent/features/storage/objects/public/store-types.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { type Entry, readEntry } from './casaos.ts';
import { type CatalogView, catalogView } from './contract.ts';
import { errors } from './errors.ts';
import { CATALOG_LIMITS as LIMITS } from './limits.ts';
import type { AppFile } from './sources.ts';

export const record = catalogView.extend({ digest: z.string(), queryDigest: z.string().optional() });
type Stored = z.infer<typeof record>;
/** An app of a catalogue, with its `origin` in the form `CATALOGUE/APP`. */
export type Offered = Entry & { readonly origin: string };

export const objectOf = ({ name, digest }: Stored): string => systemName(`catalogs/${name}/${digest}`);
const digestOf = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex');

export async function readEntries(files: AsyncIterable<AppFile>): Promise<{ entries: Entry[]; skipped: string[] }> {
  const entries: Entry[] = [];
  const skipped: string[] = [];
  let length = 0;
  for await (const { folder, text } of files) {
    const entry = text === null ? `it is larger than ${formatBytes(LIMITS.fileBytesMax)}` : readEntry(folder, text);
    if (typeof entry === 'string') skipped.push(`${folder}: ${entry}`);
    else if (entries.some(({ id }) => id === entry.id)) skipped.push(`${folder}: another app has this name`);
    else entries.push(entry);
    length += JSON.stringify(entry).length;
    if (entries.length + skipped.length > LIMITS.appsMax || length > LIMITS.storedBytesMax)
      throw new Error(
        `it has more than ${LIMITS.appsMax} apps or ${formatBytes(LIMITS.storedBytesMax)} of definitions`,
      );
    await setImmediate();
  }
  if (entries.length === 0)
    throw new Error(['it holds no app in the CasaOS format', ...skipped.slice(0, 1)].join('; '));
  return { entries, skipped };
}

export class Library {
  readonly #platform: Platform;
  readonly #records: FeatureStore<Stored>;
  /**
   * The loaded entries of each catalogue. The record works as the key, because it stays the same object until it
   * changes.
   */
  readonly #loaded = new WeakMap<Stored, readonly Entry[]>();

  constructor(platform: Platform) {
    this.#platform = platform;
    this.#records = platform.store.at('trusted/', record).cached();
  }

  list(): CatalogView[] {
    return this.#records.local.list('').entries.map(({ value }) => catalogView.parse(value));
  }

  origins(): readonly Pick<Stored, 'name' | 'queryDigest' | 'source'>[] {
    return this.#records.local.list('').entries.map(({ value }) => value);
  }

  /** If several catalogues have an app, its plain name means the one in the catalogue that was added first. */
  async entries(): Promise<readonly Offered[]> {
    const all = new Map<string, Offered>();
    for (const { value } of this.#records.local.list('').entries.toSorted((a, b) => a.created - b.created))
      for (const entry of await this.#load(value)) {
        const origin = `${value.name}/${entry.id}`;
        const id = all.has(entry.id) ? origin : entry.id;
        all.set(id, { ...entry, id, origin });
      }
    return [...all.values()];
  }

  async entriesOf(name: string): Promise<readonly Entry[]> {
    const stored = this.#records.local.get(name)?.value;
    if (stored === undefined) throw new Fault(errors.catalogAppNotFound, `there is no catalogue ${name}`);
    return this.#load(stored);
  }

  /**
   * Downloads the catalogues that are due for renewal. One failing catalogue does not stop the rest; all failures are
   * thrown at the end.
   */
  async renew(read: (source: string) => AsyncIterable<AppFile>, now: number): Promise<void> {
    const failures: string[] = [];
    for (const { value, revision } of this.#records.local.list('').entries) {
      if (value.renews !== true || now - value.addedAt < LIMITS.renewMs) continue;
      try {
        const { entries } = await readEntries(read(value.source));
        const isUntouched = (await this.#records.get(value.name))?.revision === revision;
        if (isUntouched) await this.put({ ...value, apps: entries.length, addedAt: now }, entries);
      } catch (error) {
        failures.push(`cannot read ${value.source}: ${messageOf(error)}`);
      }
    }
    if (failures.length > 0) throw new Fault(errors.catalogUnreadable, failures.join('; '));
  }

  async put(view: Omit<Stored, 'digest'>, entries: readonly Entry[], by?: Principal): Promise<void> {
    const bytes = Buffer.from(JSON.stringify(entries));
    const stored = { ...view, digest: digestOf(bytes) };
    const before = await this.#records.get(view.name);
    await (await this.#objects()).put(objectOf(stored), [bytes]);
    await (by === undefined ? this.#records : this.#records.as(by)).put(view.name, stored);
    if (before !== undefined && before.value.digest !== stored.digest) await this.#deleteObject(before.value);
  }

  async remove(name: string, dryRun: boolean, by: Principal): Promise<void> {
    const before = await this.#records.get(name);
    if (before === undefined) throw new Fault(errors.catalogAppNotFound, `there is no catalogue ${name}`);
    if (dryRun) return;
    await this.#records.as(by).delete(name);
    await this.#deleteObject(before.value);
  }

  async #deleteObject(stored: Stored): Promise<void> {
    await (await this.#objects()).purge(objectOf(stored));
  }

  async #objects(): Promise<ObjectStore> {
    return (await this.#platform.use('objects')).open();
  }

  async #load(stored: Stored): Promise<readonly Entry[]> {
    const known = this.#loaded.get(stored);
    if (known !== undefined) return known;
    try {
      const bytes = await buffer((await this.#objects()).read({ name: objectOf(stored) }));
      if (digestOf(bytes) !== stored.digest) throw new Error('its stored copy was changed');
      const entries = JSON.parse(bytes.toString()) as Entry[];
      this.#loaded.set(stored, entries);
      return entries;
    } catch (error) {
      throw new Fault(errors.catalogUnreadable, `the catalogue ${stored.name} cannot be read: ${messageOf(error)}`, {
        next: `Add it again from ${stored.source}, or remove it.`,
      });
    }
  }
}
