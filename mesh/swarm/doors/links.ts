/** What rooms may ask about connections and who is there. Types only. */
import type { Instant, Millis } from '#core/time/time.ts';
import type { SealedEntry } from '#mesh/consensus/log.ts';
import type { Established } from '#mesh/hcth/establishment.ts';
import type { Aid, AidText } from '#mesh/hcth/identity-text.ts';
import type { SignedObject } from '#mesh/hcth/signed-object.ts';
import type { Address } from '#mesh/membership/address-policy.ts';
import type { DialTarget } from '#mesh/membership/dial-plan.ts';
import type { Ending, HelloVerdict, PeerIdentity, PeerVerdict, Turned } from '#mesh/session/host.ts';
import type { Session } from '#mesh/session/session.ts';
import type { ReqInPlace, ResInPlace } from '#mesh/wire/codec/call.ts';
import type { Accept, HandshakePayload, Hello, HelloMode, LinkMessage, ResumeBlock } from '#mesh/wire/message.ts';
import type { RefusalCode } from '#mesh/wire/refusal.ts';
import type { Context, Ends } from '../context.ts';
import type { Peer } from '../peer.ts';
import type { SplitAccount } from '../split-account.ts';
import type { ConnectionId } from '../step.ts';
import type { Liveness } from '../views.ts';

/** Connections as such. */
export interface ConnectionDoor {
  /** An interface came or went: every link is asked at once, everybody else is dialled anew. */
  onNetworkChanged(): void;
  onReceived(id: ConnectionId, bytes: Uint8Array): void;
  onConnection(id: ConnectionId, ends: Ends, initiate: { readonly target: DialTarget; readonly mode: HelloMode } | null): void;
  onConnected(id: ConnectionId, remote: Address, local: Address | null): void;
  dial(target: DialTarget, address: Address): void;
  onDialFailed(id: ConnectionId, why: string): void;
  /** A dial or a handshake to a target came to nothing. */
  attemptFailed(target: DialTarget | null, refused: boolean): void;
  onBacklog(id: ConnectionId, bytes: number): void;
  onHint(address: Address, meshTag: string | null, origin: 'mdns' | 'typed' | 'cache' | 'gossip'): void;
  /** What was dialled has been reached, or is being reached over another connection. */
  clearTarget(context: Context, reached?: boolean): void;
}

/** Standing links and links on demand. */
export interface TopologyDoor {
  /** The open link to a peer, marked as in use; null where a caller has to wait with {@link withLink}. */
  usableLink(peer: Peer): Session | null;
  /** Calls back once: with a link, dialled if necessary, or with null if there is none in time. */
  withLink(peer: Peer, timeoutMs: Millis, done: (session: Session | null) => void): void;
  onLinked(peer: Peer): void;
  onRelease(peer: Peer, body: Uint8Array): void;
  readonly wakeAt: Millis;
  tick(): void;
}

/** Answers for handshakes. */
export interface HandshakeDoor {
  helloTag(mode: HelloMode): Uint8Array;
  ledgerPosition(): { readonly term: number; readonly commit: number };
  hostName(): string;
  membershipRecord(): Uint8Array | null;
  establishedOf(aid: Aid): Established | undefined;
  establishedByHead(head: Uint8Array): Established | undefined;
  onEquivocation(session: Session, aid: Aid, proof: readonly SignedObject[], why: string): void;
  maySpendHandshake(session: Session): boolean;
  /** Whether something drawn once per handshake was seen before; reported, and refused. */
  recognize(session: Session, once: Uint8Array): Turned | undefined;
  onHello(session: Session, hello: Hello): HelloVerdict;
  onHelloAnswer(session: Session, hello: Hello): Turned | undefined;
  onResponder(session: Session, peer: PeerIdentity, payload: HandshakePayload): { readonly kind: 'go'; readonly resume: ResumeBlock | null } | Turned;
  onInitiator(session: Session, peer: PeerIdentity, payload: HandshakePayload): PeerVerdict;
  onAccepted(session: Session, peer: PeerIdentity, accept: Accept): PeerVerdict;
}

/** Open links. */
export interface LinkDoor {
  onOpen(session: Session, accept: Accept): void;
  onFrame(session: Session, bytes: number): void;
  onMessage(session: Session, message: LinkMessage): void;
  onCall(session: Session, call: ReqInPlace, record: Uint8Array): void;
  onAnswer(session: Session, answer: ResInPlace, record: Uint8Array): void;
  onViolation(session: Session, code: RefusalCode, why: string): void;
  onTooLarge(session: Session, bytes: number, bytesMax: number): void;
  onEnded(session: Session, ending: Ending): void;
  /** Ask a peer whether it lives; the number of the question, null where it cannot be asked. */
  ping(session: Session, command: number | null): number | null;
  misbehaved(session: Session, code: RefusalCode, why: string): void;
  /** Ask every peer that has not been asked in this slot: trust needs fresh answers. */
  tick(): void;
}

/** Members. */
export interface MemberDoor {
  /** Keep a link to this member and an eye on it. */
  watch(aid: Aid): void;
  /** It is no longer a member: `leave` of its own will, `forget` by a decision of others. */
  unwatch(text: AidText, how: 'leave' | 'forget' | 'bar'): void;
  wakeFlush(): void;
  /** A peer that the disk does not know yet is written down at once. */
  firstRecord(peer: Peer): void;
  flushPeers(all: boolean): void;
  /** Written only when something has changed: cards are worn by writes. */
  storePeerCache(): void;
  load(now: Instant): void;
}

/** Who is there. */
export interface PresenceDoor {
  /** This node has become a member. */
  begin(): void;
  /** Members came or went. */
  membersChanged(): void;
  /** The members that this node probes. */
  readonly neighbours: readonly string[];
  livenessOf(text: AidText): Liveness;
  /** It has had to contradict its death too often lately. */
  isUnstable(text: AidText): boolean;
  onLinked(peer: Peer): void;
  onUnlinked(peer: Peer, how: 'broken' | 'closed' | 'stopped' | 'left'): void;
  /** A frame came from it. */
  onHeard(peer: Peer): void;
  /** `refused`: its host is there, and nobody listens. */
  onDialFailed(id: string, refused: boolean): void;
  onMessage(peer: Peer, body: Uint8Array): void;
  /** Our own event loop stood still. */
  onStalled(lagMs: Millis): void;
  /** This node stops, or leaves the mesh; before the links are closed. */
  farewell(forGood: boolean): void;
  readonly wakeAt: Millis;
  tick(): void;
}

/** Splits of the network. */
export interface SplitDoor {
  /** What this node did in the newest one; null where it has lived through none. */
  readonly account: SplitAccount | null;
  /** A member cannot be reached any more; in which life it was. */
  onGone(id: AidText, incarnation: number): void;
  onReturned(id: AidText, incarnation: number): void;
  /** A command was refused because nothing can be decided here. */
  onRefused(what: string): void;
  /** An entry of the log was never committed, and is gone. */
  onDropped(sealed: SealedEntry): void;
  readonly wakeAt: Millis;
  tick(): void;
}
