import type { Platform } from '#agent/platform/feature.ts';
import { eligibility, isSuspended, RESTRICTED_BY_MAJORITY } from '#agent/platform/workloads/eligibility.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

/**
 * Returns why a plugin may not be installed on a node, or undefined if it may. Temporary obstacles are ignored, because
 * no other node takes a plugin over, and calls to its skills are placed as tasks. The user may name a node that has not
 * yet earned trust, as with `run --on`.
 */
export function prohibitionOf(node: NodeView): string | undefined {
  return isSuspended(node) ? eligibility(node, { kind: 'plugin', on: [], needs: '' }).prohibitions[0] : undefined;
}

/**
 * Returns why this node must stop its plugins, or undefined. The node checks this itself, because no scheduler stops
 * its plugins, and it may no longer receive the store's updates.
 */
export function ownProhibition(platform: Pick<Platform, 'members' | 'node' | 'problems'>): string | undefined {
  if (platform.node.ownStatus().state === 'refused') return 'the mesh refuses this node';
  const isRestricted = platform
    .problems('sentinel')
    .some(({ code, subject }) => code === 'SENTINEL_RESTRICTED' && subject === RESTRICTED_BY_MAJORITY);
  return isRestricted || isSuspended(platform.members.self()) ? 'this node is quarantined or suspended' : undefined;
}
