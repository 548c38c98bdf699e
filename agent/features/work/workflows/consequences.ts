/** What happens to the saved workflows whose admin steps a node has authorized while that node is off. Pure. */
import { type Consequence, isPermanent, type NodeChange } from '#agent/platform/health/consequence.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

export interface BoundWorkflow {
  readonly name: string;
  /** The identity of the only node that may start its admin steps. */
  readonly origin: string;
}

export function workflowConsequences(
  workflows: readonly BoundWorkflow[],
  node: NodeView,
  change: NodeChange,
): readonly Consequence[] {
  // For a removal they are dependants, which its plan can adopt.
  if (change === 'readdress' || isPermanent(change)) return [];
  return workflows
    .filter(({ origin }) => origin === node.aid)
    .map(({ name }) => ({
      kind: 'workflow',
      name,
      impact: 'stops',
      text: `the admin steps of workflow ${name} wait while ${node.name} is off, because only it has the admin's authorization`,
    }));
}
