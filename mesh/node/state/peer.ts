/** This node's state for one other member: identity, shared history and gossiped facts. What must survive a restart is stored in a peer record. */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import type { Millis } from '#core/time/time.ts';
import { type Boot, decodeBoot } from '#mesh/hcth/boot-event.ts';
import { decodeCheckpoint, type OpenedCheckpoint } from '#mesh/hcth/checkpoint.ts';
import { type Established, verifyEstablishment } from '#mesh/hcth/establishment.ts';
import { type Aid, type AidText, aidText } from '#mesh/hcth/identity-text.ts';
import { encodePeerRecord, keepNewest, type PeerRecord } from '#mesh/hcth/peer-record.ts';
import type { LinkChain } from '#mesh/hcth/link-chain.ts';
import type { SignedObject } from '#mesh/hcth/signed-object.ts';
import { HCTH_LIMITS } from '#mesh/hcth/limits.ts';
import type { Link } from '#mesh/session/link.ts';
import type { Session } from '#mesh/session/session.ts';
import type { TokenBucket } from '#mesh/session/token-bucket.ts';
import type { Position } from '#mesh/wire/message.ts';
import { encodeHistory } from '#mesh/trust/history-codec.ts';
import type { PeerTrust } from '#mesh/trust/peer-trust.ts';
import type { SlotMeter } from '#mesh/trust/slot-meter.ts';
import type { BreakClass } from '#mesh/hcth/breaks.ts';
import { noTraffic, type Restriction, type Traffic } from './traffic.ts';
import type { Capabilities, Condition } from './views.ts';

export class Peer {
  readonly aid: Aid;
  readonly text: AidText;
  readonly trust: PeerTrust;
  readonly meter: SlotMeter;
  established: Established | null = null;
  bootObject: SignedObject | null = null;
  boot: Boot | null = null;
  /** The hash chains shared with the peer; null until the first session since the agent started. */
  link: Link | null = null;
  /**
   * The sending chain from an earlier membership of the peer since the agent started. The chain must continue, or this
   * node would sign twice at one position.
   */
  formerSending: LinkChain | null = null;
  /** The highest mesh version that the peer advertised on its latest link; 1 before the first link. */
  version = 1;
  /** The monotonic time at which the peer first advertised `version` since this agent started. */
  versionSince: Millis = 0;
  /** The open session, if any. */
  session: Session | null = null;
  /** The member that relays the peer's open or last link; null for a direct link. */
  via: AidText | null = null;
  /** Whether the peer is marked as a remote device. `Presence` copies this from the store. */
  isRemote = false;
  /** The connection whose resume position was decided last. Only this connection may open (H-39). */
  judged: Session | null = null;
  /** When the newest link opened, on the monotonic clock. */
  linkedAt: Millis = Number.NEGATIVE_INFINITY;
  /** When the link was last opened or used for a call, on the monotonic clock. */
  usedAt: Millis = 0;
  /** The monotonic time until which the peer is refused after a protocol violation. */
  pausedUntil: Millis = 0;
  /** The time of the peer's first recent protocol violation, and the number of violations within a day of it. */
  violations = { since: 0, count: 0 };
  #theirsForgotten = false;
  /**
   * Whether the local record of the peer's position was discarded as wrong, so that the position reported by the peer
   * applies (R6, R7).
   */
  #placeForgotten = false;
  /**
   * Whether the peer has already claimed once to have received frames that were never sent. The peer's own record may
   * be damaged.
   */
  mismatched = false;
  /** The receive position for this peer that was loaded from disk; null if there is none. */
  storedReceived: Position | null = null;
  ownCheckpoints: readonly SignedObject[] = [];
  peerCheckpoints: readonly SignedObject[] = [];
  /** The peer's newest statement, kept so that it can be sent back if the peer loses it (H-13). */
  statement: SignedObject | null = null;
  /** The peer's checkpoints that were verified since the agent started, oldest first. */
  remembered: readonly OpenedCheckpoint[] = [];
  lastCheckpointAt: Millis | null = null;
  heardWall: Millis | null = null;
  /** The monotonic time at which a frame from the peer was last reported to the failure detector. */
  heardAt: Millis = Number.NEGATIVE_INFINITY;
  /** The local commit index at the time `heardAt`. */
  heardCommit = 0;
  /** The remote host of the last direct link. */
  linkedHost: string | null = null;
  /** The last measured round-trip time to the peer; null before the first. */
  rttMs: Millis | null = null;
  /** The rate limiter for the peer's forwarded commands; null before the first command. */
  commands: TokenBucket | null = null;
  /** The number of the peer's calls that are being served. */
  served = 0;
  traffic: Traffic = noTraffic();
  restriction: Restriction | null = null;
  name: string | null = null;
  capabilities: Capabilities | null = null;
  conditions: readonly Condition[] = [];
  /**
   * A gap in the peer's boot history: the boot event held here, and the event that the peer presented. Cleared when the
   * peer's first message explains the gap or the peer is penalized (R8).
   */
  unexplained: { readonly held: SignedObject; readonly shown: SignedObject } | null = null;
  /**
   * Whether the current link is the first with this peer, so that any damage it reports predates the shared history.
   */
  newcomer = false;
  /** Whether a declared loss (B1) was recorded when the current link was resumed. */
  lossDeclared = false;
  /**
   * The incarnation and boot nonce of the peer's last refused handshake, as text, so that each boot is reported once.
   */
  lastRefused: string | null = null;
  /** The receive sequence number when the peer's record was last written. */
  flushedSequence = 0;
  /** Whether the peer's record has been stored. */
  stored = false;
  /** Whether the peer's record has changed since it was last stored. */
  changed = false;
  /** The commit index that the peer reported when it connected. */
  commit = 0;

  constructor(aid: Aid, trust: PeerTrust, meter: SlotMeter) {
    this.aid = aid;
    this.text = aidText(aid);
    this.trust = trust;
    this.meter = meter;
  }

  /** Credits the peer's trust for the finished time slots. Returns whether the trust level changed. */
  advanceTrust(mono: Millis): boolean {
    let changed = false;
    for (const event of this.meter.advance(mono)) {
      if (this.trust.record(event)) changed = true;
      this.changed = true;
    }
    return changed;
  }

  /** Records a break, a proven irregularity in the peer's history. Returns whether the trust level changed. */
  broke(breakClass: BreakClass, why: string, mono: Millis, wall: Millis): boolean {
    this.advanceTrust(mono);
    this.meter.onBreak();
    this.changed = true;
    return this.trust.record({ kind: 'break', class: breakClass, at: Math.floor(wall), why: why.slice(0, 160) });
  }

  /** The hash chain of the frames sent to the peer since the agent started; null before the first link. */
  get sending(): LinkChain | null {
    return this.link?.sending ?? this.formerSending;
  }

  /**
   * The position up to which this node has received the peer's chain, in any incarnation; null if unknown or discarded.
   */
  get received(): Position | null {
    if (this.#theirsForgotten || this.#placeForgotten) return null;
    return this.link?.receiving.position ?? this.storedReceived;
  }

  /** Discards the peer's side of the history, which a copy signed. The sending chain continues, so that nothing is signed twice. */
  forgetTheirSide(): void {
    this.#theirsForgotten = true;
    this.boot = null;
    this.bootObject = null;
    this.storedReceived = null;
    this.peerCheckpoints = [];
    this.changed = true;
  }

  /** Discards the peer's side after a contradiction under a former key. Returns false if there was nothing to discard. */
  forgetContradiction(): boolean {
    if (this.remembered.length === 0 && this.peerCheckpoints.length === 0) return false;
    this.forgetTheirSide();
    this.remembered = [];
    return true;
  }

  /** Discards the receive position, so that {@link received} is null until the next link. */
  forgetPlace(): void {
    this.#placeForgotten = true;
    this.storedReceived = null;
    this.changed = true;
  }

  /** Records that a session has opened on this link. */
  opened(link: Link): void {
    this.link = link;
    this.#theirsForgotten = false;
    this.#placeForgotten = false;
  }

  get newestPeerCheckpoint(): OpenedCheckpoint | null {
    const object = this.peerCheckpoints.at(-1);
    if (object === undefined) return null;
    const known = this.remembered.findLast((remembered) => bytesEqual(remembered.object.sig, object.sig));
    const checkpoint = known?.checkpoint ?? decodeCheckpoint(object.body);
    return checkpoint === undefined ? null : { checkpoint, object };
  }

  keepOwnCheckpoint(object: SignedObject): void {
    this.ownCheckpoints = keepNewest(this.ownCheckpoints, object);
    this.changed = true;
  }

  keepPeerCheckpoint(object: SignedObject): void {
    const kept = { body: object.body.slice(), sig: object.sig.slice() };
    this.peerCheckpoints = keepNewest(this.peerCheckpoints, kept);
    this.changed = true;
    this.remember(kept);
  }

  /** Stores a verified checkpoint of the peer, to detect later contradictions. */
  remember(object: SignedObject): void {
    const checkpoint = decodeCheckpoint(object.body);
    if (checkpoint === undefined || this.remembered.some((known) => bytesEqual(known.object.sig, object.sig))) return;
    const kept = { checkpoint, object: { body: object.body.slice(), sig: object.sig.slice() } };
    this.remembered = [...this.remembered, kept].slice(-HCTH_LIMITS.checkpointsRememberedMax);
  }

  keepStatement(object: SignedObject): void {
    this.statement = { body: object.body.slice(), sig: object.sig.slice() };
    this.changed = true;
  }

  /** Records the key log and boot event that the peer proved in a handshake, unless newer ones are known. */
  proved(established: Established, boot: Boot, bootObject: SignedObject): void {
    if (this.established === null || established.rotations >= this.established.rotations)
      this.established = established;
    if (this.boot === null || boot.incarnation >= this.boot.incarnation) {
      this.boot = boot;
      this.bootObject = { body: bootObject.body.slice(), sig: bootObject.sig.slice() };
    }
    this.changed = true;
  }

  /** Encodes the peer's record for the journal. */
  record(): Uint8Array {
    return encodePeerRecord({
      aid: this.aid,
      establishment: this.established?.events ?? [],
      boot: this.bootObject,
      received: this.received,
      sent: this.sending?.position ?? null,
      ownCheckpoints: this.ownCheckpoints,
      peerCheckpoints: this.peerCheckpoints,
      ...(this.statement === null ? {} : { statement: this.statement }),
      trust: encodeHistory(this.trust.history),
      heardAt: this.heardWall ?? 0,
    });
  }

  restore(crypto: CryptoPort, record: PeerRecord): void {
    const verdict = record.establishment.length === 0 ? undefined : verifyEstablishment(crypto, record.establishment);
    if (verdict?.kind === 'valid') this.established = verdict.established;
    this.bootObject = record.boot;
    this.boot = record.boot === null ? null : (decodeBoot(record.boot.body) ?? null);
    this.storedReceived = record.received;
    this.ownCheckpoints = record.ownCheckpoints;
    this.peerCheckpoints = record.peerCheckpoints;
    this.statement = record.statement ?? null;
    for (const object of record.peerCheckpoints) this.remember(object);
    this.heardWall = record.heardAt === 0 ? null : record.heardAt;
  }
}
