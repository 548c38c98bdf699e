/** Members that were admitted without a person, and for which nobody has vouched since. */
import type { NodeView } from '#mesh/node/state/views.ts';
import { isRemote, mayRunOwn } from './remote.ts';

/** The code of the problem that asks whether a new machine is the owner's. Alert receivers get each question once. */
export const NEWCOMER_QUESTION = 'NEWCOMER_UNCONFIRMED';

export function isUnconfirmed({ access, voter }: NodeView): boolean {
  return access?.admission === 'unattended' && access.suspended == null && !voter && !isRemote({ access });
}

/**
 * Leaves out the unconfirmed members that may not run work yet, so that work for all nodes does not fail because of them.
 * If there are no others, it keeps them, and the caller reports why they cannot run it.
 */
export function withoutNewcomers(nodes: readonly NodeView[]): readonly NodeView[] {
  const others = nodes.filter((node) => node.self || !isUnconfirmed(node) || mayRunOwn(node));
  return others.length > 0 ? others : nodes;
}
