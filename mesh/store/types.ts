/** The store's data model: entries, transactions, rules and errors. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import type { FaultCode } from '#core/errors/fault.ts';
import type { Millis } from '#core/time/time.ts';

/** A key with its value. The store's revision rises by one with each transaction that changes something. */
export interface Entry<Value = Uint8Array> {
  readonly key: string;
  readonly value: Value;
  /** Revision of the last write. */
  readonly revision: number;
  /** Revision that created the key. For a lock, this is the fencing token. */
  readonly created: number;
  /** The id of the lease whose end deletes the key; 0 for none. */
  readonly lease: number;
}

/** What a watcher receives. `entry` is null for a deletion. */
export interface Change<Value = Uint8Array> {
  readonly key: string;
  readonly revision: number;
  readonly entry: Entry<Value> | null;
  /** True if the watch will deliver further changes with the same revision. */
  readonly hasMore?: true;
}

/** A change with the fields that only the nodes that applied it have. Snapshots do not carry these fields. */
export interface AppliedChange extends Change {
  readonly previous: Entry | null;
  /**
   * The member that sent the write, as the leader authenticated it. Empty for an approved write and for the end of a
   * lease.
   */
  readonly writer: string;
}

/** A precondition of a transaction. A missing key has `revision` and `created` 0. */
export type Check =
  | { readonly kind: 'revision' | 'created'; readonly key: string; readonly equals: number }
  /** Requires that the lease has not ended. */
  | { readonly kind: 'lease'; readonly lease: number };

/** The groups that a rule can allow to write under a prefix. The position of each is its code in the log. */
export const WRITERS = ['members', 'trusted', 'voters', 'owner', 'approved'] as const;

/**
 * Who may write under a prefix. `trusted`: members that may start work on other nodes. `owner`: the node whose id is
 * the key segment after the prefix. `approved`: only an approved high-risk command.
 */
export type Writers = (typeof WRITERS)[number];

/**
 * The write rule and quota of a key prefix. Setting `members` without a quota restricts nothing, and so removes the
 * rule.
 */
export interface Rule {
  readonly prefix: string;
  readonly writers: Writers;
  readonly quotaBytes: number | null;
}

/** One step of a transaction. */
export type Write<Value = Uint8Array> =
  /**
   * Sets a key. The key is deleted when `lease` ends, or after `ttlMs`. Within one transaction, every `ttlMs` must have
   * the same value.
   */
  | {
      readonly kind: 'put';
      readonly key: string;
      readonly value: Value;
      readonly lease?: number;
      readonly ttlMs?: Millis;
    }
  | { readonly kind: 'delete'; readonly key: string }
  | { readonly kind: 'delete-prefix'; readonly prefix: string }
  /** Sets the rule of a prefix. A transaction with such a write needs approval. */
  | ({ readonly kind: 'rule' } & Rule);

/** A store transaction. If every check holds, all writes take effect under one revision; otherwise none does. */
export interface Transaction<Value = Uint8Array> {
  readonly checks?: readonly Check[];
  readonly writes: readonly Write<Value>[];
  /**
   * If true, the transaction reports what would happen, including refusals by rules and quotas, and changes nothing.
   */
  readonly dryRun?: boolean;
}

/** Everything a member can submit. A lease's id is the revision of its grant. */
export type Mutation =
  | ({ readonly kind: 'transaction' } & Transaction)
  | { readonly kind: 'grant'; readonly ttlMs: Millis }
  | { readonly kind: 'revoke'; readonly lease: number };

/** The result of a mutation that was not refused. */
export interface Committed {
  /** Whether the mutation took effect. False if a check failed. */
  readonly succeeded: boolean;
  /** The store's revision after the mutation. */
  readonly revision: number;
  /** Number of keys deleted. */
  readonly deleted: number;
}

/** A refusal as data; the driver throws it as a fault. */
export interface StoreError {
  readonly code: FaultCode;
  readonly text: string;
}

/** What applying a mutation yields, identically on every node. */
export type Outcome = Committed | StoreError;

/** The author of a mutation and its rights. */
export interface Author {
  readonly id: string;
  readonly trusted: boolean;
  readonly voter: boolean;
  readonly approved: boolean;
}

/**
 * The encoded mutations of one member. A batch applies only if `sequence` follows that of the member's last batch, so
 * resending is safe.
 */
export interface Batch {
  readonly sequence: number;
  /** A number that distinguishes two batches with the same sequence number, such as before and after a restart. */
  readonly nonce: number;
  readonly mutations: readonly Uint8Array[];
}

/** A batch with its sender, as the leader authenticated it. */
export interface AuthoredBatch extends Batch {
  readonly author: string;
  readonly trusted: boolean;
}

/** The body of one log entry. */
export interface StoreEntry {
  readonly expired: readonly number[];
  readonly batches: readonly AuthoredBatch[];
}

/** Fault codes by cause. */
export const STORE_ERRORS = {
  invalid: ERROR_CODE.invalidStoreRequest,
  tooLarge: ERROR_CODE.storeRequestTooLarge,
  quota: ERROR_CODE.storeQuotaFull,
  forbidden: ERROR_CODE.storeWriteNotPermitted,
  unavailable: ERROR_CODE.storeHasNoQuorum,
  unknownOutcome: ERROR_CODE.storeWriteOutcomeUnknown,
  compacted: ERROR_CODE.watchTooFarBehind,
  leaseEnded: ERROR_CODE.leaseEnded,
  busy: ERROR_CODE.storeBusy,
  undecryptable: ERROR_CODE.storedValueUndecryptable,
} as const satisfies Record<string, FaultCode>;
