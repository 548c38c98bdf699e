/**
 * The session host (mesh/session/host.ts) for connections between meshes. It uses an ephemeral identity, so the member's name and history stay private. The
 * mesh that it represents is proved after the handshake, inside the encrypted connection.
 */
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { assert } from '#core/errors/assert.ts';
import type { Entropy } from '#core/random/random.ts';
import type { Millis } from '#core/time/time.ts';
import { decodeBoot, makeBoot } from '#mesh/hcth/boot-event.ts';
import { createIdentity, IDENTITY_RANDOM_BYTES } from '#mesh/hcth/create-identity.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import { labelled } from '#mesh/hcth/labels.ts';
import { HandshakeMemory } from '#mesh/session/handshake-memory.ts';
import type {
  Ending,
  HelloVerdict,
  LocalIdentity,
  PeerIdentity,
  PeerVerdict,
  SessionHandle,
  SessionHost,
  Rejection,
} from '#mesh/session/host.ts';
import { LEVEL_RATES } from '#mesh/session/limits.ts';
import { passingLink } from '#mesh/session/passing-link.ts';
import { type ReqInPlace, reqOf, type ResInPlace, resOf } from '#mesh/wire/codec/call.ts';
import type { Accept, Hello, SessionMessage } from '#mesh/wire/message.ts';
import type { RefusalCode } from '#mesh/wire/refusal.ts';
import { MESH_VERSION } from '#mesh/wire/mesh-version.ts';
import { BORDER_LIMITS as LIMITS } from './limits.ts';

export interface ConnectionHandlers {
  onOpen(session: SessionHandle): void;
  onMessage(session: SessionHandle, message: SessionMessage): void;
  onViolation(session: SessionHandle, why: string): void;
  onEnded(session: SessionHandle, ending: Ending): void;
  maySpend(session: SessionHandle): boolean;
}

const NO_TAG = new Uint8Array(8);

/** The rate limit for a peer whose mesh has not been authenticated yet. */
export const FIRST_RATE = LEVEL_RATES[1] ?? { framesPerSecond: 2, bytesPerSecond: 8_192 };
const ANCHOR = labelled('HCTH1:site');

/** Creates an ephemeral identity that lasts until the agent stops. */
function ephemeralIdentity(crypto: CryptoPort, entropy: Entropy): LocalIdentity {
  const nothing = new Uint8Array(32);
  const { identity } = createIdentity(crypto, entropy(IDENTITY_RANDOM_BYTES), {
    kind: 'none',
    digest: nothing,
    secret: nothing,
    facts: new Map(),
  });
  const { established, signKey, staticKey } = identity;
  const { aid, head } = established;
  const about = {
    aid,
    incarnation: 1,
    nonce: entropy(16),
    establishmentHead: head,
    previousBoot: nothing,
    previousStatement: nothing,
  };
  const bootObject = makeBoot(crypto, signKey, { ...about, why: 'first', software: 'robonet' });
  const boot = decodeBoot(bootObject.body);
  assert(boot !== undefined, 'a boot event of our own decodes');
  return { aid, text: aidText(aid), signKey, staticKey, established, bootObject, boot };
}

export class BorderHost implements SessionHost {
  readonly supportedVersion = MESH_VERSION;
  readonly crypto: CryptoPort;
  readonly entropy: Entropy;
  readonly self: LocalIdentity;
  readonly #handlers: ConnectionHandlers;
  readonly #handshakes = new HandshakeMemory();
  /** The current wall time, which is recorded with each handshake to detect and report replays. */
  now: Millis = 0;

  constructor(crypto: CryptoPort, entropy: Entropy, keeper: ConnectionHandlers) {
    this.crypto = crypto;
    this.entropy = entropy;
    this.self = ephemeralIdentity(crypto, entropy);
    this.#handlers = keeper;
  }

  onHello(_: SessionHandle, { mode }: Hello): HelloVerdict {
    if (mode !== 2)
      return { kind: 'refuse', code: 'MESH_MISMATCH', why: 'this is the federation port; members use another port' };
    return { kind: 'go', psk: null, answerTag: NO_TAG };
  }

  onHelloAnswer(_: SessionHandle, { meshTag }: Hello): Rejection | undefined {
    const isMember = meshTag.some((byte) => byte !== 0);
    return isMember
      ? { kind: 'refuse', code: 'MESH_MISMATCH', why: 'that is the member port of a mesh, not its federation port' }
      : undefined;
  }

  maySpendHandshake(session: SessionHandle): boolean {
    return this.#handlers.maySpend(session);
  }

  beganHandshake(once: Uint8Array): void {
    this.#handshakes.ours(once);
  }

  recognize(_: SessionHandle, once: Uint8Array): Rejection | undefined {
    return this.#handshakes.recognize(once) === undefined
      ? undefined
      : { kind: 'refuse', code: 'HS_FAIL', why: 'a recorded handshake is replayed' };
  }

  completedHandshake(session: SessionHandle, ephemeral: Uint8Array): void {
    this.#handshakes.completed(ephemeral, { at: this.now, source: session.source });
  }

  onResponder(): { readonly kind: 'go'; readonly resume: null } {
    return { kind: 'go', resume: null };
  }

  onInitiator(_: SessionHandle, peer: PeerIdentity): PeerVerdict {
    return this.#accept(peer);
  }

  onAccepted(_: SessionHandle, peer: PeerIdentity): PeerVerdict {
    return this.#accept(peer);
  }

  #accept(peer: PeerIdentity): PeerVerdict {
    const accept: Accept = {
      kind: 'accept',
      meshId: null,
      level: 0,
      role: 'site',
      verdict: 'first-contact',
      resume: null,
      limits: { payloadBytesMax: LIMITS.payloadBytesMax, ...FIRST_RATE },
      proof: null,
    };
    return { kind: 'accept', accept, link: passingLink(this.crypto, this.self, peer, ANCHOR) };
  }

  onOpen(session: SessionHandle): void {
    this.#handlers.onOpen(session);
  }

  onMessage(session: SessionHandle, message: SessionMessage): void {
    this.#handlers.onMessage(session, message);
  }

  onCall(session: SessionHandle, call: ReqInPlace, record: Uint8Array): void {
    this.#handlers.onMessage(session, reqOf(call, record));
  }

  onAnswer(session: SessionHandle, answer: ResInPlace, record: Uint8Array): void {
    this.#handlers.onMessage(session, resOf(answer, record));
  }

  onFrame(): void {
    // Frames need no handling beyond their messages.
  }

  onViolation(session: SessionHandle, _: RefusalCode, why: string): void {
    this.#handlers.onViolation(session, why);
  }

  onTooLarge(): void {
    // All messages fit the smallest frame size that the protocol allows.
  }

  onEnded(session: SessionHandle, ending: Ending): void {
    this.#handlers.onEnded(session, ending);
  }

  // Connections between meshes neither know nor reveal anything about members, so the methods below return nothing.

  establishedOf(): undefined {
    return undefined;
  }

  establishedByHead(): undefined {
    return undefined;
  }

  onOldKey(): void {
    // Ephemeral identities never rotate their key.
  }

  onEquivocation(): void {
    // Ephemeral identities have no history.
  }

  ledgerPosition(): { readonly term: number; readonly commit: number } {
    return { term: 0, commit: 0 };
  }

  membershipRecord(): null {
    return null;
  }

  ownResolution(): null {
    return null;
  }

  hostName(): string {
    return '';
  }

  helloTag(): Uint8Array {
    return NO_TAG;
  }
}
