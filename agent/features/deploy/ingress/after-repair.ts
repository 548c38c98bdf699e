/** Until a node follows a quorum repair, it does not know where the services have moved. Pure. */
import type { Publication } from './public/publication.ts';
import type { RepairAdvice } from '#mesh/node/state/repair-views.ts';

export function isBehind(repairs: readonly RepairAdvice[], peer: string): boolean {
  return repairs.some(({ kind, nodes }) => kind === 'unfollowed' && nodes.includes(peer));
}

/**
 * Whether this node leaves a name to the nodes of a quorum repair that it has not followed. Any member can claim a
 * repair, so the node gives up only a name that it cannot serve.
 */
export function leavesToRepaired(repairs: readonly RepairAdvice[], { backends }: Publication): boolean {
  const isOutdated = repairs.some(({ kind }) => kind === 'offered' || kind === 'behind');
  return isOutdated && backends.every(({ state }) => state !== 'healthy');
}
