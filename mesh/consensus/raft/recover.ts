/**
 * Vote recovery after a restart: asks the other voters which terms and votes they know, and answers such requests. A server answers during its own recovery
 * too, or a cold start of all servers would deadlock.
 */
import { NEVER } from '#core/time/time.ts';
import type { ServerId } from '../config/configuration.ts';
import type { RecoverReply, RecoverRequest } from './messages.ts';
import type { HardState } from './inputs.ts';
import type { RaftNode } from './node.ts';
import { becomeFollower } from './roles.ts';

/**
 * Sends a recovery request to each voter that has not answered, once per heartbeat interval. While voting is blocked
 * after a start it continues even with a quorum of answers, because the voter that saw a lost vote may answer late.
 */
export function recover(node: RaftNode): void {
  finish(node);
  const missing = node.recovery.missing(node.config, node.self, isLate(node));
  node.recoverAt = NEVER;
  if (missing.length === 0 || (node.recovery.isDone && isLate(node))) return;
  node.recoverAt = node.now.mono + node.timing.heartbeatMs;
  const request = { kind: 'recover-request', term: node.term, nonce: node.options.self.incarnation } as const;
  for (const id of missing) node.tell(id, request);
}

export function onRecoverRequest(node: RaftNode, from: ServerId, { nonce }: RecoverRequest): void {
  const vote = node.book.of(from);
  node.promise(from, {
    kind: 'recover-reply',
    term: Math.max(node.term, vote?.term ?? 0),
    nonce,
    vote: vote?.object ?? null,
  });
}

export function onRecoverReply(node: RaftNode, from: ServerId, { term, nonce, vote }: RecoverReply): void {
  if (nonce !== node.options.self.incarnation) return;
  const own = vote === null ? undefined : node.options.votes.open(node.self, vote);
  // A late answer may report a vote of the current incarnation.
  const isFormer = own !== undefined && own.incarnation < node.options.self.incarnation;
  if (isFormer && !node.isForgiven && isForgotten(node.options.stored.hard, own))
    node.markDamaged(`the vote of term ${own.term} was confirmed by the disk and is gone`);
  node.recovery.take(from, Math.max(term, own?.term ?? 0));
  finish(node);
}

function isForgotten(stored: HardState, own: { readonly term: number; readonly candidate: ServerId }): boolean {
  return own.term > stored.term || (own.term === stored.term && own.candidate !== stored.vote);
}

function isLate(node: RaftNode): boolean {
  return node.now.mono >= node.abstainUntil;
}

function finish(node: RaftNode): void {
  const wasDone = node.recovery.isDone;
  if (!node.recovery.check(node.config, node.self, isLate(node))) return;
  if (node.recovery.floor > node.term) becomeFollower(node, node.recovery.floor, null);
  if (wasDone) return;
  node.event({ kind: 'recovered', floor: node.recovery.floor });
}
