/**
 * Remote devices: nodes at another site, which hold only their own apps and data
 * (docs/internals/authority.md#remote-devices).
 */
import type { NodeView } from '#mesh/node/state/views.ts';

export const isRemote = (node: Pick<NodeView, 'access'> | undefined): boolean => node?.access?.remote === true;

/**
 * Whether a node may run the work that is assigned specifically to it. A remote device may, although it lacks the right
 * `host`.
 */
export const mayRunOwn = ({ access }: Pick<NodeView, 'access'>): boolean =>
  access?.rights.host !== false || access.rights.own;
