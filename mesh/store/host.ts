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

/** The node as it is during one step. */
export interface StoreView {
  readonly now: Millis;
  readonly state: StoreState;
  readonly commitIndex: number;
  readonly term: number;
  /** Null if there is no leader, no link to it, or the mesh version has no store yet. */
  readonly leader: string | null;
  /** This node leads and can append. */
  readonly leads: boolean;
  /** The longest election timeout; all of the store's timeouts derive from it. */
  readonly electionMs: Millis;
  /** Bytes of log entries since the last snapshot. */
  readonly logBytes: number;
}

/** Links, log and rights of the node. */
export interface StoreHost {
  readonly self: string;
  /** Milliseconds on the node's clock for each real one; above 1 only in labs. */
  readonly clockRate: number;
  /** Null outside a mesh. */
  view(): StoreView | null;
  /** Why waiting for a leader is pointless; undefined while a quorum is reachable. */
  outage(): StoreError | undefined;
  /** `own` is a remote device, which writes only its own keys. */
  rightsOf(member: string): 'none' | 'own' | 'member' | 'trusted';
  send(to: string, message: StoreMessage): void;
  /** `done` is called once: after the entry is applied, or with the reason why it may not be. */
  append(kind: 'store' | 'checkpoint', body: Uint8Array, done: (failure: string | undefined) => void): void;
  /** Starts a Raft ReadIndex round, which ends in `StoreReplica.onLog`. */
  confirmLeadership(id: number): void;
  reply(id: number, outcome: Outcome): void;
}
