/** What happens to the colonize role and its key line when a node is taken out. Pure. */
import { type Consequence, isPermanent, type NodeChange } from '#agent/platform/health/consequence.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { type Assignment, holderOf } from '../public/assignment.ts';

export function roleConsequences(
  role: Assignment,
  members: readonly NodeView[],
  node: NodeView,
  change: NodeChange,
): readonly Consequence[] {
  const holder = holderOf(role, members)?.aid ?? role.node;
  if (change === 'readdress' || holder !== node.aid) return [];
  const common = { kind: 'role', name: 'colonize' };
  const others = members.filter(({ aid }) => aid !== node.aid);
  const successor = holderOf(role, others);
  if (successor !== undefined)
    return [{ ...common, impact: 'moves', text: `${successor.name} takes over the colonize role from ${node.name}` }];
  const duration = isPermanent(change) ? `without ${node.name}` : `while ${node.name} is off`;
  const text = `no node has the colonize role ${duration}, so new machines are not set up`;
  return [{ ...common, impact: 'stops', text }];
}

/** `holders` are the identities of the nodes that may know a key line which still counts as a proof. */
export function keyLineConsequences(
  holders: readonly string[],
  node: NodeView,
  change: NodeChange,
): readonly Consequence[] {
  if (!isPermanent(change) || !holders.includes(node.aid)) return [];
  const text = `${node.name} knows the key line, so you must confirm each new card yourself until you have replaced that line`;
  const next = 'Afterwards, run `robonet colonize on --new-key`.';
  return [{ kind: 'secret', name: 'key line', impact: 'degrades', text, next }];
}
