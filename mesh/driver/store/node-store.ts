/** Implements `MeshNode.store` on the requests and the state of a running node. */
import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Millis } from '#core/time/time.ts';
import { APPROVAL_LIMITS } from '#mesh/approvals/limits.ts';
import type { Phase } from '#mesh/approvals/state.ts';
import { approvalWords, approvedOutcome, stagedKey } from '#mesh/store/approved.ts';
import { encodeMutation } from '#mesh/store/codec.ts';
import type { StoreRequest } from '#mesh/store/host.ts';
import { chargeOf } from '#mesh/store/rules.ts';
import type { StoreState } from '#mesh/store/state.ts';
import {
  type AppliedChange,
  type Change,
  type Check,
  type Committed,
  type Entry,
  type Mutation,
  STORE_ERRORS,
  type Transaction,
  type Write,
} from '#mesh/store/types.ts';
import { ChangeFeed } from './change-feed.ts';
import { holdLease } from './held-lease.ts';
import type {
  Lease,
  Listing,
  ListOptions,
  LocalReads,
  PendingWrite,
  PutOptions,
  Store,
  WatchOptions,
} from './store.ts';
import { type AudienceOf, type KeySource, ValueCipher } from './value-cipher.ts';
import type { Entropy } from '#core/random/random.ts';
import { isEncrypted, overheadOf } from '#mesh/encryption/envelope.ts';
import { ENCRYPTION_LIMITS } from '#mesh/encryption/limits.ts';
import { validateMutation } from '#mesh/store/validate.ts';

/**
 * How long a transaction that awaits approval stays staged in the store. It is longer than an approval request is
 * valid.
 */
const STAGING_MS = 2 * APPROVAL_LIMITS.validityMs;
const APPROVAL_POLL_MS = 100;

interface StoreBackend {
  readonly crypto: CryptoPort;
  readonly entropy: Entropy;
  /** `keyId` names the site key that has encrypted the request's values. */
  request(request: StoreRequest, keyId?: Uint8Array): Promise<Committed>;
  /** Submits the high-risk command `store-write`; resolves with the id of the request. */
  requestApproval(words: readonly string[], reason: string, unattended?: boolean): Promise<string>;
  phaseOf(request: string): Phase;
}

/**
 * The key-value store of a running node. The node calls {@link observe} after each input to keep it current. Callers
 * write and read plaintext. A key whose value this node cannot decrypt is *withheld*, and reads as absent.
 */
export class NodeStore implements Store {
  readonly #backend: StoreBackend;
  readonly #feed = new ChangeFeed();
  readonly #cipher: ValueCipher;
  #running = newController();

  readonly local: LocalReads<Uint8Array> = {
    get: (key) => {
      const entry = this.#feed.state.get(key);
      return entry && this.#cipher.read(entry);
    },
    list: (prefix, { after = '', limit = Number.POSITIVE_INFINITY } = {}) => {
      const { state } = this.#feed;
      const entries: Entry[] = [];
      let page = state.list(prefix, after, limit + 1);
      for (let last = page.at(-1); last !== undefined; last = page.at(-1)) {
        for (const entry of page) {
          const readable = this.#cipher.read(entry);
          if (readable !== undefined) entries.push(readable);
        }
        page = entries.length > limit ? [] : state.list(prefix, last.key, limit + 1 - entries.length);
      }
      return { entries: entries.slice(0, limit), revision: state.revision, more: entries.length > limit };
    },
  };

  constructor(backend: StoreBackend) {
    this.#backend = backend;
    this.#cipher = new ValueCipher(backend.entropy);
  }

  /** Sets which values are encrypted when they are written. Without it, none is. */
  encryptBy(audienceOf: AudienceOf): void {
    this.#cipher.audienceOf = audienceOf;
  }

  /** Lists the keys under a prefix that are withheld from this node. */
  withheld(prefix: string): readonly Pick<Entry, 'key' | 'revision'>[] {
    return this.#feed.state.list(prefix).filter((entry) => this.#cipher.read(entry) === undefined);
  }

  /** Lists the keys under a prefix whose site key this node lacks. Only on a remote device is that normal. */
  withoutSiteKey(prefix: string): readonly string[] {
    return this.#cipher.withoutSiteKey(this.#feed.state.list(prefix)).map(({ key }) => key);
  }

  /** Whether the key exists with a value that every node can read, as all values before mesh version 3. */
  isPlaintext(key: string): boolean {
    const entry = this.#feed.state.get(key);
    return entry !== undefined && !isEncrypted(entry.value);
  }

  /** Decrypts the writes of a staged transaction. Returns undefined unless they show an approver their whole effect. */
  decryptForApproval(writes: readonly Write[]): readonly Write[] | undefined {
    return this.#cipher.decryptForApproval(writes);
  }

  /** Returns the bytes that a key's plaintext would count against a quota, without decrypting it. */
  plainChargeOf(key: string): number {
    const entry = this.#feed.state.get(key);
    return entry === undefined ? 0 : chargeOf(entry) - overheadOf(entry.value);
  }

  used(prefix: string): number {
    return this.#feed.state.used(prefix);
  }

  /**
   * The changes under a prefix after a revision, as far back as this node still has them in memory. Oldest first. Their
   * values are as stored, so pass an entry to {@link decrypt} to read it. On a remote device they lack the encrypted
   * values, because callers write them to disk.
   */
  storedChanges(prefix: string, after = 0): readonly AppliedChange[] {
    const { history } = this.#feed.state;
    const changes = history.after(Math.max(after, history.floor), prefix) ?? [];
    if (this.#cipher.hasSiteKeys) return changes;
    return mapEntries(changes, (entry) => (isEncrypted(entry.value) ? undefined : entry));
  }

  /** Returns an entry of {@link storedChanges} with its plaintext, or undefined if its value is withheld. */
  decrypt(entry: Entry): Entry | undefined {
    return this.#cipher.read(entry);
  }

  /** The same as {@link storedChanges}, with every value decrypted and without the withheld ones. */
  recentChanges(prefix: string, after = 0): readonly AppliedChange[] {
    return mapEntries(this.storedChanges(prefix, after), (entry) => this.decrypt(entry));
  }

  observe(node: KeySource & { readonly store: StoreState | null }): void {
    this.#feed.observe(node.store, this.#cipher.observe(node));
  }

  /** Ends all watches and leases. */
  close(): void {
    this.#running.abort();
    this.#running = newController();
  }

  async get(key: string): Promise<Entry | undefined> {
    await this.#backend.request({ kind: 'read', renew: 0 });
    return this.local.get(key);
  }

  async list(prefix: string, options?: ListOptions): Promise<Listing<Uint8Array>> {
    await this.#backend.request({ kind: 'read', renew: 0 });
    return this.local.list(prefix, options);
  }

  put(key: string, value: Uint8Array, { ifRevision, ...expiry }: PutOptions = {}): Promise<Committed> {
    return this.#write({
      kind: 'transaction',
      checks: revisionChecks(key, ifRevision),
      writes: [{ kind: 'put', key, value, ...expiry }],
    });
  }

  delete(key: string, { ifRevision }: { readonly ifRevision?: number } = {}): Promise<Committed> {
    return this.#write({
      kind: 'transaction',
      checks: revisionChecks(key, ifRevision),
      writes: [{ kind: 'delete', key }],
    });
  }

  transact(transaction: Transaction): Promise<Committed> {
    return this.#write({ kind: 'transaction', ...transaction });
  }

  async requestApproval(transaction: Transaction, reason: string, unattended?: boolean): Promise<PendingWrite> {
    const plain = { kind: 'transaction', ...transaction } as const;
    const { mutation: staged, keyId } = this.#encode(plain);
    // The limit of a value applies to the plaintext of a staged transaction too.
    requireValid({
      kind: 'transaction',
      writes: [{ kind: 'put', key: stagedKey('0'), value: encode(plain, undefined) }],
    });
    const lease = await this.#grant(STAGING_MS);
    const id = String(lease);
    const put = { kind: 'put', key: stagedKey(id), value: staged, lease } as const;
    await this.#backend.request(
      { kind: 'write', mutation: encode({ kind: 'transaction', writes: [put] }, keyId) },
      keyId,
    );
    const request = await this.#backend.requestApproval(
      approvalWords(this.#backend.crypto, id, staged),
      reason,
      unattended,
    );
    const stopped = this.#running.signal;
    return { request, result: async (signal) => this.#awaitApproval(request, id, either(stopped, signal)) };
  }

  async #awaitApproval(request: string, id: string, signal: AbortSignal): Promise<Committed> {
    while (['open', 'certified'].includes(this.#backend.phaseOf(request)))
      await sleep(APPROVAL_POLL_MS, undefined, { signal });
    const phase = this.#backend.phaseOf(request);
    if (phase !== 'done')
      throw new Fault(ERROR_CODE.approvalNotGranted, `request ${request.slice(0, 8)} was not approved: ${phase}`);
    const outcome = approvedOutcome(this.#feed.state, id);
    if (outcome === undefined)
      throw new Fault(STORE_ERRORS.unknownOutcome, 'the request was approved, but the store has no result for it');
    if ('code' in outcome) throw new Fault(outcome.code, outcome.text);
    return outcome;
  }

  watch(
    prefix: string,
    { after = this.#feed.state.revision, signal, onWithheld }: WatchOptions = {},
  ): AsyncIterable<Change> {
    return this.#decryptChanges(this.#feed.watch(prefix, after, either(this.#running.signal, signal)), onWithheld);
  }

  async *#decryptChanges(
    changes: AsyncIterable<Change>,
    onWithheld: WatchOptions['onWithheld'],
  ): AsyncGenerator<Change> {
    for await (const change of changes) {
      const read = (): Entry | null | undefined => change.entry && this.#cipher.read(change.entry);
      if (read() === undefined) await onWithheld?.(change.key, () => read() === undefined);
      const entry = read();
      if (entry !== undefined) yield { ...change, entry };
    }
  }

  onChange(prefix: string, listener: () => void): () => void {
    return this.#feed.onChange(prefix, listener);
  }

  async lease(ttlMs: Millis): Promise<Lease> {
    const requestedAt = performance.now();
    const id = await this.#grant(ttlMs);
    return holdLease({
      id,
      ttlMs,
      requestedAt,
      stopped: this.#running.signal,
      renew: async () => this.#backend.request({ kind: 'read', renew: id }),
      revoke: async () => this.#write({ kind: 'revoke', lease: id }),
    });
  }

  async #grant(ttlMs: Millis): Promise<number> {
    return (await this.#write({ kind: 'grant', ttlMs })).revision;
  }

  async #write(plain: Mutation): Promise<Committed> {
    const { mutation, keyId } = this.#encode(plain);
    return this.#backend.request({ kind: 'write', mutation }, keyId);
  }

  /** Validates, encrypts and encodes a mutation. */
  #encode(plain: Mutation): { readonly mutation: Uint8Array; readonly keyId: Uint8Array | undefined } {
    requireValid(plain);
    if (plain.kind !== 'transaction') return { mutation: encode(plain, undefined), keyId: undefined };
    const { writes, keyId } = this.#cipher.encrypt(plain.writes);
    const isAmbiguous = (write: Write, index: number): boolean =>
      write.kind === 'put' && write === plain.writes[index] && isEncrypted(write.value);
    if (writes.some(isAmbiguous))
      throw new Fault(STORE_ERRORS.invalid, "the value has the format of the store's own encrypted values", {
        next: 'Store it in another encoding, such as base64 text.',
      });
    return { mutation: encode({ ...plain, writes }, keyId), keyId };
  }
}

/** Replaces the entries of changes. Drops a change whose new entry has no replacement, and such a previous entry. */
function mapEntries(changes: readonly AppliedChange[], replace: (entry: Entry) => Entry | undefined): AppliedChange[] {
  return changes.flatMap((change) => {
    const entry = change.entry && replace(change.entry);
    const previous = change.previous && replace(change.previous);
    return entry === undefined ? [] : { ...change, entry, previous: previous ?? null };
  });
}

function requireValid(plain: Mutation): void {
  const error = validateMutation(plain);
  if (error !== undefined) throw new Fault(error.code, error.text);
}

/** `keyId` is set if the mutation holds encrypted values, which may exceed the limit of a value. */
function encode(mutation: Mutation, keyId: Uint8Array | undefined): Uint8Array {
  const encoded = encodeMutation(mutation, keyId === undefined ? 0 : ENCRYPTION_LIMITS.overheadBytesMax);
  if (encoded instanceof Uint8Array) return encoded;
  throw new Fault(encoded.code, encoded.text);
}

function revisionChecks(key: string, equals: number | undefined): readonly Check[] {
  return equals === undefined ? [] : [{ kind: 'revision', key, equals }];
}

function either(first: AbortSignal, second: AbortSignal | undefined): AbortSignal {
  return second === undefined ? first : AbortSignal.any([first, second]);
}

/** Creates an AbortController without a listener limit, because any number of watches and leases may listen to it. */
function newController(): AbortController {
  const controller = new AbortController();
  setMaxListeners(0, controller.signal);
  return controller;
}
