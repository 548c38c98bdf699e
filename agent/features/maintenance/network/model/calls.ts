/** What the network port offers. */
import type { NetworkState, Trial } from './schemas.ts';
import type { Setting } from './settings.ts';

export interface Probe {
  readonly state: NetworkState;
  /** The names of the interfaces whose gateway responds. */
  readonly routed: readonly string[];
  readonly hasNameServer: boolean;
  /** False while NetworkManager uses another profile than the profile on trial. */
  readonly isApplied: boolean;
}

export interface NetworkCalls {
  describe(): Promise<NetworkState>;
  /** Returns the network's state, and whether the gateways and name servers respond to a packet. */
  probe(): Promise<Probe>;
  /** Whether another machine on that interface's network has the address. */
  isTaken(link: string, host: string): Promise<boolean>;
  lastTrial(): Promise<Trial | null>;
  /** Applies the setting. Unless it is kept, the system reverts it after `revertMs` or at the next boot, without the agent. */
  begin(id: string, setting: Setting): Promise<void>;
  /** Ends the open trial, and keeps its settings. Like `revert`, does nothing unless a trial is open. */
  keep(outcome: string): Promise<void>;
  revert(reason: string): Promise<void>;
  /** Turns Wi-Fi power saving off, and avoids known faults of the radio. */
  tuneRadio(): Promise<void>;
}
