/**
 * The Raft messages. Each carries the sender's term. The transport has already authenticated the sender and dropped messages from other meshes, non-members and
 * contested identities.
 */
import type { SignedObject } from '#mesh/hcth/signed-object.ts';
import type { LogEnd, PackedEntry } from '../log.ts';

/** Asks whether the receiver would grant its vote, without changing its state. `term` is the term that the sender would campaign in. */
export interface PreVoteRequest {
  readonly kind: 'pre-vote-request';
  readonly term: number;
  readonly end: LogEnd;
}

/**
 * The reply to a pre-vote request. `term` is the requested term if the pre-vote is granted, and otherwise the
 * responder's own term.
 */
export interface PreVoteReply {
  readonly kind: 'pre-vote-reply';
  readonly term: number;
  readonly granted: boolean;
}

/**
 * Requests a vote in an election. `transfer` means that the leader is handing over to this candidate and has given up
 * its lease.
 */
export interface VoteRequest {
  readonly kind: 'vote-request';
  readonly term: number;
  readonly end: LogEnd;
  readonly transfer: boolean;
}

/**
 * The reply to a vote request: the signed vote, or null for a refusal. A granted vote also goes to the other voters, so
 * that they can remind the voter of it after a restart.
 */
export interface VoteReply {
  readonly kind: 'vote-reply';
  readonly term: number;
  readonly vote: SignedObject | null;
}

export interface AppendRequest {
  readonly kind: 'append-request';
  readonly term: number;
  readonly previous: LogEnd;
  readonly digest: Uint8Array;
  readonly entries: readonly PackedEntry[];
  readonly commit: number;
  readonly round: number;
}

/**
 * A follower's reply to an append request, sent once the entries are persisted. If `accepted`, its log matches the
 * leader's up to `match`. Otherwise `match` is the index that did not match, and `hint` is the newest position that
 * might.
 */
export interface AppendReply {
  readonly kind: 'append-reply';
  readonly term: number;
  readonly round: number;
  readonly accepted: boolean;
  readonly match: number;
  readonly hint: LogEnd;
  /** The sender's incarnation, which rises at each start. The leader ignores replies from earlier incarnations. */
  readonly incarnation: number;
  /** The sender lost persisted state, so it must not count towards a quorum (C-22). */
  readonly damaged: boolean;
}

/** A chunk of a snapshot followed by its proof, for a server whose log ends before the leader's begins. */
export interface SnapshotRequest {
  readonly kind: 'snapshot-request';
  readonly term: number;
  readonly round: number;
  readonly index: number;
  readonly bytes: number;
  readonly offset: number;
  readonly piece: Uint8Array;
}

/** A voter's signed digest of its state at an index. The leader commits it once a quorum reports the same. */
export interface StateReport {
  readonly kind: 'state-told';
  readonly term: number;
  readonly index: number;
  readonly form: number;
  readonly digest: Uint8Array;
  readonly signature: Uint8Array;
}

/** A follower's reply to a snapshot piece. `offset` is how many bytes of the snapshot at `index` it has received. */
export interface SnapshotReply {
  readonly kind: 'snapshot-reply';
  readonly term: number;
  readonly round: number;
  readonly index: number;
  readonly offset: number;
  readonly incarnation: number;
  readonly damaged: boolean;
}

/** Hands leadership to the receiver, which starts an election at once. */
export interface TimeoutNow {
  readonly kind: 'timeout-now';
  readonly term: number;
}

/** Sent after a restart to recover the term and vote. The reply echoes `nonce`, so that replies to an earlier start are ignored. */
export interface RecoverRequest {
  readonly kind: 'recover-request';
  readonly term: number;
  readonly nonce: number;
}

/**
 * The reply to a restarted voter's recovery request: the highest known term, and the requester's newest vote that the
 * responder has seen.
 */
export interface RecoverReply {
  readonly kind: 'recover-reply';
  readonly term: number;
  readonly nonce: number;
  readonly vote: SignedObject | null;
}

export type ConsensusMessage =
  | PreVoteRequest
  | PreVoteReply
  | VoteRequest
  | VoteReply
  | AppendRequest
  | AppendReply
  | SnapshotRequest
  | SnapshotReply
  | StateReport
  | TimeoutNow
  | RecoverRequest
  | RecoverReply;

/** Whether a log that ends at `a` is at least as new as one that ends at `b` (Raft §5.4.1). */
export function isAsNew(a: LogEnd, b: LogEnd): boolean {
  return a.term > b.term || (a.term === b.term && a.index >= b.index);
}
