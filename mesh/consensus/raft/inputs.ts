/**
 * The inputs and outputs of the Raft machine. The caller performs an output in the order of its fields. Messages may be sent at once, because the machine holds
 * back those that must wait for the disk.
 */
import type { Instant, Millis } from '#core/time/time.ts';
import type { ConfigChange } from '../config/change.ts';
import type { ServerId } from '../config/configuration.ts';
import type { Fullness } from '../lease/storage-watch.ts';
import type { Proposal, ProposalKey, SealedEntry } from '../log.ts';
import type { StoredSnapshot } from '../snapshot/snapshot.ts';
import type { CapturedState } from '../snapshot/taker.ts';
import type { SignedVote } from '../votes/signed-vote.ts';
import type { ConsensusMessage } from './messages.ts';

/** The time of a step, and a private random number in [0, 1) for the election timeout (C-3). */
export interface Present extends Instant {
  readonly chance: number;
}

/** The priority of a proposal. `bulk` proposals are refused first when the disk fills up. */
export type ProposalClass = 'ordinary' | 'bulk';

export type ConsensusInput =
  /** The first input, sent once. */
  | { readonly kind: 'start' }
  /** The time published as `wakeAt` has come. */
  | { readonly kind: 'tick' }
  | { readonly kind: 'receive'; readonly from: ServerId; readonly message: ConsensusMessage }
  /** A new link to a server, which may now be a different machine: a clone or a restored disk. */
  | { readonly kind: 'linked'; readonly server: ServerId }
  /**
   * Every write up to this id is durable. A failed write is never reported as an input, because it ends the process
   * (C-1).
   */
  | { readonly kind: 'persisted'; readonly upTo: number }
  | { readonly kind: 'propose'; readonly proposal: Proposal; readonly class: ProposalClass }
  | { readonly kind: 'change'; readonly key: ProposalKey; readonly change: ConfigChange }
  /** ReadIndex: requests the index that must be applied before a read that starts now. */
  | { readonly kind: 'read'; readonly id: number }
  | { readonly kind: 'transfer'; readonly to: ServerId }
  /** Transfer leadership to the most up-to-date voter, because this server is stopping. */
  | { readonly kind: 'give-way' }
  /** A sole voter starts a later term, so that its history takes precedence over a divergent one under its key. */
  | { readonly kind: 'begin-term' }
  | { readonly kind: 'storage'; readonly fullness: Fullness }
  /** The machine was suspended, or its clock is unreliable. */
  | { readonly kind: 'suspended' }
  /** The application state just after the entry marked `capture` was applied. */
  | { readonly kind: 'captured'; readonly index: number; readonly captured: CapturedState };

/** The Raft state that is stored durably besides the log entries. */
export interface HardState {
  readonly term: number;
  /** The server for which this server voted in `term`; null if it has not voted. */
  readonly vote: ServerId | null;
  /** The highest index known to be committed. The stored value may lag behind the true commit index. */
  readonly commit: number;
  /**
   * The incarnation in which this server lost confirmed writes, after which it must not vote or count towards a quorum
   * (C-22). Null if it is intact.
   */
  readonly damagedSince: number | null;
}

/** An atomic write, ordered after earlier ones. Its parts apply in field order; null or empty parts are skipped. */
export interface Write {
  readonly id: number;
  /** A snapshot that replaces the stored one. Entries up to its index may be deleted. */
  readonly snapshot: StoredSnapshot | null;
  /** Delete the entries from this index on. */
  readonly truncateFrom: number | null;
  readonly append: readonly SealedEntry[];
  readonly hard: HardState | null;
}

/** A committed entry to be applied. Committed entries are delivered in log order. */
export interface Committed {
  readonly sealed: SealedEntry;
  /**
   * The index at which the same proposal was already applied, or null. A duplicate must not be applied again (C-24).
   */
  readonly duplicateOf: number | null;
  /** Whether the caller must capture the application state after this entry, and pass it back in a `captured` input. */
  readonly capture: boolean;
}

/** Why a proposal, a configuration change or a read was refused. A refusal changes nothing. */
export interface Refusal {
  readonly code:
    | 'not-leader'
    | 'not-ready'
    | 'busy'
    | 'transferring'
    | 'disk-full'
    | 'too-large'
    | 'change-pending'
    | 'bad-change';
  readonly why: string;
  readonly leader: ServerId | null;
}

export type Answer =
  | { readonly kind: 'settled'; readonly key: ProposalKey; readonly term: number; readonly index: number }
  | { readonly kind: 'refused'; readonly key: ProposalKey; readonly refusal: Refusal }
  /** The leader stepped down without knowing the result. Retry with the same key. */
  | { readonly kind: 'unknown'; readonly key: ProposalKey }
  | { readonly kind: 'readable'; readonly id: number; readonly index: number }
  | { readonly kind: 'unreadable'; readonly id: number; readonly refusal: Refusal };

export type ConsensusEvent =
  | { readonly kind: 'leader-changed'; readonly term: number; readonly leader: ServerId | null }
  | { readonly kind: 'stepped-down'; readonly term: number; readonly why: string }
  | { readonly kind: 'lease-voided'; readonly why: string }
  | { readonly kind: 'recovered'; readonly floor: number }
  | { readonly kind: 'damaged'; readonly why: string }
  | { readonly kind: 'restored'; readonly index: number }
  | {
      readonly kind: 'configuration';
      readonly index: number;
      readonly voters: readonly ServerId[];
      readonly quorum: number;
    }
  /** An automatic configuration change is not possible now. Reported once. */
  | { readonly kind: 'change-waits'; readonly id: ServerId; readonly why: string }
  | { readonly kind: 'voted-twice'; readonly voter: ServerId; readonly votes: readonly [SignedVote, SignedVote] }
  | { readonly kind: 'discarded'; readonly from: number; readonly through: number }
  | { readonly kind: 'snapshot-taken'; readonly index: number }
  | { readonly kind: 'snapshot-installed'; readonly index: number }
  | { readonly kind: 'snapshot-refused'; readonly index: number; readonly why: string }
  | { readonly kind: 'state-diverged'; readonly index: number }
  /** A peer's history diverges within compacted entries (node/history-watch.ts). */
  | { readonly kind: 'history-covered'; readonly from: ServerId }
  | { readonly kind: 'transfer-ended'; readonly to: ServerId; readonly done: boolean }
  | { readonly kind: 'release-reserve' }
  | { readonly kind: 'peer-misbehaved'; readonly from: ServerId; readonly why: string };

export interface ConsensusOutput {
  readonly write: Write | null;
  readonly send: readonly { readonly to: ServerId; readonly message: ConsensusMessage }[];
  /**
   * A snapshot's application state, which replaces the current state before `committed` is applied. Null if there is
   * none.
   */
  readonly restore: { readonly index: number; readonly state: Uint8Array } | null;
  readonly committed: readonly Committed[];
  readonly answers: readonly Answer[];
  readonly events: readonly ConsensusEvent[];
}

/** A fencing token. Executors refuse one lower than the highest they have seen (C-25). */
export interface Fence {
  readonly term: number;
  readonly index: number;
}

/** A valid leader lease: the right of the leader to act without asking a quorum. */
export interface HeldLease {
  /** The monotonic time at which the lease expires. */
  readonly until: Millis;
  readonly fence: Fence;
}
