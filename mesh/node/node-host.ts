/** Implements the session's host interface (mesh/session/host.ts) with the node's components. */
import type { CryptoPort } from '#core/crypto/crypto.ts';
import type { Entropy } from '#core/random/random.ts';
import type { Millis } from '#core/time/time.ts';
import type { Established } from '#mesh/hcth/establishment.ts';
import type { Aid } from '#mesh/hcth/identity-text.ts';
import type { SignedObject } from '#mesh/hcth/signed-object.ts';
import type { HandshakeChecks } from '#mesh/node/admission/handshake-checks.ts';
import type { ConflictResolutions } from '#mesh/node/history/conflict-resolutions.ts';
import type { EvidenceRegistry } from '#mesh/node/history/evidence-registry.ts';
import type { KeyRotations } from '#mesh/node/history/key-rotations.ts';
import type { Links } from '#mesh/node/links/links.ts';
import type { Rpc } from '#mesh/node/links/rpc.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type {
  Ending,
  HelloVerdict,
  LocalIdentity,
  PeerIdentity,
  PeerVerdict,
  SessionHost,
  Rejection,
} from '#mesh/session/host.ts';
import type { Session } from '#mesh/session/session.ts';
import type { ReqInPlace, ResInPlace } from '#mesh/wire/codec/call.ts';
import type { Accept, HandshakePayload, Hello, HelloMode, LinkMessage, ResumeBlock } from '#mesh/wire/message.ts';
import type { RefusalCode } from '#mesh/wire/refusal.ts';

interface Dependencies {
  readonly links: Links;
  readonly rpc: Rpc;
  readonly evidence: EvidenceRegistry;
  readonly rotations: KeyRotations;
  readonly resolutions: ConflictResolutions;
  readonly handshakes: HandshakeChecks;
}

export class NodeHost implements SessionHost {
  readonly crypto: CryptoPort;
  readonly entropy: Entropy;
  readonly self: LocalIdentity;
  readonly #node: NodeContext;
  readonly #deps: Dependencies;

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
    this.crypto = node.crypto;
    this.entropy = node.entropy;
    this.self = node.self;
  }

  get supportedVersion(): number {
    return this.#node.supportedVersion;
  }

  helloTag(mode: HelloMode): Uint8Array {
    return this.#deps.handshakes.helloTag(mode);
  }

  ledgerPosition(): { readonly term: number; readonly commit: number } {
    return this.#deps.handshakes.ledgerPosition();
  }

  hostName(): string {
    return this.#deps.handshakes.hostName();
  }

  membershipRecord(): Uint8Array | null {
    return this.#deps.handshakes.membershipRecord();
  }

  ownResolution(): SignedObject | null {
    return this.#deps.resolutions.ownResolution();
  }

  establishedOf(aid: Aid): Established | undefined {
    return this.#deps.handshakes.establishedOf(aid);
  }

  establishedByHead(head: Uint8Array): Established | undefined {
    return this.#deps.handshakes.establishedByHead(head);
  }

  onOldKey(session: Session, aid: Aid, why: string): void {
    return this.#deps.rotations.onOldKey(session, aid, why);
  }

  onEquivocation(aid: Aid, proof: readonly SignedObject[], why: string): void {
    return this.#deps.evidence.onEquivocation(aid, proof, why);
  }

  retryAfterMs({ remote }: Session): Millis {
    return this.#node.gate.retryAfterMs(this.#node.isKnownHost(remote.host), this.#node.now.mono);
  }

  maySpendHandshake(session: Session): boolean {
    return this.#deps.handshakes.maySpendHandshake(session);
  }

  beganHandshake(once: Uint8Array): void {
    this.#deps.handshakes.memory.ours(once);
  }

  recognize(session: Session, once: Uint8Array): Rejection | undefined {
    return this.#deps.handshakes.recognize(session, once);
  }

  completedHandshake(session: Session, ephemeral: Uint8Array): void {
    this.#deps.handshakes.memory.completed(ephemeral, { at: this.#node.now.wall, source: session.source });
  }

  onHello(session: Session, hello: Hello): HelloVerdict {
    return this.#deps.handshakes.onHello(session, hello);
  }

  onHelloAnswer(session: Session, hello: Hello): Rejection | undefined {
    return this.#deps.handshakes.onHelloAnswer(session, hello);
  }

  onResponder(
    session: Session,
    peer: PeerIdentity,
    payload: HandshakePayload,
  ): { readonly kind: 'go'; readonly resume: ResumeBlock | null } | Rejection {
    return this.#deps.handshakes.onResponder(session, peer, payload);
  }

  onInitiator(session: Session, peer: PeerIdentity, payload: HandshakePayload): PeerVerdict {
    return this.#deps.handshakes.onInitiator(session, peer, payload);
  }

  onAccepted(session: Session, peer: PeerIdentity, accept: Accept): PeerVerdict {
    return this.#deps.handshakes.onAccepted(session, peer, accept);
  }

  onOpen(session: Session): void {
    return this.#deps.links.onOpen(session);
  }

  onFrame(session: Session): void {
    return this.#deps.links.onFrame(session);
  }

  onMessage(session: Session, message: LinkMessage): void {
    return this.#deps.links.onMessage(session, message);
  }

  onCall(session: Session, call: ReqInPlace, record: Uint8Array): void {
    const peer = this.#deps.links.speakerOf(session);
    if (peer !== undefined) this.#deps.rpc.onCall(session, peer, call, record);
  }

  onAnswer(session: Session, answer: ResInPlace, record: Uint8Array): void {
    const peer = this.#deps.links.speakerOf(session);
    if (peer !== undefined) this.#deps.rpc.onAnswer(peer, answer, record);
  }

  onViolation(session: Session, code: RefusalCode, why: string): void {
    return this.#deps.links.onViolation(session, code, why);
  }

  onTooLarge(session: Session, bytes: number, bytesMax: number): void {
    this.#deps.links.onTooLarge(session, bytes, bytesMax);
  }

  onEnded(session: Session, ending: Ending): void {
    return this.#deps.links.onEnded(session, ending);
  }
}
