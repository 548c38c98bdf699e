/** Compacts the log to a snapshot once its digest is committed. */
import type { SealedEntry } from '../log.ts';
import type { RaftNode } from './node.ts';

/** Handles a committed state digest. */
export function onNamed(node: RaftNode, sealed: SealedEntry): void {
  node.taker.named(sealed);
  maybeKeep(node);
}

/** Keeps the snapshot once the state is captured and its digest committed. A server whose state differs is marked damaged (C-22). */
export function maybeKeep(node: RaftNode): void {
  const settled = node.taker.settle();
  if (settled === null) return;
  const { base, bytes, digest } = settled.candidate;
  if (settled.kind === 'other') return diverged(node, base.index);
  const proof = node.log.between(base.index, settled.by.entry.index + 1);
  if (proof.length > node.limits.proofEntriesMax) return;
  node.keepSnapshot({ base, bytes, digest, proof }, false);
  const through = node.log.compactionPoint(Math.min(base.index, node.log.lastIndex), node.limits.keptEntriesMax);
  node.log.compact(through);
  node.configs.compact(through);
  node.event({ kind: 'snapshot-taken', index: base.index });
}

/** Handles a local state that differs from the quorum's at this index. */
export function diverged(node: RaftNode, index: number): void {
  node.event({ kind: 'state-diverged', index });
  node.markDamaged(`the state at entry ${index} is not the one that a quorum has`);
}
