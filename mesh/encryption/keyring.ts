/** The keys that one node holds. Encrypts with ChaCha20-Poly1305 under a random nonce. */
import { bytesEqual, concat, hex, utf8 } from '#core/bytes/bytes.ts';
import type { AeadKey, CryptoPort } from '#core/crypto/crypto.ts';
import type { Entropy } from '#core/random/random.ts';
import { decodeEnvelope, encodeHeader, type Envelope, KEY_ID_BYTES, NONCE_BYTES } from './envelope.ts';
import { KEY_BYTES, type ScopeKey, type SiteKey } from './key-list.ts';
import { ENCRYPTION_LIMITS as LIMITS } from './limits.ts';

const ID_LABEL = utf8('robonet site key id\0');
const SCOPE_LABEL = utf8('robonet scope key\0');
const NO_EXCERPT = new Uint8Array(0);
const DERIVED_MAX = 256;

/** A site key with its id, which is a digest of the key. */
export interface HeldKey extends SiteKey {
  readonly id: Uint8Array;
}

/** The store revisions between which a site key must have been created to encrypt new values. */
export interface KeyAge {
  readonly from: number;
  readonly to: number;
}

const nameOf = (keyId: string, scope: string): string => `${keyId}/${scope}`;

export class Keyring {
  readonly #crypto: CryptoPort;
  /** By id, in hexadecimal. */
  readonly #siteKeys = new Map<string, HeldKey>();
  /** The scope keys that are stored on disk, by `nameOf`. */
  readonly #kept = new Map<string, ScopeKey>();
  /** The scope keys that exist only in memory, by `nameOf`, oldest first. */
  readonly #lent = new Map<string, ScopeKey>();
  /** A cache of the keys that were derived from site keys, by `nameOf`. */
  readonly #derived = new Map<string, ScopeKey>();
  /** A cache of the keys in the form that the cipher takes. */
  readonly #prepared = new WeakMap<ScopeKey, AeadKey>();
  #changes = 0;

  constructor(crypto: CryptoPort) {
    this.#crypto = crypto;
  }

  /** A counter that rises whenever a value may have become readable or unreadable. */
  get changes(): number {
    return this.#changes;
  }

  get siteKeys(): readonly HeldKey[] {
    return [...this.#siteKeys.values()];
  }

  get keptKeys(): readonly ScopeKey[] {
    return [...this.#kept.values()];
  }

  hasSiteKey(id: Uint8Array): boolean {
    return this.#siteKeys.has(hex(id));
  }

  /** Returns the newest trusted site key of that age, and creates one if there is none. */
  currentKey({ from, to }: KeyAge, entropy: Entropy): HeldKey {
    let newest: HeldKey | undefined;
    for (const held of this.#siteKeys.values())
      if (held.isTrusted && held.since >= (newest?.since ?? from) && held.since <= to) newest = held;
    if (newest !== undefined) return newest;
    const created = this.#withId({ key: entropy(KEY_BYTES), since: to, isTrusted: true });
    this.#siteKeys.set(hex(created.id), created);
    return created;
  }

  /** Returns whether the key is new. */
  addSiteKey(siteKey: SiteKey): boolean {
    const held = this.#withId(siteKey);
    if (this.hasSiteKey(held.id)) return false;
    this.#siteKeys.set(hex(held.id), held);
    this.#changes += 1;
    return true;
  }

  dropSiteKeys(): void {
    if (this.#siteKeys.size === 0) return;
    this.#siteKeys.clear();
    this.#onReplaced();
  }

  /** Adds scope keys. `kept` keys are meant for the disk, and `lent` keys only for memory. */
  addScopeKeys(keys: readonly ScopeKey[], lifetime: 'kept' | 'lent'): void {
    const held = lifetime === 'kept' ? this.#kept : this.#lent;
    for (const scopeKey of keys) {
      const name = nameOf(hex(scopeKey.keyId), scopeKey.scope);
      const known = held.get(name);
      if (known === undefined ? held.size >= LIMITS.keysMax : bytesEqual(known.key, scopeKey.key)) continue;
      held.set(name, scopeKey);
      this.#onReplaced();
    }
    for (const name of [...this.#lent.keys()].slice(0, -LIMITS.lentKeysMax)) this.#lent.delete(name);
  }

  dropScopes(scopes: readonly string[]): void {
    for (const [name, { scope }] of this.#kept) {
      if (!scopes.includes(scope)) continue;
      this.#kept.delete(name);
      this.#onReplaced();
    }
  }

  /** Returns the keys of a scope under every site key. */
  keysOf(scope: string): readonly ScopeKey[] {
    return this.siteKeys.map((siteKey) => this.derive(siteKey, scope));
  }

  derive({ id, key }: HeldKey, scope: string): ScopeKey {
    const name = nameOf(hex(id), scope);
    const known = this.#derived.get(name);
    if (known !== undefined) return known;
    if (this.#derived.size >= DERIVED_MAX) this.#derived.clear();
    const derived = { keyId: id, scope, key: this.#crypto.hmac(key, SCOPE_LABEL, utf8(scope)) };
    this.#derived.set(name, derived);
    return derived;
  }

  /** Returns the key that opens an envelope, or undefined if this node does not have it. */
  keyOf({ keyId, scope }: Pick<Envelope, 'keyId' | 'scope'>): ScopeKey | undefined {
    const siteKey = this.#siteKeys.get(keyId);
    if (siteKey !== undefined) return this.derive(siteKey, scope);
    return this.#kept.get(nameOf(keyId, scope)) ?? this.#lent.get(nameOf(keyId, scope));
  }

  encrypt(key: ScopeKey, plaintext: Uint8Array, entropy: Entropy, excerpt: Uint8Array = NO_EXCERPT): Uint8Array {
    const nonce = entropy(NONCE_BYTES);
    const header = encodeHeader(key.keyId, key.scope, nonce, excerpt);
    return concat(header, this.#crypto.seal(this.#prepare(key), nonce, header, plaintext));
  }

  /** Returns undefined if the value is no envelope, was altered, or needs a key that this node does not have. */
  decrypt(value: Uint8Array): Uint8Array | undefined {
    const envelope = decodeEnvelope(value);
    const key = envelope && this.keyOf(envelope);
    if (envelope === undefined || key === undefined) return undefined;
    const plaintext = this.#crypto.open(this.#prepare(key), envelope.nonce, envelope.header, envelope.ciphertext);
    // Copy, because the cipher's buffer may be shared.
    return plaintext && new Uint8Array(plaintext);
  }

  #prepare(scopeKey: ScopeKey): AeadKey {
    const prepared = this.#prepared.get(scopeKey) ?? this.#crypto.aeadKey(scopeKey.key);
    this.#prepared.set(scopeKey, prepared);
    return prepared;
  }

  #withId(siteKey: SiteKey): HeldKey {
    return { ...siteKey, id: this.#crypto.sha256(ID_LABEL, siteKey.key).subarray(0, KEY_ID_BYTES) };
  }

  #onReplaced(): void {
    this.#derived.clear();
    this.#changes += 1;
  }
}
