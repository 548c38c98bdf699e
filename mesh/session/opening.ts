/**
 * The handshake from HELLO to ACCEPT, for both sides. Its frames are numbered separately from 0, and are not chained. Every failure has a code, and nothing
 * before mutual authentication affects trust.
 */
import { concat } from '#core/bytes/bytes.ts';
import { createHandshake, type Handshake } from '#mesh/channel/handshake.ts';
import {
  establishmentPart,
  type HandshakeRole,
  signBinding,
  verifyHandshakePayload,
} from '#mesh/hcth/handshake-payload.ts';
import type { EstablishmentEvent } from '#mesh/hcth/establishment-events.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import { labelled } from '#mesh/hcth/labels.ts';
import { decodeMessage, encodeMessage } from '#mesh/wire/codec/messages.ts';
import { decodeHandshakePayload, encodeHandshakePayload } from '#mesh/wire/codec/handshake-payload.ts';
import { checkHeader, type Frame } from '#mesh/wire/header.ts';
import { FLAG, MESSAGE_TYPE, messageTypeName } from '#mesh/wire/message-type.ts';
import { HELLO_BYTES_MAX, PAYLOAD_BYTES_MAX_PRE_AUTH, PAYLOAD_BYTES_MAX_STRANGER } from '#mesh/wire/limits.ts';
import type { Accept, HandshakePayload, Hello, HelloMode, Reject, ResumeBlock } from '#mesh/wire/message.ts';
import type { RefusalCode } from '#mesh/wire/refusal.ts';
import { advertisedVersion, FEATURE_RELAY, helloFeatures } from '#mesh/wire/mesh-version.ts';
import type { PeerIdentity, PeerVerdict, SessionHost, Rejection, SessionHandle, SessionOptions } from './host.ts';
import type { LinkStart } from './link.ts';
import { LogFetch, LogServer } from './log-exchange.ts';
import { SealedChannel } from './sealed-channel.ts';

const PROTOCOL_VERSION = 1;
const PROLOGUE = labelled('HCTH1:prologue');
/** The bytes of keys and tags besides the payload in the larger of the handshake messages HS2 and HS3. */
const HANDSHAKE_OVERHEAD_BYTES = 96;
/** The length of the ephemeral public key with which the handshake messages HS1 and HS2 begin. */
const EPHEMERAL_BYTES = 32;

/**
 * The value that a node sends instead of the peer's address in its handshake payload when the connection is relayed
 * (W-27).
 */
export const SEEN_THROUGH_RELAY = 'relay';

export interface OpeningPort extends SessionHandle {
  peer: PeerIdentity | null;
  /** Writes one handshake frame, which is not part of the hash chain. Returns the frame's bytes. */
  sendOpening(type: number, sequence: number, payload: Uint8Array, sealed: SealedChannel | null): Uint8Array;
  /** Raises the limit on incoming frame payloads, once the peer is authenticated. */
  raiseLimit(payloadBytesMax: number): void;
  /** Refuses the peer and ends the session. */
  refuse(turned: Rejection): void;
  /** Ends the session because the peer refused this node. `sealed` is whether the REJECT was encrypted. */
  rejected(reject: Reject, sealed: boolean): void;
  /** Opens the session, once both sides have accepted each other. */
  open(peer: PeerIdentity, channel: SealedChannel, start: LinkStart, theirs: Accept): void;
}

/** A handshake payload that cannot be verified until its sender's establishment log is fetched. */
interface Unproved {
  readonly role: HandshakeRole;
  readonly payload: HandshakePayload;
  readonly log: LogFetch;
}

type Stage = 'hello' | 'hs1' | 'hs2' | 'hs3' | 'judging' | 'accept' | 'over';

/** Runs the handshake of one session, which owns and drives this object. */
export class Opening {
  mode: HelloMode;
  /** On the responder, the id of the invitation that the initiator presents; otherwise null. */
  tokenId: Uint8Array | null = null;
  /**
   * The highest mesh version that the peer supports. It comes from the peer's HELLO, which the handshake authenticates
   * as its prologue.
   */
  peerVersion = 1;
  readonly #session: OpeningPort;
  readonly #host: SessionHost;
  readonly #options: SessionOptions;
  #stage: Stage = 'hello';
  #sent = 0;
  #received = 0;
  #ownHello: Uint8Array = new Uint8Array(0);
  /** The peer's ephemeral public key for this handshake. */
  #theirEphemeral: Uint8Array = new Uint8Array(0);
  #handshake: Handshake | null = null;
  #channel: SealedChannel | null = null;
  #peer: PeerIdentity | null = null;
  /**
   * The link that this node created when it accepted the peer. The session opens once `theirs`, the peer's ACCEPT, is
   * also set.
   */
  #link: LinkStart | null = null;
  #theirs: Accept | null = null;
  /**
   * The peer's unverified payload while its establishment log is being fetched; otherwise null. Only EST messages are
   * expected meanwhile.
   */
  #unproved: Unproved | null = null;
  readonly #ownLog = new LogServer();

  constructor(session: OpeningPort, host: SessionHost, options: SessionOptions) {
    this.#session = session;
    this.#host = host;
    this.#options = options;
    this.mode = options.mode;
  }

  /**
   * The number of handshake frames received from the peer, including those that fetched or served an establishment log.
   */
  get framesRead(): number {
    return this.#received;
  }

  /** On the initiator, starts the handshake by sending HELLO. */
  start(): void {
    const { mode, tokenId } = this.#options;
    const meshTag = this.#host.helloTag(mode);
    const hello: Hello = {
      kind: 'hello',
      answer: false,
      versions: [PROTOCOL_VERSION],
      meshTag,
      mode,
      tokenId: mode === 1 ? tokenId : null,
      features: helloFeatures(this.#host.supportedVersion) | FEATURE_RELAY,
      random: this.#host.entropy(16),
    };
    this.#host.beganHandshake(hello.random);
    this.#ownHello = this.#send(MESSAGE_TYPE.HELLO, encodeMessage(hello));
  }

  /** Handles a frame that arrives before the session is open. */
  onFrame(frame: Frame): void {
    const plaintext = this.#openFrame(frame);
    if (plaintext === undefined) return;
    if (frame.type === MESSAGE_TYPE.REJECT) return this.#onReject(plaintext, (frame.flags & FLAG.ENC) !== 0);
    if (frame.type === MESSAGE_TYPE.EST_FETCH && this.#servesLog) return this.#onLogFetch(plaintext);
    const expected = this.#expected();
    if (frame.type !== expected) {
      const wanted = expected === undefined ? 'nothing' : messageTypeName(expected);
      return this.#refuseWith('FRAME_TYPE', `${messageTypeName(frame.type)} where ${wanted} was expected`);
    }
    switch (frame.type) {
      case MESSAGE_TYPE.HELLO:
        return this.#options.initiator ? this.#onHelloAnswer(frame, plaintext) : this.#onHello(frame, plaintext);
      case MESSAGE_TYPE.HS1:
        return this.#onHs1(plaintext);
      case MESSAGE_TYPE.HS2:
        return this.#onHs2(plaintext);
      case MESSAGE_TYPE.HS3:
        return this.#onHs3(plaintext);
      case MESSAGE_TYPE.EST:
        return this.#onLog(plaintext);
      default:
        return this.#onAccept(plaintext);
    }
  }

  /** Sends a REJECT, encrypted if both ends have session keys. */
  reject(reject: Reject): void {
    // The responder cannot decrypt anything until it has read the initiator's HS3.
    const sealed = this.#channel;
    if (this.#stage === 'over') return;
    this.#stage = 'over';
    this.#send(MESSAGE_TYPE.REJECT, encodeMessage(reject), sealed);
  }

  /** Delivers the node's deferred verdict. */
  decide(verdict: PeerVerdict): void {
    if (this.#stage === 'judging') this.#judged(verdict);
  }

  #expected(): number | undefined {
    if (this.#unproved !== null) return MESSAGE_TYPE.EST;
    switch (this.#stage) {
      case 'hello':
        return MESSAGE_TYPE.HELLO;
      case 'hs1':
        return MESSAGE_TYPE.HS1;
      case 'hs2':
        return MESSAGE_TYPE.HS2;
      case 'hs3':
        return MESSAGE_TYPE.HS3;
      case 'accept':
        return MESSAGE_TYPE.ACCEPT;
      case 'judging':
      case 'over':
        return undefined;
    }
  }

  #openFrame(frame: Frame): Uint8Array | undefined {
    const sealed = (frame.flags & FLAG.ENC) !== 0;
    let plaintext: Uint8Array | undefined = frame.payload;
    if (sealed) {
      plaintext = this.#channel?.open(frame);
      if (plaintext === undefined) {
        this.#refuseWith('AEAD_FAIL', 'a sealed frame does not open');
        return undefined;
      }
    } else if (frame.type === MESSAGE_TYPE.ACCEPT || (this.#channel !== null && frame.type !== MESSAGE_TYPE.REJECT)) {
      this.#refuseWith('AEAD_FAIL', `${messageTypeName(frame.type)} in the clear`);
      return undefined;
    }
    const wrong = checkHeader(frame, this.#received);
    if (wrong !== undefined || (frame.flags & FLAG.BATCH) !== 0) {
      this.#refuseWith(wrong?.code ?? 'FRAME_FLAGS', wrong?.why ?? 'a batch before the session is open');
      return undefined;
    }
    this.#received += 1;
    return plaintext;
  }

  #send(type: number, payload: Uint8Array, sealed: SealedChannel | null = null): Uint8Array {
    const frame = this.#session.sendOpening(type, this.#sent, payload, sealed);
    this.#sent += 1;
    return frame;
  }

  #refuseWith(code: RefusalCode, why: string): void {
    this.#refuse({ kind: 'refuse', code, why });
  }

  #defer(why: string): void {
    const retryAfterMs = this.#host.retryAfterMs?.(this.#session);
    this.#refuse({ kind: 'refuse', code: 'RATE_LIMIT', why, ...(retryAfterMs === undefined ? {} : { retryAfterMs }) });
  }

  #refuse(turned: Rejection): void {
    this.#session.refuse(turned);
    this.#stage = 'over';
  }

  #onReject(plaintext: Uint8Array, sealed: boolean): void {
    const decoded = decodeMessage(MESSAGE_TYPE.REJECT, plaintext);
    if (decoded.kind === 'refused' || decoded.message.kind !== 'reject')
      return this.#refuseWith('RMP_INVALID', 'a REJECT does not decode');
    this.#stage = 'over';
    this.#session.rejected(decoded.message, sealed);
  }

  #onHello(frame: Frame, plaintext: Uint8Array): void {
    const hello = this.#decodeHello(plaintext);
    if (hello === undefined) return;
    if (hello.answer) return this.#refuseWith('RMP_INVALID', 'a HELLO that answers nothing');
    const reflected = this.#host.recognize(this.#session, hello.random);
    if (reflected !== undefined) return this.#refuse(reflected);
    if (!hello.versions.includes(PROTOCOL_VERSION))
      return this.#refuseWith('VERSION_FLOOR', versionAdvice(hello.versions));
    this.mode = hello.mode;
    this.tokenId = hello.tokenId?.slice() ?? null;
    const verdict = this.#host.onHello(this.#session, hello);
    if (verdict.kind === 'refuse') return this.#refuse(verdict);
    if (verdict.kind === 'hand-over') return verdict.take(bytesOf(frame));
    const answer: Hello = {
      ...hello,
      answer: true,
      versions: [PROTOCOL_VERSION],
      meshTag: verdict.answerTag,
      tokenId: null,
      features: helloFeatures(this.#host.supportedVersion) | FEATURE_RELAY,
      random: this.#host.entropy(16),
    };
    this.#ownHello = this.#send(MESSAGE_TYPE.HELLO, encodeMessage(answer));
    this.#begin(concat(PROLOGUE, bytesOf(frame), this.#ownHello), verdict.psk);
    this.#stage = 'hs1';
  }

  #onHelloAnswer(frame: Frame, plaintext: Uint8Array): void {
    const hello = this.#decodeHello(plaintext);
    if (hello === undefined) return;
    const [version] = hello.versions;
    const reflected = this.#host.recognize(this.#session, hello.random);
    if (reflected !== undefined) return this.#refuse(reflected);
    if (!hello.answer) return this.#refuseWith('RMP_INVALID', 'the answer to our HELLO is not one');
    // Check the version first, because another version may define the other fields differently.
    if (version !== PROTOCOL_VERSION) return this.#refuseWith('VERSION_FLOOR', versionAdvice(hello.versions));
    if (hello.mode !== this.mode) return this.#refuseWith('RMP_INVALID', 'the answer to our HELLO is not one');
    const turned = this.#host.onHelloAnswer(this.#session, hello);
    if (turned !== undefined) return this.#refuse(turned);
    this.#begin(concat(PROLOGUE, this.#ownHello, bytesOf(frame)), this.mode === 1 ? this.#options.psk : null);
    this.#send(MESSAGE_TYPE.HS1, this.#noise().write());
    this.#stage = 'hs2';
  }

  #decodeHello(plaintext: Uint8Array): Hello | undefined {
    if (plaintext.length > HELLO_BYTES_MAX) {
      this.#refuseWith('FRAME_SIZE', `a HELLO of ${plaintext.length} bytes exceeds the limit of ${HELLO_BYTES_MAX}`);
      return undefined;
    }
    const decoded = decodeMessage(MESSAGE_TYPE.HELLO, plaintext);
    if (decoded.kind === 'refused' || decoded.message.kind !== 'hello') {
      this.#refuseWith('RMP_INVALID', decoded.kind === 'refused' ? decoded.why : 'not a HELLO');
      return undefined;
    }
    this.peerVersion = advertisedVersion(decoded.message.features);
    return decoded.message;
  }

  #begin(prologue: Uint8Array, psk: Uint8Array | null): void {
    const { crypto, entropy, self } = this.#host;
    const ephemeral = crypto.dhKey(entropy(32));
    if (this.#options.initiator) this.#host.beganHandshake(ephemeral.publicKey);
    const common = { initiator: this.#options.initiator, prologue, staticKey: self.staticKey, ephemeral };
    this.#handshake = createHandshake(
      crypto,
      psk === null ? { ...common, pattern: 'XX' } : { ...common, pattern: 'XXpsk0', psk },
    );
  }

  #onHs1(message: Uint8Array): void {
    this.#theirEphemeral = message.slice(0, EPHEMERAL_BYTES);
    const seen = this.#host.recognize(this.#session, this.#theirEphemeral);
    if (seen !== undefined) return this.#refuse(seen);
    // With a token the first message is checked by one AEAD before anything expensive is done.
    if (this.mode !== 1 && !this.#host.maySpendHandshake(this.#session))
      return this.#defer('too many handshakes from unknown machines');
    const read = this.#noise().read(message);
    if (read.kind === 'failed') return this.#refuseWith(this.mode === 1 ? 'TOKEN_BAD' : 'HS_FAIL', read.why);
    if (this.mode === 1 && !this.#host.maySpendHandshake(this.#session)) return this.#defer('too many handshakes');
    if (read.payload.length > 0) return this.#refuseWith('HS_FAIL', 'the first handshake message carries a payload');
    this.#send(
      MESSAGE_TYPE.HS2,
      this.#noise().write((hash) => this.#payload('responder', hash, null)),
    );
    this.#stage = 'hs3';
  }

  #onHs2(message: Uint8Array): void {
    this.#theirEphemeral = message.slice(0, EPHEMERAL_BYTES);
    const seen = this.#host.recognize(this.#session, this.#theirEphemeral);
    if (seen !== undefined) return this.#refuse(seen);
    const payload = this.#read(message);
    if (payload !== undefined) this.#examine('responder', payload, null);
  }

  #onResponderProved(peer: PeerIdentity, payload: HandshakePayload): void {
    const verdict = this.#host.onResponder(this.#session, peer, payload);
    if (verdict.kind === 'refuse') return this.#refuse(verdict);
    this.#send(
      MESSAGE_TYPE.HS3,
      this.#noise().write((hash) => this.#payload('initiator', hash, verdict.resume)),
    );
    this.#channel = new SealedChannel(this.#noise().split());
    this.#session.raiseLimit(PAYLOAD_BYTES_MAX_STRANGER);
    this.#stage = 'accept';
  }

  #onHs3(message: Uint8Array): void {
    const payload = this.#read(message);
    if (payload === undefined) return;
    this.#channel = new SealedChannel(this.#noise().split());
    this.#session.raiseLimit(PAYLOAD_BYTES_MAX_STRANGER);
    this.#stage = 'judging';
    this.#examine('initiator', payload, null);
  }

  #onAccept(plaintext: Uint8Array): void {
    const decoded = decodeMessage(MESSAGE_TYPE.ACCEPT, plaintext);
    if (decoded.kind === 'refused' || decoded.message.kind !== 'accept')
      return this.#refuseWith('RMP_INVALID', 'an ACCEPT does not decode');
    this.#theirs = decoded.message;
    if (!this.#options.initiator) return this.#finish();
    if (this.#peer === null) return this.#refuseWith('HS_FAIL', 'accepted by nobody');
    this.#stage = 'judging';
    this.#judged(this.#host.onAccepted(this.#session, this.#peer, decoded.message));
  }

  #judged(verdict: PeerVerdict): void {
    if (verdict.kind === 'wait' || this.#stage !== 'judging') return;
    if (verdict.kind === 'refuse') return this.#refuse(verdict);
    this.#link = verdict.link;
    this.#send(MESSAGE_TYPE.ACCEPT, encodeMessage(verdict.accept), this.#channel);
    this.#stage = 'accept';
    if (this.#options.initiator) this.#finish();
  }

  #finish(): void {
    const peer = this.#peer;
    const channel = this.#channel;
    const link = this.#link;
    const theirs = this.#theirs;
    if (peer === null || channel === null || link === null || theirs === null)
      return this.#refuseWith('HS_FAIL', 'the handshake is incomplete');
    this.#stage = 'over';
    this.#session.open(peer, channel, link, theirs);
  }

  #noise(): Handshake {
    const handshake = this.#handshake;
    if (handshake === null) throw new TypeError('no handshake before HELLO'); // stages make this impossible
    return handshake;
  }

  #payload(role: HandshakeRole, hash: Uint8Array, resume: ResumeBlock | null): Uint8Array {
    const { crypto, self } = this.#host;
    const settlement = this.#host.ownResolution();
    const payload: HandshakePayload = {
      kind: 'handshake-payload',
      establishment: establishmentPart(self.established, true),
      boot: self.bootObject,
      binding: signBinding(crypto, self.signKey, role, hash),
      resume,
      ledger: this.#host.ledgerPosition(),
      hardwareQuote: null,
      record: this.#host.membershipRecord(),
      seenAt: this.#options.isCarried === true ? SEEN_THROUGH_RELAY : this.#session.remote.host,
      ...(settlement === null ? {} : { settlement }),
      ...(this.mode !== 0 && role === 'initiator' ? { name: this.#host.hostName().slice(0, 63) } : {}),
    };
    const bytes = encodeHandshakePayload(payload);
    if (bytes.length + HANDSHAKE_OVERHEAD_BYTES <= PAYLOAD_BYTES_MAX_PRE_AUTH) return bytes;
    return encodeHandshakePayload({ ...payload, establishment: establishmentPart(self.established, false) });
  }

  #read(message: Uint8Array): HandshakePayload | undefined {
    const read = this.#noise().read(message);
    if (read.kind === 'failed') {
      this.#refuseWith(
        'HS_FAIL',
        `${read.why}: it was not made for this handshake, as when a recorded one is replayed, or it was changed on the way`,
      );
      return undefined;
    }
    const decoded = decodeHandshakePayload(read.payload);
    if (decoded.kind === 'ok') return decoded.message;
    this.#refuseWith(decoded.code, decoded.why);
    return undefined;
  }

  /** Identifies the payload's sender, then continues, refuses, or fetches the sender's log first. */
  #examine(role: HandshakeRole, payload: HandshakePayload, fetched: readonly EstablishmentEvent[] | null): void {
    const noise = this.#noise();
    const proof = verifyHandshakePayload(this.#host.crypto, payload, {
      role,
      handshakeHash: noise.hashBeforePayload,
      remoteStatic: noise.remoteStatic ?? new Uint8Array(0),
      self: this.#host.self.aid,
      known: (aid) => this.#host.establishedOf(aid),
      knownByHead: (head) => this.#host.establishedByHead(head),
      fetched,
    });
    switch (proof.kind) {
      case 'unknown-log': {
        const log = new LogFetch(proof.aid, proof.count);
        this.#unproved = { role, payload, log };
        return this.#askForLog(log);
      }
      case 'refused': {
        const { aid, code, why, evidence } = proof;
        if (aid !== null && code === 'EQUIVOCATION') this.#host.onEquivocation(aid, evidence, why);
        if (aid !== null && code === 'IDENTITY_STALE') this.#host.onOldKey(this.#session, aid, why);
        return this.#refuse({ kind: 'refuse', code, why, evidence });
      }
      case 'verified': {
        const { established, boot, bootEvent } = proof;
        const peer: PeerIdentity = {
          aid: established.aid,
          text: aidText(established.aid),
          established,
          bootObject: bootEvent,
          boot,
        };
        this.#peer = peer;
        this.#session.peer = peer;
        this.#host.completedHandshake(this.#session, this.#theirEphemeral);
        if (role === 'responder') return this.#onResponderProved(peer, payload);
        return this.#judged(this.#host.onInitiator(this.#session, peer, payload));
      }
    }
  }

  // ---- establishment logs that do not fit into a payload (EST_FETCH, EST) ------------------------------------------------

  /**
   * Whether the peer may request this node's establishment log now: after receiving this node's handshake payload, and
   * before responding to it.
   */
  get #servesLog(): boolean {
    return this.#options.initiator ? this.#stage === 'accept' : this.#stage === 'hs3';
  }

  #onLogFetch(plaintext: Uint8Array): void {
    const decoded = decodeMessage(MESSAGE_TYPE.EST_FETCH, plaintext);
    if (decoded.kind === 'refused' || decoded.message.kind !== 'est-fetch')
      return this.#refuseWith('RMP_INVALID', 'an EST_FETCH does not decode');
    const answer = this.#ownLog.answer(decoded.message, this.#host.self.established);
    if (answer === undefined)
      return this.#refuseWith('NOT_PERMITTED', 'it asks for another log than ours, or for the same events again');
    this.#send(MESSAGE_TYPE.EST, encodeMessage(answer), this.#channel);
  }

  #askForLog(log: LogFetch): void {
    this.#send(MESSAGE_TYPE.EST_FETCH, encodeMessage(log.request), this.#channel);
  }

  #onLog(plaintext: Uint8Array): void {
    const unproved = this.#unproved;
    const decoded = decodeMessage(MESSAGE_TYPE.EST, plaintext);
    if (unproved === null || decoded.kind === 'refused' || decoded.message.kind !== 'est')
      return this.#refuseWith('RMP_INVALID', 'an EST does not decode');
    // Each piece of a stranger's log is charged like a handshake, because it must be verified.
    if (!this.#options.initiator && !this.#host.maySpendHandshake(this.#session))
      return this.#refuseWith('RATE_LIMIT', 'no budget left for long logs');
    const why = unproved.log.take(decoded.message);
    if (why !== undefined) return this.#refuseWith('IDENTITY_BAD', why);
    if (!unproved.log.isComplete) return this.#askForLog(unproved.log);
    this.#unproved = null;
    this.#examine(unproved.role, unproved.payload, unproved.log.events);
  }
}

function bytesOf(frame: Frame): Uint8Array {
  return frame.bytes.slice();
}

/** Returns a message that names the side that must upgrade when there is no common protocol version (MESH-11). */
function versionAdvice(theirs: readonly number[]): string {
  const first = Math.max(...theirs) > PROTOCOL_VERSION ? 'this node' : 'the other agent';
  return `the peer speaks protocol version ${theirs.join(', ')}, this node ${PROTOCOL_VERSION}: upgrade ${first} first`;
}
