/**
 * The state machine of one connection. Its inputs are bytes and the time; its outputs are bytes, a close request and calls to the host. Frames are checked in
 * the order of docs/internals/protocols/wire.md: a failure before AEAD verification may be caused by anyone on the path and costs no trust, and one after it is
 * the peer's fault.
 *
 * Invariants: nothing is delivered to the host before both sides have accepted, or after the end.
 */
import { utf8 } from '#core/bytes/bytes.ts';
import { type KnownText, RmpReader } from '#core/msgpack/reader.ts';
import type { Shape } from '#core/msgpack/shape.ts';
import { type Millis, NEVER } from '#core/time/time.ts';
import { type Address, sourceKey } from '#mesh/membership/address-policy.ts';
import { BatchWriter } from '#mesh/wire/codec/batch.ts';
import { BatchReader } from '#mesh/wire/batch-reader.ts';
import { decodeMessage } from '#mesh/wire/codec/messages.ts';
import { readReq, readRes } from '#mesh/wire/codec/call.ts';
import { FrameReader } from '#mesh/wire/frame-reader.ts';
import { checkHeader, encodeFrame, type Frame } from '#mesh/wire/header.ts';
import { HEADER_BYTES, HEADER_BYTES_COVERED, PAYLOAD_BYTES_MAX_PRE_AUTH, TAG_BYTES } from '#mesh/wire/limits.ts';
import { CHANNEL, FLAG, isOpeningType, MESSAGE_TYPE, MESSAGE_TYPE_IGNORABLE_MIN } from '#mesh/wire/message-type.ts';
import { type Accept, GOSSIP_TOPIC, type HelloMode, type Reject, type SessionMessage } from '#mesh/wire/message.ts';
import type { FarewellCode, RefusalCode } from '#mesh/wire/refusal.ts';
import type { RpcMethod } from '#mesh/wire/rpc-method.ts';
import type {
  Ending,
  PeerIdentity,
  PeerVerdict,
  SessionHost,
  Rejection,
  SessionHandle,
  SessionOptions,
  SessionState,
} from './host.ts';
import { LEVEL_RATES, type LevelRate, RATE_BURST_SECONDS, SESSION_LIMITS as LIMITS } from './limits.ts';
import { type Link, type LinkStart, slotOf } from './link.ts';
import { Opening, type OpeningPort } from './opening.ts';
import type { SealedChannel } from './sealed-channel.ts';
import { TokenBucket } from './token-bucket.ts';

export class Session implements SessionHandle, OpeningPort {
  readonly id: number;
  readonly initiator: boolean;
  readonly remote: Address;
  /**
   * Whether the session runs inside a link to another member, in which case the runner has no connection with its id.
   */
  readonly isCarried: boolean;
  /** The key by which connection limits are counted. */
  readonly source: string;
  readonly openedAt: Millis;
  /** The peer's identity, or null until the handshake has proved it. */
  peer: PeerIdentity | null = null;
  /** The peer's ACCEPT message, with the limits that it imposes on this node; null before the session opens. */
  accepted: Accept | null = null;
  readonly #host: SessionHost;
  readonly #reader: FrameReader;
  readonly #opening: Opening;
  #state: SessionState = 'opening';
  #channel: SealedChannel | null = null;
  #link: Link | null = null;
  #recorded = false;
  readonly #batch = new BatchWriter(PAYLOAD_BYTES_MAX_PRE_AUTH - TAG_BYTES);
  readonly #received = new BatchReader();
  #out: Uint8Array[] = [];
  #closeWanted = false;
  #now: Millis;
  readonly #isDistant: boolean;
  readonly #handshakeMsMax: Millis;
  #handshakeUntil: Millis;
  #handshakeGraceMs: Millis = LIMITS.handshakeGraceMsMax;
  #partialSince: Millis = NEVER;
  #frames: TokenBucket;
  #bytes: TokenBucket;
  /** The frame rate that the peer allows, from its ACCEPT. */
  #allowance: TokenBucket;
  #backlog = 0;
  /** The largest frame payload, in bytes on the wire, that the peer accepts. */
  #payloadBytesMax = PAYLOAD_BYTES_MAX_PRE_AUTH;
  #peerFrames = 0;
  #writtenAt: Millis = Number.NEGATIVE_INFINITY;
  /** The method of the peer's previous call. */
  #method: KnownText = { text: '', bytes: new Uint8Array(0) };

  constructor(host: SessionHost, options: SessionOptions, now: Millis) {
    this.id = options.id;
    this.initiator = options.initiator;
    this.remote = options.remote;
    this.isCarried = options.isCarried ?? false;
    this.source = sourceKey(options.remote.host);
    this.openedAt = now;
    this.#host = host;
    this.#now = now;
    this.#isDistant = options.isDistant ?? false;
    this.#handshakeMsMax = handshakeMsMaxOf(options);
    this.#handshakeUntil = now + this.#handshakeMsMax;
    this.#reader = new FrameReader(host.crypto, PAYLOAD_BYTES_MAX_PRE_AUTH);
    this.#frames = new TokenBucket(
      LEVEL_RATE_LOBBY.framesPerSecond,
      LEVEL_RATE_LOBBY.framesPerSecond * RATE_BURST_SECONDS,
      now,
    );
    this.#bytes = new TokenBucket(
      LEVEL_RATE_LOBBY.bytesPerSecond,
      LEVEL_RATE_LOBBY.bytesPerSecond * RATE_BURST_SECONDS,
      now,
    );
    this.#allowance = new TokenBucket(
      LEVEL_RATE_LOBBY.framesPerSecond,
      LEVEL_RATE_LOBBY.framesPerSecond * RATE_BURST_SECONDS,
      now,
    );
    this.#opening = new Opening(this, host, options);
    if (options.initiator) this.#opening.start();
  }

  get state(): SessionState {
    return this.#state;
  }

  /** The admission mode that the initiator requested. On a responder, it is valid once HELLO has arrived. */
  get mode(): HelloMode {
    return this.#opening.mode;
  }

  /** The id of the invitation that the initiator presented, in mode 1; otherwise null. */
  get tokenId(): Uint8Array | null {
    return this.#opening.tokenId;
  }

  /** The highest mesh version that the peer supports. Nothing from a newer version may be sent to the peer. */
  get peerVersion(): number {
    return this.#opening.peerVersion;
  }

  /** Unsent bytes, as the transport last reported them. */
  get backlogBytes(): number {
    return this.#backlog;
  }

  /** The link whose history this session continues; null before the session is open. */
  get link(): Link | null {
    return this.#link;
  }

  /** Whether the link's history is signed and stored. False for a lobby link. */
  get recorded(): boolean {
    return this.#recorded;
  }

  /** Frames received since the session opened. */
  get peerFrames(): number {
    return this.#peerFrames;
  }

  receive(bytes: Uint8Array, now: Millis): void {
    if (this.#state === 'closed') return;
    this.#now = now;
    this.#reader.push(bytes);
    let isFresh = false;
    for (;;) {
      const frame = this.#reader.next();
      if (frame === undefined) break;
      if (frame.kind === 'refused') {
        this.refuse({ kind: 'refuse', code: frame.code, why: frame.why });
        return;
      }
      if (this.#channel !== null && this.#link !== null) this.#onChained(frame);
      else this.#opening.onFrame(frame);
      if (this.#isClosed()) return;
      isFresh = true;
    }
    // Restart the timer for each frame, because the incomplete frame began after the last complete frame ended.
    if (isFresh || !this.#reader.isPartial) this.#partialSince = NEVER;
    if (this.#reader.isPartial && this.#partialSince === NEVER) this.#partialSince = now;
  }

  /** The number of buffered bytes of an incomplete frame. */
  get bytesHeld(): number {
    return this.#reader.bytesHeld;
  }

  /**
   * Queues a message for the frame of this event-loop turn. Returns false if the session is not open or too much data
   * is unsent.
   */
  send(message: SessionMessage, channel?: number): boolean {
    if (this.#state !== 'open') return false;
    // If the peer does not read, first gossip is dropped, then bulk data must wait, and at the limit the session is
    // closed. Keys are never dropped, because they are sent once and the entries that follow need them.
    const isDroppable = message.kind === 'gossip' && message.topic !== GOSSIP_TOPIC.KEYS;
    if (isDroppable && this.#backlog > LIMITS.outboundBytesMax / 2) return false;
    if (message.kind === 'bulk-chunk' && this.#backlog > (LIMITS.outboundBytesMax * 3) / 4) return false;
    if (!this.#batch.add(message, channel)) {
      this.#flushBatch();
      this.#batch.add(message, channel);
    }
    return true;
  }

  /** Adds a call to the current frame. Returns 0, or the size of a request that was dropped as too large for the peer. */
  call<Request>(id: number, verb: RpcMethod<Request, unknown>, timeoutMs: Millis, question: Request): number {
    if (!this.#batch.addCall(id, verb, timeoutMs, question)) {
      this.#flushBatch();
      this.#batch.addCall(id, verb, timeoutMs, question);
    }
    return this.#tooLarge();
  }

  /**
   * Adds an RPC response to the current frame. Returns 0, or the size of a response that was dropped as too large for
   * the peer.
   */
  answer<Response>(id: number, shape: Shape<Response>, answer: Response): number {
    if (!this.#batch.addResponse(id, shape, answer)) {
      this.#flushBatch();
      this.#batch.addResponse(id, shape, answer);
    }
    return this.#tooLarge();
  }

  /**
   * Drops the pending batch if it is too large for the peer, and returns its size; otherwise returns 0. A message that
   * large is always alone in its batch.
   */
  #tooLarge(): number {
    const { bytes } = this.#batch;
    if (bytes + TAG_BYTES <= this.#payloadBytesMax) return 0;
    this.#batch.take();
    return bytes;
  }

  /**
   * Flushes before the end of the event-loop turn if enough is queued, so that both ends work in parallel. Skipped when the peer's frame allowance is low.
   * Returns whether it flushed.
   */
  flushEarly(now: Millis): boolean {
    if (this.#batch.size < LIMITS.earlyEntries) return false;
    if (!this.#allowance.isHalfFull(now)) return false;
    this.flush(now);
    return true;
  }

  /** Sends all queued messages as one frame. Called at the end of the event-loop turn. */
  flush(now: Millis): void {
    this.#now = now;
    if (this.#batch.size > 0) this.#flushBatch();
  }

  /**
   * Does work that would otherwise delay the next frame, while the peer processes the frame just sent. Call once the
   * output is written.
   */
  afterWrite(): void {
    const isBusy = this.#now - this.#writtenAt < LIMITS.busyGapMsMax;
    this.#writtenAt = this.#now;
    if (!isBusy || this.#state !== 'open') return;
    this.#channel?.prepare();
    this.#link?.receiving.settle();
    this.#link?.sending.settle();
  }

  /** Whether messages wait for {@link flush}. */
  get hasUnflushed(): boolean {
    return this.#batch.size > 0;
  }

  /**
   * Extends the handshake deadline after this node's event loop has stalled. The peer is often just as busy, and a
   * retry would cost both sides a whole new handshake.
   */
  stalled(lagMs: Millis): void {
    const graceMs = Math.min(2 * lagMs, this.#handshakeGraceMs);
    this.#handshakeGraceMs -= graceMs;
    this.#handshakeUntil += graceMs;
  }

  /** Enforces the session's deadlines, and sends a checkpoint if one is due. */
  tick(now: Millis): void {
    if (this.#state === 'closed') return;
    this.#now = now;
    if (this.#state === 'opening' && now >= this.#handshakeUntil) {
      this.refuse({
        kind: 'refuse',
        code: 'HS_TIMEOUT',
        why: `the handshake was not complete after ${this.#handshakeMsMax} ms`,
      });
      return;
    }
    if (this.#partialSince !== NEVER && now >= this.#partialSince + this.#partialMsMax()) {
      this.refuse({
        kind: 'refuse',
        code: 'SLOW_PEER',
        why: `a frame was not complete ${Math.round(now - this.#partialSince)} ms after its first byte`,
      });
      return;
    }
    this.#maybeCheckpoint();
    if (this.#state === 'open' && (now >= this.openedAt + LIMITS.sessionMsMax || (this.#channel?.isExhausted ?? false)))
      this.close('RENEW');
  }

  /** When {@link tick} is next needed. */
  wakeAt(): Millis {
    if (this.#state === 'closed') return NEVER;
    let earliest = this.#state === 'opening' ? this.#handshakeUntil : this.openedAt + LIMITS.sessionMsMax;
    if (this.#partialSince !== NEVER) earliest = Math.min(earliest, this.#partialSince + this.#partialMsMax());
    if (this.#recorded) earliest = Math.min(earliest, (slotOf(this.#now) + 1) * LIMITS.slotMs);
    return earliest;
  }

  /** Records the unsent bytes that the transport still holds, and closes the session if they exceed the limit. */
  backlog(bytes: number): void {
    this.#backlog = bytes;
    if (bytes > LIMITS.outboundBytesMax)
      this.refuse({
        kind: 'refuse',
        code: 'SLOW_CONSUMER',
        why: `${bytes} bytes wait unsent, the limit is ${LIMITS.outboundBytesMax}`,
      });
  }

  /**
   * Returns how long reading should pause to keep the peer within its rate limit, or 0 for no pause. This is
   * back-pressure, and does not lower trust.
   */
  pauseMs(now: Millis): Millis {
    return this.#state === 'open' ? Math.max(this.#frames.waitMs(now), this.#bytes.waitMs(now)) : 0;
  }

  /** Sets the peer's rate limit and largest frame payload, such as after its trust level has changed. */
  setLevel(rate: LevelRate, payloadBytesMax: number, now: Millis): void {
    this.#reader.payloadBytesMax = payloadBytesMax;
    this.#frames.resize(rate.framesPerSecond, rate.framesPerSecond * RATE_BURST_SECONDS, now);
    this.#bytes.resize(rate.bytesPerSecond, rate.bytesPerSecond * RATE_BURST_SECONDS, now);
  }

  /** Continues a handshake whose verdict was `wait`, with the node's final verdict. */
  decide(verdict: PeerVerdict, now: Millis): void {
    this.#now = now;
    if (this.#state === 'opening') this.#opening.decide(verdict);
  }

  /** Closes gracefully, with a final checkpoint if the link is recorded. */
  close(code: FarewellCode | RefusalCode): void {
    if (this.#state === 'open' && this.#link !== null && this.peer !== null) {
      const { crypto, self } = this.#host;
      this.#flushBatch();
      const checkpoint =
        this.#recorded && this.#link.sending.signable
          ? this.#link.checkpoint(crypto, self.signKey, self.aid, this.peer.aid, slotOf(this.#now))
          : null;
      this.#batch.add({ kind: 'bye', code, checkpoint });
      this.#flushBatch();
    }
    this.#end({ by: 'us', code, why: code }, true);
  }

  /**
   * Refuses the peer and ends the session, sending the code in a REJECT during the handshake, and in a BYE afterwards.
   */
  refuse(turned: Rejection): void {
    if (this.#state === 'closed') return;
    if (this.#state === 'open') {
      this.#batch.add({ kind: 'bye', code: turned.code, checkpoint: null });
      this.#flushBatch();
    } else {
      const reject: Reject = {
        kind: 'reject',
        code: turned.code,
        evidence: turned.evidence ?? [],
        retryAfterMs: turned.retryAfterMs ?? null,
      };
      this.#opening.reject(reject);
    }
    this.#end({ by: 'us', code: turned.code, why: turned.why }, true);
  }

  /** Ends the session without sending anything, such as when the network has closed the connection. */
  disconnected(why: string): void {
    this.#end({ by: 'network', code: null, why }, false);
  }

  /**
   * Returns and clears the pending output: the bytes to write, and whether to close the connection. Called once per
   * step.
   */
  takeOutput(): { readonly bytes: readonly Uint8Array[]; readonly close: boolean } {
    const out = { bytes: this.#out, close: this.#closeWanted };
    if (this.#out.length > 0) this.#out = [];
    this.#closeWanted = false;
    return out;
  }

  /**
   * Writes one handshake frame, which is not part of the hash chain. Returns its bytes, because both HELLO frames are
   * part of the handshake's prologue.
   */
  sendOpening(type: number, sequence: number, payload: Uint8Array, sealed: SealedChannel | null): Uint8Array {
    const fields = { type, flags: sealed === null ? 0 : FLAG.ENC, channel: CHANNEL.CONTROL, sequence };
    const frame =
      sealed === null
        ? encodeFrame(this.#host.crypto, fields, payload)
        : sealed.seal(this.#host.crypto, fields, payload);
    this.#out.push(frame);
    return frame;
  }

  /** Raises the limit on incoming frame payloads, once the peer is authenticated. */
  raiseLimit(payloadBytesMax: number): void {
    this.#reader.payloadBytesMax = payloadBytesMax;
  }

  /** Opens the session, once both sides have accepted each other. */
  open(peer: PeerIdentity, channel: SealedChannel, start: LinkStart, theirs: Accept): void {
    this.peer = peer;
    this.accepted = theirs;
    this.#channel = channel;
    this.#link = start.link;
    this.#recorded = start.recorded;
    this.#state = 'open';
    this.#payloadBytesMax = theirs.limits.payloadBytesMax;
    const { framesPerSecond } = theirs.limits;
    this.#allowance = new TokenBucket(framesPerSecond, framesPerSecond * RATE_BURST_SECONDS, this.#now);
    this.#batch.limitTo(theirs.limits.payloadBytesMax - TAG_BYTES);
    if (start.announce !== null) {
      this.#batch.add(start.announce);
      this.#flushBatch();
    }
    this.#host.onOpen(this, theirs);
  }

  /** Handles the peer's refusal during the handshake. Only an encrypted REJECT is authenticated. */
  rejected(reject: Reject, sealed: boolean): void {
    this.#end(
      { by: 'peer', code: reject.code, why: `the peer refused: ${reject.code}`, reject: { ...reject, sealed } },
      true,
    );
  }

  #isClosed(): boolean {
    return this.#state === 'closed';
  }

  #onChained(frame: Frame): void {
    const channel = this.#channel;
    const link = this.#link;
    if (channel === null || link === null) return;
    const plaintext = channel.open(frame);
    if (plaintext === undefined) {
      this.refuse({
        kind: 'refuse',
        code: 'AEAD_FAIL',
        why: 'a frame with a good checksum and a bad seal: tampering on the path, or keys out of step',
      });
      return;
    }
    if (frame.type === MESSAGE_TYPE.REJECT && this.initiator && this.#peerFrames === 0)
      return this.#onLateReject(frame, plaintext);
    const isVoid = frame.type === MESSAGE_TYPE.VOID && (frame.flags & FLAG.BATCH) === 0;
    if (isVoid && !this.#applyVoid(plaintext)) return;
    const wrong = checkHeader(frame, link.receiving.sequence + 1);
    if (wrong !== undefined) return this.#violation(wrong.code, wrong.why);
    if (isOpeningType(frame.type)) return this.#violation('FRAME_TYPE', 'an opening frame inside an open session');
    link.receiving.append(frame.covered, plaintext);
    this.#peerFrames += 1;
    this.#frames.charge(1, this.#now);
    this.#bytes.charge(frame.payload.length, this.#now);
    this.#host.onFrame(this, frame.payload.length);
    if (!isVoid) this.#deliver(frame, plaintext);
  }

  /**
   * Handles a REJECT that follows the responder's ACCEPT. The responder may still refuse before it receives the
   * initiator's ACCEPT, after a simultaneous dial or a timeout, so this is not a protocol violation.
   */
  #onLateReject(frame: Frame, plaintext: Uint8Array): void {
    const wrong = checkHeader(frame, this.#opening.framesRead);
    if (wrong !== undefined) return this.#violation(wrong.code, wrong.why);
    const decoded = decodeMessage(MESSAGE_TYPE.REJECT, plaintext);
    if (decoded.kind === 'refused' || decoded.message.kind !== 'reject')
      return this.#violation('RMP_INVALID', 'a REJECT does not decode');
    this.rejected(decoded.message, true);
  }

  #applyVoid(plaintext: Uint8Array): boolean {
    const decoded = decodeMessage(MESSAGE_TYPE.VOID, plaintext);
    if (decoded.kind === 'refused' || decoded.message.kind !== 'void') {
      this.#violation('RMP_INVALID', 'a VOID does not decode');
      return false;
    }
    const outcome =
      this.#peerFrames > 0
        ? { kind: 'refused' as const, why: 'a VOID in the middle of a session' }
        : this.#link?.receiving.applyVoid(decoded.message);
    if (outcome === undefined || outcome.kind === 'refused') {
      this.#violation('SEQ', outcome?.why ?? 'no link');
      return false;
    }
    return true;
  }

  #deliver(frame: Frame, plaintext: Uint8Array): void {
    const batch = this.#received;
    const wrong = batch.read(frame, plaintext);
    if (wrong !== undefined) return this.#violation(wrong.code, wrong.why);
    for (let index = 0; index < batch.count && !this.#isClosed(); index += 1) {
      const type = batch.typeAt(index);
      if (type >= MESSAGE_TYPE_IGNORABLE_MIN) continue;
      const start = batch.startAt(index);
      const end = batch.endAt(index);
      // A malformed call or response falls through to the general decoder, which gives the reason.
      if (type === MESSAGE_TYPE.REQ && this.#onReq(plaintext, start, end)) continue;
      if (type === MESSAGE_TYPE.RES && this.#onRes(plaintext, start, end)) continue;
      this.#onMessage(type, plaintext.subarray(start, end));
    }
  }

  #onReq(record: Uint8Array, start: number, end: number): boolean {
    const reader = new RmpReader(record, start, end);
    const call = readReq(reader, this.#method);
    if (call === undefined || !reader.atEnd) return false;
    if (call.method !== this.#method.text) this.#method = { text: call.method, bytes: utf8(call.method) };
    this.#host.onCall(this, call, record);
    return true;
  }

  #onRes(record: Uint8Array, start: number, end: number): boolean {
    const reader = new RmpReader(record, start, end);
    const answer = readRes(reader);
    if (answer === undefined || !reader.atEnd) return false;
    this.#host.onAnswer(this, answer, record);
    return true;
  }

  #onMessage(type: number, payload: Uint8Array): void {
    const decoded = decodeMessage(type, payload);
    if (decoded.kind === 'refused') return this.#violation(decoded.code, decoded.why);
    const { message } = decoded;
    switch (message.kind) {
      case 'hello':
      case 'accept':
      case 'reject':
      case 'void':
        return this.#violation('FRAME_TYPE', `${message.kind} is not allowed here`);
      case 'req':
      case 'res':
        return; // read in place before
      default:
        this.#host.onMessage(this, message);
        if (message.kind === 'bye')
          this.#end({ by: 'peer', code: message.code, why: `the peer said ${message.code}` }, true);
    }
  }

  #violation(code: RefusalCode, why: string): void {
    this.#host.onViolation(this, code, why);
    this.refuse({ kind: 'refuse', code, why });
  }

  #maybeCheckpoint(): void {
    const link = this.#link;
    if (this.#state !== 'open' || !this.#recorded || link === null || this.peer === null) return;
    const slot = slotOf(this.#now);
    if (!link.isCheckpointDue(slot)) return;
    // Flush first, so that the checkpoint's frame directly follows the position that it signs.
    if (this.#batch.size > 0) this.#flushBatch();
    const { crypto, self } = this.#host;
    this.#batch.add({ kind: 'ckpt', checkpoint: link.checkpoint(crypto, self.signKey, self.aid, this.peer.aid, slot) });
    this.#flushBatch();
  }

  #flushBatch(): void {
    const batch = this.#batch.take();
    const channel = this.#channel;
    const link = this.#link;
    if (batch === undefined || channel === null || link === null) return;
    if (batch.payload.length + TAG_BYTES > this.#payloadBytesMax) {
      // The peer would close the link on this frame, so drop the message and report it.
      this.#host.onTooLarge(this, batch.payload.length, this.#payloadBytesMax - TAG_BYTES);
      return;
    }
    const fields = {
      type: batch.type,
      flags: batch.flags | FLAG.ENC,
      channel: batch.channel,
      sequence: link.sending.sequence + 1,
    };
    const frame = channel.seal(this.#host.crypto, fields, batch.payload);
    link.sending.append(frame.subarray(0, HEADER_BYTES_COVERED), batch.payload);
    link.sent(batch.payload.length);
    this.#allowance.charge(1, this.#now);
    this.#out.push(frame);
    if (
      this.#recorded &&
      link.isCheckpointDue(slotOf(this.#now)) &&
      batch.type !== MESSAGE_TYPE.CKPT &&
      batch.type !== MESSAGE_TYPE.BYE
    )
      this.#maybeCheckpoint();
  }

  #partialMsMax(): Millis {
    if (this.#recorded && (this.#isDistant || this.#link?.isRemote === true)) return LIMITS.distantFrameMsMax;
    if (this.#reader.bytesHeld < HEADER_BYTES) return LIMITS.headerMsMax;
    // A large frame may take longer than the fixed time if it keeps the minimum rate of 16 KiB/s.
    return Math.max(LIMITS.payloadMsMax, (this.#reader.bytesHeld * 1_000) / LIMITS.payloadBytesPerSecondMin);
  }

  #end(ending: Ending, close: boolean): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    this.#closeWanted = close;
    this.#host.onEnded(this, ending);
  }
}

const LEVEL_RATE_LOBBY: LevelRate = LEVEL_RATES[0] ?? {
  framesPerSecond: LIMITS.lobbyFramesPerSecond,
  bytesPerSecond: 8_192,
};

function handshakeMsMaxOf({ initiator, mode, isDistant }: SessionOptions): Millis {
  const isJoining = initiator && mode === 1;
  if (isJoining) return LIMITS.joiningHandshakeMsMax;
  return isDistant === true ? LIMITS.distantHandshakeMsMax : LIMITS.handshakeMsMax;
}
