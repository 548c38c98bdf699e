/** What goes into the mesh's log of one node, and what comes out (mesh-log.ts). */
import type { LogMessage, SealedEntry } from '../log.ts';
import type { Answer, ConsensusEvent } from '../raft/inputs.ts';
import type { ConsensusMessage } from '../raft/messages.ts';
import type { LogState } from './believed-log.ts';
import type { LogKeyPort } from './other-history.ts';

/** Names a background write. Compared by identity, so one from before a restart confirms nothing. */
export interface WriteTicket {
  readonly id: number;
}

/** One change of `ledger.journal`. Without a ticket, it and all earlier ones must be durable before the step's other effects. */
export type LedgerWrite =
  | { readonly kind: 'append'; readonly record: Uint8Array; readonly ticket?: WriteTicket }
  | { readonly kind: 'rewrite'; readonly records: readonly Uint8Array[] };

/** Effects of one step: persisted before anything is sent or believed. */
export interface LogOutput {
  readonly persist: readonly LedgerWrite[];
  readonly send: readonly { readonly to: string; readonly message: LogMessage | ConsensusMessage }[];
  /** The state above begins anew with these, and then goes on with what is committed; before anything else. */
  readonly restored: readonly LogState[];
  /** Before anything else is believed. */
  readonly replaced: readonly Replaced[];
  readonly parted: readonly Parting[];
  /** Newly committed here, in order; apply them to the state, but for what is there `again` under the same key. With `capture` the state after it is wanted. */
  readonly committed: readonly { readonly sealed: SealedEntry; readonly again: boolean; readonly capture: boolean }[];
  /** Written here, never committed, and gone: another leader has decided otherwise. */
  readonly discarded: readonly SealedEntry[];
  readonly faults: readonly LogFault[];
  /** What became of proposals; one that was committed is also answered, `settled`. */
  readonly answers: readonly Answer[];
  readonly events: readonly ConsensusEvent[];
}

/** A peer sent something that nobody who verified it can have. */
export interface LogFault {
  readonly from: string;
  readonly why: string;
}

/** A peer holds another history of the mesh, and nobody has said which of the two counts (C-40). */
export interface Parting {
  readonly from: string;
  /** Entries that both have. */
  readonly common: number;
  /** What the peer has behind them. */
  readonly theirs: readonly SealedEntry[];
  /** The keys at its end. */
  readonly keys: LogKeyPort;
}

/** Another history counts: what this node had behind the common part is not the mesh's any more. */
export interface Replaced {
  readonly common: number;
  readonly dropped: readonly SealedEntry[];
}

/** Causes a log reacts to. */
export type LogInput =
  | { readonly kind: 'receive'; readonly from: string; readonly message: LogMessage | ConsensusMessage; readonly bytesMax: number }
  | { readonly kind: 'linked'; readonly peer: string; readonly commit: number }
  | { readonly kind: 'unlinked'; readonly peer: string };

/** An output to be filled. */
export const noOutput = (): { -readonly [Key in keyof LogOutput]: LogOutput[Key][number][] } => ({
  persist: [],
  send: [],
  restored: [],
  replaced: [],
  parted: [],
  committed: [],
  discarded: [],
  faults: [],
  answers: [],
  events: [],
});
