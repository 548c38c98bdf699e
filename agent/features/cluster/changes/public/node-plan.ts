/** The parts that every plan for a node shares. */
import { withoutFullStop } from '#core/terminal/sentence.ts';
import { sentenceOf } from '#agent/platform/contract/answers.ts';
import { findNode } from '#agent/cli/find-node.ts';
import type { Dependant } from '#agent/platform/authority/dependants.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Consequence, NodeChange } from '#agent/platform/health/consequence.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { NodeEdit } from '#agent/platform/inventory/node-edit.ts';

/** Returns the node with this name, ID or fingerprint. Throws if there is none. */
export async function findMember(api: ApiCaller, reference: string): Promise<NodeView> {
  return findNode(await api.call('status', {}), reference);
}

/** The parts of a plan that the agent computes from what the plan does to nodes. */
export interface NodeEffects {
  readonly consequences: readonly Consequence[];
  readonly warnings: readonly string[];
}

/** Returns the difference that these edits make. Every plan that changes a node includes it. */
export async function effectsOf(api: ApiCaller, nodes: readonly NodeEdit[]): Promise<NodeEffects> {
  const { consequences, dependants } = await api.call('status.difference', { nodes });
  return { consequences, warnings: dependantWarnings(dependants) };
}

export async function consequencesOf(
  api: ApiCaller,
  { aid }: Pick<NodeView, 'aid'>,
  change: NodeChange,
): Promise<readonly Consequence[]> {
  return (await effectsOf(api, [{ node: aid, change }])).consequences;
}

/** Returns a warning for each definition that ends with the rights of a node or an operator, and for each key to replace. */
export function dependantWarnings(dependants: readonly Dependant[]): string[] {
  return dependants.map(({ what, ends, next }) => {
    const heading = ends ? 'This stops until an admin takes it over' : 'Check this afterwards';
    // `next` is a bare command, a clause, or whole sentences.
    const advice = next.startsWith('robonet ') ? `run \`${next}\`` : withoutFullStop(next);
    return `${heading}: ${what}. ${sentenceOf(advice)}`;
  });
}
