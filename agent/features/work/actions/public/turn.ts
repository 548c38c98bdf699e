import type { NodeView } from '#mesh/node/state/views.ts';

/** The least important nodes go first, so that a faulty command fails there. This node goes last, because the user is waiting on it. */
export function turnOf({ self, leader, voter }: NodeView): number {
  return self ? 3 : leader ? 2 : voter ? 1 : 0;
}
