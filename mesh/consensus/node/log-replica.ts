/** The state of the log on one node. As in `raft/`, the other files of this folder are functions on it. */
import { type Instant, type Millis, NEVER } from '#core/time/time.ts';
import { type Configuration, decodeConfiguration, isVoter, quorumOf, serversOf } from '../config/configuration.ts';
import type { Fullness } from '../lease/storage-watch.ts';
import { LOG_LIMITS as LIMITS } from '../limits.ts';
import type { LogMessage, SealedEntry } from '../log.ts';
import { RAFT_LIMITS } from '../raft/limits.ts';
import type { ConsensusMachine } from '../raft/machine.ts';
import type { Judged } from '../snapshot/judge.ts';
import { SnapshotTaker } from '../snapshot/taker.ts';
import { CommittedLog } from './committed-log.ts';
import { type HistoryStep, HistoryWatch } from './history-watch.ts';
import { type LogFault, type LogOutput, noOutput, type WriteTicket } from './log-effects.ts';
import { LogJournal } from './log-journal.ts';
import type { MeshLogOptions, SnapshotPace } from './log-options.ts';
import type { LogPeer } from './log-peer.ts';
import type { LogKeyPort } from './other-history.ts';
import { SnapshotSource } from './snapshot-source.ts';
import { SnapshotTransfer } from './snapshot-transfer.ts';

type Notice = Extract<LogMessage, { kind: 'committed' }>;
type HistoryHandler = (step: HistoryStep | undefined, now: Instant) => void;

export class LogReplica {
  readonly options: MeshLogOptions;
  readonly limits: Omit<typeof RAFT_LIMITS, keyof SnapshotPace> & SnapshotPace;
  readonly log: CommittedLog;
  readonly journal: LogJournal;
  /**
   * A snapshot from a peer that is not installed yet; null if there is none. The pending entries start with its proof,
   * and it is installed when they commit.
   */
  ahead: Judged<LogKeyPort> | null = null;
  /** Entries that are verified but not yet known to be committed. */
  pending: SealedEntry[];
  readonly taker: SnapshotTaker;
  readonly snapshotTransfer = new SnapshotTransfer();
  readonly snapshotSource = new SnapshotSource();
  readonly histories: HistoryWatch;
  fullness: Fullness;
  machine: ConsensusMachine | null = null;
  /** Caches the decoded last configuration in the journal. */
  #lastAppended: { readonly sealed: SealedEntry; readonly config: Configuration | undefined } | null = null;
  /** The monotonic time at which this node started its Raft machine. */
  servesSince: Millis = 0;
  /** When this server lost its leader; null while it knows a leader or leads itself. */
  leaderlessSince: Millis | null = null;
  readonly linked = new Map<string, LogPeer>();
  /** The latest commit notice of each linked peer. Non-voters' notices are kept too, because a pending entry may make them voters. */
  readonly notices = new Map<string, Notice>();
  /** The last notice of each voter that has since disconnected. It still confirms the change that let that voter leave. */
  readonly partingNotices = new Map<string, Notice>();
  /**
   * The time since which the pending entries lack only the confirmation of former voters (C-81); null if they are not
   * blocked in this way.
   */
  blockedSince: Millis | null = null;
  told = '';
  /** The tickets of the background writes that the current Raft machine issued. */
  tickets = new WeakSet<WriteTicket>();
  /** When a store entry was last committed; NEVER if the journal has recorded the commit index since. */
  storeCommitAt: Millis = NEVER;
  /**
   * Whether the node joined since the agent started and has not caught up yet. All the voters that it knows may then
   * have left.
   */
  isNew: boolean;
  /** When a quorum of the known voters was last linked. */
  heardAt: Millis | null = null;
  out: ReturnType<typeof noOutput> = noOutput();

  /**
   * Acts on a peer's divergent history. It is injected to avoid an import cycle: replacing a history restarts the Raft
   * machine that reports the divergence.
   */
  readonly onHistoryStep: HistoryHandler;

  constructor(options: MeshLogOptions, onHistoryStep: HistoryHandler) {
    const { snapshot, entries, hard } = options.stored;
    this.options = options;
    this.onHistoryStep = onHistoryStep;
    this.limits = { ...RAFT_LIMITS, ...options.snapshots };
    this.fullness = options.fullness;
    this.taker = new SnapshotTaker(options.crypto);
    this.log = new CommittedLog(options, snapshot);
    this.journal = new LogJournal(snapshot?.stored ?? null, entries, hard);
    const commit = Math.min(hard?.commit ?? Number.POSITIVE_INFINITY, this.journal.lastIndex);
    for (const sealed of entries) if (sealed.entry.index <= commit) this.log.commit(sealed);
    this.pending = entries.filter(({ entry }) => entry.index > commit);
    this.isNew = this.log.lastIndex <= 1;
    this.histories = new HistoryWatch({ ...options, log: this.log, words: () => this.words });
  }

  get commitIndex(): number {
    return this.log.lastIndex;
  }

  get head(): Uint8Array {
    return this.log.end.digest;
  }

  get config(): Configuration {
    return this.log.config;
  }

  get quorum(): number {
    return quorumOf(this.config);
  }

  get term(): number {
    return this.machine?.term ?? Math.max(this.#latestAnnouncement?.term ?? 0, this.log.end.term);
  }

  get leader(): string | null {
    const [only, second] = this.appended.voters;
    if (only !== undefined && second === undefined) return only;
    return this.machine === null ? (this.#latestAnnouncement?.leader ?? null) : this.machine.leader;
  }

  /** The highest term that a voter has announced, and its leader. */
  get #latestAnnouncement(): { readonly term: number; readonly leader: string | null } | undefined {
    let newest: { readonly term: number; readonly leader: string | null } | undefined;
    for (const [from, word] of this.notices) {
      if (!this.isVoter(from) || (newest !== undefined && word.term < newest.term)) continue;
      if (newest === undefined || word.term > newest.term || newest.leader === null) newest = word;
    }
    return newest;
  }

  get decides(): boolean {
    return this.machine?.ready ?? this.isOnlyVoter;
  }

  get leads(): boolean {
    return this.machine?.view.role === 'leader';
  }

  isVoter(text: string): boolean {
    return isVoter(this.config, text);
  }

  isServer(text: string): boolean {
    return serversOf(this.config).includes(text);
  }

  get repairs(): readonly SealedEntry[] {
    return this.log.repairs;
  }

  /** Whether there are no other servers, so no timer is needed. */
  get isQuiet(): boolean {
    return this.machine?.isAlone ?? true;
  }

  get isOnlyVoter(): boolean {
    const { voters } = this.appended;
    return voters.length === 1 && voters[0] === this.options.self.text;
  }

  get appended(): Configuration {
    if (this.journal.lastIndex <= this.log.lastIndex) return this.config;
    const last = this.journal.lastConfig;
    if (last === undefined || last.entry.index <= this.log.lastIndex) return this.config;
    // Cached, because it is read often and entries are immutable.
    if (this.#lastAppended?.sealed !== last)
      this.#lastAppended = { sealed: last, config: decodeConfiguration(last.entry.body) };
    return this.#lastAppended.config ?? this.config;
  }

  entriesFrom(index: number, bytesMax: number): readonly SealedEntry[] {
    return this.log.from(Math.max(1, index), { entriesMax: LIMITS.appendEntriesMax, bytesMax });
  }

  get notice(): Notice {
    return { kind: 'committed', term: this.term, commit: this.commitIndex, digest: this.head, leader: this.leader };
  }

  fault(fault: LogFault): void {
    this.out.faults.push(fault);
  }

  /** The position that the pending entries follow. */
  get front(): { readonly index: number; readonly term: number; readonly digest: Uint8Array } {
    return this.ahead?.stored.base ?? this.log.end;
  }

  forgetPending(): void {
    this.pending = [];
    this.ahead = null;
    this.blockedSince = null;
  }

  /** The configuration that must confirm a peer's snapshot before it replaces the local state. */
  get trusted(): Configuration {
    const voters = this.options.approvers();
    return voters.length > 1 ? { ...this.config, voters } : this.config;
  }

  /** The latest commit notice of each connected peer and of this node, without those whose identity may be cloned. */
  get words(): ReadonlyMap<string, Notice> {
    const { self, isDoubtful } = this.options;
    return new Map([...this.notices, [self.text, this.notice] as const].filter(([server]) => !isDoubtful(server)));
  }

  /** The commit notices of {@link words}, plus the last notices of voters that have disconnected. */
  get confirmations(): ReadonlyMap<string, Notice> {
    const parted = [...this.partingNotices].filter(([voter]) => !this.options.isDoubtful(voter));
    return new Map([...parted, ...this.words]);
  }

  unlink(peer: string): void {
    const notice = this.notices.get(peer);
    if (notice !== undefined && this.isServer(peer)) this.partingNotices.set(peer, notice);
    for (const former of this.partingNotices.keys()) if (!this.isServer(former)) this.partingNotices.delete(former);
    this.linked.delete(peer);
    this.notices.delete(peer);
    this.histories.isOver(peer, true);
  }

  take(): LogOutput {
    const out = { ...this.out, persist: this.journal.take() };
    this.out = noOutput();
    return out;
  }
}
