/** What the rest of the node can read of the log. */
import { type Instant, type Millis, NEVER } from '#core/time/time.ts';
import { type Configuration, isVoter } from '../config/configuration.ts';
import { LOG_LIMITS as LIMITS } from '../limits.ts';
import type { ProposalKey, SealedEntry } from '../log.ts';
import type { LogState, OpenSnapshot } from './committed-log.ts';
import type { Fork } from './log-effects.ts';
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

  /** The index of the last entry on disk, committed or not. */
  get storedIndex(): number {
    return this.replica.journal.lastIndex;
  }

  /** An upper estimate of the log's size on disk, including its snapshot. */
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

  /** The available committed entries, in order. Most of those before the snapshot are missing. */
  get committed(): readonly SealedEntry[] {
    return this.replica.log.entries;
  }

  /** The newest snapshot; null if the log was never compacted. */
  get snapshot(): OpenSnapshot | null {
    return this.replica.log.snapshot;
  }

  /** The application state at the newest snapshot. All later entries are in {@link committed}. */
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

  /** Returns the index of the committed entry that was proposed with this idempotency key, if it is remembered. */
  indexOf(key: ProposalKey): number | undefined {
    return this.replica.log.proposals.indexOf(key);
  }

  /** The term of the last committed entry. An uncommitted proposal from an earlier term will never commit (C-38). */
  get committedTerm(): number {
    return this.replica.log.end.term;
  }

  /** The latest committed configuration. */
  get config(): Configuration {
    return this.replica.config;
  }

  get quorum(): number {
    return this.replica.quorum;
  }

  get term(): number {
    return this.replica.term;
  }

  /** The leader's identity in text form; null if this node knows of no leader. */
  get leader(): string | null {
    return this.replica.leader;
  }

  /** Whether this node can append entries: it is the leader or the sole voter. */
  get decides(): boolean {
    return this.replica.decides;
  }

  /** The remaining lease (C-12): 0 without one, unlimited for a sole voter. Read it again before every use. */
  leaseMs(now: Instant): Millis {
    if (this.replica.isOnlyVoter) return this.decides ? NEVER : 0;
    return (this.replica.machine?.lease(now)?.until ?? now.mono) - now.mono;
  }

  /**
   * Whether another server, last heard at `heardAt`, counts as reachable. While there is a leader, a quorum is. Without one, candidates contact every server,
   * so any reachable one has answered recently.
   */
  reaches(heardAt: Millis, { mono }: Instant): boolean {
    const { electionMsMin, heartbeatMs } = this.replica.options.timing;
    const since = this.replica.machine === null ? null : this.replica.leaderlessSince;
    return since === null || heardAt >= since || mono < since + 2 * heartbeatMs || mono - heardAt < electionMsMin;
  }

  /** Whether there has been no leader for longer than a winnable election takes. */
  isStranded({ mono }: Instant): boolean {
    return (
      this.replica.machine !== null &&
      this.replica.leaderlessSince !== null &&
      mono >= this.replica.leaderlessSince + this.replica.options.timing.electionMsMax
    );
  }

  /** Learners that could vote now, as the leader sees it. */
  get caughtUp(): readonly string[] {
    return this.replica.machine?.view.caughtUp ?? [];
  }

  /**
   * Whether this node is a sole voter that has learners but has not started its Raft machine, so that they receive
   * nothing yet.
   */
  get isDormant(): boolean {
    return this.replica.machine === null && this.replica.isOnlyVoter && this.config.learners.length > 0;
  }

  /** Whether this node can propose entries: it is the leader, or a server that is connected to the leader. */
  get proposes(): boolean {
    return (
      this.decides || (this.replica.machine !== null && this.leader !== null && this.replica.linked.has(this.leader))
    );
  }

  isVoter(text: string): boolean {
    return this.replica.isVoter(text);
  }

  /** Whether this identity is a voter or learner, and so needs a higher rate limit than a newcomer. */
  isServer(text: string): boolean {
    return this.replica.isServer(text);
  }

  /** A peer's divergent history, until one of the two is chosen. */
  get fork(): Fork | null {
    return this.replica.histories.fork;
  }

  /** Peers whose divergent history cannot be compared with the local one (C-59). */
  get covered(): ReadonlySet<string> {
    return this.replica.histories.covered;
  }

  /** The linked peers that are past a voter change which this node cannot confirm (C-81), the furthest first. */
  peersPastChange({ mono }: Instant): readonly string[] {
    const { blockedSince, linked } = this.replica;
    if (blockedSince === null || mono - blockedSince < LIMITS.undecidedMsMax) return [];
    return [...linked]
      .filter(([, { commit }]) => commit > this.commitIndex)
      .sort(([, a], [, b]) => b.commit - a.commit)
      .map(([peer]) => peer);
  }

  /** Every repair of a lost quorum, the newest last. */
  get repairs(): readonly SealedEntry[] {
    return this.replica.repairs;
  }

  /** The snapshot, entries and hard state on disk, including uncommitted entries. */
  get stored(): MeshLogOptions['stored'] {
    const { snapshot } = this.replica.log;
    return {
      snapshot,
      entries: this.replica.journal.behind(snapshot?.stored.base.index ?? 0),
      hard: this.replica.journal.hard,
    };
  }

  /** How many maximum election timeouts this voter has been without a leader; null if it is not a voter. */
  leaderlessFor({ mono }: Instant): number | null {
    if (!isVoter(this.appended, this.replica.options.self.text)) return null;
    if (this.replica.machine === null || this.replica.leads) return 0;
    return (
      (mono -
        Math.max(this.replica.servesSince, this.replica.machine.view.heardAt, this.replica.leaderlessSince ?? 0)) /
      this.replica.options.timing.electionMsMax
    );
  }

  get wakeAt(): Millis {
    return Math.min(this.machineWakeAt, this.replica.snapshotSource.wakeAt);
  }

  protected get machineWakeAt(): Millis {
    return this.replica.machine === null || this.replica.isQuiet ? NEVER : this.replica.machine.wakeAt;
  }

  /** The last configuration in the journal. For a server it applies even before it is committed. */
  get appended(): Configuration {
    return this.replica.appended;
  }

  /** Returns the committed entries from `index` on, up to a total size of `bytesMax`. */
  entriesFrom(index: number, bytesMax: number): readonly SealedEntry[] {
    return this.replica.entriesFrom(index, bytesMax);
  }
}
