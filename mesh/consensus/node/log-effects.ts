/** The inputs and outputs of the log on one node (mesh-log.ts). */
import type { LogMessage, SealedEntry } from '../log.ts';
import type { Answer, ConsensusEvent } from '../raft/inputs.ts';
import type { ConsensusMessage } from '../raft/messages.ts';
import type { LogState } from './committed-log.ts';
import type { LogKeyPort } from './other-history.ts';

/**
 * Identifies a background write. Tickets are compared by object identity, so a ticket from before the Raft machine
 * restarted confirms nothing.
 */
export interface WriteTicket {
  readonly id: number;
}

/** One change of `ledger.journal`. Without a ticket, it and all earlier ones must be durable before the step's other effects. */
export type LedgerWrite =
  | { readonly kind: 'append'; readonly record: Uint8Array; readonly ticket?: WriteTicket }
  | { readonly kind: 'rewrite'; readonly records: readonly Uint8Array[] };

/** The effects of one step. Persist before sending or applying anything. */
export interface LogOutput {
  readonly persist: readonly LedgerWrite[];
  readonly send: readonly { readonly to: string; readonly message: LogMessage | ConsensusMessage }[];
  /** Snapshots from which to reset the application state, before `committed` is applied. */
  readonly restored: readonly LogState[];
  /** Local histories that a peer's divergent history has replaced. Handle these before applying other entries. */
  readonly replaced: readonly Replaced[];
  readonly forks: readonly Fork[];
  /**
   * Newly committed entries, in order. Skip those marked `again`, which repeat a proposal. After applying an entry
   * marked `capture`, pass the application state to `MeshLog.captured` for a snapshot.
   */
  readonly committed: readonly { readonly sealed: SealedEntry; readonly again: boolean; readonly capture: boolean }[];
  /** Uncommitted entries that a new leader has overwritten. */
  readonly discarded: readonly SealedEntry[];
  readonly faults: readonly LogFault[];
  /** The results of proposals. A committed one is reported as `settled`. */
  readonly answers: readonly Answer[];
  readonly events: readonly ConsensusEvent[];
}

/** A report that a peer sent log data which it cannot have verified, such as a forged entry. */
export interface LogFault {
  readonly from: string;
  readonly why: string;
}

/** A peer's divergent history, while neither history has been chosen (C-40). */
export interface Fork {
  readonly from: string;
  /** The number of entries that the two histories have in common. */
  readonly common: number;
  /** The peer's entries after the common prefix. */
  readonly theirs: readonly SealedEntry[];
  /** The signing keys at the end of the peer's history. */
  readonly keys: LogKeyPort;
}

/**
 * A report that a peer's divergent history replaced the local history. `dropped` holds the local entries after the
 * common prefix.
 */
export interface Replaced {
  readonly common: number;
  readonly dropped: readonly SealedEntry[];
}

/** The events that the log handles. */
export type LogInput =
  | {
      readonly kind: 'receive';
      readonly from: string;
      readonly message: LogMessage | ConsensusMessage;
      readonly bytesMax: number;
    }
  | { readonly kind: 'linked'; readonly peer: string; readonly commit: number }
  | { readonly kind: 'unlinked'; readonly peer: string };

export const noOutput = (): { -readonly [Key in keyof LogOutput]: LogOutput[Key][number][] } => ({
  persist: [],
  send: [],
  restored: [],
  replaced: [],
  forks: [],
  committed: [],
  discarded: [],
  faults: [],
  answers: [],
  events: [],
});
