/** What happens to the saved workflows whose admin steps a node has authorized while that node is off. Pure. */
import { type Consequence, isPermanent, type NodeChange } from '#agent/platform/health/consequence.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

/** How a workflow depends on its origin, the node on which it was saved. */
export interface Ties {
  /** Whether a step uses an admin's rights that only the origin has. */
  readonly usesOrigin: boolean;
  /** Whether a triggered run waits while the origin is off. */
  readonly waitsForOrigin: boolean;
  /** Whether a permit of the mesh would let other nodes start such a step. */
  readonly isPortable: boolean;
}

export interface TiedWorkflow extends Ties {
  readonly name: string;
  /** The identity of the origin. */
  readonly origin: string;
}

export function workflowConsequences(
  workflows: readonly TiedWorkflow[],
  node: NodeView,
  change: NodeChange,
): readonly Consequence[] {
  // For a removal they are dependants, which its plan can adopt.
  if (change === 'readdress' || isPermanent(change)) return [];
  return workflows
    .filter(({ origin, waitsForOrigin }) => waitsForOrigin && origin === node.aid)
    .map(({ name }) => ({
      kind: 'workflow',
      name,
      impact: 'stops',
      text: `the admin steps of workflow ${name} wait while ${node.name} is off, because only it has the admin's authorization`,
    }));
}
