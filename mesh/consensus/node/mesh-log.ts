/**
 * The inputs of the mesh's log on one node. Voters and learners run the Raft machine (serve.ts); other members observe (observe.ts).
 * A sole voter starts the machine with its first decision, and until then accepts its own entries back from others.
 *
 * The caller must make `persist` durable before it performs the rest of an output (C-1), except for writes that carry a ticket.
 */
import { type Instant, NEVER } from '#core/time/time.ts';
import type { ConfigChange } from '../config/change.ts';
import type { Fullness } from '../lease/storage-watch.ts';
import type { LogEntry, Proposal, ProposalKey } from '../log.ts';
import { ENTRY_KINDS } from '../raft/config-history.ts';
import { RAFT_LIMITS } from '../raft/limits.ts';
import type { CapturedState } from '../snapshot/taker.ts';
import { followHistoryStep } from './diverge.ts';
import { changeSnapshotSource, isLeaderSilent, maybeFetch } from './fetch.ts';
import type { LogInput, LogOutput, WriteTicket } from './log-effects.ts';
import type { MeshLogOptions } from './log-options.ts';
import { LogPeer } from './log-peer.ts';
import { LogReplica } from './log-replica.ts';
import { LogView } from './log-view.ts';
import { commitConfirmed, noteQuorumContact } from './observe.ts';
import { recordCommit } from './persist.ts';
import { receive } from './receive.ts';
import { maybeServe, runMachine, submit } from './serve.ts';
import { maybeKeepSnapshot } from './snapshots.ts';

export class MeshLog extends LogView {
  constructor(options: MeshLogOptions) {
    const replica: LogReplica = new LogReplica(options, (step, now) => followHistoryStep(replica, step, now));
    super(replica);
  }

  /** Starts the Raft machine if this node is a server. A sole voter starts it with its first proposal. */
  start(now: Instant): LogOutput {
    commitConfirmed(this.replica, now);
    if (!this.replica.isOnlyVoter) maybeServe(this.replica, now);
    return this.replica.take();
  }

  /** Starts a sole voter's Raft machine. */
  wake(now: Instant): LogOutput {
    if (this.replica.isOnlyVoter) maybeServe(this.replica, now);
    return this.replica.take();
  }

  tick(now: Instant): LogOutput {
    if (this.replica.machine !== null && now.mono >= this.machineWakeAt)
      runMachine(this.replica, { kind: 'tick' }, now);
    if (now.mono >= this.replica.snapshotSource.wakeAt) changeSnapshotSource(this.replica, now);
    if (isLeaderSilent(this.replica, now))
      for (const peer of this.replica.linked.keys()) maybeFetch(this.replica, peer, now);
    return this.replica.take();
  }

  /** Appends the proposal on the leader, or forwards it to the leader (C-38). */
  propose(proposal: Proposal, now: Instant): LogOutput {
    const { leader, term } = this;
    if (this.replica.machine !== null && !this.replica.leads && leader !== null && this.replica.linked.has(leader))
      this.replica.out.send.push({ to: leader, message: { kind: 'propose', term, proposal } });
    else submit(this.replica, { kind: 'propose', proposal, class: 'ordinary' }, proposal.key, now);
    return this.replica.take();
  }

  /**
   * Starts a linearizable read (Raft ReadIndex). A `readable` result follows once this node is confirmed to have been
   * the leader after this call. Call it only while {@link decides} is true.
   */
  read(id: number, now: Instant): LogOutput {
    if (this.replica.machine?.isAlone ?? this.replica.isOnlyVoter)
      this.replica.out.answers.push({ kind: 'readable', id, index: this.commitIndex });
    else runMachine(this.replica, { kind: 'read', id }, now);
    return this.replica.take();
  }

  /** Reports that a background write, and every write before it, is durable. */
  persisted(ticket: WriteTicket, now: Instant): LogOutput {
    if (this.replica.tickets.has(ticket)) runMachine(this.replica, { kind: 'persisted', upTo: ticket.id }, now);
    return this.replica.take();
  }

  /** Prepares for shutdown: a leader transfers its leadership (C-61), and the commit index is saved. */
  giveWay(now: Instant): LogOutput {
    if (this.replica.leads) runMachine(this.replica, { kind: 'give-way' }, now);
    if (this.replica.storeCommitAt !== NEVER) recordCommit(this.replica);
    return this.replica.take();
  }

  /** Resends the commit notice to a peer that may have reset its log. */
  remind(peer: string): LogOutput {
    if (this.commitIndex > 0) this.replica.out.send.push({ to: peer, message: this.replica.notice });
    return this.replica.take();
  }

  /** Reports how full the disk is. */
  storage(fullness: Fullness, now: Instant): LogOutput {
    this.replica.fullness = fullness;
    runMachine(this.replica, { kind: 'storage', fullness }, now);
    return this.replica.take();
  }

  /** Lets the other voters become candidates first in later elections. The setting lasts until a restart. */
  deferElections(defers: boolean): void {
    this.replica.machine?.deferElections(defers);
  }

  /** Supplies the application state after an entry marked `capture`. */
  captured(
    index: number,
    captured: Omit<CapturedState, 'kept'>,
    outlives: (entry: LogEntry) => boolean,
    now: Instant,
  ): LogOutput {
    const kept = this.replica.log.entries.filter(
      ({ entry }) => entry.index <= index && (entry.kind === ENTRY_KINDS.config || outlives(entry)),
    );
    const whole = { ...captured, kept };
    if (this.replica.machine !== null) runMachine(this.replica, { kind: 'captured', index, captured: whole }, now);
    else if (this.replica.taker.captured(this.replica.log.at(index), whole, RAFT_LIMITS.snapshotBytesMax))
      maybeKeepSnapshot(this.replica);
    return this.replica.take();
  }

  change(key: ProposalKey, change: ConfigChange, now: Instant): LogOutput {
    submit(this.replica, { kind: 'change', key, change }, key, now);
    return this.replica.take();
  }

  step(input: LogInput, now: Instant): LogOutput {
    noteQuorumContact(this.replica, now);
    switch (input.kind) {
      case 'linked':
        this.replica.linked.set(input.peer, new LogPeer(input.commit, now.mono));
        // Entries may have been committed during the handshake, and the peer has not compared digests yet.
        if (this.commitIndex > 0) this.replica.out.send.push({ to: input.peer, message: this.replica.notice });
        if (this.isServer(input.peer)) runMachine(this.replica, { kind: 'linked', server: input.peer }, now);
        maybeFetch(this.replica, input.peer, now);
        break;
      case 'unlinked':
        this.replica.unlink(input.peer);
        break;
      case 'receive':
        receive(this.replica, input.from, input.message, input.bytesMax, now);
    }
    return this.replica.take();
  }

  /**
   * Marks the local log as possibly incomplete. Call it when the disk was restored from a copy and may have lost
   * confirmed writes. A server in a mesh with several voters then stops voting until the mesh has made it a learner
   * (C-22).
   */
  distrust(): LogOutput {
    if (this.config.voters.length > 1 && this.isServer(this.replica.options.self.text)) {
      const { hard } = this.replica.journal;
      this.replica.journal.setHard({
        term: this.term,
        vote: null,
        ...hard,
        commit: this.commitIndex,
        damagedSince: this.replica.options.self.incarnation,
      });
      this.replica.journal.writeHard();
    }
    return this.replica.take();
  }

  /** Compares divergent histories again after the set of trusted voters has changed. */
  reconsider(now: Instant): LogOutput {
    followHistoryStep(this.replica, this.replica.histories.reconsider(now), now);
    return this.replica.take();
  }

  /**
   * Applies the owner's choice of this sole voter's history over a divergent one. The log continues in a later term,
   * which takes precedence (C-41).
   */
  assertOwn(now: Instant): LogOutput {
    if (this.replica.isOnlyVoter) {
      maybeServe(this.replica, now);
      runMachine(this.replica, { kind: 'begin-term' }, now);
      this.replica.histories.settled();
    }
    return this.replica.take();
  }
}
