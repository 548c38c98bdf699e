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
  /** The MAC address of the remote end, or null if the kernel's neighbour table does not have it. */
  readonly mac: string | null;
}

/** The handshake state that is kept while the stored peer record is reread. */
export interface Recheck {
  readonly peer: PeerIdentity;
  readonly block: ResumeBlock | null;
  readonly probed: 'silent' | 'answers' | null;
}

/** One connection: its session, and the state that the node keeps beside the session. */
export interface Connection {
  readonly session: Session;
  readonly target: DialTarget | null;
  readonly openedAt: Millis;
  readonly source: string;
  /** The peer's handshake payload, or null before it arrives. */
  payload: HandshakePayload | null;
  /** The resume block that this node sent in the handshake, or null if it has sent none. */
  ourBlock: ResumeBlock | null;
  lobby: 'guest' | 'host' | null;
  counted: 'half-open' | 'open' | 'no';
  /** The pending probe while the handshake waits for the peer's earlier session to respond; otherwise null. */
  probe: {
    readonly until: Millis;
    readonly peer: PeerIdentity;
    readonly block: ResumeBlock | null;
    readonly question: number | null;
  } | null;
  /** The handshake state while the stored peer record is reread (R6); otherwise null. */
  recheck: Recheck | null;
  pings: Map<number, { readonly at: Millis; readonly command: number | null }>;
  /** The bytes of this connection's incomplete frame, as counted in the total over all connections. */
  bytesHeld: number;
  /** The key of the remote machine: its MAC address if known, otherwise its source address. */
  readonly machine: string;
  readonly mac: string | null;
  /** The local address; null if the runner does not report it. */
  readonly local: Address | null;
  /** How the connection passes through another member, or undefined for a direct connection. */
  route: Route | undefined;
  /** Why the connection appears to pass an unannounced relay; otherwise null. */
  relayed: string | null;
  paused: boolean;
  pausedUntil: Millis;
  /** The time at which the link is closed unless something is received after a probe. NEVER if no probe is pending. */
  aliveBy: Millis;
  /** Whether to renew the session once no call is in progress, in order to advertise a new frame size. */
  renewWanted: boolean;
  /** The largest frame payload, in bytes, that this node's ACCEPT message allowed the peer to send. */
  payloadBytesMaxAdvertised: number;
}
