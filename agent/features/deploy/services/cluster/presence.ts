/** Whether a node has a replica of its own of a global service. Pure. */
import type { Publication } from '#agent/features/deploy/ingress/public/publication.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { isGlobal } from '../public/versions.ts';
import type { Placement } from '../records/records.ts';
import { matches } from './nodes.ts';

/**
 * `placed`: the node has a replica, which may be down or stopped. `absent`: the service is meant for the node, which
 * has no replica, for example because it lacks a device.
 */
export type Presence = 'placed' | 'absent';

/**
 * Returns a global service's presence on a node. Undefined if the service is not global, or if its `on` or `needs`
 * excludes the node.
 */
export function presenceOn(
  node: NodeView,
  spec: ServiceSpec,
  { replicas, stoppedOn = [] }: Placement,
): Presence | undefined {
  if (!isGlobal(spec)) return undefined;
  if (stoppedOn.includes(node.aid) || replicas.some((replica) => replica.node === node.aid)) return 'placed';
  return matches(node, spec) ? 'absent' : undefined;
}

/**
 * Returns which local clients a node's proxy must not forward to replicas on other nodes. `specsHere` returns the
 * node's services. A container with its own network needs no rule for an absent service, because it gets no route to
 * that service (peers.ts).
 */
export function confinementOf(
  presence: Presence | undefined,
  specsHere: () => readonly ServiceSpec[],
): Pick<Publication, 'refusesHostNetwork' | 'staysOnNode'> {
  if (presence === undefined) return {};
  if (presence === 'placed') return { staysOnNode: true };
  const usesHostNetwork = ({ containers = {} }: ServiceSpec): boolean =>
    Object.values(containers).some(({ network }) => network === 'host');
  return specsHere().filter(isGlobal).some(usesHostNetwork) ? { refusesHostNetwork: true } : {};
}
