/** Weighted rendezvous hashing: every node computes the same order, and a change of nodes moves only their share. */

export interface Candidate {
  readonly id: string;
  readonly weight: number;
  /** If true, the node is used only when there are too few others. */
  readonly isLastResort: boolean;
}

/** The nodes in the order in which they should hold this chunk. */
export function rank<Node extends Candidate>(chunk: string, nodes: readonly Node[]): Node[] {
  const seed = Number.parseInt(chunk.slice(-8), 16);
  return nodes
    .map((node) => ({ node, score: -node.weight / Math.log((hash(seed, node.id) + 0.5) / 2 ** 32) }))
    .sort((a, b) => Number(a.node.isLastResort) - Number(b.node.isLastResort) || b.score - a.score)
    .map(({ node }) => node);
}

/** FNV-1a with the finalizer of MurmurHash3. */
function hash(seed: number, text: string): number {
  let value = seed;
  for (let index = 0; index < text.length; index += 1) value = Math.imul(value ^ text.charCodeAt(index), 0x01000193);
  value = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  value = Math.imul(value ^ (value >>> 13), 0xc2b2ae35);
  return (value ^ (value >>> 16)) >>> 0;
}
