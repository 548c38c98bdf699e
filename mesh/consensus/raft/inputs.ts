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

/** Importance of a proposal: bulk is refused first when the disk fills. */
export type ProposalClass = 'ordinary' | 'bulk';

export type ConsensusInput =
  /** The first input, sent once. */
  | { readonly kind: 'start' }
  /** The time published as `wakeAt` has come. */
  | { readonly kind: 'tick' }
  | { readonly kind: 'receive'; readonly from: ServerId; readonly message: ConsensusMessage }
  /** A new link to a server, which may now be a different machine: a clone or a restored disk. */
  | { readonly kind: 'linked'; readonly server: ServerId }
  /** Every write up to this id is on the disk. A write that failed is not an input: the process ends (C-1). */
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
  /** The state as it was just after the entry with `capture` was applied. */
  | { readonly kind: 'captured'; readonly index: number; readonly captured: CapturedState };

/** The persistent state besides the entries. */
export interface HardState {
  readonly term: number;
  /** The server that this one voted for in `term`, if any. */
  readonly vote: ServerId | null;
  /** Known to be committed; may lag behind. */
  readonly commit: number;
  /** Incarnation since which this server must not vote nor be counted; null for none (C-22). */
  readonly damagedSince: number | null;
}

/** An atomic write, ordered after earlier ones. Its parts apply in field order; null or empty parts are skipped. */
export interface Write {
  readonly id: number;
  /** Replaces the previous snapshot. Entries up to its index may be deleted. */
  readonly snapshot: StoredSnapshot | null;
  /** Delete the entries from this index on. */
  readonly truncateFrom: number | null;
  readonly append: readonly SealedEntry[];
  readonly hard: HardState | null;
}

/** A committed entry. They are delivered in order. */
export interface Committed {
  readonly sealed: SealedEntry;
  /** The same proposal was applied before, at this index: it must not be applied again (C-24). */
  readonly duplicateOf: number | null;
  /** Capture the state after this one and hand it back. */
  readonly capture: boolean;
}

/** Why a proposal, a change or a read was refused; the state is as it was. */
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
  /** The state of a snapshot: it replaces whatever there is, before `committed` is applied to it. */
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

/** The right of the leader to act alone. */
export interface HeldLease {
  /** Monotonic. */
  readonly until: Millis;
  readonly fence: Fence;
}
