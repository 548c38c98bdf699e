/** `platform.store`: a feature's part of the replicated store, with MessagePack values. */
import type * as z from 'zod';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Log } from '#core/log/log.ts';
import type { Millis } from '#core/time/time.ts';
import type {
  Lease,
  Listing,
  ListOptions,
  LocalReads,
  PendingWrite,
  PutOptions,
  Store,
  WatchOptions,
} from '#mesh/driver/store/store.ts';
import {
  type AppliedChange,
  type Change,
  type Check,
  type Committed,
  type Entry,
  STORE_ERRORS,
  type Transaction,
  type Write,
} from '#mesh/store/types.ts';
import { pack, unpack } from '../codec/payload.ts';
import type { Principal } from '../contract/principal.ts';
import { requestFor, transactFor } from './requesters.ts';
import type { QuotaStore } from './store-quotas.ts';
import { validate } from '../codec/validate.ts';

interface AttributedWrites<Value> {
  transact(transaction: Transaction<Value>): Promise<Committed>;
  put(key: string, value: Value, options?: Pick<PutOptions, 'ifRevision'>): Promise<Committed>;
  delete(key: string): Promise<Committed>;
  /**
   * Requests approval of a transaction. `others` has the checks and writes of other features, with full keys, which
   * the same approval then covers.
   */
  requestApproval(transaction: Transaction<Value>, reason: string, others?: Transaction): Promise<PendingWrite>;
}

/**
 * One feature's part of the replicated store. Keys are relative to the feature's name, and every node can read them.
 * A remote device reads only the values that `audiences.ts` gives it.
 * Any node that holds data can write them, except under `trusted/` (nodes that may start work), `voters/`,
 * `nodes/NODE_ID/` (that node) and `approved/` (only through `requestApproval`).
 */
export class FeatureStore<Value = unknown> implements Store<Value> {
  readonly #store: QuotaStore;
  readonly #prefix: string;
  readonly #log: Log;
  readonly #schema: z.ZodType<Value> | undefined;
  #hasWarned = false;
  #decoded: WeakMap<Entry, Entry<Value>> | undefined;
  #convert: ((value: Value, key: string) => Value) | undefined;

  readonly local: LocalReads<Value> = {
    get: (key) => {
      const entry = this.#store.local.get(this.#prefix + key);
      return entry === undefined ? undefined : this.#decode(entry);
    },
    list: (prefix, { after, limit = Number.POSITIVE_INFINITY } = {}) => {
      let entries: readonly Entry<Value>[] = [];
      let last = after === undefined ? '' : this.#prefix + after;
      for (;;) {
        const page = this.#store.local.list(this.#prefix + prefix, { after: last, limit: limit - entries.length });
        const decoded = page.entries.map((entry) => this.#decodeOrSkip(entry));
        entries = entries.concat(decoded.filter((entry) => entry !== undefined));
        if (!page.more || entries.length >= limit) return { ...page, entries };
        last = page.entries.at(-1)?.key ?? last;
      }
    },
  };

  constructor(store: QuotaStore, prefix: string, log: Log, schema?: z.ZodType<Value>) {
    this.#store = store;
    this.#prefix = prefix;
    this.#log = log;
    this.#schema = schema;
  }

  /**
   * A typed view of the keys under a prefix. Values are validated when written and when read: `get` throws on one that does not
   * match, while `list` and `watch` skip it with a warning. For a transaction across views, use the store that they came from.
   */
  at<Typed>(prefix: string, schema: z.ZodType<Typed>): FeatureStore<Typed> {
    return new FeatureStore(this.#store, this.#prefix + prefix, this.#log, schema);
  }

  /**
   * Returns write methods that record this principal as the requester. Use it for the feature's `undoable` keys, and
   * for managers' requests.
   */
  as(principal: Principal): AttributedWrites<Value> {
    const transact = async (transaction: Transaction<Value>): Promise<Committed> =>
      transactFor(this.#store, principal, this.qualify(transaction));
    return {
      transact,
      requestApproval: (transaction, reason, others = { writes: [] }) => {
        const own = this.qualify(transaction);
        const checks = [...(own.checks ?? []), ...(others.checks ?? [])];
        return requestFor(
          this.#store,
          principal,
          { ...own, checks, writes: [...own.writes, ...others.writes] },
          reason,
        );
      },
      put: (key, value, { ifRevision } = {}) => {
        const checks: Check[] = ifRevision === undefined ? [] : [{ kind: 'revision', key, equals: ifRevision }];
        return transact({ checks, writes: [{ kind: 'put', key, value }] });
      },
      delete: (key) => transact({ writes: [{ kind: 'delete', key }] }),
    };
  }

  /** Decodes each stored value once, for keys that loops read all the time. Readers then share the value, and must not change it. */
  cached(): this {
    this.#decoded ??= new WeakMap();
    return this;
  }

  /** Passes each value that is read through `convert`, with its key. */
  readWith(convert: (value: Value, key: string) => Value): this {
    this.#convert = convert;
    return this;
  }

  /** The underlying store, with full keys and undecoded values. The feature's quota still applies. */
  get raw(): QuotaStore {
    return this.#store;
  }

  async get(key: string): Promise<Entry<Value> | undefined> {
    await this.#store.get(this.#prefix + key);
    return this.local.get(key);
  }

  async list(prefix: string, options?: ListOptions): Promise<Listing<Value>> {
    // Any linearizable read brings the local copy up to date.
    await this.#store.get(this.#prefix);
    return this.local.list(prefix, options);
  }

  async put(key: string, value: Value, options?: PutOptions): Promise<Committed> {
    return this.#store.put(this.#prefix + key, this.#encode(key, value), options);
  }

  delete(key: string, options?: Parameters<Store['delete']>[1]): Promise<Committed> {
    return this.#store.delete(this.#prefix + key, options);
  }

  async transact(transaction: Transaction<Value>): Promise<Committed> {
    return this.#store.transact(this.qualify(transaction));
  }

  async requestApproval(transaction: Transaction<Value>, reason: string, unattended?: boolean): Promise<PendingWrite> {
    return this.#store.requestApproval(this.qualify(transaction), reason, unattended);
  }

  watch(prefix: string, options?: WatchOptions): AsyncIterable<Change<Value>> {
    return this.#decodeChanges(this.#store.watch(this.#prefix + prefix, options));
  }

  onChange(prefix: string, listener: () => void): () => void {
    return this.#store.onChange(this.#prefix + prefix, listener);
  }

  /** Who wrote or deleted the key last. Undefined if this node has not applied that change recently. */
  lastChange(key: string): Pick<AppliedChange, 'revision' | 'writer'> | undefined {
    return this.#store.recentChanges(this.#prefix + key).findLast((change) => change.key === this.#prefix + key);
  }

  lease(ttlMs: Millis): Promise<Lease> {
    return this.#store.lease(ttlMs);
  }

  async *#decodeChanges(changes: AsyncIterable<Change>): AsyncGenerator<Change<Value>> {
    for await (const change of changes) {
      const entry = change.entry === null ? null : this.#decodeOrSkip(change.entry);
      if (entry !== undefined) yield { key: change.key.slice(this.#prefix.length), revision: change.revision, entry };
    }
  }

  /** Converts a transaction to full keys and encoded values. */
  qualify({ checks = [], writes, dryRun = false }: Transaction<Value>): Transaction {
    return {
      dryRun,
      checks: checks.map((check) => (check.kind === 'lease' ? check : { ...check, key: this.#prefix + check.key })),
      writes: writes.map((write): Write => {
        if (write.kind === 'put')
          return { ...write, key: this.#prefix + write.key, value: this.#encode(write.key, write.value) };
        return write.kind === 'delete'
          ? { ...write, key: this.#prefix + write.key }
          : { ...write, prefix: this.#prefix + write.prefix };
      }),
    };
  }

  #encode(key: string, value: Value): Uint8Array {
    this.#parse(this.#prefix + key, () => value);
    return pack(value);
  }

  #decode(entry: Entry): Entry<Value> {
    const known = this.#decoded?.get(entry);
    if (known !== undefined) return known;
    // A new view, because msgpackr attaches a DataView to what it reads.
    const value = this.#parse(entry.key, () => unpack(entry.value.subarray()));
    const key = entry.key.slice(this.#prefix.length);
    const decoded = { ...entry, key, value: this.#convert?.(value, key) ?? value };
    this.#decoded?.set(entry, decoded);
    return decoded;
  }

  #parse(key: string, read: () => unknown): Value {
    try {
      return this.#schema === undefined ? (read() as Value) : validate(this.#schema, read());
    } catch (error) {
      if (!isFault(error)) throw error;
      throw new Fault(STORE_ERRORS.invalid, `the value of "${key}" does not match its schema: ${error.message}`, {
        cause: error,
      });
    }
  }

  #decodeOrSkip(entry: Entry): Entry<Value> | undefined {
    try {
      return this.#decode(entry);
    } catch (error) {
      if (!isFault(error)) throw error;
      if (!this.#hasWarned) this.#log('warning', `${error.message}; such keys are skipped`);
      this.#hasWarned = true;
      return undefined;
    }
  }
}

/**
 * Ignores an error caused by a lost quorum, and rethrows any other. Use it in background work: a lost quorum is already
 * reported as a problem.
 */
export function ignoreLostQuorum(error: unknown): void {
  if (!isFault(error, STORE_ERRORS.unavailable) && !isFault(error, STORE_ERRORS.unknownOutcome)) throw error;
}
