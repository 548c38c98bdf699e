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
  /** Chains of this run; null until the first session of this run. */
  link: Link | null = null;
  /** The sending chain of an earlier membership in this run. It must continue, or this node would sign twice at one position. */
  formerSending: LinkChain | null = null;
  /** The highest mesh version it advertised on its latest link; 1 before the first. */
  version = 1;
  /** When it first advertised that version in this run; monotonic. */
  versionSince: Millis = 0;
  /** The open session, if any. */
  session: Session | null = null;
  /** The member that relays its open or last link; null for a direct one. */
  via: AidText | null = null;
  /** It is marked as a remote device. `Presence` copies this from the store. */
  isRemote = false;
  /** The connection whose resume position was decided last. Only that one may open (H-39). */
  judged: Session | null = null;
  /** When the newest link opened, on the monotonic clock. */
  linkedAt: Millis = Number.NEGATIVE_INFINITY;
  /** When the link was last opened or used for a call, on the monotonic clock. */
  usedAt: Millis = 0;
  /** The peer is refused until then, after a protocol violation. */
  pausedUntil: Millis = 0;
  /** The violations within a day of the first, and the time of the first. */
  violations = { since: 0, count: 0 };
  #theirsForgotten = false;
  /** The local record of its position was wrong, so the peer's applies (R6, R7). */
  #placeForgotten = false;
  /** It has once claimed to have received frames that were never sent. Its own record may be damaged. */
  mismatched = false;
  /** Positions of an earlier run. */
  storedReceived: Position | null = null;
  ownCheckpoints: readonly SignedObject[] = [];
  peerCheckpoints: readonly SignedObject[] = [];
  /** Its newest statement, kept to return to it if it loses it (H-13). */
  statement: SignedObject | null = null;
  /** Checkpoints of it that were verified in this run, oldest first. */
  remembered: readonly OpenedCheckpoint[] = [];
  lastCheckpointAt: Millis | null = null;
  heardWall: Millis | null = null;
  /** When the failure detector was last told of a frame from it (monotonic). */
  heardAt: Millis = Number.NEGATIVE_INFINITY;
  /** The local commit index at that time. */
  heardCommit = 0;
  /** The remote host of the last direct link. */
  linkedHost: string | null = null;
  /** The last round trip over a link with it. */
  rttMs: Millis | null = null;
  /** The rate limit of its forwarded commands; null before the first. */
  commands: TokenBucket | null = null;
  /** The number of its calls being served. */
  served = 0;
  traffic: Traffic = noTraffic();
  restriction: Restriction | null = null;
  name: string | null = null;
  capabilities: Capabilities | null = null;
  conditions: readonly Condition[] = [];
  /** A gap in its boot history, until its first message explains it or it is penalized (R8). */
  unexplained: { readonly held: SignedObject; readonly shown: SignedObject } | null = null;
  /** The current link is the first with it, so the damage that it reports predates the shared history. */
  newcomer = false;
  /** A declared loss was recorded when the present link was resumed. */
  lossDeclared = false;
  /** Incarnation and nonce that were refused last, as text. */
  lastRefused: string | null = null;
  /** Frames received when the record was last written. */
  flushedSequence = 0;
  /** Whether its record has been stored. */
  stored = false;
  /** The record has changed since it was last stored. */
  changed = false;
  /** The commit index that the peer reported when it connected. */
  commit = 0;

  constructor(aid: Aid, trust: PeerTrust, meter: SlotMeter) {
    this.aid = aid;
    this.text = aidText(aid);
    this.trust = trust;
    this.meter = meter;
  }

  /** Credits the finished slots. Returns whether the level changed. */
  advanceTrust(mono: Millis): boolean {
    let changed = false;
    for (const event of this.meter.advance(mono)) {
      if (this.trust.record(event)) changed = true;
      this.changed = true;
    }
    return changed;
  }

  /** Records an authenticated break. Returns whether the level changed. */
  broke(breakClass: BreakClass, why: string, mono: Millis, wall: Millis): boolean {
    this.advanceTrust(mono);
    this.meter.onBreak();
    this.changed = true;
    return this.trust.record({ kind: 'break', class: breakClass, at: Math.floor(wall), why: why.slice(0, 160) });
  }

  /** The sending chain of this run. */
  get sending(): LinkChain | null {
    return this.link?.sending ?? this.formerSending;
  }

  /** The receive position for this peer, in whichever incarnation. */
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

  /** See {@link received}: null until the next link. */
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

  /** The peer proved itself in a handshake. */
  proved(established: Established, boot: Boot, bootObject: SignedObject): void {
    if (this.established === null || established.rotations >= this.established.rotations)
      this.established = established;
    if (this.boot === null || boot.incarnation >= this.boot.incarnation) {
      this.boot = boot;
      this.bootObject = { body: bootObject.body.slice(), sig: bootObject.sig.slice() };
    }
    this.changed = true;
  }

  /** Bytes for the journal. */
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
