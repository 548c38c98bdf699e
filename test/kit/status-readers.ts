import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import type { StatusView } from '#mesh/node/state/views.ts';

/** A fake node's ways to read its status, all from one function. */
export function statusReaders(status: () => StatusView): Pick<MeshNode, 'status' | 'ownStatus' | 'memberView'> {
  return { status, ownStatus: status, memberView: (aid) => status().nodes.find((node) => node.aid === aid) };
}
