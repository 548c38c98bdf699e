/** Which nodes the owner has confirmed. `preparation/confirmations.ts` writes the records. */
import type { Platform } from '#agent/platform/feature.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

/** The key prefix of confirmations, followed by a node's identity or an invitation's id. */
export const CONFIRMATION_KEYS = 'approved/confirmed/';

/**
 * Whether the owner has confirmed the node, so that it also keeps the private values of apps that are tied to other
 * nodes. Confirmation through the colonize role does not count.
 */
export function isConfirmedByOwner({ store, node }: Platform, { aid, access }: NodeView): boolean {
  const keys = [aid, node.credentials.invitationOf(aid) ?? aid];
  return (
    access?.suspended == null &&
    !isRemote({ access }) &&
    keys.some((key) => store.local.get(CONFIRMATION_KEYS + key) !== undefined)
  );
}
