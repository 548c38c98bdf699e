/** A state whose digest the log has named takes the place of the entries that led to it. */
import type { SealedEntry } from '../log.ts';
import type { RaftNode } from './node.ts';

/** The entry that names a state is committed. */
export function onNamed(node: RaftNode, sealed: SealedEntry): void {
  node.taker.named(sealed);
  maybeKeep(node);
}

/** Keep the snapshot, where its state is here and named; whose state is another one is out of the count (C-22). */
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

/** Most others have another state at this index. */
export function diverged(node: RaftNode, index: number): void {
  node.event({ kind: 'state-diverged', index });
  node.markDamaged(`the state at entry ${index} is not the one that a quorum has`);
}
