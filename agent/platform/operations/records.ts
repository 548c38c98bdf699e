/**
 * Where operations are stored. The replicated store has an intent, which never changes and is deleted at the end, and the progress. The node that
 * accepted an operation also keeps a private record, which alone gives an unsigned operation its rights.
 */
import * as z from 'zod';
import { Fault } from '#core/errors/fault.ts';
import type { Check, Write } from '#mesh/store/types.ts';
import { canonicalJson } from '../codec/canonical-json.ts';
import type { Principal } from '../contract/principal.ts';
import type { Platform } from '../feature.ts';
import type { StateFile } from '../state/state-file.ts';
import type { FeatureStore } from '../store/store.ts';
import { errors } from './errors.ts';
import { OPERATION_LIMITS as LIMITS } from './limits.ts';
import { call, failure, isOpen, type OperationRequest, operationView, signature, type Ticket } from './view.ts';

export const INTENT_KEYS = 'trusted/intents/';
export const PROGRESS_KEYS = 'trusted/progress/';
/** A key that every start of an operation writes, so that two nodes cannot take the same lock at once. */
const SEQUENCE_KEY = 'trusted/sequence';

/** Each attempt derives these fields again, so a local operation does not write to the disk for them alone. */
const DERIVED_FIELDS: readonly string[] = ['activity', 'isWaiting', 'remainder', 'locks'];

const intent = z.object({
  kind: z.string(),
  /** The operation's input as JSON, exactly as it was signed. */
  input: z.string(),
  acceptLosses: z.array(z.string()),
  signature: signature.optional(),
});
export type Intent = z.output<typeof intent>;

const progress = operationView
  .pick({ kind: true, title: true, author: true, state: true, node: true, canMove: true, activity: true })
  .extend({
    labels: operationView.shape.labels,
    isWaiting: operationView.shape.isWaiting,
    locks: z.array(z.string()),
    /** The id of the operation whose step started this one, or null. A child has its parent's rights and locks. */
    parent: z.string().nullable(),
    /** The node whose user started the operation without a key, and may cancel it. Otherwise null. */
    byNode: z.string().nullable(),
    reportsItself: z.boolean(),
    remainder: z.string().optional(),
    isStuck: z.boolean(),
    /** Why the operation cannot continue now.  */
    obstacle: z.string().nullish(),
    steps: z.int(),
    startedAt: z.number(),
    endedAt: z.number().nullable(),
    request: z.object({ id: z.string().max(32), origin: call, checkpoint: z.string().optional() }).nullable(),
    /** The checkpoint as JSON text, like `result`. Only an operation that can move between nodes stores it here. */
    checkpoint: z.string().nullable(),
    result: z.string().nullable(),
    error: failure.nullable(),
  });
export type Progress = z.output<typeof progress>;

export interface OwnRecord {
  readonly intent: Intent;
  readonly by: Principal;
  /** The log's commit index at the start. */
  readonly index: number;
  /** True if the operation has private data, which is stored in a separate file. */
  readonly hasPrivateData?: boolean;
  readonly checkpoint?: unknown;
  /** The progress of a local operation, which is not in the replicated store. Absent for other operations. */
  readonly local?: { readonly progress: Progress; readonly revision: number };
  /** A local operation has ended, and was cleaned up. */
  readonly isReleased?: true;
}

export interface Operation {
  readonly id: string;
  readonly progress: Progress;
  readonly revision: number;
  /** What was requested. Undefined once the operation has ended. */
  readonly intent: Intent | undefined;
  /** The revision that created the intent. */
  readonly created: number;
  readonly own: OwnRecord | undefined;
}

export const requestOf = ({ kind, input, acceptLosses }: Intent): OperationRequest => ({
  kind,
  input: JSON.parse(input),
  acceptLosses,
});

export const intentOf = ({ kind, input, acceptLosses }: OperationRequest): Intent => ({
  kind,
  input: canonicalJson(input ?? null),
  acceptLosses,
});

export const ownFile = ({ state }: Pick<Platform, 'state'>): StateFile =>
  state.file({ name: 'own.json', isCache: true });

export class Records {
  readonly #platform: Platform;
  readonly #intents: FeatureStore<Intent>;
  readonly #progress: FeatureStore<Progress>;
  readonly #file: StateFile;
  readonly #listeners = new Set<() => void>();
  #own: ReadonlyMap<string, OwnRecord>;

  constructor(platform: Platform) {
    this.#platform = platform;
    this.#intents = platform.store.at(INTENT_KEYS, intent).cached();
    this.#progress = platform.store.at(PROGRESS_KEYS, progress).cached();
    this.#file = ownFile(platform);
    this.#own = this.#file.readJson((json) => new Map(json as [string, OwnRecord][])).value ?? new Map();
  }

  /** Calls `listener` when an operation may have changed, until the returned function is called. */
  onChange(listener: () => void): () => void {
    const unsubscribe = this.#platform.store.onChange('trusted/', listener);
    this.#listeners.add(listener);
    return () => {
      this.#listeners.delete(listener);
      unsubscribe();
    };
  }

  notify(): void {
    for (const listener of this.#listeners) listener();
  }

  /** Lists the operations in this node's copy of the store and its private records, oldest first. */
  list(): Operation[] {
    const shared = this.#progress.local.list('').entries.map(({ key }) => key);
    return [...new Set([...shared, ...this.#own.keys()])]
      .flatMap((id) => this.get(id) ?? [])
      .sort((a, b) => a.progress.startedAt - b.progress.startedAt);
  }

  get(id: string): Operation | undefined {
    const own = this.#own.get(id);
    if (own?.local !== undefined) {
      // A node that leaves its mesh gets a new identity.
      const local = { ...own.local.progress, node: this.#platform.members.self().aid };
      const { revision } = own.local;
      return { id, progress: local, revision, intent: isOpen(local) ? own.intent : undefined, created: 0, own };
    }
    // Unlike `get`, `list` skips a value that a member has spoiled.
    const entry = this.#progress.local.list(id).entries.find(({ key }) => key === id);
    if (entry === undefined) return undefined;
    const stored = this.#intents.local.list(id).entries.find(({ key }) => key === id);
    // A leased intent is only prepared.
    const isVoid = stored?.lease !== 0 && isOpen(entry.value);
    return {
      id,
      progress: isVoid ? { ...entry.value, state: 'cancelled' } : entry.value,
      revision: entry.revision,
      intent: isOpen(entry.value) && !isVoid ? stored?.value : undefined,
      created: stored?.created ?? 0,
      own,
    };
  }

  /** Brings this node's copy up to date, and returns a check that no operation has started since. */
  async sync(): Promise<Check> {
    const entry = await this.#platform.store.get(SEQUENCE_KEY);
    return { kind: 'revision', key: SEQUENCE_KEY, equals: entry?.revision ?? 0 };
  }

  async prepare(id: string): Promise<Ticket> {
    const unsigned = { kind: '', input: 'null', acceptLosses: [] };
    const { revision } = await this.#intents.put(id, unsigned, { ttlMs: LIMITS.signatureMs });
    const runners = this.#platform.members.list().filter(({ self, voter }) => self || voter);
    return { ...this.ticket(id, revision), nodes: runners.map(({ aid }) => aid) };
  }

  /** Whether the operation is prepared for signing and can still be started. */
  isPrepared(id: string): boolean {
    return this.#intents.local.list(id).entries.some(({ key, lease }) => key === id && lease !== 0);
  }

  ticket(id: string, created = this.#platform.store.local.get(INTENT_KEYS + id)?.created ?? 0): Ticket {
    return { id, mesh: this.#platform.node.credentials.meshId(), created };
  }

  /**
   * Stores a new operation. Returns false if the check `unchanged` no longer holds. The private record is written
   * first, so that no node sees an operation without it.
   */
  async create(id: string, own: OwnRecord, initial: Progress, unchanged: Check | undefined): Promise<boolean> {
    if (unchanged === undefined) {
      this.keep(id, { ...own, local: { progress: initial, revision: 1 } });
      return true;
    }
    this.keep(id, own);
    const { succeeded } = await this.#platform.store.transact({
      checks: [unchanged, { kind: 'created', key: INTENT_KEYS + id, equals: this.ticket(id).created }],
      writes: [
        { kind: 'put', key: SEQUENCE_KEY, value: id },
        { kind: 'put', key: INTENT_KEYS + id, value: own.intent },
        { kind: 'put', key: PROGRESS_KEYS + id, value: initial },
      ],
    });
    return succeeded;
  }

  /**
   * Changes an operation's progress, or returns undefined if it has changed meanwhile. Pass `unchanged` for a change
   * that takes locks.
   */
  async update(operation: Operation, change: Partial<Progress>, unchanged?: Check): Promise<Operation | undefined> {
    const { id, revision } = operation;
    const next = { ...operation.progress, ...change };
    const own = this.#own.get(id);
    if (own?.local !== undefined) {
      if (own.local.revision !== revision) return undefined;
      const changed = { ...own, local: { progress: next, revision: revision + 1 } };
      const isDerived = Object.keys(change).every((field) => DERIVED_FIELDS.includes(field));
      if (isDerived) this.#own = new Map(this.#own).set(id, changed);
      else this.keep(id, changed);
      this.notify();
      return this.get(id);
    }
    const checks: Check[] = [{ kind: 'revision', key: PROGRESS_KEYS + id, equals: revision }];
    const writes: Write<unknown>[] = [{ kind: 'put', key: PROGRESS_KEYS + id, value: next }];
    if (isOpen(next)) checks.push({ kind: 'created', key: INTENT_KEYS + id, equals: operation.created });
    else writes.push({ kind: 'delete', key: INTENT_KEYS + id });
    if (unchanged !== undefined) {
      checks.push(unchanged);
      writes.push({ kind: 'put', key: SEQUENCE_KEY, value: id });
    }
    const { succeeded, revision: written } = await this.#platform.store.transact({ checks, writes });
    return succeeded ? { ...operation, progress: next, revision: written } : undefined;
  }

  /** Durably saves this node's private record of an operation. Passing undefined deletes it. */
  keep(id: string, own: OwnRecord | undefined): void {
    const next = new Map(this.#own);
    if (own === undefined) next.delete(id);
    else next.set(id, own);
    if (next.size === 0) this.#file.remove();
    else this.#file.writeJson([...next]);
    this.#own = next;
  }

  ownIds(): string[] {
    return [...this.#own.keys()];
  }

  /**
   * Deletes the oldest ended operations, and each intent without an open operation, whose signature would otherwise
   * stay valid.
   */
  async prune(): Promise<void> {
    const { store } = this.#platform;
    const ended = this.list().filter((operation) => !isOpen(operation.progress));
    const isLocal = ({ own }: Operation): boolean => own?.local !== undefined;
    for (const { id } of ended.filter(isLocal).slice(0, -LIMITS.endedMax)) this.keep(id, undefined);
    const shared = ended.filter((operation) => !isLocal(operation)).sort((a, b) => a.revision - b.revision);
    const expired = shared.slice(0, -LIMITS.endedMax).map(({ id }) => PROGRESS_KEYS + id);
    const orphans = this.#intents.local
      .list('')
      .entries.filter(({ key, lease }) => lease === 0 && this.get(key)?.intent === undefined)
      .map(({ key }) => INTENT_KEYS + key);
    const keys = [...expired, ...orphans];
    if (keys.length > 0) await store.transact({ writes: keys.map((key) => ({ kind: 'delete', key })) });
  }
}

export function boundedJson(value: unknown, what: string): string {
  const json = JSON.stringify(value ?? null);
  if (json.length <= LIMITS.progressCharactersMax) return json;
  throw new Fault(
    errors.operationNotAuthorized,
    `its ${what} has more than ${LIMITS.progressCharactersMax} characters`,
  );
}
