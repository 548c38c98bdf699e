/**
 * The state of one server, and the output that the current step is building. The other files in this folder are functions on it. A message waits for every
 * write issued before it, except the leader's messages to its followers (Ongaro §10.2.1).
 */
import type { CryptoPort, SignKey } from '#core/crypto/crypto.ts';
import { type Millis, NEVER } from '#core/time/time.ts';
import { type Configuration, isVoter, quorumOf, type ServerId } from '../config/configuration.ts';
import type { Timing } from '../config/timing.ts';
import { type Lease, PresenceWatch } from '../lease/lease.ts';
import { StallWatch } from '../lease/stall-watch.ts';
import { StorageWatch } from '../lease/storage-watch.ts';
import type { LogEntry, ProposalKey, SealedEntry } from '../log.ts';
import type { SignerKeys } from '../snapshot/judge.ts';
import { decodeSnapshot, packSnapshot, type SnapshotContent, type StoredSnapshot } from '../snapshot/snapshot.ts';
import { SnapshotTaker } from '../snapshot/taker.ts';
import { VoteRecovery } from '../votes/recovery.ts';
import type { VotePort } from '../votes/signed-vote.ts';
import { VoteBook } from '../votes/vote-book.ts';
import { ConfigHistory } from './config-history.ts';
import type { Answer, Committed, ConsensusEvent, ConsensusOutput, HardState, Present, Write } from './inputs.ts';
import type { RAFT_LIMITS } from './limits.ts';
import type { ConsensusMessage, StateReport } from './messages.ts';
import type { Progress } from './progress.ts';
import { ProposalTable } from '#mesh/consensus/proposal-table.ts';
import { NO_BASE, RaftLog } from './raft-log.ts';

/** The identity, dependencies and stored state with which a Raft server starts. */
export interface ConsensusOptions {
  readonly crypto: CryptoPort;
  /** The mesh's id, 32 bytes. */
  readonly mesh: Uint8Array;
  readonly self: {
    readonly id: ServerId;
    readonly aid: Uint8Array;
    readonly incarnation: number;
    readonly signKey: SignKey;
  };
  /**
   * Returns the public key that must have signed an entry or, if `entry` is null, a state report. Returns `undefined`
   * if no key is valid.
   */
  readonly keyOf: (
    signer: Uint8Array | ServerId,
    entry: LogEntry | null,
    uncommitted: readonly SealedEntry[],
  ) => Uint8Array | undefined;
  /**
   * Returns the signing keys that follow from another server's snapshot, or the reason why the snapshot cannot belong
   * to this mesh.
   */
  readonly lineage: (content: SnapshotContent) => SignerKeys | string;
  /** Whether these signers suffice to replace this server's state. */
  readonly areTrusted: (signers: readonly ServerId[]) => boolean;
  readonly votes: VotePort;
  readonly timing: Timing;
  readonly limits: { readonly [Name in keyof typeof RAFT_LIMITS]: number };
  /** Bytes of entries or snapshot that fit into one message on the link to a server. */
  readonly linkBytes?: (server: ServerId) => number;
  /**
   * Returns the entry that this server appends first when it becomes leader, or null for the usual empty entry. Other
   * servers need it to verify this leader's later entries.
   */
  readonly opening?: () => { readonly kind: string; readonly body: Uint8Array } | null;
  /** The configuration of an empty log: the founders. */
  readonly founded: Configuration;
  readonly stored: Stored;
}

/** The state loaded from disk. */
export interface Stored {
  readonly hard: HardState;
  readonly snapshot: StoredSnapshot | null;
  /** The verified entries after the snapshot. */
  readonly entries: readonly SealedEntry[];
  /** Whether the stored state is complete. False if a checksum failed or an older state was restored (C-22). */
  readonly intact: boolean;
}

export type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader';

export interface Leading {
  readonly progress: Map<ServerId, Progress>;
  readonly lease: Lease;
  heartbeatAt: Millis;
  /** The index of the first entry of this leader's term. */
  readonly firstIndex: number;
  transfer: { readonly to: ServerId; readonly until: Millis; sent: boolean } | null;
  /** The earliest time at which a witness that leads tries again to hand over the leadership. */
  yieldAt: Millis;
  /** Reads that wait for the answers to a heartbeat. */
  reads: { readonly id: number; readonly round: number; readonly index: number }[];
  /** Proposals of this leader that are not applied yet. */
  readonly waiting: Map<string, { readonly key: ProposalKey; readonly index: number }>;
  changeKey: ProposalKey | null;
  /** Each server's latest state report. */
  readonly states: Map<ServerId, StateReport>;
  /** Why an automatic configuration change is blocked. */
  waitsFor: string | null;
}

const NOTHING_TO_SEND = new Uint8Array(0);
const NOTHING: ConsensusOutput = { write: null, send: [], restore: null, committed: [], answers: [], events: [] };

/** The mutable state of one Raft server. Only its `ConsensusMachine` changes it. */
export class RaftNode {
  readonly options: ConsensusOptions;
  readonly self: ServerId;
  readonly timing: Timing;
  readonly limits: ConsensusOptions['limits'];
  readonly log: RaftLog;
  readonly configs: ConfigHistory;
  readonly storage: StorageWatch;
  readonly stalls: StallWatch;
  /**
   * Whether this server waits as long as a witness before it starts an election. Unlike a witness, it stays leader once
   * elected.
   */
  defers = false;
  readonly presence: PresenceWatch;
  readonly recovery = new VoteRecovery();
  readonly book = new VoteBook();
  proposals = new ProposalTable();
  snapshot: StoredSnapshot | null;
  /** The time of the current step. */
  now: Present;

  role: Role = 'follower';
  term: number;
  vote: ServerId | null;
  leader: ServerId | null = null;
  commit: number;
  applied: number;
  /** The index up to which the log is durable on disk. */
  persisted: number;
  damagedSince: number | null;
  /**
   * Whether the mesh has handled this incarnation's data loss, so that replies which still report the loss are stale.
   */
  isForgiven = false;
  /**
   * The time before which this server does not vote, because a restart may have made it forget a promise to honour the
   * leader's lease (C-19).
   */
  abstainUntil: Millis;
  /** When a leader was last heard. */
  heardAt: Millis = Number.NEGATIVE_INFINITY;
  /** The leader's heartbeat round that this follower last accepted. */
  answeredRound = 0;
  electionAt: Millis = NEVER;
  recoverAt: Millis = NEVER;
  /** The servers that granted their vote in this campaign. */
  readonly supporters = new Set<ServerId>();
  /** The write that holds this server's own vote, which counts once it is persisted. */
  ownVoteWrite: number | null = null;
  leading: Leading | null = null;
  readonly taker: SnapshotTaker;
  /** When this voter last reported its state to the leader. */
  toldStateAt: Millis = Number.NEGATIVE_INFINITY;
  /**
   * The snapshot that is being received from the leader, with the number of bytes so far in `offset`. Null if there is
   * none.
   */
  incoming: {
    readonly from: ServerId;
    readonly term: number;
    readonly index: number;
    readonly bytes: Uint8Array;
    offset: number;
  } | null = null;

  #hardDirty = false;
  #truncateFrom: number | null = null;
  #append: SealedEntry[] = [];
  #snapshot: StoredSnapshot | null = null;
  /** The cached encoding of the snapshot for peers, built on first use. */
  #encodedSnapshot: { readonly of: StoredSnapshot; readonly bytes: Uint8Array } | null = null;
  /** The last log index of each unconfirmed write. */
  #unconfirmed: { readonly id: number; lastIndex: number }[] = [];
  #held: { readonly after: number; readonly to: ServerId; readonly message: ConsensusMessage }[] = [];
  #fresh: { readonly to: ServerId; readonly message: ConsensusMessage }[] = [];
  #send: { readonly to: ServerId; readonly message: ConsensusMessage }[] = [];
  #restore: ConsensusOutput['restore'] = null;
  #committed: Committed[] = [];
  #answers: Answer[] = [];
  #events: ConsensusEvent[] = [];

  constructor(options: ConsensusOptions, now: Present) {
    const { stored, self, founded, timing } = options;
    this.options = options;
    this.self = self.id;
    this.timing = timing;
    this.limits = options.limits;
    this.now = now;
    this.snapshot = stored.snapshot;
    this.taker = new SnapshotTaker(options.crypto);
    const base = stored.snapshot?.base ?? NO_BASE;
    const content = stored.snapshot === null ? undefined : decodeSnapshot(stored.snapshot.bytes);
    this.log = new RaftLog(base, stored.entries);
    this.configs = new ConfigHistory({ index: base.index, config: content?.config ?? founded });
    for (const sealed of stored.entries) this.configs.appended(sealed);
    if (content !== undefined) {
      this.proposals = content.proposals;
      this.#restore = { index: base.index, state: content.state };
    }
    this.term = Math.max(stored.hard.term, this.log.end.term);
    this.vote = this.term === stored.hard.term ? stored.hard.vote : null;
    this.persisted = this.log.lastIndex;
    this.applied = base.index;
    this.commit = Math.max(base.index, Math.min(stored.hard.commit, this.log.lastIndex));
    // A log that ends before its commit index has lost confirmed writes.
    const intact = stored.intact && stored.hard.commit <= this.log.lastIndex && stored.hard.term >= this.log.end.term;
    this.damagedSince = stored.hard.damagedSince ?? (intact ? null : self.incarnation);
    if (this.damagedSince !== stored.hard.damagedSince || this.term !== stored.hard.term) this.#hardDirty = true;
    this.abstainUntil = now.mono + timing.electionMsMin;
    this.storage = new StorageWatch(now.mono);
    this.stalls = new StallWatch(timing);
    this.presence = new PresenceWatch(timing);
  }

  /** The snapshot and its proof, packed for peers; empty if there is none. */
  get packedSnapshot(): Uint8Array {
    const { snapshot } = this;
    if (snapshot === null || snapshot.proof.length === 0) return NOTHING_TO_SEND;
    if (this.#encodedSnapshot?.of !== snapshot) this.#encodedSnapshot = { of: snapshot, bytes: packSnapshot(snapshot) };
    return this.#encodedSnapshot.bytes;
  }

  get config(): Configuration {
    return this.configs.newest.config;
  }

  get quorum(): number {
    return quorumOf(this.config);
  }

  get isVoter(): boolean {
    return isVoter(this.config, this.self);
  }

  /**
   * Whether the server may be a candidate: it is a voter, or its removal is not yet known to be committed. Until then it may have the only log that is new
   * enough to win (Ongaro §4.2.2).
   */
  get mayStand(): boolean {
    const { newest, previous } = this.configs;
    return this.isVoter || (newest.index > this.commit && isVoter(previous.config, this.self));
  }

  /** Whether this server is the sole voter. */
  get isAlone(): boolean {
    return this.config.voters.length === 1 && this.isVoter;
  }

  /** Whether this server may vote now, even for itself (C-19, C-22, C-26). */
  get mayVote(): boolean {
    const patient = this.isAlone || this.now.mono >= this.abstainUntil;
    return patient && this.recovery.isDone && this.damagedSince === null && this.storage.fullness !== 'full';
  }

  // ---- what a step builds ----------------------------------------------------------------------------------------------

  setTerm(term: number, vote: ServerId | null): void {
    this.term = term;
    this.vote = vote;
    this.#hardDirty = true;
  }

  markDamaged(why: string): void {
    if (this.damagedSince !== null) return;
    this.damagedSince = this.options.self.incarnation;
    this.#hardDirty = true;
    this.event({ kind: 'damaged', why });
  }

  clearDamage(): void {
    this.damagedSince = null;
    this.isForgiven = true;
    this.#hardDirty = true;
  }

  append(sealed: SealedEntry): void {
    this.log.append(sealed);
    this.configs.appended(sealed);
    this.#append.push(sealed);
  }

  truncate(from: number): void {
    this.log.truncate(from);
    this.configs.truncate(from);
    this.persisted = Math.min(this.persisted, from - 1);
    for (const write of this.#unconfirmed) write.lastIndex = Math.min(write.lastIndex, from - 1);
    // Entries appended in this step were never written, so they are simply dropped.
    this.#append = this.#append.filter(({ entry }) => entry.index < from);
    this.#truncateFrom = Math.min(this.#truncateFrom ?? from, from);
  }

  /** Stores a snapshot with this step's write. With `reset`, the snapshot replaces the whole log. */
  keepSnapshot(snapshot: StoredSnapshot, reset: boolean): void {
    this.snapshot = snapshot;
    this.#snapshot = snapshot;
    if (!reset) return;
    this.#append = [];
    this.#truncateFrom = snapshot.base.index + 1;
    this.log.reset(snapshot.base);
    for (const write of this.#unconfirmed) write.lastIndex = 0;
    this.persisted = snapshot.base.index;
  }

  /** Sends a message after the state that it depends on is persisted (C-1). */
  promise(to: ServerId, message: ConsensusMessage): void {
    this.#fresh.push({ to, message });
  }

  /** Sends a message at once. */
  tell(to: ServerId, message: ConsensusMessage): void {
    this.#send.push({ to, message });
  }

  /** Resets the application state to a snapshot, which supersedes the entries already applied in this step. */
  restore(index: number, state: Uint8Array): void {
    this.#restore = { index, state };
    this.#committed = [];
  }

  commitOut(committed: Committed): void {
    this.#committed.push(committed);
  }

  answer(answer: Answer): void {
    this.#answers.push(answer);
  }

  event(event: ConsensusEvent): void {
    this.#events.push(event);
  }

  confirmed(upTo: number): void {
    this.storage.confirm(upTo);
    for (const { id, lastIndex } of this.#unconfirmed)
      if (id <= upTo) this.persisted = Math.max(this.persisted, Math.min(lastIndex, this.log.lastIndex));
    this.#unconfirmed = this.#unconfirmed.filter(({ id }) => id > upTo);
  }

  /** Whether this step already has something to write. */
  get isDirty(): boolean {
    return this.#hardDirty || this.#truncateFrom !== null || this.#append.length > 0 || this.#snapshot !== null;
  }

  /** Forces a write, to check that the disk works. */
  probe(): void {
    this.#hardDirty = true;
  }

  /** The id that this step's write will have, if it has one. */
  get nextWrite(): number {
    return this.storage.issued + 1;
  }

  /** Ends the step and returns its output. */
  flush(): ConsensusOutput {
    const write = this.isDirty ? this.#makeWrite() : null;
    for (const { to, message } of this.#fresh) this.#held.push({ after: this.storage.issued, to, message });
    const { confirmed } = this.storage;
    const released = this.#held.filter(({ after }) => after <= confirmed);
    if (released.length > 0) this.#held = this.#held.filter(({ after }) => after > confirmed);
    // Drop replies to the leader of an earlier term.
    for (const { to, message } of released)
      if (message.kind !== 'append-reply' || message.term === this.term) this.#send.push({ to, message });
    const output =
      write === null &&
      this.#restore === null &&
      this.#send.length + this.#committed.length + this.#answers.length + this.#events.length === 0
        ? NOTHING
        : {
            write,
            send: this.#send,
            restore: this.#restore,
            committed: this.#committed,
            answers: this.#answers,
            events: this.#events,
          };
    this.#fresh = [];
    this.#send = [];
    this.#restore = null;
    this.#committed = [];
    this.#answers = [];
    this.#events = [];
    return output;
  }

  #makeWrite(): Write {
    const id = this.storage.issue(this.now.mono);
    const hard = { term: this.term, vote: this.vote, commit: this.commit, damagedSince: this.damagedSince };
    const write = { id, snapshot: this.#snapshot, truncateFrom: this.#truncateFrom, append: this.#append, hard };
    this.#unconfirmed.push({ id, lastIndex: this.log.lastIndex });
    this.#hardDirty = false;
    this.#truncateFrom = null;
    this.#append = [];
    this.#snapshot = null;
    return write;
  }
}
