/** Chooses the storage nodes. Every member computes the same set from the registry, so no single node can change it. */
import type { Platform } from '#agent/platform/feature.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { settings } from './contract.ts';
import type { Member } from './engine/environment.ts';

/** Returns the nodes that hold data or use the file store, including this node and the gateways. */
export function storeMembers({ members, config }: Platform): Member[] {
  const { nodes, copies } = config.read(settings);
  const mayHost = ({ liveness, access }: NodeView): boolean => liveness !== 'left' && access?.rights.host === true;
  const views = members.list().filter((view) => view.self || mayHost(view));
  const storageNodes = new Set(views.toSorted(byPreference).slice(0, Math.max(nodes, copies)));
  return views.map((view) => ({
    id: view.aid,
    name: view.name,
    isUp: view.self || view.liveness === 'up' || view.liveness === 'suspect',
    isTrusted: view.self || view.access?.rights.work === true,
    isGateway: !storageNodes.has(view),
    isDraining: !storageNodes.has(view) || view.capabilities?.drain !== undefined,
    isLastResort: view.capabilities?.sleeps === true || isSparedAsEdge(view),
  }));
}

const isLabelled = ({ capabilities }: NodeView): boolean => capabilities?.labels?.['objects'] === 'storage';
const isSparedAsEdge = (node: NodeView): boolean => node.capabilities?.class === 'edge' && !isLabelled(node);

/**
 * Orders candidate storage nodes: labelled nodes, then the longest-standing ones, with edge nodes last. A node keeps
 * its place while it is down.
 */
function byPreference(a: NodeView, b: NodeView): number {
  return (
    Number(isLabelled(b)) - Number(isLabelled(a)) ||
    Number(isSparedAsEdge(a)) - Number(isSparedAsEdge(b)) ||
    (a.joinedAt ?? 0) - (b.joinedAt ?? 0) ||
    (a.aid < b.aid ? -1 : 1)
  );
}
