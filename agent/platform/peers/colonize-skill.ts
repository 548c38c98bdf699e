/** Nodes announce the colonize role as a skill in their capabilities. Pure. */
import type { NodeView } from '#mesh/node/state/views.ts';

export const COLONIZE = 'colonize';

/** Whether a node's latest capabilities include the role. */
export function colonizes({ capabilities }: Pick<NodeView, 'capabilities'>): boolean {
  return capabilities?.skills.includes(COLONIZE) === true;
}
