/** What the discovery feature offers to clients and other features. */
import type { Contract } from '#agent/platform/contract/contract.ts';
import type { AdmissionRequest } from '#mesh/node/state/views.ts';
import type { PendingProperties } from '#provisioner/discover/mdns/txt.ts';
import type { PendingBoard } from './public/pending-board.ts';
import type { Presence } from './presence.ts';

export interface DiscoveryInterface {
  readonly presence: Presence;
  /** Returns the discovered machines that belong to no mesh and are not among these admission requests. */
  pendingBoards(requests: readonly AdmissionRequest[]): readonly PendingBoard[];
  /** Sets what is advertised about this node until it is a member. */
  describePending(describe: () => PendingProperties | null): void;
  /** Registers a listener that is called when addresses or membership may have changed. */
  onChange(listener: () => void): void;
}

export const contract = {
  events: {
    INTERFACE_CHANGED: 'the network interfaces in use have changed',
    NO_INTERFACE: 'no usable LAN interface; `robonet doctor` shows why each interface was skipped',
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    discovery: typeof contract;
  }
  interface Provided {
    discovery: DiscoveryInterface;
  }
}
