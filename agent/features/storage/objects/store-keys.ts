/** This node's copies of the store's keys, and the mesh's list of the data keys in use. */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import type { Platform } from '#agent/platform/feature.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import { ignoreFault } from '#core/errors/fault.ts';
import { ensureDirectory, readWholeFile, replaceFile } from '#core/node/disk.ts';
import { KeyRing } from './engine/key-ring.ts';
import { storeMembers } from './layout.ts';
import { KEY_BYTES, StoreKey } from './public/store-key.ts';

const KEY_TIMEOUT_MS = 5_000;
const DATA_KEY_FILE = /^key-([0-9a-f]{16})$/;

export const DATA_KEYS = 'trusted/data-keys/';
export const keyId = z.string().regex(/^[0-9a-f]{16}$/);

export class StoreKeys {
  /** This node's keys. Undefined until it has the store's first key. */
  ring: KeyRing | undefined;
  readonly id: string;
  readonly #platform: Platform;
  readonly #folder: string;
  readonly #list: FeatureStore<string>;
  #published: readonly string[] = [];

  constructor(platform: Platform, id: string) {
    this.#platform = platform;
    this.id = id;
    this.#folder = join(platform.directory, id);
    this.#list = platform.store.at(DATA_KEYS, keyId);
    this.refresh();
    const dataKeys = (existsSync(this.#folder) ? readdirSync(this.#folder) : []).flatMap(
      (name) => DATA_KEY_FILE.exec(name)?.[1] ?? [],
    );
    for (const key of [id, ...dataKeys].flatMap((each) => this.#read(each) ?? [])) this.#add(key);
  }

  /** The ids of the data keys, oldest first. */
  get published(): readonly string[] {
    return this.#published;
  }

  /** Rereads the mesh's list of published data keys. */
  refresh(): void {
    this.#published = this.#list.local.list('').entries.map(({ value }) => value);
  }

  /** Returns the ids of the keys in use that this node lacks. */
  missing(): string[] {
    return [this.id, ...this.#published].filter((id) => this.ring?.get(id) === undefined);
  }

  /** Stores a key on this node. The store's first key must be saved before any data key. */
  save(key: StoreKey): void {
    ensureDirectory(this.#folder);
    replaceFile(this.#pathOf(key.id), key.secret);
    this.#add(key);
  }

  /** Requests these keys from the trusted nodes. Returns whether it got any. */
  async fetch(ids: readonly string[]): Promise<boolean> {
    const { members, rpc } = this.#platform;
    const count = this.ring?.ids.length;
    if (ids.length === 0) return false;
    // Most gateways have no key, and asking one opens a link.
    const gateways = new Set(storeMembers(this.#platform).flatMap(({ id, isGateway }) => (isGateway ? id : [])));
    const trusted = members.online().filter(({ self, access }) => !self && access?.rights.work === true);
    trusted.sort((a, b) => Number(gateways.has(a.aid)) - Number(gateways.has(b.aid)));
    for (const id of ids)
      for (const { aid } of trusted) {
        if (this.ring?.get(id) !== undefined || (this.ring === undefined && id !== this.id)) break;
        const secret = await rpc
          .call(aid, 'objects.share-key', { id }, { timeoutMs: KEY_TIMEOUT_MS })
          .catch(ignoreFault);
        const key = typeof secret === 'string' ? new StoreKey(Buffer.from(secret, 'hex')) : undefined;
        if (key?.id === id) this.save(key);
      }
    return this.ring?.ids.length !== count;
  }

  /** Makes this the key for new data. Returns false if another node has just published a key. */
  async publish(id: string): Promise<boolean> {
    const { succeeded } = await this.#list.put(String(this.#published.length).padStart(6, '0'), id, { ifRevision: 0 });
    this.refresh();
    return succeeded;
  }

  #add(key: StoreKey): void {
    if (key.id === this.id) this.ring ??= new KeyRing(key, () => this.#published);
    else this.ring?.add(key);
  }

  #read(id: string): StoreKey | undefined {
    const secret = readWholeFile(this.#pathOf(id), 4_096);
    const key = secret?.length === KEY_BYTES ? new StoreKey(secret) : undefined;
    return key?.id === id ? key : undefined;
  }

  #pathOf(id: string): string {
    return join(this.#folder, id === this.id ? 'key' : `key-${id}`);
  }
}
