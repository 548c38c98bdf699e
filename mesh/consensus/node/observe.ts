/** Follows the log on a node that Raft does not replicate to: verifies fetched entries and commits those that the voters confirm. */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { Instant } from '#core/time/time.ts';
import { type Configuration, isVoter } from '../config/configuration.ts';
import { openEntry, verifyEntry } from '../entry-codec.ts';
import { LOG_LIMITS as LIMITS } from '../limits.ts';
import type { LogMessage, SealedEntry } from '../log.ts';
import { ConfigHistory } from '../raft/config-history.ts';
import { RAFT_LIMITS } from '../raft/limits.ts';
import { judgeSnapshot } from '../snapshot/judge.ts';
import { passOn } from './announce.ts';
import { followHistoryStep } from './diverge.ts';
import { isLeaderSilent, isReplicatedTo, maybeFetch } from './fetch.ts';
import { OTHER_HISTORY } from './lineage.ts';
import type { LogReplica } from './log-replica.ts';
import { countCommitted, claimed } from './commit-rule.ts';
import { writeObserved } from './persist.ts';
import { maybeServe, retire } from './serve.ts';
import { UNKNOWN_STATE, beginFromSnapshot, checkLineage, commitObserved, maybeKeepSnapshot } from './snapshots.ts';

export function onNotice(
  replica: LogReplica,
  from: string,
  message: Extract<LogMessage, { kind: 'committed' }>,
  now: Instant,
): void {
  const peer = replica.linked.get(from);
  if (peer === undefined) return;
  const { commit, digest } = message;
  replica.notices.set(from, message);
  peer.commit = Math.max(peer.commit, commit);
  const known = replica.log.digestAt(commit);
  // Compacted entries cannot be compared, but a later term may be the owner's decision (C-41).
  const isLater =
    known === undefined &&
    commit < replica.commitIndex &&
    message.term > replica.log.end.term &&
    replica.config.voters.length === 1;
  if (isLater || (known !== undefined && !bytesEqual(known, digest)))
    return followHistoryStep(replica, replica.histories.lookInto(from, commit, now), now);
  if (known !== undefined) replica.histories.isOver(from, false);
  if (isReplicatedTo(replica, now)) return;
  const own = replica.pending[commit - replica.front.index - 1];
  // A voter reports another chain, so the pending entries came from a mistaken or dishonest peer.
  if (own !== undefined && replica.isVoter(from) && !bytesEqual(own.digest, digest)) replica.forgetPending();
  commitConfirmed(replica, now);
  maybeFetch(replica, from, now);
}

export function onAppend(
  replica: LogReplica,
  from: string,
  entries: readonly { readonly bytes: Uint8Array; readonly signature: Uint8Array }[],
  commit: number,
  now: Instant,
): void {
  const peer = replica.linked.get(from);
  if (peer !== undefined) peer.commit = Math.max(peer.commit, commit);
  const opened: SealedEntry[] = [];
  for (const { bytes, signature } of entries) {
    const sealed = openEntry(replica.options.crypto, bytes, signature);
    if (sealed === undefined) return replica.fault({ from, why: 'a log entry does not decode' });
    opened.push(sealed);
  }
  if (replica.histories.isAsked(from))
    return followHistoryStep(replica, replica.histories.take(opened, peer?.commit ?? 0, now), now);
  let fresh = 0;
  for (const sealed of opened) {
    const { index } = sealed.entry;
    const known = replica.log.digestAt(index);
    if (known !== undefined && !bytesEqual(known, sealed.digest))
      return followHistoryStep(replica, replica.histories.lookInto(from, index, now), now);
    if (index <= replica.front.index) continue;
    // Servers get entries from the leader.
    if (isReplicatedTo(replica, now)) break;
    const waiting = replica.pending[index - replica.front.index - 1];
    if (waiting !== undefined && bytesEqual(waiting.digest, sealed.digest)) continue;
    // A later leader may have overwritten the pending entries. Commit notices decide which chain is committed.
    if (waiting !== undefined && sealed.entry.term > waiting.entry.term)
      replica.pending.length = index - replica.front.index - 1;
    if (index !== replica.front.index + replica.pending.length + 1) break; // a gap: fetched below
    const head = replica.pending.at(-1)?.digest ?? replica.front.digest;
    if (!bytesEqual(sealed.entry.previous, head))
      return followHistoryStep(replica, replica.histories.lookInto(from, index, now), now);
    if (!isSigned(replica, sealed))
      return replica.fault({ from, why: `log entry ${index} is not signed by an authorised voter` });
    pauseSoleVoter(replica);
    replica.pending.push(sealed);
    fresh += 1;
  }
  if (fresh > 0 && peer !== undefined) peer.fetchedAt = Number.NEGATIVE_INFINITY;
  commitConfirmed(replica, now);
  maybeFetch(replica, from, now);
}

export function onSnapshotPiece(
  replica: LogReplica,
  from: string,
  message: Extract<LogMessage, { kind: 'snapshot' }>,
  now: Instant,
): void {
  const peer = replica.linked.get(from);
  // Accept a snapshot only from a peer that was asked for it.
  if (peer === undefined || peer.fetchedFrom === 0 || message.bytes > RAFT_LIMITS.snapshotBytesMax) return;
  if (replica.histories.isAsked(from)) return followHistoryStep(replica, replica.histories.isCovered(from), now);
  if (isReplicatedTo(replica, now) || message.index <= replica.front.index + replica.pending.length) return;
  if (!replica.snapshotSource.accepts(from, message)) return;
  const taken = replica.snapshotTransfer.take(message);
  peer.fetchedAt = now.mono;
  if (!(taken instanceof Uint8Array)) {
    replica.snapshotSource.requested(from, taken, now.mono);
    return void replica.out.send.push({ to: from, message: { kind: 'fetch-snapshot', ...taken } });
  }
  replica.snapshotSource.completed(now.mono);
  const { crypto, mesh } = replica.options;
  const judged = judgeSnapshot(
    {
      crypto,
      mesh,
      proofEntriesMax: RAFT_LIMITS.proofEntriesMax,
      lineage: (content) => checkLineage(replica, content),
    },
    taken,
  );
  if (judged === OTHER_HISTORY) return followHistoryStep(replica, replica.histories.isCovered(from), now);
  if (typeof judged === 'string') {
    replica.out.events.push({ kind: 'snapshot-refused', index: message.index, why: judged });
    if (judged !== UNKNOWN_STATE) replica.fault({ from, why: `its snapshot of the log: ${judged}` });
    return;
  }
  pauseSoleVoter(replica);
  replica.ahead = judged;
  replica.pending = [...judged.stored.proof];
  peer.fetchedAt = Number.NEGATIVE_INFINITY;
  commitConfirmed(replica, now);
  maybeFetch(replica, from, now);
}

export function commitConfirmed(replica: LogReplica, now: Instant): void {
  if (replica.machine !== null && !isLeaderSilent(replica, now)) return;
  const ahead = replica.ahead;
  const front = { ...replica.front, config: ahead?.content.config ?? replica.config };
  const believed =
    ahead === null
      ? front
      : { ...front, bridge: { config: replica.trusted, named: front.index + ahead.stored.proof.length } };
  const notices = replica.confirmations;
  const count = countCommitted(believed, replica.pending, notices, isAlone(replica, now));
  const isBlocked = count === 0 && claimed(believed, replica.pending, notices) > 0;
  replica.blockedSince = isBlocked ? (replica.blockedSince ?? now.mono) : null;
  if (count === 0 || !isOut(replica, count, front.config)) return;
  const entries = replica.pending.splice(0, count);
  replica.ahead = null;
  if (ahead !== null) beginFromSnapshot(replica, ahead.stored);
  for (const sealed of entries) commitObserved(replica, sealed);
  writeObserved(replica, entries, ahead !== null);
  maybeKeepSnapshot(replica);
  passOn(replica);
  replica.isNew &&=
    replica.pending.length > 0 || [...replica.linked.values()].some(({ commit }) => commit > replica.commitIndex);
  if (!replica.isOnlyVoter) maybeServe(replica, now);
}

/**
 * Stops a sole voter's Raft machine, so that it follows fetched entries until its next proposal. The machine holds no
 * state that is not on disk.
 */
function pauseSoleVoter(replica: LogReplica): void {
  if (replica.isOnlyVoter) replica.machine = null;
}

/**
 * Whether this node may commit the first `count` pending entries as an observer. A running Raft server may only if it
 * has no vote after them, and its Raft machine is then stopped.
 */
function isOut(replica: LogReplica, count: number, config: Configuration): boolean {
  if (replica.machine === null) return true;
  const configs = new ConfigHistory({ index: replica.front.index, config });
  for (const sealed of replica.pending.slice(0, count)) configs.appended(sealed);
  if (isVoter(configs.newest.config, replica.options.self.text)) return false;
  retire(replica);
  return true;
}

/**
 * Whether this node cannot get confirmation from voters that it trusts: it is new, has had no contact with a quorum for
 * long, or is a sole voter restored from an old disk.
 */
function isAlone(replica: LogReplica, { mono }: Instant): boolean {
  // The snapshot has several voters, which only this sole voter can have signed for. So this disk was restored from before that.
  const hasForgotten = replica.isOnlyVoter && replica.ahead !== null && replica.ahead.content.config.voters.length > 1;
  return replica.isNew || hasForgotten || mono - (replica.heardAt ?? mono) >= LIMITS.aloneMsMin;
}

export function noteQuorumContact(replica: LogReplica, { mono }: Instant): void {
  const linked = replica.config.voters.filter(
    (voter) => replica.notices.has(voter) || voter === replica.options.self.text,
  ).length;
  if (replica.heardAt === null || linked >= replica.quorum) replica.heardAt = mono;
}

/** Verifies an entry with the keys as of the pending entries, which may still be overwritten. */
function isSigned(replica: LogReplica, sealed: SealedEntry): boolean {
  // The snapshot's key state already includes its proof entries.
  const unheard = replica.pending.slice(replica.ahead?.stored.proof.length ?? 0).map(({ entry }) => entry);
  return verifyEntry(
    replica.options.crypto,
    (replica.ahead?.keys ?? replica.log.keys).after(unheard).keyFor(sealed.entry),
    sealed,
  );
}
