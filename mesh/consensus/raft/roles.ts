/** Role transitions. When a leader steps down, the result of its pending proposals is unknown; a retry with the same key resolves it. */
import { NEVER } from '#core/time/time.ts';
import { isWitness, type ServerId } from '../config/configuration.ts';
import { Lease } from '../lease/lease.ts';
import { ENTRY_KINDS } from './config-history.ts';
import type { Refusal } from './inputs.ts';
import type { RaftNode } from './node.ts';
import { appendOwn, broadcast, syncProgress } from './replicate.ts';

/** Draws a new election timeout. A server that cannot be a candidate has none (C-3). */
export function resetElection(node: RaftNode): void {
  const { electionMsMin, electionMsMax } = node.timing;
  // A witness waits longer, so that any other voter can win first (C-42).
  const standsLast = node.defers || isWitness(node.config, node.self);
  const extraDelayMs = (standsLast ? electionMsMax : 0) + node.stalls.slackMs(node.now.mono);
  node.electionAt = node.mayStand
    ? node.now.mono + extraDelayMs + electionMsMin + node.now.chance * (electionMsMax - electionMsMin)
    : NEVER;
}

/** Makes this server a follower in `term`, of `leader` if that is known. */
export function becomeFollower(
  node: RaftNode,
  term: number,
  leader: ServerId | null,
  why = `term ${term} began`,
): void {
  if (term > node.term) node.setTerm(term, null);
  if (node.leading !== null) endLeading(node, why);
  node.role = 'follower';
  node.supporters.clear();
  node.ownVoteWrite = null;
  setLeader(node, leader);
  resetElection(node);
}

/**
 * Lets a sole voter resume leading its last term without an election or a write: no other server can have led that term, and all its entries are committed.
 * Returns false if a later term was begun, or if there are learners, which need terms to tell conflicting entries apart.
 */
export function resume(node: RaftNode): boolean {
  const { config, log } = node;
  const isSole = node.isAlone && config.learners.length === 0 && node.damagedSince === null;
  if (!isSole || log.lastIndex === 0 || node.term !== log.end.term || (node.vote !== null && node.vote !== node.self))
    return false;
  node.vote = node.self;
  node.commit = log.lastIndex;
  lead(node, log.lastIndex);
  return true;
}

/** Makes this server the leader, and appends the first entry of its term (C-10). */
export function becomeLeader(node: RaftNode): void {
  lead(node, node.log.lastIndex + 1);
  const { kind, body } = node.options.opening?.() ?? { kind: ENTRY_KINDS.noop, body: new Uint8Array(0) };
  appendOwn(node, kind, body, null);
  syncProgress(node);
  broadcast(node);
}

function lead(node: RaftNode, firstIndex: number): void {
  node.role = 'leader';
  node.supporters.clear();
  node.electionAt = NEVER;
  setLeader(node, node.self);
  node.leading = {
    progress: new Map(),
    lease: new Lease(node.timing),
    heartbeatAt: node.now.mono,
    firstIndex,
    transfer: null,
    yieldAt: node.now.mono,
    reads: [],
    waiting: new Map(),
    changeKey: null,
    states: new Map(),
    waitsFor: null,
  };
}

export function setLeader(node: RaftNode, leader: ServerId | null): void {
  if (node.leader === leader) return;
  node.leader = leader;
  node.event({ kind: 'leader-changed', term: node.term, leader });
}

function endLeading(node: RaftNode, why: string): void {
  const { leading } = node;
  if (leading === null) return;
  node.leading = null;
  node.event({ kind: 'stepped-down', term: node.term, why });
  if (leading.transfer !== null) node.event({ kind: 'transfer-ended', to: leading.transfer.to, done: true });
  for (const { key } of leading.waiting.values()) node.answer({ kind: 'unknown', key });
  if (leading.changeKey !== null) node.answer({ kind: 'unknown', key: leading.changeKey });
  const refusal: Refusal = {
    code: 'not-leader',
    why: 'this node stopped leading before the read was confirmed',
    leader: null,
  };
  for (const { id } of leading.reads) node.answer({ kind: 'unreadable', id, refusal });
}
