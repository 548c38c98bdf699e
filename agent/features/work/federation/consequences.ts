/** What happens to the federated meshes that connect through a node when it is taken out. Pure. */
import { type Consequence, isPermanent, type NodeChange } from '#agent/platform/health/consequence.ts';
import type { Federation } from '#mesh/driver/federation.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

/** Only a node itself knows that connections arrive there. A mesh with a known address is dialled by any gateway. */
export function federationConsequences(
  federation: Pick<Federation, 'hasAcceptedOutsider' | 'sites'>,
  node: NodeView,
  change: NodeChange,
): readonly Consequence[] {
  if (!node.self || !federation.hasAcceptedOutsider()) return [];
  const duration = isPermanent(change) ? `without ${node.name}` : `while ${node.name} is off`;
  const when = change === 'readdress' ? 'once that address changes' : duration;
  return federation
    .sites()
    .filter(({ doors }) => doors.length === 0)
    .map(({ name }) => ({
      kind: 'federation',
      name,
      impact: 'stops',
      text: `the federated mesh ${name} must connect to this mesh; if its only way in is the address of ${node.name}, it is cut off ${when}`,
      next: change === 'stop' ? undefined : "First forward the router's port to another member.",
    }));
}
