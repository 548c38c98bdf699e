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
import { believable } from './commit-rule.ts';
import { writeObserved } from './persist.ts';
import { maybeServe, retire } from './serve.ts';
import { UNKNOWN_STATE, beginFromSnapshot, checkLineage, commitObserved, maybeKeepSnapshot } from './snapshots.ts';

export function onNotice(replica: LogReplica, from: string, message: Extract<LogMessage, { kind: 'committed' }>, now: Instant): void {
  const peer = replica.linked.get(from);
  if (peer === undefined) return;
  const { commit, digest } = message;
  replica.notices.set(from, message);
  peer.commit = Math.max(peer.commit, commit);
  const known = replica.log.digestAt(commit);
  // What the snapshot covers cannot be compared any more; a later term than ours may be the owner's word (C-41).
  const isLater = known === undefined && commit < replica.commitIndex && message.term > replica.log.end.term && replica.config.voters.length === 1;
  if (isLater || (known !== undefined && !bytesEqual(known, digest))) return followHistoryStep(replica, replica.histories.lookInto(from, commit, now), now);
  if (known !== undefined) replica.histories.isOver(from, false);
  if (isReplicatedTo(replica, now)) return;
  const own = replica.pending[commit - replica.front.index - 1];
  // Another chain than the one that waits here: whoever brought that was told wrong, or tells wrong.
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
  if (replica.histories.isAsked(from)) return followHistoryStep(replica, replica.histories.take(opened, peer?.commit ?? 0, now), now);
  let fresh = 0;
  for (const sealed of opened) {
    const { index } = sealed.entry;
    const known = replica.log.digestAt(index);
    if (known !== undefined && !bytesEqual(known, sealed.digest)) return followHistoryStep(replica, replica.histories.lookInto(from, index, now), now);
    if (index <= replica.front.index) continue;
    // Of several servers each hears of entries from the leader.
    if (isReplicatedTo(replica, now)) break;
    const waiting = replica.pending[index - replica.front.index - 1];
    if (waiting !== undefined && bytesEqual(waiting.digest, sealed.digest)) continue;
    // A later leader may have taken back what waits here; what is committed is told apart by the notices.
    if (waiting !== undefined && sealed.entry.term > waiting.entry.term) replica.pending.length = index - replica.front.index - 1;
    if (index !== replica.front.index + replica.pending.length + 1) break; // a gap: fetched below
    const head = replica.pending.at(-1)?.digest ?? replica.front.digest;
    if (!bytesEqual(sealed.entry.previous, head)) return followHistoryStep(replica, replica.histories.lookInto(from, index, now), now);
    if (!isSigned(replica, sealed)) return replica.fault({ from, why: `log entry ${index} is not signed by an authorised voter` });
    pauseSoleVoter(replica);
    replica.pending.push(sealed);
    fresh += 1;
  }
  if (fresh > 0 && peer !== undefined) peer.fetchedAt = Number.NEGATIVE_INFINITY;
  commitConfirmed(replica, now);
  maybeFetch(replica, from, now);
}

export function onSnapshotPiece(replica: LogReplica, from: string, message: Extract<LogMessage, { kind: 'snapshot' }>, now: Instant): void {
  const peer = replica.linked.get(from);
  // Only who was asked.
  if (peer === undefined || peer.fetchedFrom === 0 || message.bytes > RAFT_LIMITS.snapshotBytesMax) return;
  if (replica.histories.isAsked(from)) return followHistoryStep(replica, replica.histories.isCovered(from), now);
  if (isReplicatedTo(replica, now) || message.index <= replica.front.index + replica.pending.length) return;
  const taken = replica.ferry.take(message);
  peer.fetchedAt = now.mono;
  if (!(taken instanceof Uint8Array)) return void replica.out.send.push({ to: from, message: { kind: 'fetch-snapshot', ...taken } });
  const { crypto, mesh } = replica.options;
  const judged = judgeSnapshot({ crypto, mesh, proofEntriesMax: RAFT_LIMITS.proofEntriesMax, lineage: (content) => checkLineage(replica, content) }, taken);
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
  const believed = ahead === null ? front : { ...front, bridge: { config: replica.trusted, named: front.index + ahead.stored.proof.length } };
  const count = believable(believed, replica.pending, replica.words, isAlone(replica, now));
  if (count === 0 || !isOut(replica, count, front.config)) return;
  const entries = replica.pending.splice(0, count);
  replica.ahead = null;
  if (ahead !== null) beginFromSnapshot(replica, ahead.stored);
  for (const sealed of entries) commitObserved(replica, sealed);
  writeObserved(replica, entries, ahead !== null);
  maybeKeepSnapshot(replica);
  passOn(replica);
  replica.isNew &&= replica.pending.length > 0 || [...replica.linked.values()].some(({ commit }) => commit > replica.commitIndex);
  if (!replica.isOnlyVoter) maybeServe(replica, now);
}

/** The only voter observes until its next decision: its machine keeps nothing that is not on the disk. */
function pauseSoleVoter(replica: LogReplica): void {
  if (replica.isOnlyVoter) replica.machine = null;
}

/** Whether this node is no voter any more by the first of the pending entries; then it serves no longer, for now. */
function isOut(replica: LogReplica, count: number, config: Configuration): boolean {
  if (replica.machine === null) return true;
  const configs = new ConfigHistory({ index: replica.front.index, config });
  for (const sealed of replica.pending.slice(0, count)) configs.appended(sealed);
  if (isVoter(configs.newest.config, replica.options.self.text)) return false;
  retire(replica);
  return true;
}

/** Whether nobody can tell this node who votes now whom it would believe: it is new, has not heard enough of them for long, or knows of none but itself. */
function isAlone(replica: LogReplica, { mono }: Instant): boolean {
  // Several vote by a snapshot, which only our own signature can have led to: this card is from before that.
  const hasForgotten = replica.isOnlyVoter && replica.ahead !== null && replica.ahead.content.config.voters.length > 1;
  return replica.isNew || hasForgotten || mono - (replica.heardAt ?? mono) >= LIMITS.aloneMsMin;
}

export function noteQuorumContact(replica: LogReplica, { mono }: Instant): void {
  const linked = replica.config.voters.filter((voter) => replica.notices.has(voter) || voter === replica.options.self.text).length;
  if (replica.heardAt === null || linked >= replica.quorum) replica.heardAt = mono;
}

/** What is not committed may be taken back, and what comes in its place is signed with the keys of before. */
function isSigned(replica: LogReplica, sealed: SealedEntry): boolean {
  // The keys behind a snapshot have heard of its proof already.
  const unheard = replica.pending.slice(replica.ahead?.stored.proof.length ?? 0).map(({ entry }) => entry);
  return verifyEntry(replica.options.crypto, (replica.ahead?.keys ?? replica.log.keys).after(unheard).keyFor(sealed.entry), sealed);
}
