/** A connection: its session, and the state that the node's components keep for it. */
import type { Millis } from '#core/time/time.ts';
import type { AidText } from '#mesh/hcth/identity-text.ts';
import type { DialTarget } from '#mesh/membership/dial-plan.ts';
import type { Address } from '#mesh/membership/address-policy.ts';
import type { PeerIdentity } from '#mesh/session/host.ts';
import type { Session } from '#mesh/session/session.ts';
import type { HandshakePayload, ResumeBlock } from '#mesh/wire/message.ts';

/** How a connection passes through another member: as a relayed link to `member`, or as a join that was forwarded to a voter. */
type Route =
  | { readonly kind: 'relayed'; readonly via: AidText; readonly member: AidText }
  | { readonly kind: 'forwarded' };

export interface Ends {
  readonly route?: Route;
  readonly remote: Address;
  /** The local address; null if the runner does not report it. */
  readonly local: Address | null;
  /** Hardware address of the remote end, where the neighbour table knows it. */
  readonly mac: string | null;
}

/** The handshake state that is kept while the stored peer record is reread. */
export interface Recheck {
  readonly peer: PeerIdentity;
  readonly block: ResumeBlock | null;
  readonly probed: 'silent' | 'answers' | null;
}

/** What the swarm knows about one connection besides the session itself. */
export interface Connection {
  readonly session: Session;
  readonly target: DialTarget | null;
  readonly openedAt: Millis;
  readonly source: string;
  /** What the peer said in its handshake payload. */
  payload: HandshakePayload | null;
  /** The resume block that we showed. */
  ourBlock: ResumeBlock | null;
  lobby: 'guest' | 'host' | null;
  counted: 'half-open' | 'open' | 'no';
  /** Set while the handshake waits for the peer's earlier session to answer this probe. */
  probe: {
    readonly until: Millis;
    readonly peer: PeerIdentity;
    readonly block: ResumeBlock | null;
    readonly question: number | null;
  } | null;
  /** Set while the handshake waits for the stored peer record to be reread (R6). */
  recheck: Recheck | null;
  pings: Map<number, { readonly at: Millis; readonly command: number | null }>;
  /** Bytes of its unfinished frame, as counted in the sum over all connections. */
  bytesHeld: number;
  /** The machine it came from: its hardware address where that is known, else its source address. */
  readonly machine: string;
  readonly mac: string | null;
  /** The local address; null if the runner does not report it. */
  readonly local: Address | null;
  /** Undefined for a direct connection. */
  route: Route | undefined;
  /** Why the connection appears to pass an unannounced relay; otherwise null. */
  relayed: string | null;
  paused: boolean;
  pausedUntil: Millis;
  /** The link is closed if nothing is received by this time after a probe. */
  aliveBy: Millis;
  /** Renew the session when no call is in progress, to advertise a larger frame size. */
  renewWanted: boolean;
  /** What our ACCEPT said the peer may send in one frame. */
  payloadBytesMaxAdvertised: number;
}
