/** What the rest of the node can read of the log. */
import { type Instant, type Millis, NEVER } from '#core/time/time.ts';
import { type Configuration, isVoter } from '../config/configuration.ts';
import type { ProposalKey, SealedEntry } from '../log.ts';
import type { LogState, OpenSnapshot } from './believed-log.ts';
import type { Parting } from './log-effects.ts';
import type { MeshLogOptions } from './log-options.ts';
import type { LogReplica } from './log-replica.ts';

export class LogView {
  protected readonly replica: LogReplica;

  constructor(replica: LogReplica) {
    this.replica = replica;
  }

  get commitIndex(): number {
    return this.replica.commitIndex;
  }

  /** The last entry on the disk, committed or not. */
  get storedIndex(): number {
    return this.replica.journal.lastIndex;
  }

  /** What it takes on the disk, a little more at most. */
  get bytes(): number {
    return this.replica.log.bytes;
  }

  get bytesSinceSnapshot(): number {
    return this.replica.log.bytesSinceSnapshot;
  }

  get electionMsMax(): Millis {
    return this.replica.options.timing.electionMsMax;
  }

  /** Digest of the newest committed entry. */
  get head(): Uint8Array {
    return this.replica.head;
  }

  /** Committed entries at hand, in order: of those that a snapshot covers only some. */
  get committed(): readonly SealedEntry[] {
    return this.replica.log.entries;
  }

  /** The newest snapshot; null where the log is whole. */
  get snapshot(): OpenSnapshot | null {
    return this.replica.log.snapshot;
  }

  /** The state above at the newest snapshot; everything behind that is among {@link committed}. */
  get state(): LogState | null {
    return this.replica.log.state;
  }

  entryAt(index: number): SealedEntry | undefined {
    return this.replica.log.at(index);
  }

  /** Whether an entry repeats a proposal that was applied before: it must not be applied again. */
  isRepeat(index: number): boolean {
    return this.replica.log.isRepeat(index);
  }

  /** The committed entry that was proposed under a key. */
  indexOf(key: ProposalKey): number | undefined {
    return this.replica.log.proposals.indexOf(key);
  }

  /** What was proposed in an earlier term than this one, and is not committed, never will be (C-38). */
  get committedTerm(): number {
    return this.replica.log.end.term;
  }

  /** Who votes and who learns, by the newest committed word. */
  get config(): Configuration {
    return this.replica.config;
  }

  get quorum(): number {
    return this.replica.quorum;
  }

  get term(): number {
    return this.replica.term;
  }

  /** Text form of the leader, as far as known here. */
  get leader(): string | null {
    return this.replica.leader;
  }

  /** Whether decisions are made here now: by the leader, or by the only voter, whose machine runs from its first one on. */
  get decides(): boolean {
    return this.replica.decides;
  }

  /** For how long nobody else can be leading (C-12): 0 without a lease, without end for the only voter. Ask again before every use. */
  leaseMs(now: Instant): Millis {
    if (this.replica.isOnlyVoter) return this.decides ? NEVER : 0;
    return (this.replica.machine?.lease(now)?.until ?? now.mono) - now.mono;
  }

  /**
   * Whether this server of the log can count on another one, which it heard last at `heardAt`. While somebody leads a quorum is there; a leader
   * that gives up has heard too few for long enough, and whoever then stands asks everybody: who is there answers.
   */
  reaches(heardAt: Millis, { mono }: Instant): boolean {
    const { electionMsMin, heartbeatMs } = this.replica.options.timing;
    const since = this.replica.machine === null ? null : this.replica.leaderlessSince;
    return since === null || heardAt >= since || mono < since + 2 * heartbeatMs || mono - heardAt < electionMsMin;
  }

  /** Whether nobody has led for so long that an election which can be won would have been. */
  isStranded({ mono }: Instant): boolean {
    return (
      this.replica.machine !== null && this.replica.leaderlessSince !== null && mono >= this.replica.leaderlessSince + this.replica.options.timing.electionMsMax
    );
  }

  /** Learners that could vote now, as the leader sees it. */
  get caughtUp(): readonly string[] {
    return this.replica.machine?.view.caughtUp ?? [];
  }

  /** The only voter has learners and sleeps: they get nothing until it serves. */
  get isDormant(): boolean {
    return this.replica.machine === null && this.replica.isOnlyVoter && this.config.learners.length > 0;
  }

  /** Whether something can be proposed here: by the leader, and by servers that are linked with it. */
  get proposes(): boolean {
    return this.decides || (this.replica.machine !== null && this.leader !== null && this.replica.linked.has(this.leader));
  }

  isVoter(text: string): boolean {
    return this.replica.isVoter(text);
  }

  /** Whether this identity gets the log sent: it must be let speak more often than a newcomer. */
  isServer(text: string): boolean {
    return this.replica.isServer(text);
  }

  /** Another history of the mesh that a peer holds, as long as nobody has said which counts. */
  get parting(): Parting | null {
    return this.replica.histories.parting;
  }

  /** Peers with another history, which cannot be weighed against this one (C-59). */
  get covered(): ReadonlySet<string> {
    return this.replica.histories.covered;
  }

  /** Every repair of a lost quorum, the newest last. */
  get repairs(): readonly SealedEntry[] {
    return this.replica.repairs;
  }

  /** All that the disk holds, committed or not. */
  get stored(): MeshLogOptions['stored'] {
    const { snapshot } = this.replica.log;
    return { snapshot, entries: this.replica.journal.behind(snapshot?.stored.base.index ?? 0), hard: this.replica.journal.hard };
  }

  /** For how many of the longest election timeouts this voter has been without a leader; null where it is no voter. */
  leaderlessFor({ mono }: Instant): number | null {
    if (!isVoter(this.appended, this.replica.options.self.text)) return null;
    if (this.replica.machine === null || this.replica.leads) return 0;
    return (
      (mono - Math.max(this.replica.servesSince, this.replica.machine.view.heardAt, this.replica.leaderlessSince ?? 0)) /
      this.replica.options.timing.electionMsMax
    );
  }

  get wakeAt(): Millis {
    return this.replica.machine === null || this.replica.isQuiet ? NEVER : this.replica.machine.wakeAt;
  }

  /** Who votes by the newest word on the disk: for a server it counts from there on, committed or not. */
  get appended(): Configuration {
    return this.replica.appended;
  }

  /** Committed entries from an index on, at most `bytesMax` of them. */
  entriesFrom(index: number, bytesMax: number): readonly SealedEntry[] {
    return this.replica.entriesFrom(index, bytesMax);
  }
}
