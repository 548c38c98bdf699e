import { eligibility, isSuspended } from '#agent/platform/workloads/eligibility.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

/**
 * Why a plugin may not be installed on a node. Obstacles do not count: no other node takes a plugin over, and its skills are placed as tasks.
 * The owner may name a node that has not yet earned trust, as with `run --on`.
 */
export function prohibitionOf(node: NodeView): string | undefined {
  return isSuspended(node) ? eligibility(node, { kind: 'plugin', on: [], needs: '' }).prohibitions[0] : undefined;
}
