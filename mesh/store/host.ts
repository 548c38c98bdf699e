/** What the store needs from the node around it. */
import type { Millis } from '#core/time/time.ts';
import type { StoreMessage } from './messages.ts';
import type { StoreState } from './state.ts';
import type { Outcome, StoreError } from './types.ts';

/** A request from this node. A read completes once the local state has every write that finished before it began. */
export type StoreRequest =
  | { readonly kind: 'write'; readonly mutation: Uint8Array }
  /** `renew` is a lease of this node, or 0. The result has `succeeded: false` if that lease has ended. */
  | { readonly kind: 'read'; readonly renew: number };

/** The node's state during one step, as the store needs it. */
export interface StoreView {
  readonly now: Millis;
  readonly state: StoreState;
  readonly commitIndex: number;
  readonly term: number;
  /** The leader's identity. Null if there is no leader, no link to it, or the mesh version has no store yet. */
  readonly leader: string | null;
  /** Whether this node is the leader and can append entries. */
  readonly leads: boolean;
  /** The longest election timeout; all of the store's timeouts derive from it. */
  readonly electionMs: Millis;
  /** Bytes of log entries since the last snapshot. */
  readonly logBytes: number;
}

/** The store's access to its node's links, log and rights. */
export interface StoreHost {
  readonly self: string;
  /** The milliseconds that pass on the node's clock per real millisecond; above 1 only in tests. */
  readonly clockRate: number;
  /** Returns the node's current state, or null if the node is not in a mesh. */
  view(): StoreView | null;
  /** Returns why waiting for a leader is pointless, or undefined while a quorum is reachable. */
  outage(): StoreError | undefined;
  /** Returns a member's write rights. `own` is for a remote device, which may write only its own keys. */
  rightsOf(member: string): 'none' | 'own' | 'member' | 'trusted';
  send(to: string, message: StoreMessage): void;
  /**
   * Proposes a log entry. `done` is called once: with undefined after the entry is applied, or with the reason why it
   * may not be applied.
   */
  append(kind: 'store' | 'checkpoint', body: Uint8Array, done: (failure: string | undefined) => void): void;
  /** Starts a Raft ReadIndex round, which ends in `StoreReplica.onLog`. */
  confirmLeadership(id: number): void;
  reply(id: number, outcome: Outcome): void;
}
