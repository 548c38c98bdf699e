import type { Platform } from '#agent/platform/feature.ts';
import { eligibility, isSuspended, RESTRICTED_BY_MAJORITY } from '#agent/platform/workloads/eligibility.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

/**
 * Why a plugin may not be installed on a node. Obstacles do not count: no other node takes a plugin over, and its skills are placed as tasks.
 * The owner may name a node that has not yet earned trust, as with `run --on`.
 */
export function prohibitionOf(node: NodeView): string | undefined {
  return isSuspended(node) ? eligibility(node, { kind: 'plugin', on: [], needs: '' }).prohibitions[0] : undefined;
}

/** Why this node must stop its plugins. No scheduler does that for it, and it may no longer receive the store. */
export function ownProhibition(platform: Pick<Platform, 'members' | 'node' | 'problems'>): string | undefined {
  if (platform.node.ownStatus().state === 'refused') return 'the mesh refuses this node';
  const isRestricted = platform
    .problems('sentinel')
    .some(({ code, subject }) => code === 'SENTINEL_RESTRICTED' && subject === RESTRICTED_BY_MAJORITY);
  return isRestricted || isSuspended(platform.members.self()) ? 'this node is quarantined or suspended' : undefined;
}
