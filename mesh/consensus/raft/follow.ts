/**
 * The follower's side of replication. Entries are accepted by signature and chain position, and committed ones are never removed. Invalid input from a peer
 * produces an event and changes nothing; it never throws.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { ServerId } from '../config/configuration.ts';
import { openEntry, verifyEntry } from '../entry-codec.ts';
import { type PackedEntry, type SealedEntry, STORE_ENTRY } from '../log.ts';
import { applyCommitted } from './apply.ts';
import { ENTRY_KINDS } from './config-history.ts';
import { stand } from './election.ts';
import type { AppendReply, AppendRequest, TimeoutNow } from './messages.ts';
import type { RaftNode } from './node.ts';
import { becomeFollower, resetElection, setLeader } from './roles.ts';
import { isProperlyNamed, tellState } from './take-snapshot.ts';

/**
 * Becomes a follower of the sender if it leads the current term or a later one, and returns whether it does. The reply
 * to a stale leader has round 0: that server may lead the new term by now, in which its old round number would mean
 * another heartbeat (C-12).
 */
export function acceptLeader(node: RaftNode, from: ServerId, term: number): boolean {
  node.stalls.heard(from, term, node.now.mono);
  if (term < node.term) {
    reply(node, from, 0, { accepted: false, match: 0, hint: node.log.end });
    return false;
  }
  if (term === node.term && (node.role === 'leader' || (node.leader !== null && node.leader !== from))) {
    node.event({
      kind: 'peer-misbehaved',
      from,
      why: `it leads term ${term}, which ${node.leader ?? 'another'} leads`,
    });
    return false;
  }
  if (term > node.term || node.role !== 'follower') becomeFollower(node, term, from);
  setLeader(node, from);
  node.heardAt = node.now.mono;
  resetElection(node);
  return true;
}

export function onAppendRequest(node: RaftNode, from: ServerId, message: AppendRequest): void {
  const { round, previous, digest, entries, commit } = message;
  if (!acceptLeader(node, from, message.term)) return;
  const { log } = node;
  const known = log.digestAt(previous.index);
  if (previous.index > log.lastIndex || (known !== undefined && !bytesEqual(known, digest))) {
    const hint = log.lastWithTermAtMost(Math.min(previous.index, log.lastIndex), previous.term);
    return reply(node, from, round, { accepted: false, match: previous.index, hint });
  }
  const why = take(node, message);
  if (why !== undefined) return node.event({ kind: 'peer-misbehaved', from, why });
  const match = previous.index + entries.length;
  // A message that only commits store entries needs no reply. Every heartbeat starts a new round, and gets one.
  const onlyCommits =
    entries.length === 0 &&
    round === node.answeredRound &&
    Math.min(commit, match) > node.commit &&
    log.at(match)?.entry.kind === STORE_ENTRY;
  node.answeredRound = round;
  if (Math.min(commit, match) > node.commit) node.commit = Math.min(commit, match);
  applyCommitted(node);
  tellState(node);
  resetElection(node);
  if (!onlyCommits) reply(node, from, round, { accepted: true, match, hint: log.end });
}

/** Appends the new entries. If any is invalid, changes nothing and returns the reason. */
function take(node: RaftNode, { previous, digest: head, entries }: AppendRequest): string | undefined {
  const { log } = node;
  const fresh: SealedEntry[] = [];
  let digest: Uint8Array | undefined = head;
  for (const [at, packed] of entries.entries()) {
    const index = previous.index + 1 + at;
    const sealed = fresh.length === 0 && index <= log.base.index ? 'kept' : open(node, packed, index);
    if (sealed === 'kept') {
      digest = log.digestAt(index);
      continue;
    }
    if (typeof sealed === 'string') return sealed;
    if (digest !== undefined && !bytesEqual(sealed.entry.previous, digest))
      return `entry ${index} does not continue the chain`;
    digest = sealed.digest;
    const own = log.at(index);
    if (fresh.length === 0 && own !== undefined && bytesEqual(own.digest, sealed.digest)) continue;
    if (index <= node.commit) return `entry ${index} is committed here and differs`;
    const uncommitted = [...log.between(node.commit, index - fresh.length), ...fresh];
    if (!verifyEntry(node.options.crypto, node.options.keyOf(sealed.entry.voter, sealed.entry, uncommitted), sealed))
      return `entry ${index} is not signed by a voter`;
    if (sealed.entry.kind === ENTRY_KINDS.digest && !isProperlyNamed(node, sealed, uncommitted))
      return `entry ${index} names a state that no quorum has`;
    fresh.push(sealed);
  }
  const [first] = fresh;
  if (first === undefined) return undefined;
  if (first.entry.index <= log.lastIndex) {
    node.event({ kind: 'discarded', from: first.entry.index, through: log.lastIndex });
    node.truncate(first.entry.index);
  }
  for (const sealed of fresh) node.append(sealed);
  return undefined;
}

function open(node: RaftNode, { bytes, signature }: PackedEntry, index: number): SealedEntry | string {
  const own = node.log.at(index);
  if (own !== undefined && bytesEqual(own.bytes, bytes)) return own;
  const sealed = openEntry(node.options.crypto, bytes, signature);
  if (sealed === undefined) return `entry ${index} does not decode`;
  return sealed.entry.index === index ? sealed : `entry ${sealed.entry.index} in the place of ${index}`;
}

function reply(
  node: RaftNode,
  to: ServerId,
  round: number,
  verdict: Pick<AppendReply, 'accepted' | 'match' | 'hint'>,
): void {
  const { incarnation } = node.options.self;
  node.promise(to, {
    kind: 'append-reply',
    term: node.term,
    round,
    ...verdict,
    incarnation,
    damaged: node.damagedSince !== null,
  });
}

/** Leadership transfer: start an election at once, marked as a transfer so that other servers do not refuse it (C-11). */
export function onTimeoutNow(node: RaftNode, from: ServerId, { term }: TimeoutNow): void {
  if (term !== node.term || node.leader !== from || node.role !== 'follower') return;
  if (node.isVoter && node.mayVote) stand(node, true);
}
