/** Which services an edge node gets. Pure. */
import { classOf } from '#agent/platform/peers/node-class.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { devicesOf, lackedDevices } from './devices.ts';

export const NOT_FOR_EDGE = 'is an edge node, and not chosen for it';

/** Whether the definition chooses the node: by its name, its labels or its devices, or by running on every node. */
export function isMeantFor(node: NodeView, spec: ServiceSpec): boolean {
  const hasItsDevices = devicesOf(spec).length > 0 && lackedDevices(node, spec).length === 0;
  return spec.on.includes(node.aid) || spec.mode === 'global' || spec.needs !== '' || hasItsDevices;
}

/** Whether the mesh has a node of the class `server`. Without one, the edge nodes run everything. */
export function hasServer(members: readonly NodeView[]): boolean {
  return members.some((node) => node.liveness !== 'left' && classOf(node) === 'server');
}
