import { eligibility } from '#agent/platform/workloads/eligibility.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

/**
 * Why a plugin may not be installed on a node. Obstacles do not count: no other node takes a plugin over, and its skills are placed as tasks.
 * A node cannot know how far the others trust it, so it does not judge itself.
 */
export function prohibitionOf(node: NodeView): string | undefined {
  return node.self ? undefined : eligibility(node, { kind: 'plugin', on: [], needs: '' }).prohibitions[0];
}
