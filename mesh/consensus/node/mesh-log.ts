/**
 * The mesh's log on one node: a server of it (voter or learner) runs the consensus machine, everybody else observes. Which
 * of the two, the log itself says, so a node changes over when it believes the entry that says so. The only voter runs the
 * machine from its first decision on; until then it takes back what others hold of its log (a restored card).
 *
 * Writes are taken for confirmed at once: whoever performs an output performs `persist`, durably, before everything else of
 * the same step, and ends the process where that fails (C-1). Every node takes snapshots, at the same places (C-49).
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import { type Instant, type Millis, NEVER } from '#core/time/time.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import type { ConfigChange } from '../config/change.ts';
import { type Configuration, decodeConfiguration, isVoter, quorumOf, serversOf } from '../config/configuration.ts';
import { openEntry, verifyEntry } from '../entry-codec.ts';
import { LOG_LIMITS as LIMITS } from '../limits.ts';
import { isSnapshotPoint, type LogEntry, type LogMessage, type Proposal, type ProposalKey, type SealedEntry, STORE_ENTRY } from '../log.ts';
import { ConfigHistory, ENTRY_KINDS } from '../raft/config-history.ts';
import type { ConsensusEvent, ConsensusInput, ConsensusOutput, HardState, Write } from '../raft/inputs.ts';
import { RAFT_LIMITS } from '../raft/limits.ts';
import { ConsensusMachine } from '../raft/machine.ts';
import type { ConsensusMessage } from '../raft/messages.ts';
import type { Fullness } from '../lease/storage-watch.ts';
import { type Judged, judgeSnapshot } from '../snapshot/judge.ts';
import type { SnapshotContent, StoredSnapshot } from '../snapshot/snapshot.ts';
import { type CapturedState, SnapshotTaker } from '../snapshot/taker.ts';
import { BelievedLog, keptIn, type LogState, type OpenSnapshot } from './believed-log.ts';
import { type HistoryStep, HistoryWatch } from './history-watch.ts';
import { hasRepairs, lineageOf, OTHER_HISTORY } from './lineage.ts';
import { type LogFault, type LogInput, type LogOutput, noOutput, type Parting, type WriteTicket } from './log-effects.ts';
import { LogJournal } from './log-journal.ts';
import type { MeshLogOptions, SnapshotPace } from './log-options.ts';
import { LogPeer } from './log-peer.ts';
import { believable } from './observer.ts';
import type { LogKeyPort } from './other-history.ts';
import { SnapshotFerry } from './snapshot-ferry.ts';

type Notice = Extract<LogMessage, { kind: 'committed' }>;

/** A server without a leader for so many of the longest election timeouts asks whether it still is one. */
const FORSAKEN_ELECTIONS = 3;
/** For so many of the longest election timeouts after its start a server leaves elections to whoever has more committed. */
const WARY_ELECTIONS = 5;
/** Nobody is to be blamed for this one. */
const UNKNOWN_STATE = 'this version does not understand its state';
/** Entries of this size fit into the smallest frame that a member accepts. */
const LINK_BYTES_MIN = 3_000;
/** Room for the fields around the entries of a message. */
const MESSAGE_HEAD_BYTES = 256;

/** Kinds of entries that can change the store. */
const CHANGES_STORE: ReadonlySet<string> = new Set([STORE_ENTRY, 'approval-commit']);

export class MeshLog {
  readonly #options: MeshLogOptions;
  readonly #limits: Omit<typeof RAFT_LIMITS, keyof SnapshotPace> & SnapshotPace;
  readonly #log: BelievedLog;
  readonly #journal: LogJournal;
  /** A snapshot of somebody else, with its proof in front of the pending entries: it counts when those do. */
  #ahead: Judged<LogKeyPort> | null = null;
  /** Behind what is believed: verified and not believed yet. */
  #pending: SealedEntry[];
  readonly #taker: SnapshotTaker;
  readonly #ferry = new SnapshotFerry();
  readonly #histories: HistoryWatch;
  #fullness: Fullness;
  #machine: ConsensusMachine | null = null;
  /** The newest configuration in the journal that was asked for, as long as it is the newest. */
  #lastAppended: { readonly sealed: SealedEntry; readonly config: Configuration | undefined } | null = null;
  /** When this server began to serve. */
  #servesSince: Millis = 0;
  /** Since when this server follows nobody; null while it does, or leads. */
  #leaderlessSince: Millis | null = null;
  readonly #linked = new Map<string, LogPeer>();
  /** The newest word of everybody linked; only that of voters counts, and who votes may be what it is about. */
  readonly #notices = new Map<string, Notice>();
  #told = '';
  /** Background writes of the running machine. */
  #tickets = new WeakSet<WriteTicket>();
  /** When a store entry was last committed, unless the journal has recorded that since. */
  #storeCommitAt: Millis = NEVER;
  /** It joined in this run, and has not caught up yet: of those who vote by what it knows, everybody may have left. */
  #isNew: boolean;
  /** When enough of those who vote, as it believes, were linked last. */
  #heardAt: Millis | null = null;
  #out: ReturnType<typeof noOutput> = noOutput();

  constructor(options: MeshLogOptions) {
    const { snapshot, entries, hard } = options.stored;
    this.#options = options;
    this.#limits = { ...RAFT_LIMITS, ...options.snapshots };
    this.#fullness = options.fullness;
    this.#taker = new SnapshotTaker(options.crypto);
    this.#log = new BelievedLog(options, snapshot);
    this.#journal = new LogJournal(snapshot?.stored ?? null, entries, hard);
    const commit = Math.min(hard?.commit ?? Number.POSITIVE_INFINITY, this.#journal.lastIndex);
    for (const sealed of entries) if (sealed.entry.index <= commit) this.#log.commit(sealed);
    this.#pending = entries.filter(({ entry }) => entry.index > commit);
    this.#isNew = this.#log.lastIndex <= 1;
    this.#histories = new HistoryWatch({ ...options, log: this.#log, words: () => this.#words });
  }

  // ---- what others see -------------------------------------------------------------------------------------------------

  get commitIndex(): number {
    return this.#log.lastIndex;
  }

  /** The last entry on the disk, committed or not. */
  get storedIndex(): number {
    return this.#journal.lastIndex;
  }

  /** What it takes on the disk, a little more at most. */
  get bytes(): number {
    return this.#log.bytes;
  }

  get bytesSinceSnapshot(): number {
    return this.#log.bytesSinceSnapshot;
  }

  get electionMsMax(): Millis {
    return this.#options.timing.electionMsMax;
  }

  /** Digest of the newest committed entry. */
  get head(): Uint8Array {
    return this.#log.end.digest;
  }

  /** Committed entries at hand, in order: of those that a snapshot covers only some. */
  get committed(): readonly SealedEntry[] {
    return this.#log.entries;
  }

  /** The newest snapshot; null where the log is whole. */
  get snapshot(): OpenSnapshot | null {
    return this.#log.snapshot;
  }

  /** The state above at the newest snapshot; everything behind that is among {@link committed}. */
  get state(): LogState | null {
    return this.#log.state;
  }

  entryAt(index: number): SealedEntry | undefined {
    return this.#log.at(index);
  }

  /** Whether an entry repeats a proposal that was applied before: it must not be applied again. */
  isRepeat(index: number): boolean {
    return this.#log.isRepeat(index);
  }

  /** The committed entry that was proposed under a key. */
  indexOf(key: ProposalKey): number | undefined {
    return this.#log.proposals.indexOf(key);
  }

  /** What was proposed in an earlier term than this one, and is not committed, never will be (C-38). */
  get committedTerm(): number {
    return this.#log.end.term;
  }

  /** Who votes and who learns, by the newest committed word. */
  get config(): Configuration {
    return this.#log.config;
  }

  get quorum(): number {
    return quorumOf(this.config);
  }

  get term(): number {
    return this.#machine?.term ?? Math.max(this.#newestWord?.term ?? 0, this.#log.end.term);
  }

  /** Text form of the leader, as far as known here. */
  get leader(): string | null {
    const [only, second] = this.appended.voters;
    if (only !== undefined && second === undefined) return only;
    return this.#machine === null ? (this.#newestWord?.leader ?? null) : this.#machine.leader;
  }

  /** What a voter has said last of the newest term. */
  get #newestWord(): { readonly term: number; readonly leader: string | null } | undefined {
    let newest: { readonly term: number; readonly leader: string | null } | undefined;
    for (const [from, word] of this.#notices) {
      if (!this.isVoter(from) || (newest !== undefined && word.term < newest.term)) continue;
      if (newest === undefined || word.term > newest.term || newest.leader === null) newest = word;
    }
    return newest;
  }

  /** Whether decisions are made here now: by the leader, or by the only voter, whose machine runs from its first one on. */
  get decides(): boolean {
    return this.#machine?.ready ?? this.#isOnlyVoter;
  }

  /** For how long nobody else can be leading (C-12): 0 without a lease, without end for the only voter. Ask again before every use. */
  leaseMs(now: Instant): Millis {
    if (this.#isOnlyVoter) return this.decides ? NEVER : 0;
    return (this.#machine?.lease(now)?.until ?? now.mono) - now.mono;
  }

  /**
   * Whether this server of the log can count on another one, which it heard last at `heardAt`. While somebody leads a quorum is there; a leader
   * that gives up has heard too few for long enough, and whoever then stands asks everybody: who is there answers.
   */
  reaches(heardAt: Millis, { mono }: Instant): boolean {
    const { electionMsMin, heartbeatMs } = this.#options.timing;
    const since = this.#machine === null ? null : this.#leaderlessSince;
    return since === null || heardAt >= since || mono < since + 2 * heartbeatMs || mono - heardAt < electionMsMin;
  }

  /** Whether nobody has led for so long that an election which can be won would have been. */
  isStranded({ mono }: Instant): boolean {
    return this.#machine !== null && this.#leaderlessSince !== null && mono >= this.#leaderlessSince + this.#options.timing.electionMsMax;
  }

  /** Learners that could vote now, as the leader sees it. */
  get caughtUp(): readonly string[] {
    return this.#machine?.view.caughtUp ?? [];
  }

  /** The only voter has learners and sleeps: they get nothing until it serves. */
  get isDormant(): boolean {
    return this.#machine === null && this.#isOnlyVoter && this.config.learners.length > 0;
  }

  /** Whether something can be proposed here: by the leader, and by servers that are linked with it. */
  get proposes(): boolean {
    return this.decides || (this.#machine !== null && this.leader !== null && this.#linked.has(this.leader));
  }

  get #leads(): boolean {
    return this.#machine?.view.role === 'leader';
  }

  isVoter(text: string): boolean {
    return isVoter(this.config, text);
  }

  /** Whether this identity gets the log sent: it must be let speak more often than a newcomer. */
  isServer(text: string): boolean {
    return serversOf(this.config).includes(text);
  }

  /** Another history of the mesh that a peer holds, as long as nobody has said which counts. */
  get parting(): Parting | null {
    return this.#histories.parting;
  }

  /** Peers with another history, which cannot be weighed against this one (C-59). */
  get covered(): ReadonlySet<string> {
    return this.#histories.covered;
  }

  /** Every repair of a lost quorum, the newest last. */
  get repairs(): readonly SealedEntry[] {
    return this.#log.repairs;
  }

  /** All that the disk holds, committed or not. */
  get stored(): MeshLogOptions['stored'] {
    const { snapshot } = this.#log;
    return { snapshot, entries: this.#journal.behind(snapshot?.stored.base.index ?? 0), hard: this.#journal.hard };
  }

  /** For how many of the longest election timeouts this voter has been without a leader; null where it is no voter. */
  leaderlessFor({ mono }: Instant): number | null {
    if (!isVoter(this.appended, this.#options.self.text)) return null;
    if (this.#machine === null || this.#leads) return 0;
    return (mono - Math.max(this.#servesSince, this.#machine.view.heardAt, this.#leaderlessSince ?? 0)) / this.#options.timing.electionMsMax;
  }

  get wakeAt(): Millis {
    return this.#machine === null || this.#isQuiet ? NEVER : this.#machine.wakeAt;
  }

  /** Nobody else to talk to: there is nothing to wake up for. */
  get #isQuiet(): boolean {
    return this.#machine?.isAlone ?? true;
  }

  get #isOnlyVoter(): boolean {
    const { voters } = this.appended;
    return voters.length === 1 && voters[0] === this.#options.self.text;
  }

  /** Who votes by the newest word on the disk: for a server it counts from there on, committed or not. */
  get appended(): Configuration {
    if (this.#journal.lastIndex <= this.#log.lastIndex) return this.config;
    const last = this.#journal.lastConfig;
    if (last === undefined || last.entry.index <= this.#log.lastIndex) return this.config;
    // Asked for all the time, and an entry never changes.
    if (this.#lastAppended?.sealed !== last) this.#lastAppended = { sealed: last, config: decodeConfiguration(last.entry.body) };
    return this.#lastAppended.config ?? this.config;
  }

  /** Committed entries from an index on, at most `bytesMax` of them. */
  entriesFrom(index: number, bytesMax: number): readonly SealedEntry[] {
    return this.#log.from(Math.max(1, index), { entriesMax: LIMITS.appendEntriesMax, bytesMax });
  }

  // ---- causes ----------------------------------------------------------------------------------------------------------

  /** Begin to serve, where the log says that this node does. The only voter does so with its first decision. */
  start(now: Instant): LogOutput {
    this.#believe(now);
    if (!this.#isOnlyVoter) this.#maybeServe(now);
    return this.#take();
  }

  /** The only voter may decide from now on. */
  wake(now: Instant): LogOutput {
    if (this.#isOnlyVoter) this.#maybeServe(now);
    return this.#take();
  }

  tick(now: Instant): LogOutput {
    if (this.#machine !== null && now.mono >= this.wakeAt) this.#run({ kind: 'tick' }, now);
    if (this.#isForsaken(now)) for (const peer of this.#linked.keys()) this.#maybeFetch(peer, now);
    return this.#take();
  }

  /** By the leader it is appended, by another server handed to the leader (C-38). */
  propose(proposal: Proposal, now: Instant): LogOutput {
    const { leader, term } = this;
    if (this.#machine !== null && !this.#leads && leader !== null && this.#linked.has(leader))
      this.#out.send.push({ to: leader, message: { kind: 'propose', term, proposal } });
    else this.#ask({ kind: 'propose', proposal, class: 'ordinary' }, proposal.key, now);
    return this.#take();
  }

  /** Raft ReadIndex: answered `readable` once this node is known to have led after the call. Call only while it {@link decides}. */
  read(id: number, now: Instant): LogOutput {
    if (this.#machine?.isAlone ?? this.#isOnlyVoter) this.#out.answers.push({ kind: 'readable', id, index: this.commitIndex });
    else this.#run({ kind: 'read', id }, now);
    return this.#take();
  }

  /** A background write, and every write before it, is durable. */
  persisted(ticket: WriteTicket, now: Instant): LogOutput {
    if (this.#tickets.has(ticket)) this.#run({ kind: 'persisted', upTo: ticket.id }, now);
    return this.#take();
  }

  /** This node is about to stop: where it leads, another one is told to stand (C-61). */
  giveWay(now: Instant): LogOutput {
    if (this.#leads) this.#run({ kind: 'give-way' }, now);
    if (this.#storeCommitAt !== NEVER) this.#recordCommit();
    return this.#take();
  }

  /** Tell a peer again what is committed here: it may have begun anew. */
  remind(peer: string): LogOutput {
    if (this.commitIndex > 0) this.#out.send.push({ to: peer, message: this.#notice });
    return this.#take();
  }

  /** How full the disk is; the machine that keeps votes on it has to know. */
  storage(fullness: Fullness, now: Instant): LogOutput {
    this.#fullness = fullness;
    this.#run({ kind: 'storage', fullness }, now);
    return this.#take();
  }

  /** The state above, as it was after an entry that came with `capture`. */
  captured(index: number, captured: Omit<CapturedState, 'kept'>, outlives: (entry: LogEntry) => boolean, now: Instant): LogOutput {
    const kept = this.#log.entries.filter(({ entry }) => entry.index <= index && (entry.kind === ENTRY_KINDS.config || outlives(entry)));
    const whole = { ...captured, kept };
    if (this.#machine !== null) this.#run({ kind: 'captured', index, captured: whole }, now);
    else if (this.#taker.captured(this.#log.at(index), whole, RAFT_LIMITS.snapshotBytesMax)) this.#maybeKeep();
    return this.#take();
  }

  change(key: ProposalKey, change: ConfigChange, now: Instant): LogOutput {
    this.#ask({ kind: 'change', key, change }, key, now);
    return this.#take();
  }

  #ask(input: ConsensusInput, key: ProposalKey, now: Instant): void {
    if (this.#isOnlyVoter) this.#maybeServe(now);
    if (this.#machine !== null) return this.#run(input, now);
    this.#out.answers.push({ kind: 'refused', key, refusal: { code: 'not-leader', why: 'this node is no voter', leader: this.leader } });
  }

  step(input: LogInput, now: Instant): LogOutput {
    this.#listen(now);
    switch (input.kind) {
      case 'linked':
        this.#linked.set(input.peer, new LogPeer(input.commit, now.mono));
        // What was committed while the two shook hands, neither has been told of; nor whether it is the same that both have.
        if (this.commitIndex > 0) this.#out.send.push({ to: input.peer, message: this.#notice });
        if (this.isServer(input.peer)) this.#run({ kind: 'linked', server: input.peer }, now);
        this.#maybeFetch(input.peer, now);
        break;
      case 'unlinked':
        this.#linked.delete(input.peer);
        this.#notices.delete(input.peer);
        this.#histories.isOver(input.peer, true);
        break;
      case 'receive':
        this.#receive(input.from, input.message, input.bytesMax, now);
    }
    return this.#take();
  }

  #receive(from: string, message: LogMessage | ConsensusMessage, bytesMax: number, now: Instant): void {
    switch (message.kind) {
      case 'fetch':
      case 'fetch-snapshot': {
        const answer = this.#linked.get(from)?.answer(message, { log: this.#log, ferry: this.#ferry, term: this.term, bytesMax }, now.mono);
        if (answer !== undefined) this.#out.send.push({ to: from, message: answer });
        return;
      }
      case 'snapshot':
        return this.#onPiece(from, message, now);
      case 'append':
        return this.#onAppend(from, message.entries, message.commit, now);
      case 'committed':
        return this.#onNotice(from, message, now);
      case 'propose':
        return this.#onProposal(from, message, now);
      case 'refused':
        if (from === this.leader) this.#out.answers.push({ kind: 'refused', key: message.key, refusal: { code: 'busy', why: message.why, leader: from } });
        return;
      default:
        if (this.#electsTooShort(message, now)) return;
        // Nobody leads the only voter.
        if (this.#machine !== null && !(this.#isOnlyVoter && message.kind === 'snapshot-request')) this.#run({ kind: 'receive', from, message }, now);
    }
  }

  /**
   * Whether this would help to elect a log that ends before what another voter holds for committed (C-52). Such a one can win only with
   * the vote of a card that was put back, which looks like a power cut. For a while after a start only, because that voter may lie.
   */
  #electsTooShort(message: ConsensusMessage, { mono }: Instant): boolean {
    if (mono - this.#servesSince >= WARY_ELECTIONS * this.#options.timing.electionMsMax) return false;
    const isShort = (index: number): boolean => [...this.#words].some(([server, { commit }]) => commit > index && this.isVoter(server));
    if (message.kind === 'pre-vote-reply') return message.granted && isShort(this.#journal.lastIndex);
    return (message.kind === 'pre-vote-request' || message.kind === 'vote-request') && isShort(message.end.index);
  }

  /** A server hands something over. It belongs to the term in which it was asked for: in another one it would come as a surprise. */
  #onProposal(from: string, { term, proposal }: Extract<LogMessage, { kind: 'propose' }>, now: Instant): void {
    if (!this.isServer(from)) return;
    const refuse = (why: string): void => {
      this.#out.send.push({ to: from, message: { kind: 'refused', term, key: proposal.key, why: why.slice(0, LIMITS.refusalBytesMax / 4) } });
    };
    if (term !== this.term || !this.#leads) return refuse('another leader was elected meanwhile');
    const { length } = this.#out.answers;
    this.#run({ kind: 'propose', proposal, class: 'ordinary' }, now);
    // What became of it, the server hears with the log; only a refusal is not in there.
    for (const answer of this.#out.answers.splice(length)) {
      if (answer.kind === 'refused' && answer.key === proposal.key) refuse(answer.refusal.why);
      else this.#out.answers.push(answer);
    }
  }

  // ---- serving ---------------------------------------------------------------------------------------------------------

  #maybeServe(now: Instant): void {
    const { crypto, mesh, self, votes, timing, founded, intact, opening } = this.#options;
    if (this.#machine !== null || !serversOf(this.config).includes(self.text)) return;
    // What the disk holds besides may have been promised to a leader. What was only heard of comes again.
    this.#forgetPending();
    const { hard: known, snapshot } = this.#journal;
    const entries = this.#journal.behind(snapshot?.base.index ?? 0);
    const term = Math.max(known?.term ?? 0, entries.at(-1)?.entry.term ?? snapshot?.base.term ?? 0);
    const hard: HardState = {
      term,
      vote: known?.term === term ? known.vote : null,
      commit: Math.max(this.#log.lastIndex, known?.commit ?? 0),
      damagedSince: known?.damagedSince ?? null,
    };
    this.#machine = new ConsensusMachine(
      {
        crypto,
        mesh,
        self: { id: self.text, aid: self.aid, incarnation: self.incarnation, signKey: self.signKey },
        keyOf: (signer, entry, uncommitted) => {
          const keys = this.#log.keys.after(uncommitted.map((sealed) => sealed.entry));
          return entry === null ? keys.keyOf(typeof signer === 'string' ? signer : aidText(signer)) : keys.keyFor(entry);
        },
        lineage: (content) => this.#lineageOf(content),
        areTrusted: this.#options.areTrusted,
        votes,
        timing,
        opening,
        limits: this.#limits,
        linkBytes: (server) => this.#linkBytes(server),
        founded,
        stored: { hard, snapshot, entries, intact: intact || this.#isOnlyVoter },
      },
      { ...now, chance: this.#options.chance() },
    );
    this.#taker.forget();
    this.#servesSince = now.mono;
    this.#tickets = new WeakSet();
    this.#run({ kind: 'storage', fullness: this.#fullness }, now);
    this.#run({ kind: 'start' }, now);
  }

  #run(input: ConsensusInput, now: Instant): void {
    const machine = this.#machine;
    if (machine === null) return;
    const output = machine.step(input, { ...now, chance: this.#options.chance() });
    this.#leaderlessSince = machine.leader === null ? (this.#leaderlessSince ?? now.mono) : null;
    const isForked = (event: ConsensusEvent): boolean => event.kind === 'snapshot-refused' && event.why === OTHER_HISTORY;
    const write = output.write !== null && this.#writeInBackground(output.write) ? null : output.write;
    this.#perform({ ...output, write, events: output.events.filter((event) => !isForked(event)) });
    if (input.kind === 'receive' && output.events.some(isForked)) this.#follow(this.#histories.isCovered(input.from), now);
    // It leads, and its log does not go with what is committed here: one of the two has lost decisions.
    for (const event of output.events) if (event.kind === 'peer-misbehaved') this.#follow(this.#histories.lookInto(event.from, this.commitIndex, now), now);
    if (output.committed.some(({ sealed }) => CHANGES_STORE.has(sealed.entry.kind))) this.#storeCommitAt = now.mono;
    if (write !== null) return this.#run({ kind: 'persisted', upTo: write.id }, now);
    if (now.mono - this.#storeCommitAt >= this.#options.timing.electionMsMin) this.#recordCommit();
    this.#spread();
    this.#maybeRetire();
  }

  #perform({ write, send, restore, committed, answers, events }: ConsensusOutput): void {
    if (write !== null) this.#write(write, restore !== null);
    this.#out.send.push(...send);
    // After a start the machine goes through its log again: what the node knows already is no news, nor is a learner.
    let { lastIndex: knownTo } = this.#log;
    let known = this.config;
    const isNews = (event: ConsensusEvent): boolean => {
      if (event.kind !== 'configuration') return true;
      if (event.index <= knownTo) return false;
      const isSame = event.quorum === quorumOf(known) && event.voters.join() === known.voters.join();
      [knownTo, known] = [event.index, { ...known, voters: event.voters, quorum: event.quorum }];
      return !isSame;
    };
    for (const { sealed, capture } of committed) {
      if (sealed.entry.index <= this.#log.lastIndex) continue;
      this.#out.committed.push({ sealed, again: this.#log.commit(sealed), capture });
    }
    this.#out.answers.push(...answers);
    this.#out.events.push(...events.filter(isNews));
  }

  /** Takes a write that only appends store entries. The machine holds back whatever depends on it until {@link persisted}. */
  #writeInBackground({ id, truncateFrom, append, hard, snapshot }: Write): boolean {
    if (this.#options.groupCommit !== true || truncateFrom !== null || snapshot !== null) return false;
    if (append.length === 0 || !append.every(({ entry }) => entry.kind === STORE_ENTRY)) return false;
    // A sole voter's signature commits an entry, so no learner may see one that a power cut could still take back.
    if (this.#isOnlyVoter && (serversOf(this.appended).length > 1 || serversOf(this.config).length > 1)) return false;
    const stored = this.#journal.hard;
    const isSameVote =
      stored === null ? this.#isOnlyVoter : hard?.term === stored.term && hard.vote === stored.vote && hard.damagedSince === stored.damagedSince;
    if (!isSameVote) return false;
    const ticket = { id };
    this.#tickets.add(ticket);
    this.#journal.appendInBackground(append, stored === null ? null : hard, ticket);
    return true;
  }

  /** The commit index normally reaches the disk with the next entry. Without this, a restart with no quorum would hide the last write from local reads. */
  #recordCommit(): void {
    const { hard } = this.#journal;
    this.#storeCommitAt = NEVER;
    this.#told = '';
    if (hard === null || hard.commit >= this.commitIndex) return;
    this.#journal.setHard({ ...hard, commit: this.commitIndex });
    this.#journal.writeHard();
  }

  #linkBytes(peer: string): number {
    return Math.max(LINK_BYTES_MIN, (this.#options.messageBytesMax?.(peer) ?? 0) - MESSAGE_HEAD_BYTES);
  }

  /** The hard state first, and never ahead of what stands before it: every beginning of the journal is a state that was. */
  #write({ truncateFrom, append, hard, snapshot }: Write, isInstalled: boolean): void {
    const journal = this.#journal;
    // The only voter has nothing to remember, unless it has promised something to somebody else.
    const hasPromised = hard !== null && hard.vote !== null && hard.vote !== this.#options.self.text;
    const keeps = hasPromised || journal.hard !== null || !this.#isOnlyVoter || this.#machine?.view.config.voters.length !== 1;
    if (snapshot !== null && isInstalled) return this.#install(snapshot, append, keeps ? hard : null);
    if (truncateFrom !== null) this.#out.discarded.push(...journal.cut(truncateFrom));
    if (hard !== null && keeps) {
      journal.setHard(hard);
      journal.writeHard();
    }
    journal.append(append);
    if (snapshot !== null) this.#keep(snapshot);
    else if (truncateFrom !== null) journal.rewrite();
  }

  /** A leader has given this server a snapshot in the place of its log. */
  #install(snapshot: StoredSnapshot, append: readonly SealedEntry[], hard: HardState | null): void {
    const journal = this.#journal;
    this.#out.discarded.push(...journal.behind(this.#log.lastIndex));
    this.#begin(snapshot);
    journal.begin(snapshot, append);
    if (hard !== null) journal.setHard(hard);
    journal.rewrite();
  }

  /** What is believed begins with somebody else's snapshot, and so does the state above. */
  #begin(snapshot: StoredSnapshot): void {
    this.#log.begin({ stored: snapshot, kept: keptIn(this.#options.crypto, snapshot) });
    this.#taker.forget();
    const { state } = this.#log;
    if (state !== null) this.#out.restored.push(state);
  }

  // ---- snapshots (C-49) ------------------------------------------------------------------------------------------------

  /** A snapshot of our own takes the place of what led to it. */
  #keep(snapshot: StoredSnapshot): void {
    this.#log.keep({ stored: snapshot, kept: keptIn(this.#options.crypto, snapshot) }, this.#limits.keptEntriesMax);
    this.#journal.keep(snapshot);
  }

  /** For a node that is no server: its state is here, and the log has named one. */
  #maybeKeep(): void {
    const settled = this.#taker.settle();
    if (settled === null) return;
    const { base, bytes, digest } = settled.candidate;
    if (settled.kind === 'other') return void this.#out.events.push({ kind: 'state-diverged', index: base.index });
    const proof = this.#log.behind(base.index).filter(({ entry }) => entry.index <= settled.by.entry.index);
    if (proof.length > RAFT_LIMITS.proofEntriesMax) return;
    this.#keep({ base, bytes, digest, proof });
    this.#out.events.push({ kind: 'snapshot-taken', index: base.index });
  }

  #onPiece(from: string, message: Extract<LogMessage, { kind: 'snapshot' }>, now: Instant): void {
    const peer = this.#linked.get(from);
    // Only who was asked.
    if (peer === undefined || peer.fetchedFrom === 0 || message.bytes > RAFT_LIMITS.snapshotBytesMax) return;
    if (this.#histories.isAsked(from)) return this.#follow(this.#histories.isCovered(from), now);
    if (this.#serves(now) || message.index <= this.#front.index + this.#pending.length) return;
    const taken = this.#ferry.take(message);
    peer.fetchedAt = now.mono;
    if (!(taken instanceof Uint8Array)) return void this.#out.send.push({ to: from, message: { kind: 'fetch-snapshot', ...taken } });
    const { crypto, mesh } = this.#options;
    const judged = judgeSnapshot({ crypto, mesh, proofEntriesMax: RAFT_LIMITS.proofEntriesMax, lineage: (content) => this.#lineageOf(content) }, taken);
    if (judged === OTHER_HISTORY) return this.#follow(this.#histories.isCovered(from), now);
    if (typeof judged === 'string') {
      this.#out.events.push({ kind: 'snapshot-refused', index: message.index, why: judged });
      if (judged !== UNKNOWN_STATE) this.#fault({ from, why: `its snapshot of the log: ${judged}` });
      return;
    }
    this.#rest();
    this.#ahead = judged;
    this.#pending = [...judged.stored.proof];
    peer.fetchedAt = Number.NEGATIVE_INFINITY;
    this.#believe(now);
    this.#maybeFetch(from, now);
  }

  #lineageOf(content: SnapshotContent): LogKeyPort | string {
    const { crypto, founded, keys, understands } = this.#options;
    if (!understands(content)) return UNKNOWN_STATE;
    const lineage = lineageOf({ crypto, founded, keys: keys(), own: this.#log.entries }, content);
    if (typeof lineage === 'string') return lineage;
    return hasRepairs(lineage.kept, this.repairs) ? lineage.keys : OTHER_HISTORY;
  }

  /** The configuration goes on without this node: it observes from now on. */
  #maybeRetire(): void {
    const machine = this.#machine;
    if (machine !== null && !serversOf(this.config).includes(this.#options.self.text)) this.#retire();
  }

  #retire(): void {
    this.#machine = null;
    const { hard } = this.#journal;
    if (this.#journal.cut(this.commitIndex + 1).length === 0) return;
    if (hard !== null) this.#journal.setHard({ ...hard, commit: this.commitIndex });
    this.#journal.rewrite();
  }

  // ---- telling observers -----------------------------------------------------------------------------------------------

  /** What changed of commit, term or leader, to those who are no servers: the leader sends the entries with it. */
  #spread(): void {
    const mark = `${this.commitIndex} ${this.term} ${this.leader ?? ''}`;
    if (mark === this.#told || this.#machine === null) return;
    this.#told = mark;
    const fresh = this.#out.committed.map(({ sealed }) => sealed);
    const isChange = fresh.some(({ entry }) => entry.kind === ENTRY_KINDS.config);
    const first = this.decides ? fresh[0]?.entry.index : undefined;
    // Servers learn of store commits from the leader; a notice for each would double their traffic.
    const isRoutine = fresh.length > 0 && fresh.every(({ entry }) => entry.kind === STORE_ENTRY);
    for (const peer of this.#linked.keys()) {
      // Who is made a server hears of it as an observer.
      const observes = !this.isServer(peer) || isChange;
      if (isRoutine && !observes) continue;
      // As much as fits into one frame; the peer fetches the rest.
      const entries = observes && first !== undefined ? this.entriesFrom(first, this.#linkBytes(peer)) : null;
      if (entries !== null) this.#out.send.push({ to: peer, message: { kind: 'append', entries, term: this.term, commit: this.commitIndex } });
      if (!this.#isOnlyVoter) this.#out.send.push({ to: peer, message: this.#notice });
    }
  }

  get #notice(): Notice {
    return { kind: 'committed', term: this.term, commit: this.commitIndex, digest: this.head, leader: this.leader };
  }

  // ---- observing -------------------------------------------------------------------------------------------------------

  #onNotice(from: string, message: Extract<LogMessage, { kind: 'committed' }>, now: Instant): void {
    const peer = this.#linked.get(from);
    if (peer === undefined) return;
    const { commit, digest } = message;
    this.#notices.set(from, message);
    peer.commit = Math.max(peer.commit, commit);
    const known = this.#log.digestAt(commit);
    // What the snapshot covers cannot be compared any more; a later term than ours may be the owner's word (C-41).
    const isLater = known === undefined && commit < this.commitIndex && message.term > this.#log.end.term && this.config.voters.length === 1;
    if (isLater || (known !== undefined && !bytesEqual(known, digest))) return this.#follow(this.#histories.lookInto(from, commit, now), now);
    if (known !== undefined) this.#histories.isOver(from, false);
    if (this.#serves(now)) return;
    const own = this.#pending[commit - this.#front.index - 1];
    // Another chain than the one that waits here: whoever brought that was told wrong, or tells wrong.
    if (own !== undefined && this.isVoter(from) && !bytesEqual(own.digest, digest)) this.#forgetPending();
    this.#believe(now);
    this.#maybeFetch(from, now);
  }

  #onAppend(from: string, entries: readonly { readonly bytes: Uint8Array; readonly signature: Uint8Array }[], commit: number, now: Instant): void {
    const peer = this.#linked.get(from);
    if (peer !== undefined) peer.commit = Math.max(peer.commit, commit);
    const opened: SealedEntry[] = [];
    for (const { bytes, signature } of entries) {
      const sealed = openEntry(this.#options.crypto, bytes, signature);
      if (sealed === undefined) return this.#fault({ from, why: 'a log entry does not decode' });
      opened.push(sealed);
    }
    if (this.#histories.isAsked(from)) return this.#follow(this.#histories.take(opened, peer?.commit ?? 0, now), now);
    let fresh = 0;
    for (const sealed of opened) {
      const { index } = sealed.entry;
      const known = this.#log.digestAt(index);
      if (known !== undefined && !bytesEqual(known, sealed.digest)) return this.#follow(this.#histories.lookInto(from, index, now), now);
      if (index <= this.#front.index) continue;
      // Of several servers each hears of entries from the leader.
      if (this.#serves(now)) break;
      const waiting = this.#pending[index - this.#front.index - 1];
      if (waiting !== undefined && bytesEqual(waiting.digest, sealed.digest)) continue;
      // A later leader may have taken back what waits here; what is committed is told apart by the notices.
      if (waiting !== undefined && sealed.entry.term > waiting.entry.term) this.#pending.length = index - this.#front.index - 1;
      if (index !== this.#front.index + this.#pending.length + 1) break; // a gap: fetched below
      const head = this.#pending.at(-1)?.digest ?? this.#front.digest;
      if (!bytesEqual(sealed.entry.previous, head)) return this.#follow(this.#histories.lookInto(from, index, now), now);
      if (!this.#isSigned(sealed)) return this.#fault({ from, why: `log entry ${index} is not signed by who may` });
      this.#rest();
      this.#pending.push(sealed);
      fresh += 1;
    }
    if (fresh > 0 && peer !== undefined) peer.fetchedAt = Number.NEGATIVE_INFINITY;
    this.#believe(now);
    this.#maybeFetch(from, now);
  }

  #fault(fault: LogFault): void {
    this.#out.faults.push(fault);
  }

  /** Whether the log comes from the machine alone. The only voter also takes back what it has signed and does not remember. */
  #serves(now: Instant): boolean {
    return this.#machine !== null && !this.#isOnlyVoter && !this.#isForsaken(now);
  }

  /** The only voter observes until its next decision: its machine keeps nothing that is not on the disk. */
  #rest(): void {
    if (this.#isOnlyVoter) this.#machine = null;
  }

  /** What the pending entries continue. */
  get #front(): { readonly index: number; readonly term: number; readonly digest: Uint8Array } {
    return this.#ahead?.stored.base ?? this.#log.end;
  }

  #forgetPending(): void {
    this.#pending = [];
    this.#ahead = null;
  }

  // ---- another history (C-40) --------------------------------------------------------------------------------------------

  #follow(step: HistoryStep | undefined, now: Instant): void {
    switch (step?.kind) {
      case undefined:
        return;
      case 'ask': {
        const peer = this.#linked.get(step.peer);
        if (peer === undefined) return;
        peer.fetchedFrom = step.from;
        return void this.#out.send.push({ to: step.peer, message: { kind: 'fetch', from: step.from } });
      }
      case 'fault':
        return this.#fault(step.fault);
      case 'follow':
        return this.#maybeFetch(step.peer, now);
      case 'tell':
        return void this.#out.send.push({ to: step.peer, message: this.#notice });
      case 'parted':
        return void this.#out.parted.push(step.parting);
      case 'covered':
        return void this.#out.events.push({ kind: 'history-covered', from: step.peer });
      case 'replace':
        return this.#replace(step.parting, now);
    }
  }

  /** The other history counts: ours goes from the place on where the two part. */
  #replace({ common, theirs }: Parting, now: Instant): void {
    const { hard } = this.#journal;
    const dropped = this.#log.cut(common);
    this.#machine = null;
    this.#histories.settled();
    this.#forgetPending();
    this.#taker.forget();
    for (const sealed of theirs) this.#commit(sealed);
    const snapshot = this.#log.snapshot?.stored ?? null;
    this.#journal.begin(snapshot, this.#log.behind(snapshot?.base.index ?? 0));
    // What was promised in the elections stays promised.
    if (hard !== null) this.#journal.setHard({ ...hard, commit: this.commitIndex });
    this.#journal.rewrite();
    this.#maybeKeep();
    this.#out.replaced.push({ common, dropped });
    for (const peer of this.#linked.keys()) this.#out.send.push({ to: peer, message: this.#notice });
    if (!this.#isOnlyVoter) this.#maybeServe(now);
  }

  /**
   * This disk was put back: what it had confirmed may be gone, and nobody can see that from the disk. Of several voters this one
   * votes no more until the mesh has made it a learner (C-22).
   */
  distrust(): LogOutput {
    if (this.config.voters.length > 1 && this.isServer(this.#options.self.text)) {
      const { hard } = this.#journal;
      this.#journal.setHard({ term: this.term, vote: null, ...hard, commit: this.commitIndex, damagedSince: this.#options.self.incarnation });
      this.#journal.writeHard();
    }
    return this.#take();
  }

  /** Something has changed about who may say which history counts. */
  reconsider(now: Instant): LogOutput {
    this.#follow(this.#histories.reconsider(now), now);
    return this.#take();
  }

  /** The owner has said at the only voter that its history is the one that counts: it goes on in a later term (C-41). */
  assertOwn(now: Instant): LogOutput {
    if (this.#isOnlyVoter) {
      this.#maybeServe(now);
      this.#run({ kind: 'begin-term' }, now);
      this.#histories.settled();
    }
    return this.#take();
  }

  #believe(now: Instant): void {
    if (this.#machine !== null && !this.#isForsaken(now)) return;
    const ahead = this.#ahead;
    const front = { ...this.#front, config: ahead?.content.config ?? this.config };
    const believed = ahead === null ? front : { ...front, bridge: { config: this.#trusted, named: front.index + ahead.stored.proof.length } };
    const count = believable(believed, this.#pending, this.#words, this.#isAlone(now));
    if (count === 0 || !this.#isOut(count, front.config)) return;
    const entries = this.#pending.splice(0, count);
    this.#ahead = null;
    if (ahead !== null) this.#begin(ahead.stored);
    for (const sealed of entries) this.#commit(sealed);
    this.#keepBelieved(entries, ahead !== null);
    this.#maybeKeep();
    this.#passOn();
    this.#isNew &&= this.#pending.length > 0 || [...this.#linked.values()].some(({ commit }) => commit > this.commitIndex);
    if (!this.#isOnlyVoter) this.#maybeServe(now);
  }

  /** Of an only voter on two machines each reaches some members, and no learner listens: who hears of an entry tells the others (C-68). */
  #passOn(): void {
    const { isDoubtful } = this.#options;
    if (!this.config.voters.every(isDoubtful)) return;
    for (const peer of this.#linked.keys()) if (!isDoubtful(peer)) this.#out.send.push({ to: peer, message: this.#notice });
  }

  /** Whom this node believes when somebody else's state is to take the place of its own. */
  get #trusted(): Configuration {
    const voters = this.#options.voices();
    return voters.length > 1 ? { ...this.config, voters } : this.config;
  }

  #listen({ mono }: Instant): void {
    const linked = this.config.voters.filter((voter) => this.#notices.has(voter) || voter === this.#options.self.text).length;
    if (this.#heardAt === null || linked >= this.quorum) this.#heardAt = mono;
  }

  /** Whether nobody can tell this node who votes now whom it would believe: it is new, has not heard enough of them for long, or knows of none but itself. */
  #isAlone({ mono }: Instant): boolean {
    // Several vote by a snapshot, which only our own signature can have led to: this card is from before that.
    const hasForgotten = this.#isOnlyVoter && this.#ahead !== null && this.#ahead.content.config.voters.length > 1;
    return this.#isNew || hasForgotten || mono - (this.#heardAt ?? mono) >= LIMITS.aloneMsMin;
  }

  /** What was believed goes to the disk; what stands there in the place of it was never committed. */
  #keepBelieved(entries: readonly SealedEntry[], isAnew: boolean): void {
    const journal = this.#journal;
    const { hard } = journal;
    const fresh = entries.filter(({ entry }) => entry.index > journal.lastIndex);
    const isSame = journal
      .behind(this.commitIndex - entries.length)
      .every(({ digest, entry }) => bytesEqual(digest, this.#log.digestAt(entry.index) ?? digest));
    if (isAnew || !isSame) {
      if (!isAnew) this.#out.discarded.push(...journal.behind(this.commitIndex - entries.length));
      const snapshot = this.#log.snapshot?.stored ?? null;
      journal.begin(snapshot, this.#log.behind(snapshot?.base.index ?? 0));
    } else journal.append(fresh);
    if (hard !== null) journal.setHard({ ...hard, commit: this.commitIndex });
    if (isAnew || !isSame) return journal.rewrite();
    journal.writeHard();
  }

  /**
   * A server to which no leader has spoken for long may have lost its place while it could not be told. It asks everybody, as
   * an observer does, and believes what an observer would; a voter only that it is none: the rest comes from a leader.
   */
  #isForsaken({ mono }: Instant): boolean {
    if (this.#machine === null || this.#isOnlyVoter) return false;
    const heardAt = Math.max(this.#servesSince, this.#machine.view.heardAt);
    const isForsaken = mono - heardAt >= FORSAKEN_ELECTIONS * this.#options.timing.electionMsMax;
    if (!isForsaken) this.#forgetPending();
    return isForsaken;
  }

  /** Whether this node is no voter any more by the first of the pending entries; then it serves no longer, for now. */
  #isOut(count: number, config: Configuration): boolean {
    if (this.#machine === null) return true;
    const configs = new ConfigHistory({ index: this.#front.index, config });
    for (const sealed of this.#pending.slice(0, count)) configs.appended(sealed);
    if (isVoter(configs.newest.config, this.#options.self.text)) return false;
    this.#retire();
    return true;
  }

  /** What each server holds for committed, this one included, where it is one. */
  get #words(): ReadonlyMap<string, Notice> {
    const { self, isDoubtful } = this.#options;
    return new Map([...this.#notices, [self.text, this.#notice] as const].filter(([server]) => !isDoubtful(server)));
  }

  #maybeFetch(peer: string, now: Instant): void {
    const known = this.#linked.get(peer);
    const from = this.#front.index + this.#pending.length + 1;
    if (known === undefined || this.#serves(now) || this.#out.faults.length > 0) return;
    if (known.ask(from, now.mono)) this.#out.send.push({ to: peer, message: { kind: 'fetch', from } });
  }

  /** What is not committed may be taken back, and what comes in its place is signed with the keys of before. */
  #isSigned(sealed: SealedEntry): boolean {
    // The keys behind a snapshot have heard of its proof already.
    const unheard = this.#pending.slice(this.#ahead?.stored.proof.length ?? 0).map(({ entry }) => entry);
    return verifyEntry(this.#options.crypto, (this.#ahead?.keys ?? this.#log.keys).after(unheard).keyFor(sealed.entry), sealed);
  }

  /** Believed, by a node that is no server. */
  #commit(sealed: SealedEntry): void {
    const { index, kind } = sealed.entry;
    const again = this.#log.commit(sealed);
    const capture = isSnapshotPoint(sealed.entry, this.#limits.captureEntries) && this.#fullness === 'ample';
    if (capture) this.#taker.ask(index, this.#log.configAt(index), this.#log.proposals);
    this.#out.committed.push({ sealed, again, capture });
    if (kind === ENTRY_KINDS.digest) this.#taker.named(sealed);
  }

  #take(): LogOutput {
    const out = { ...this.#out, persist: this.#journal.take() };
    this.#out = noOutput();
    return out;
  }
}
