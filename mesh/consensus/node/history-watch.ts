/**
 * Detects divergent histories on peers (C-40), fetches them, and chooses by what a quorum holds or by the owner's decision. It examines one at a time; peers
 * announce the others again.
 */
import type { CryptoPort } from '#core/crypto/crypto.ts';
import type { Instant, Millis } from '#core/time/time.ts';
import { LOG_LIMITS as LIMITS } from '../limits.ts';
import type { SealedEntry } from '../log.ts';
import { configurationIn } from '../raft/config-history.ts';
import { NO_BASE } from '../raft/raft-log.ts';
import type { CommittedLog } from './committed-log.ts';
import type { LogFault, Fork } from './log-effects.ts';
import { countCommitted, type CommittedEnd, type CommittedNotice } from './commit-rule.ts';
import { type Claim, type LogKeyPort, OtherHistory, weigh } from './other-history.ts';

export interface HistoryWatchOptions {
  readonly crypto: CryptoPort;
  readonly log: CommittedLog;
  /**
   * Whether the sole voter is proven to have signed conflicting statements, and so may not choose between histories.
   */
  readonly isSoleVoterConvicted: () => boolean;
  /** Returns the latest commit notice of each server. */
  readonly words: () => ReadonlyMap<string, CommittedNotice>;
}

/** The next action in comparing a peer's log history with the local history. */
export type HistoryStep =
  | { readonly kind: 'ask'; readonly peer: string; readonly from: number }
  | { readonly kind: 'fault'; readonly fault: LogFault }
  /** The histories do not diverge: fetch the peer's entries normally. */
  | { readonly kind: 'follow'; readonly peer: string }
  /** The local history wins. Send the peer this node's commit notice, so that it detects the divergence too. */
  | { readonly kind: 'tell'; readonly peer: string }
  | { readonly kind: 'forked'; readonly fork: Fork }
  /** The divergence lies in compacted entries, so the histories cannot be compared. */
  | { readonly kind: 'covered'; readonly peer: string }
  | { readonly kind: 'replace'; readonly fork: Fork };

export class HistoryWatch {
  readonly #options: HistoryWatchOptions;
  #other: { readonly history: OtherHistory; readonly askedAt: Millis } | null = null;
  #fork: Fork | null = null;
  /**
   * The peers whose history diverges within compacted entries. They are remembered so that each is reported only once.
   */
  readonly #covered = new Set<string>();
  /** A divergence in which neither history has a quorum yet, with when it began and when it was last checked. */
  #undecided: { readonly fork: Fork; readonly since: Millis; readonly lookedAt: Millis } | null = null;

  constructor(options: HistoryWatchOptions) {
    this.#options = options;
  }

  /** A peer's divergent history, until one of the two is chosen. */
  get fork(): Fork | null {
    return this.#fork;
  }

  /** Peers whose history cannot be compared with the local one. */
  get covered(): ReadonlySet<string> {
    return this.#covered;
  }

  isAsked(peer: string): boolean {
    return this.#other?.history.from === peer;
  }

  /**
   * Clears the divergence recorded for a peer. Call it when the peer's history matches again, or with `gone` when the
   * peer disconnects.
   */
  isOver(peer: string, gone: boolean): void {
    this.#covered.delete(peer);
    if (gone && this.isAsked(peer)) this.#other = null;
    if (!gone && this.#fork?.from === peer) this.#fork = null;
  }

  settled(): void {
    this.#fork = null;
  }

  /** Starts examining a peer whose log differs at or after `index`. */
  lookInto(from: string, index: number, now: Instant): HistoryStep | undefined {
    const { mono } = now;
    const { fork, lookedAt } = this.#undecided ?? { fork: null, lookedAt: mono };
    if (fork?.from === from && mono - lookedAt < LIMITS.otherMsMax) return this.#compare(fork, now);
    if (this.#other !== null && mono - this.#other.askedAt < LIMITS.otherMsMax) return undefined;
    const { crypto, log } = this.#options;
    const length = log.lastIndex;
    const first = log.snapshot?.stored.base.index ?? 0;
    // Within a snapshot only the first entry can be compared, so a history that diverges there is fetched from the start.
    const digestAt = (at: number): Uint8Array | undefined => (at === 1 || at >= first ? log.digestAt(at) : undefined);
    return this.#ask(
      new OtherHistory(crypto, from, { length, digestAt, keysAfter: (count) => log.keysAfter(count) }, index),
      mono,
    );
  }

  #ask(history: OtherHistory, mono: Millis): HistoryStep {
    this.#other = { history, askedAt: mono };
    return { kind: 'ask', peer: history.from, from: history.wants };
  }

  /**
   * Records that a peer has compacted the entries that would be compared. Returns a `covered` step the first time only.
   */
  isCovered(peer: string): HistoryStep | undefined {
    if (this.isAsked(peer)) this.#other = null;
    if (this.#covered.has(peer)) return undefined;
    this.#covered.add(peer);
    return { kind: 'covered', peer };
  }

  /** Handles entries from the peer being examined. */
  take(entries: readonly SealedEntry[], length: number, now: Instant): HistoryStep | undefined {
    if (this.#other === null) return undefined;
    const { history } = this.#other;
    const taken = history.take(entries, length);
    if (taken === 'more') return this.#ask(history, now.mono);
    this.#other = null;
    if (taken === 'whole')
      return this.#compare(
        { from: history.from, common: history.common, theirs: history.entries, keys: history.keys },
        now,
      );
    const why = `log entry ${history.wants} does not follow from the mesh's own, or is not signed by an authorised voter`;
    return taken === 'forged'
      ? { kind: 'fault', fault: { from: history.from, why } }
      : { kind: 'follow', peer: history.from };
  }

  /** Compares the histories again after the set of trusted voters has changed. */
  reconsider(now: Instant): HistoryStep | undefined {
    return this.#fork === null ? undefined : this.#compare(this.#fork, now);
  }

  #compare(fork: Fork, now: Instant): HistoryStep | undefined {
    const { log, words } = this.#options;
    const { from, common } = fork;
    // The voters from before a repair cannot undo it, whatever their number (C-57).
    if (common < (log.repairs.at(-1)?.entry.index ?? 0)) return undefined;
    const config = log.configAt(common);
    const believed = { index: common, digest: log.digestAt(common) ?? NO_BASE.digest, config };
    const theirs = fork.theirs.slice(0, countCommitted(believed, fork.theirs, words()));
    const counts =
      config.voters.length > 1
        ? this.#chooseByQuorum(believed, fork, theirs, now)
        : this.#compareClaims(config.voters[0], fork, theirs);
    if (counts === 'theirs') return { kind: 'replace', fork: { ...fork, theirs } };
    if (counts === 'ours') return { kind: 'tell', peer: from };
    if (counts === 'later' || this.#fork === fork) return undefined;
    this.#fork = fork;
    return { kind: 'forked', fork };
  }

  #compareClaims(
    voter: string | undefined,
    fork: Fork,
    theirs: readonly SealedEntry[],
  ): 'ours' | 'theirs' | 'later' | undefined {
    const { isSoleVoterConvicted, log } = this.#options;
    const b = theirs.at(-1);
    if (log.lastIndex === 0 || b === undefined) return 'later';
    const keysOf = (keys: LogKeyPort): number => (voter === undefined ? 0 : keys.keyCount(voter));
    const ours: Claim = { ...log.end, keys: keysOf(log.keys) };
    const counts = weigh(
      ours,
      { index: b.entry.index, term: b.entry.term, digest: b.digest, keys: keysOf(fork.keys) },
      isSoleVoterConvicted(),
    );
    // Once there are several voters, the owner's decision on one of them does not start a later term (C-67).
    const grown = theirs.flatMap(({ entry }) => configurationIn(entry) ?? []).at(-1);
    return (
      counts ??
      (log.config.voters.length === 1 && grown !== undefined && grown.voters.length > 1 ? 'theirs' : undefined)
    );
  }

  /**
   * Chooses between two histories in a mesh with several voters: the history that a quorum confirms wins. Returns
   * `later` while more confirmations may arrive, and undefined after that.
   */
  #chooseByQuorum(
    believed: CommittedEnd,
    fork: Fork,
    theirs: readonly SealedEntry[],
    { mono }: Instant,
  ): 'ours' | 'theirs' | 'later' | undefined {
    const { log, words } = this.#options;
    const counts =
      theirs.length > 0
        ? 'theirs'
        : countCommitted(believed, log.behind(believed.index), words()) > 0
          ? 'ours'
          : undefined;
    const before = this.#undecided;
    this.#undecided =
      counts === undefined
        ? { fork, since: before?.since ?? mono, lookedAt: before?.fork === fork ? before.lookedAt : mono }
        : null;
    // More commit notices may still arrive.
    return counts === undefined && mono - (before?.since ?? mono) < LIMITS.undecidedMsMax ? 'later' : counts;
  }
}
