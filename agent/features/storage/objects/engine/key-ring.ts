/** The store's first key, and the data keys that replaced it for new data after a node that had it was removed. */
import type { Pieces, SealedRecord } from '#agent/features/storage/objects/public/sealed-record.ts';
import type { StoreKey } from '#agent/features/storage/objects/public/store-key.ts';
import type { Version } from '#agent/features/storage/objects/public/version.ts';

export class KeyRing {
  /** The file store's first key, which identifies the store, authenticates purges and encrypts backups. */
  readonly root: StoreKey;
  readonly #keys = new Map<string, StoreKey>();
  readonly #published: () => readonly string[];

  /** `published` returns the ids of the data keys in use, oldest first. */
  constructor(root: StoreKey, published: () => readonly string[] = () => []) {
    this.root = root;
    this.#published = published;
    this.add(root);
  }

  get ids(): string[] {
    return [...this.#keys.keys()].sort();
  }

  /** Whether this node lacks a published key. Data that fails to decrypt may then still be intact. */
  get lacksKeys(): boolean {
    return this.#published().some((id) => !this.#keys.has(id));
  }

  /** The key for new data. */
  get active(): StoreKey {
    return this.#keys.get(this.#published().findLast((id) => this.#keys.has(id)) ?? '') ?? this.root;
  }

  add(key: StoreKey): void {
    this.#keys.set(key.id, key);
  }

  get(id: string): StoreKey | undefined {
    return this.#keys.get(id);
  }

  openChunk(id: string, data: Pieces): Pieces | undefined {
    return this.#tryAll((key) => key.openChunk(id, data));
  }

  openRecord(record: SealedRecord): Version | undefined {
    return this.#tryAll((key) => key.openRecord(record));
  }

  /** Tries each key until one decrypts the data. That key is tried first the next time. */
  #tryAll<Value>(open: (key: StoreKey) => Value | undefined): Value | undefined {
    for (const key of [...this.#keys.values()].reverse()) {
      const value = open(key);
      if (value === undefined) continue;
      this.#keys.delete(key.id);
      this.add(key);
      return value;
    }
    return undefined;
  }
}
