/**
 * Data keys: secrets that an agent generates to encrypt an app. They grant nothing, so storing one needs no approval.
 * They are wrapped and shared like every other secret.
 */
import { hash, type KeyObject, randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { publicKeyOf, seal, unseal } from '#agent/lib/secrets/envelope.ts';
import { envelope, type Envelope, type Reader } from '#agent/lib/secrets/schemas.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import { ignoreFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { SECOND } from '#core/time/time.ts';
import type { DataKey, DataKeys } from './contract.ts';
import type { Shares } from './shares.ts';

const KEY_BYTES = 32;
/** The longest wait for a node's public key. */
const RESPONSE_MS_MAX = 3 * SECOND;

/** A key's name ends with this digest of it, so that no member can put another key under that name. */
const digestOf = (value: string): string => hash('sha256', value).slice(0, 12);

export class StoredDataKeys implements DataKeys {
  readonly #platform: Platform;
  readonly #shares: Shares;
  readonly #nodeKey: () => KeyObject;
  readonly #stored: FeatureStore<Envelope>;
  /** The keys that this node has decrypted or borrowed, by name. Only a reader writes one to its disk. */
  readonly #known = new Map<string, DataKey>();

  constructor(platform: Platform, shares: Shares, nodeKey: () => KeyObject) {
    this.#platform = platform;
    this.#shares = shares;
    this.#nodeKey = nodeKey;
    this.#stored = platform.store.at('trusted/data-keys/', envelope).cached();
  }

  async create(app: string, nodes: readonly string[]): Promise<DataKey> {
    const value = randomBytes(KEY_BYTES).toString('base64url');
    const key = { name: `app.${app}.${digestOf(value)}`, value };
    const { members } = this.#platform;
    const responses = await Promise.all(nodes.map((aid) => this.#readerOf(aid).catch(ignoreFault)));
    const readers = responses.filter((reader) => reader !== undefined);
    // A remote device passes no key on.
    if (readers.every(({ aid }) => isRemote(members.get(aid)))) readers.push(await this.#readerOf(members.self().aid));
    await this.#stored.put(key.name, seal(key.name, value, readers));
    this.hold(key);
    return key;
  }

  get(name: string): DataKey | undefined {
    if (!this.#known.has(name)) this.#decrypt(name);
    return this.#known.get(name);
  }

  #decrypt(name: string): void {
    const stored = this.#isReader(name) ? this.#stored.local.get(name)?.value : undefined;
    const kept = this.#fileOf(name).readJson((json) => envelope.parse(json)).value;
    const own = kept ?? (stored && this.#shares.ownEnvelope(name, stored));
    try {
      const value = own && unseal(name, own, this.#nodeKey());
      if (value !== undefined) this.hold({ name, value });
    } catch {
      // Any trusted member can write an envelope. One that was altered must not keep other apps from being read.
    }
  }

  hold({ name, value }: DataKey): void {
    if (!name.endsWith(`.${digestOf(value)}`)) return;
    this.#known.set(name, { name, value });
    const file = this.#fileOf(name);
    if (!this.#isReader(name) || existsSync(file.path)) return;
    try {
      file.writeJson(seal(name, value, [this.#ownReader()]));
    } catch (error) {
      // The key is usable without its file, as on a full disk.
      this.#platform.log('warning', `the key ${name} was not saved: ${messageOf(error)}`);
    }
  }

  /** A reader keeps each key in a file too, because any trusted member can delete the stored envelope. */
  #fileOf(name: string): ReturnType<Platform['state']['file']> {
    return this.#platform.state.file({ name: `data-keys/${encodeURIComponent(name)}.json` });
  }

  #isReader(name: string): boolean {
    return this.readers(name).includes(this.#platform.members.self().aid);
  }

  #ownReader(): Reader {
    return { aid: this.#platform.members.self().aid, key: publicKeyOf(this.#nodeKey()) };
  }

  readers(name: string): readonly string[] {
    const stored = this.#stored.local.get(name)?.value;
    return stored === undefined ? [] : [...stored.readers.map(({ aid }) => aid), ...this.#shares.nodesOf(name, stored)];
  }

  async share(name: string, aid: string): Promise<void> {
    const stored = this.#stored.local.get(name)?.value;
    if (stored === undefined) return;
    await this.#shares.addReader(name, stored, await this.#readerOf(aid), this.#nodeKey());
  }

  async #readerOf(aid: string): Promise<Reader> {
    const { members, rpc } = this.#platform;
    if (aid === members.self().aid) return this.#ownReader();
    return { aid, key: (await rpc.call(aid, 'secrets.key', {}, { timeoutMs: RESPONSE_MS_MAX })).key };
  }
}
