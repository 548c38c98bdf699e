/**
 * The Raft state machine (Ongaro's dissertation), without I/O. Each input carries the time and a random number. Writes are outputs, and are confirmed by a
 * `persisted` input. The rules (C-…) are in docs/internals/protocols/consensus.md.
 */
import type { Instant, Millis } from '#core/time/time.ts';
import { type Configuration, type ServerId } from '../config/configuration.ts';
import { applyCommitted } from './apply.ts';
import {
  beginTerm,
  campaign,
  onOwnVote,
  onPreVoteReply,
  onPreVoteRequest,
  onVoteReply,
  onVoteRequest,
} from './election.ts';
import { onAppendRequest, onTimeoutNow } from './follow.ts';
import type { ConsensusInput, ConsensusOutput, HeldLease, Present } from './inputs.ts';
import {
  caughtUp,
  giveWay,
  isReady,
  leaseAt,
  maybeCommit,
  onAppendReply,
  onSnapshotReply,
  releaseReads,
  tickLeader,
} from './lead.ts';
import type { ConsensusMessage } from './messages.ts';
import { type ConsensusOptions, RaftNode, type Role } from './node.ts';
import { onChange, onPropose, onRead, onTransfer } from './propose.ts';
import { onSnapshotRequest } from './receive-snapshot.ts';
import { onCaptured, onStateTold } from './take-snapshot.ts';
import { onRecoverReply, onRecoverRequest, recover } from './recover.ts';
import { resetElection, resume } from './roles.ts';

export interface ConsensusView {
  readonly role: Role;
  readonly term: number;
  readonly leader: ServerId | null;
  /** The monotonic time of the last message from a leader; the current time if this server leads. */
  readonly heardAt: Millis;
  readonly commit: number;
  readonly applied: number;
  readonly lastIndex: number;
  readonly config: Configuration;
  readonly votes: boolean;
  readonly damaged: boolean;
  readonly recovered: boolean;
  /** Whether this server is the leader and has committed an entry of its term (C-10). */
  readonly ready: boolean;
  /** Learners that have kept up with this leader and could vote (C-17). */
  readonly caughtUp: readonly ServerId[];
}

export class ConsensusMachine {
  readonly #node: RaftNode;

  constructor(options: ConsensusOptions, now: Present) {
    this.#node = new RaftNode(options, now);
  }

  /** The earliest monotonic time at which the machine needs a `tick` input. */
  get wakeAt(): Millis {
    const { electionAt, recoverAt, leading } = this.#node;
    return Math.min(electionAt, recoverAt, leading?.heartbeatAt ?? Number.POSITIVE_INFINITY);
  }

  get term(): number {
    return this.#node.term;
  }

  get leader(): ServerId | null {
    return this.#node.leader;
  }

  /** Whether this server is the leader and has committed an entry of its term. */
  get ready(): boolean {
    return isReady(this.#node);
  }

  /** Whether this server is the only server, leads, and has no uncommitted entries. */
  get isAlone(): boolean {
    const { config, commit, log } = this.#node;
    return config.voters.length === 1 && config.learners.length === 0 && commit === log.lastIndex && this.ready;
  }

  /** The full state, built on every call. Frequent callers should use the getters above. */
  get view(): ConsensusView {
    const node = this.#node;
    return {
      role: node.role,
      term: node.term,
      leader: node.leader,
      heardAt: node.role === 'leader' ? node.now.mono : node.heardAt,
      commit: node.commit,
      applied: node.applied,
      lastIndex: node.log.lastIndex,
      config: node.config,
      votes: node.mayVote && node.isVoter,
      damaged: node.damagedSince !== null,
      recovered: node.recovery.isDone,
      ready: isReady(node),
      caughtUp: caughtUp(node),
    };
  }

  /** Returns the leader lease at this instant, or null if none is held. Check it again before every use. */
  lease(now: Instant): HeldLease | null {
    return leaseAt(this.#node, now);
  }

  /**
   * Sets whether this server waits longer than the other voters before it starts an election. Takes effect with the
   * next election timeout that is drawn.
   */
  deferElections(defers: boolean): void {
    this.#node.defers = defers;
  }

  step(input: ConsensusInput, now: Present): ConsensusOutput {
    const node = this.#node;
    const dueAt = this.wakeAt;
    node.now = now;
    const strange = node.presence.look(now, dueAt);
    if (strange !== null) this.#distrust(strange);
    this.#take(input);
    return node.flush();
  }

  #take(input: ConsensusInput): void {
    const node = this.#node;
    switch (input.kind) {
      case 'start':
        resetElection(node);
        recover(node);
        resume(node);
        return applyCommitted(node);
      case 'tick':
        if (node.now.mono >= node.recoverAt) recover(node);
        if (node.role === 'leader') return tickLeader(node);
        return node.now.mono >= node.electionAt ? campaign(node) : undefined;
      case 'receive':
        return receive(node, input.from, input.message);
      case 'linked':
        return node.leading?.progress.get(input.server)?.begin(0, node.log.lastIndex + 1);
      case 'persisted':
        node.confirmed(input.upTo);
        onOwnVote(node);
        maybeCommit(node);
        applyCommitted(node);
        return releaseReads(node);
      case 'propose':
        return onPropose(node, input.proposal, input.class);
      case 'change':
        return onChange(node, input.key, input.change);
      case 'read':
        return onRead(node, input.id);
      case 'transfer':
        return onTransfer(node, input.to);
      case 'give-way':
        return giveWay(node);
      case 'begin-term':
        return beginTerm(node);
      case 'storage':
        if (input.fullness === 'full' && node.storage.fullness !== 'full') node.event({ kind: 'release-reserve' });
        node.storage.fullness = input.fullness;
        return;
      case 'suspended':
        return this.#distrust('the node was suspended');
      case 'captured':
        return onCaptured(node, input.index, input.captured);
    }
  }

  #distrust(why: string): void {
    const { leading } = this.#node;
    if (leading === null) return;
    leading.lease.voidNow();
    this.#node.event({ kind: 'lease-voided', why });
  }
}

function receive(node: RaftNode, from: ServerId, message: ConsensusMessage): void {
  switch (message.kind) {
    case 'pre-vote-request':
      return onPreVoteRequest(node, from, message);
    case 'pre-vote-reply':
      return onPreVoteReply(node, from, message);
    case 'vote-request':
      return onVoteRequest(node, from, message);
    case 'vote-reply':
      return onVoteReply(node, from, message);
    case 'append-request':
      return onAppendRequest(node, from, message);
    case 'append-reply':
      return onAppendReply(node, from, message);
    case 'snapshot-request':
      return onSnapshotRequest(node, from, message);
    case 'snapshot-reply':
      return onSnapshotReply(node, from, message);
    case 'state-told':
      return onStateTold(node, from, message);
    case 'timeout-now':
      return onTimeoutNow(node, from, message);
    case 'recover-request':
      return onRecoverRequest(node, from, message);
    case 'recover-reply':
      return onRecoverReply(node, from, message);
  }
}
