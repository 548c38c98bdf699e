/** How the mesh knows of the role: as a skill among the capabilities that every node announces. Pure. */
import type { NodeView } from '#mesh/node/state/views.ts';

export const COLONIZE = 'colonize';

/** Whether a node said last that it takes in new machines. */
export function colonizes({ capabilities }: Pick<NodeView, 'capabilities'>): boolean {
  return capabilities?.skills.includes(COLONIZE) === true;
}
