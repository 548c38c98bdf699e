import type { StatusView } from '#mesh/node/state/views.ts';

/** How many more voters may fail before the quorum is lost; negative once it is. */
export function quorumMargin(status: Pick<StatusView, 'mesh' | 'nodes'>): number | null {
  if (status.mesh === null) return null;
  const voters = status.nodes.filter((node) => node.voter);
  return (
    voters.filter((node) => node.self || node.liveness === 'up' || node.liveness === 'suspect').length -
    status.mesh.quorum
  );
}
