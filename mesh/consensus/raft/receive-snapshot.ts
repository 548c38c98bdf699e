/** Receives a snapshot in pieces. It is installed only when complete, and followed by entries that commit its digest with a quorum's signatures. */
import type { ServerId } from '../config/configuration.ts';
import { type Judged, judgeSnapshot, type SignerKeys } from '../snapshot/judge.ts';
import { applyCommitted, forgive } from './apply.ts';
import { acceptLeader } from './follow.ts';
import type { SnapshotRequest } from './messages.ts';
import type { RaftNode } from './node.ts';

export function onSnapshotRequest(node: RaftNode, from: ServerId, message: SnapshotRequest): void {
  if (!acceptLeader(node, from, message.term)) return;
  const { index, bytes, offset, piece } = message;
  // The snapshot's entries are already committed here, so acknowledge all of it.
  if (index <= node.commit) return answer(node, from, message, bytes);
  if (bytes > node.limits.snapshotBytesMax || offset + piece.length > bytes)
    return refuse(node, index, 'its size is not possible');
  if (
    node.incoming === null ||
    node.incoming.from !== from ||
    node.incoming.term !== message.term ||
    node.incoming.index !== index
  )
    node.incoming = { from, term: message.term, index, bytes: new Uint8Array(bytes), offset: 0 };
  const { incoming } = node;
  if (incoming.bytes.length !== bytes) return refuse(node, index, 'its size changed');
  if (offset === incoming.offset) {
    incoming.bytes.set(piece, offset);
    incoming.offset += piece.length;
  }
  if (incoming.offset < bytes) return answer(node, from, message, incoming.offset);
  node.incoming = null;
  const verdict = judgeSnapshot({ ...node.options, proofEntriesMax: node.limits.proofEntriesMax }, incoming.bytes);
  if (typeof verdict === 'string') return refuse(node, index, verdict);
  if (verdict.stored.base.index !== index) return refuse(node, index, 'it is another one');
  // The snapshot's configuration was written by single servers. A dishonest server could name itself the only voter and
  // sign alone.
  if (!node.options.areTrusted(verdict.signers))
    return refuse(node, index, 'fewer than two trusted voters have signed its digest');
  install(node, verdict);
  answer(node, from, message, bytes);
}

function refuse(node: RaftNode, index: number, why: string): void {
  node.incoming = null;
  node.event({ kind: 'snapshot-refused', index, why });
}

function answer(node: RaftNode, to: ServerId, { index, round }: SnapshotRequest, offset: number): void {
  const { incarnation } = node.options.self;
  node.promise(to, {
    kind: 'snapshot-reply',
    term: node.term,
    round,
    index,
    offset,
    incarnation,
    damaged: node.damagedSince !== null,
  });
}

function install(node: RaftNode, { content, stored: snapshot }: Judged<SignerKeys>): void {
  const { base, proof } = snapshot;
  if (node.log.lastIndex > base.index)
    node.event({ kind: 'discarded', from: base.index + 1, through: node.log.lastIndex });
  node.keepSnapshot(snapshot, true);
  node.configs.restart(base.index, content.config);
  node.proposals = content.proposals;
  forgive(node, content.config, base.index);
  node.taker.forget();
  for (const sealed of proof) node.append(sealed);
  node.restore(base.index, content.state);
  node.applied = base.index;
  node.commit = base.index + proof.length;
  node.event({ kind: 'snapshot-installed', index: base.index });
  applyCommitted(node);
}
