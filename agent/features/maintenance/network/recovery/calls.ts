import type { Trial } from '../model/schemas.ts';
import type { Inspection, Step } from './policy.ts';

/** The calls with which the recovery of a lost network inspects and changes the machine. */
export interface RecoveryCalls {
  /** Whether a gateway responds. The check is cheap, and its result may lag by up to two calls. */
  hasGateway(): Promise<boolean>;
  lastTrial(): Promise<Trial | null>;
  /**
   * Returns the state of the network manager and the interfaces. Sends packets to the gateways and to known neighbours,
   * and takes some seconds.
   */
  inspect(): Promise<Inspection>;
  /**
   * Restores the profiles that are certainly damaged, and saves a copy of the rest. Returns the paths of the damaged
   * profiles. Call it while the network works.
   */
  saveProfiles(): Promise<readonly string[]>;
  /** Restores and loads all profiles that may be damaged, and returns their paths. Call it when the network is lost. */
  restoreProfiles(): Promise<readonly string[]>;
  perform(step: Step): Promise<void>;
}
