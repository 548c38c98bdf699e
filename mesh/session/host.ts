/** The interface through which a session queries and notifies its node. The swarm implements it; all methods are synchronous and do no I/O. */
import type { CryptoPort, DhKey, SignKey } from '#core/crypto/crypto.ts';
import type { Entropy } from '#core/random/random.ts';
import type { Millis } from '#core/time/time.ts';
import type { Boot } from '#mesh/hcth/boot-event.ts';
import type { Established } from '#mesh/hcth/establishment.ts';
import type { Aid, AidText } from '#mesh/hcth/identity-text.ts';
import type { Address } from '#mesh/membership/address-policy.ts';
import type { SignedObject } from '#mesh/hcth/signed-object.ts';
import type { ReqInPlace, ResInPlace } from '#mesh/wire/codec/call.ts';
import type {
  Accept,
  HandshakePayload,
  Hello,
  HelloMode,
  LinkMessage,
  Reject,
  ResumeBlock,
  SignedBytes,
} from '#mesh/wire/message.ts';
import type { FarewellCode, RefusalCode } from '#mesh/wire/refusal.ts';
import type { LevelRate } from './limits.ts';
import type { LinkStart } from './link.ts';

export interface SessionOptions {
  readonly id: number;
  readonly initiator: boolean;
  readonly remote: Address;
  /** The admission mode that the initiator requests. Unused on the responder. */
  readonly mode: HelloMode;
  readonly tokenId: Uint8Array | null;
  readonly psk: Uint8Array | null;
  readonly rates: readonly LevelRate[];
  /** Whether the connection is relayed, running inside a link to another member. */
  readonly isCarried?: boolean;
  /** Whether the peer is probably a member at another site, whose handshake may take longer. */
  readonly isDistant?: boolean;
}

export type SessionState = 'opening' | 'open' | 'closed';

/** The view of a session that its host receives. */
export interface SessionHandle {
  readonly id: number;
  readonly initiator: boolean;
  readonly remote: Address;
  /** The key by which connection limits are counted. */
  readonly source: string;
  readonly openedAt: Millis;
  /** The peer's identity, or null until the handshake has proved it. */
  readonly peer: PeerIdentity | null;
  readonly state: SessionState;
  readonly mode: HelloMode;
  readonly tokenId: Uint8Array | null;
}

/** This node's identity and credentials. */
export interface LocalIdentity {
  readonly aid: Aid;
  readonly text: AidText;
  readonly signKey: SignKey;
  readonly staticKey: DhKey;
  readonly established: Established;
  readonly bootObject: SignedObject;
  readonly boot: Boot;
}

/** A peer whose identity the handshake has proved. */
export interface PeerIdentity {
  readonly aid: Aid;
  readonly text: AidText;
  readonly established: Established;
  readonly bootObject: SignedObject;
  readonly boot: Boot;
}

/** A refusal with its details. */
export interface Rejection {
  readonly kind: 'refuse';
  readonly code: RefusalCode;
  /** The reason, for the local event log. The peer gets only the code. */
  readonly why: string;
  readonly evidence?: readonly SignedBytes[];
  readonly retryAfterMs?: Millis;
}

export type HelloVerdict =
  | { readonly kind: 'go'; readonly psk: Uint8Array | null; readonly answerTag: Uint8Array }
  /** Hands the connection over: `take` ends the session, and passes the connection on with its first frame. */
  | { readonly kind: 'hand-over'; readonly take: (hello: Uint8Array) => void }
  | Rejection;

export type PeerVerdict =
  | { readonly kind: 'accept'; readonly accept: Accept; readonly link: LinkStart }
  | { readonly kind: 'wait' }
  | Rejection;

/** Why a connection ended, and which side ended it. */
export interface Ending {
  readonly by: 'us' | 'peer' | 'network';
  readonly code: RefusalCode | FarewellCode | null;
  readonly why: string;
  /**
   * The peer's REJECT message, if it sent one. Unless it is encrypted (`sealed`), it may have been forged on the path.
   */
  readonly reject?: Reject & { readonly sealed: boolean };
}

export interface SessionHost {
  readonly crypto: CryptoPort;
  readonly entropy: Entropy;
  readonly self: LocalIdentity;
  /** The highest mesh version this agent supports. */
  readonly supportedVersion: number;
  /** On the responder, decides how to continue after the initiator's HELLO. */
  onHello(session: SessionHandle, hello: Hello): HelloVerdict;
  /** On the initiator, checks the responder's HELLO. Returning a rejection ends the attempt. */
  onHelloAnswer(session: SessionHandle, hello: Hello): Rejection | undefined;
  /**
   * On the responder, decides whether to do public-key work for an unauthenticated peer. False refuses the peer with
   * RATE_LIMIT.
   */
  maySpendHandshake(session: SessionHandle): boolean;
  /** On the responder, returns how long a caller that exceeded the handshake budget should wait before it retries. */
  retryAfterMs?(session: SessionHandle): Millis;
  /** Records a per-handshake value that this side sends: its random bytes or ephemeral key. */
  beganHandshake(once: Uint8Array): void;
  /** Checks the peer's per-handshake value. Returns a rejection if the value was seen before or is this node's own. */
  recognize(session: SessionHandle, once: Uint8Array): Rejection | undefined;
  /** Records the ephemeral key with which the peer completed its handshake. */
  completedHandshake(session: SessionHandle, ephemeral: Uint8Array): void;
  /**
   * On the initiator, called when the responder has proved its identity. Returns this node's resume block for the
   * responder, or a rejection.
   */
  onResponder(
    session: SessionHandle,
    peer: PeerIdentity,
    payload: HandshakePayload,
  ): { readonly kind: 'go'; readonly resume: ResumeBlock | null } | Rejection;
  /**
   * On the responder, called when the initiator has proved its identity. After returning `wait`, the host must later
   * call `session.decide`.
   */
  onInitiator(session: SessionHandle, peer: PeerIdentity, payload: HandshakePayload): PeerVerdict;
  /**
   * On the initiator, called when the responder has accepted this node. Decides whether to accept the responder in
   * turn.
   */
  onAccepted(session: SessionHandle, peer: PeerIdentity, accept: Accept): PeerVerdict;
  /** Called when both sides have accepted and the session is open. */
  onOpen(session: SessionHandle, accept: Accept): void;
  /** Called for each received message, in order. */
  onMessage(session: SessionHandle, message: LinkMessage): void;
  /** Called for each RPC request, in order. The request is a view into the frame's buffer, which is not reused. */
  onCall(session: SessionHandle, call: ReqInPlace, record: Uint8Array): void;
  /** Called for each RPC response, in order. As in {@link onCall}, the response is a view into the frame's buffer. */
  onAnswer(session: SessionHandle, answer: ResInPlace, record: Uint8Array): void;
  /** Called once for each authenticated frame, before its messages are delivered. */
  onFrame(session: SessionHandle, bytes: number): void;
  /** Called when an authenticated peer violates the protocol in a way that nobody else can have caused (class PV). */
  onViolation(session: SessionHandle, code: RefusalCode, why: string): void;
  /** Called when an outgoing message is dropped because the peer would not accept a frame of its size. */
  onTooLarge(session: SessionHandle, bytes: number, bytesMax: number): void;
  /** Called when the connection has ended. No further calls follow. */
  onEnded(session: SessionHandle, ending: Ending): void;
  /**
   * Returns the key log that this node holds for an identity. `establishedByHead` finds it by the digest of its newest
   * event.
   */
  establishedOf(aid: Aid): Established | undefined;
  establishedByHead(head: Uint8Array): Established | undefined;
  /** Called when a peer is refused because it authenticated with a key that a rotation has replaced. */
  onOldKey(session: SessionHandle, aid: Aid, why: string): void;
  /** Called when an identity's own signatures prove that it has equivocated. */
  onEquivocation(aid: Aid, proof: readonly SignedObject[], why: string): void;
  /** Returns this node's term and commit index, for the handshake payload. */
  ledgerPosition(): { readonly term: number; readonly commit: number };
  /** Returns this node's membership record, with which a member whose log is behind can still verify this node. */
  membershipRecord(): Uint8Array | null;
  /**
   * Returns the owner's resolution that this machine is the original, while peers refuse it because of a copy;
   * otherwise null.
   */
  ownResolution(): SignedObject | null;
  /** This machine's name, sent when it asks for admission. */
  hostName(): string;
  /** Returns the mesh tag that this node's HELLO carries in this mode. */
  helloTag(mode: HelloMode): Uint8Array;
}
