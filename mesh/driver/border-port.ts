/** What the border of a mesh needs from the node that it runs in. */
import type { CryptoPort, SignKey } from '#core/crypto/crypto.ts';
import type { Entropy } from '#core/random/random.ts';
import type { Millis } from '#core/time/time.ts';
import type { BorderEvent, Home } from '#mesh/border/step.ts';
import type { SiteChange } from '#mesh/federation/entries.ts';
import type { Sites } from '#mesh/federation/sites.ts';
import type { Aid } from '#mesh/hcth/identity-text.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Transport } from '#mesh/transport/transport.ts';
import type { DriverClock } from './clock.ts';

export interface BorderPort {
  readonly crypto: CryptoPort;
  readonly entropy: Entropy;
  readonly clock: DriverClock;
  readonly transport: Transport;
  readonly handshakesPerSecond: number;
  readonly listenHosts: readonly string[] | undefined;
  /** The TCP port on which this node listens for other meshes. */
  readonly port: number;
  /** Returns the federation state from the log; null while this node belongs to no mesh. */
  sites(): Sites | null;
  /** The voters. Returns the same array until the configuration changes. */
  voters(): readonly string[];
  /** The current gateway, if known. */
  leader(): string | null;
  /** Whether this node is the gateway now. */
  leads(): boolean;
  /** Whether this node holds the leader lease at this instant (C-60). */
  hasLease(): boolean;
  nodes(): readonly NodeView[];
  mesh(): Pick<Home, 'name' | 'profile'> | null;
  /** Returns this node's own identity and signing key, which are never revealed to other meshes. */
  self(): { readonly aid: Aid; readonly signKey: SignKey } | null;
  /** The seed of this node's site signing key, created and stored on first use. */
  siteKeySeed(): Uint8Array;
  /** Commits a change to the log; rejects if that fails. */
  enter(change: SiteChange): Promise<void>;
  call(who: string, verb: string, body: Uint8Array, timeoutMs: Millis): Promise<Uint8Array>;
  event(event: BorderEvent): void;
}
