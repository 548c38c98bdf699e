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
  /** Initiator only: the admission mode that it requests. */
  readonly mode: HelloMode;
  readonly tokenId: Uint8Array | null;
  readonly psk: Uint8Array | null;
  readonly rates: readonly LevelRate[];
  /** The connection runs inside a link to another member. */
  readonly isCarried?: boolean;
  /** The peer is probably a member at another site, so its handshake may take longer. */
  readonly isDistant?: boolean;
}

export type SessionState = 'opening' | 'open' | 'closed';

/** One connection, as its host knows it. */
export interface SessionHandle {
  readonly id: number;
  readonly initiator: boolean;
  readonly remote: Address;
  /** The key by which connection limits are counted. */
  readonly source: string;
  readonly openedAt: Millis;
  /** Set once the handshake has proved it. */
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
  /** For the local event log. The peer gets only the code. */
  readonly why: string;
  readonly evidence?: readonly SignedBytes[];
  readonly retryAfterMs?: Millis;
}

export type HelloVerdict =
  | { readonly kind: 'go'; readonly psk: Uint8Array | null; readonly answerTag: Uint8Array }
  /** `take` ends the session, and passes the connection on with its first frame. */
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
  /** The contents of a REJECT. An unencrypted one may be forged on the path. */
  readonly reject?: Reject & { readonly sealed: boolean };
}

export interface SessionHost {
  readonly crypto: CryptoPort;
  readonly entropy: Entropy;
  readonly self: LocalIdentity;
  /** The highest mesh version this agent supports. */
  readonly supportedVersion: number;
  /** Responder: an initiator's HELLO came. */
  onHello(session: SessionHandle, hello: Hello): HelloVerdict;
  /** Initiator: the responder's HELLO came; a refusal ends the attempt. */
  onHelloAnswer(session: SessionHandle, hello: Hello): Rejection | undefined;
  /** Responder: called before public-key work for an unauthenticated peer; false refuses with RATE_LIMIT. */
  maySpendHandshake(session: SessionHandle): boolean;
  /** Responder: when a caller that found no budget should try again. */
  retryAfterMs?(session: SessionHandle): Millis;
  /** Records a per-handshake value that this side sends: its random bytes or ephemeral key. */
  beganHandshake(once: Uint8Array): void;
  /** Checks the peer's per-handshake value, and refuses one that was seen before or is this node's own. */
  recognize(session: SessionHandle, once: Uint8Array): Rejection | undefined;
  /** The other side proved itself with this ephemeral key. */
  completedHandshake(session: SessionHandle, ephemeral: Uint8Array): void;
  /** Initiator: the responder proved itself; our resume block for it, or a refusal. */
  onResponder(
    session: SessionHandle,
    peer: PeerIdentity,
    payload: HandshakePayload,
  ): { readonly kind: 'go'; readonly resume: ResumeBlock | null } | Rejection;
  /** Responder: the initiator proved itself. `wait` promises a later call of `session.decide`. */
  onInitiator(session: SessionHandle, peer: PeerIdentity, payload: HandshakePayload): PeerVerdict;
  /** Initiator: the responder accepted us; accept it in turn. */
  onAccepted(session: SessionHandle, peer: PeerIdentity, accept: Accept): PeerVerdict;
  /** Both sides have accepted. */
  onOpen(session: SessionHandle, accept: Accept): void;
  /** One message, in order. */
  onMessage(session: SessionHandle, message: LinkMessage): void;
  /** A call, in order. It is a view into the frame, which is not reused. */
  onCall(session: SessionHandle, call: ReqInPlace, record: Uint8Array): void;
  /** An answer, in order; as {@link onCall}. */
  onAnswer(session: SessionHandle, answer: ResInPlace, record: Uint8Array): void;
  /** An authenticated frame arrived; called once per frame before its messages. */
  onFrame(session: SessionHandle, bytes: number): void;
  /** An authenticated peer broke a rule that only it can have broken (class PV). */
  onViolation(session: SessionHandle, code: RefusalCode, why: string): void;
  /** A message was dropped because the peer would not accept a frame of its size. */
  onTooLarge(session: SessionHandle, bytes: number, bytesMax: number): void;
  /** The connection is over; nothing more will come. */
  onEnded(session: SessionHandle, ending: Ending): void;
  /** The establishment log we hold of an identity, by identity or by the digest of its newest event. */
  establishedOf(aid: Aid): Established | undefined;
  establishedByHead(head: Uint8Array): Established | undefined;
  /** A peer authenticated with a key that a rotation has replaced, and is refused. */
  onOldKey(session: SessionHandle, aid: Aid, why: string): void;
  /** An identity has equivocated, as its own signatures prove. */
  onEquivocation(session: SessionHandle, aid: Aid, proof: readonly SignedObject[], why: string): void;
  /** Position in the mesh's log, for the handshake payload. */
  ledgerPosition(): { readonly term: number; readonly commit: number };
  /** Our membership record, so that a member whose log is behind can still verify us. */
  membershipRecord(): Uint8Array | null;
  /** The owner's resolution that this machine is the original, while a copy keeps it out; normally null. */
  ownResolution(): SignedObject | null;
  /** This machine's name, sent when it asks for admission. */
  hostName(): string;
  /** Tag that our own HELLO carries for this mode. */
  helloTag(mode: HelloMode): Uint8Array;
}
