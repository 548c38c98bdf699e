/** Implements `MeshNode.store` on the requests and the state of a running node. */
import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Millis } from '#core/time/time.ts';
import { APPROVAL_LIMITS } from '#mesh/approvals/limits.ts';
import type { Phase } from '#mesh/approvals/state.ts';
import { approvalWords, approvedOutcome, stagedKey } from '#mesh/store/approved.ts';
import { encodeMutation } from '#mesh/store/codec.ts';
import type { StoreRequest } from '#mesh/store/host.ts';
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

/**
 * How long a transaction that awaits approval stays staged in the store. It is longer than an approval request is
 * valid.
 */
const STAGING_MS = 2 * APPROVAL_LIMITS.validityMs;
const APPROVAL_POLL_MS = 100;

interface StoreBackend {
  readonly crypto: CryptoPort;
  request(request: StoreRequest): Promise<Committed>;
  /** Submits the high-risk command `store-write`; resolves with the id of the request. */
  requestApproval(words: readonly string[], reason: string, unattended?: boolean): Promise<string>;
  phaseOf(request: string): Phase;
}

/** The key-value store of a running node. The node calls {@link observe} after each input to keep it current. */
export class NodeStore implements Store {
  readonly #backend: StoreBackend;
  readonly #feed = new ChangeFeed();
  #running = newController();

  readonly local: LocalReads<Uint8Array> = {
    get: (key) => this.#feed.state.get(key),
    list: (prefix, { after = '', limit = Number.POSITIVE_INFINITY } = {}) => {
      const { state } = this.#feed;
      const entries = state.list(prefix, after, limit + 1);
      return { entries: entries.slice(0, limit), revision: state.revision, more: entries.length > limit };
    },
  };

  constructor(backend: StoreBackend) {
    this.#backend = backend;
  }

  used(prefix: string): number {
    return this.#feed.state.used(prefix);
  }

  /** The changes under a prefix after a revision, as far back as this node still has them in memory. Oldest first. */
  recentChanges(prefix: string, after = 0): readonly AppliedChange[] {
    const { history } = this.#feed.state;
    return history.after(Math.max(after, history.floor), prefix) ?? [];
  }

  observe(state: StoreState | null): void {
    this.#feed.observe(state);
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
    const staged = encodeMutation({ kind: 'transaction', ...transaction });
    if (!(staged instanceof Uint8Array)) throw new Fault(staged.code, staged.text);
    const lease = await this.#grant(STAGING_MS);
    const id = String(lease);
    await this.put(stagedKey(id), staged, { lease });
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
    if (phase !== 'done') throw new Fault('RN-MESH-072', `request ${request.slice(0, 8)} was not approved: ${phase}`);
    const outcome = approvedOutcome(this.#feed.state, id);
    if (outcome === undefined)
      throw new Fault(STORE_ERRORS.unknownOutcome, 'the request was approved, but the store has no result for it');
    if ('code' in outcome) throw new Fault(outcome.code, outcome.text);
    return outcome;
  }

  watch(prefix: string, { after = this.#feed.state.revision, signal }: WatchOptions = {}): AsyncIterable<Change> {
    return this.#feed.watch(prefix, after, either(this.#running.signal, signal));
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

  #write(plain: Mutation): Promise<Committed> {
    const mutation = encodeMutation(plain);
    return mutation instanceof Uint8Array
      ? this.#backend.request({ kind: 'write', mutation })
      : Promise.reject(new Fault(mutation.code, mutation.text));
  }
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
