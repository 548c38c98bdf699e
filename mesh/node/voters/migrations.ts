/** Keeps the voters that releases up to 0.5 chose, until the owner sets a node's class. */
import type { Capabilities } from '#mesh/node/state/views.ts';

/** Whether the node counts as a laptop because those releases treated every node with a battery as one. */
export function wasLaptop(capabilities: Capabilities | null | undefined): boolean {
  return capabilities?.origin === 'upgraded' && capabilities.class === undefined && capabilities.battery === true;
}
