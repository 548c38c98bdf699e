/** Chooses the peers that keep copies of a node's history, by rendezvous hashing, so that every member computes the same order. */
import { hash } from 'node:crypto';
import type { NodeView } from '#mesh/node/state/views.ts';

export const COPIES = 2;

/** All other members that may hold data, in order of preference. Machines that sleep come last. */
export function rankHolders(members: readonly NodeView[], owner: string): readonly NodeView[] {
  return members
    .filter(({ aid, access }) => aid !== owner && access?.rights.host === true)
    .map((node) => ({
      node,
      rank: `${node.capabilities?.sleeps === true ? '1' : '0'}${hash('sha256', owner + node.aid)}`,
    }))
    .sort((a, b) => (a.rank < b.rank ? -1 : 1))
    .map(({ node }) => node);
}
