/** Encrypts the values that a node writes to the store, and decrypts those that it reads. */
import { bytesEqual, hex } from '#core/bytes/bytes.ts';
import type { Entropy } from '#core/random/random.ts';
import { decodeEnvelope, isEncrypted } from '#mesh/encryption/envelope.ts';
import type { HeldKey, Keyring } from '#mesh/encryption/keyring.ts';
import type { Entry, Write } from '#mesh/store/types.ts';

/** Who may read the value of a key, besides the members that are no remote devices. */
export interface Audience {
  /** A remote device reads the value only if it is given the key of this scope. */
  readonly scope: string;
  /** Returns the part of the value that every remote device reads in its place. */
  readonly excerptOf?: (value: Uint8Array) => Uint8Array;
}

/** Returns the audience of a key, or undefined if every node reads its value. */
export type AudienceOf = (key: string) => Audience | undefined;

export interface KeySource {
  readonly keyring: Keyring;
  /** Returns the site key for new values, or undefined if this node does not encrypt. */
  currentKey(): HeldKey | undefined;
}

const NO_EXCERPT = new Uint8Array(0);
/** The random bytes that are fetched at once for nonces. A call of the generator costs as much as encrypting a value. */
const NONCE_POOL_BYTES = 1_024;

export class ValueCipher {
  audienceOf: AudienceOf = () => undefined;
  readonly #entropy: Entropy;
  #keys: KeySource | undefined;
  #keyChanges = 0;
  /** The decrypted form of each stored entry, so that a reader gets the same object until the key changes. */
  #decrypted = new WeakMap<Entry, Entry>();

  constructor(entropy: Entropy) {
    this.#entropy = pooled(entropy);
  }

  /** False on a remote device. */
  get hasSiteKeys(): boolean {
    return (this.#keys?.keyring.siteKeys.length ?? 0) > 0;
  }

  /** Takes the node's current keys. Returns whether a value may have become readable or unreadable. */
  observe(keys: KeySource): boolean {
    const { keyring } = keys;
    if (keyring === this.#keys?.keyring && keyring.changes === this.#keyChanges) return false;
    this.#keys = keys;
    this.#keyChanges = keyring.changes;
    // A node with a site key gains nothing but further keys, so what it has decrypted stays valid.
    if (!this.hasSiteKeys) this.#decrypted = new WeakMap();
    return keyring.changes > 0;
  }

  /** Returns the writes with their private values encrypted, and the id of the site key if any value needed it. */
  encrypt(writes: readonly Write[]): { readonly writes: readonly Write[]; readonly keyId: Uint8Array | undefined } {
    const keys = this.#keys;
    let siteKey: HeldKey | undefined;
    const encrypted = writes.map((write): Write => {
      const audience = write.kind === 'put' ? this.audienceOf(write.key) : undefined;
      if (write.kind !== 'put' || audience === undefined || keys === undefined) return write;
      siteKey ??= keys.currentKey();
      if (siteKey === undefined) return write;
      const key = keys.keyring.derive(siteKey, audience.scope);
      return {
        ...write,
        value: keys.keyring.encrypt(key, write.value, this.#entropy, audience.excerptOf?.(write.value)),
      };
    });
    return { writes: encrypted, keyId: siteKey?.id };
  }

  /** Returns an entry with its plaintext, or else with its excerpt. Undefined if this node can read neither. */
  read(entry: Entry): Entry | undefined {
    const known = this.#decrypted.get(entry);
    if (known !== undefined) return known;
    const envelope = decodeEnvelope(entry.value);
    if (envelope === undefined) return entry;
    const value = this.#keys?.keyring.decrypt(entry.value);
    if (value === undefined) {
      const { excerpt } = envelope;
      return excerpt.length === 0 ? undefined : { ...entry, value: excerpt };
    }
    const decrypted = { ...entry, value };
    this.#decrypted.set(entry, decrypted);
    return decrypted;
  }

  /** Returns the entries that were encrypted with a site key that this node does not have. */
  withoutSiteKey(entries: readonly Entry[]): readonly Entry[] {
    const held = new Set(this.#keys?.keyring.siteKeys.map(({ id }) => hex(id)));
    return entries.filter(({ value }) => {
      const envelope = decodeEnvelope(value);
      return envelope !== undefined && !held.has(envelope.keyId);
    });
  }

  /**
   * Decrypts the writes that await approval. Returns undefined if a value is unreadable, or if remote devices would
   * read something that does not follow from what the approver sees.
   */
  decryptForApproval(writes: readonly Write[]): readonly Write[] | undefined {
    const decrypted: Write[] = [];
    for (const write of writes) {
      if (write.kind !== 'put' || !isEncrypted(write.value)) {
        decrypted.push(write);
        continue;
      }
      const value = this.#keys?.keyring.decrypt(write.value);
      const audience = this.audienceOf(write.key);
      if (value === undefined || audience === undefined) return undefined;
      const excerpt = decodeEnvelope(write.value)?.excerpt ?? NO_EXCERPT;
      if (!bytesEqual(excerpt, audience.excerptOf?.(value) ?? NO_EXCERPT)) return undefined;
      decrypted.push({ ...write, value });
    }
    return decrypted;
  }
}

/** Returns a source that fetches random bytes in advance, and hands out each byte once. */
function pooled(entropy: Entropy): Entropy {
  let pool: Uint8Array = new Uint8Array(0);
  let used = 0;
  return (byteCount) => {
    if (used + byteCount > pool.length) {
      pool = entropy(Math.max(byteCount, NONCE_POOL_BYTES));
      used = 0;
    }
    used += byteCount;
    return pool.subarray(used - byteCount, used);
  };
}
