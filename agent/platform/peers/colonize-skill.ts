/** Nodes announce the colonize role as a skill in their capabilities. Pure. */
import type { NodeView } from '#mesh/node/state/views.ts';

export const COLONIZE = 'colonize';

/** Whether a node announces that it is a provisioning node (`colonize on`). */
export function colonizes({ capabilities }: Pick<NodeView, 'capabilities'>): boolean {
  return capabilities?.skills.includes(COLONIZE) === true;
}
