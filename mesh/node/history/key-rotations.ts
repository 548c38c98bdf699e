/**
 * Learns, spreads and commits key rotations, and refuses replaced keys. A rotation is verified by its own signatures,
 * so any peer may deliver it.
 */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { bytesEqual } from '#core/bytes/bytes.ts';
import { type Millis, NEVER, SECOND } from '#core/time/time.ts';
import type { Member } from '#mesh/admission/registry.ts';
import { decideSeal } from '#mesh/admission/seal-rotations.ts';
import { decodeRotation } from '#mesh/hcth/establishment-events.ts';
import { judgeEstablishmentNews } from '#mesh/hcth/establishment-news.ts';
import type { Established } from '#mesh/hcth/establishment.ts';
import { newerEvents } from '#mesh/hcth/handshake-payload.ts';
import type { IdentityParts } from '#mesh/hcth/identity-document.ts';
import { type Aid, aidText, type AidText } from '#mesh/hcth/identity-text.ts';
import type { SignedObject } from '#mesh/hcth/signed-object.ts';
import { addressText } from '#mesh/membership/address-policy.ts';
import type { Links } from '#mesh/node/links/links.ts';
import type { MemberTracker } from '#mesh/node/links/member-tracker.ts';
import type { PeerAccess } from '#mesh/node/links/peer-access.ts';
import type { LogReplica } from '#mesh/node/log/log-replica.ts';
import type { Proposals } from '#mesh/node/log/proposals.ts';
import { SWARM_LIMITS as LIMITS } from '#mesh/node/state/limits.ts';
import type { MeshState } from '#mesh/node/state/mesh-state.ts';
import { type NodeContext, rejection } from '#mesh/node/state/node-context.ts';
import type { Peer } from '#mesh/node/state/peer.ts';
import { Signal } from '#mesh/node/state/signal.ts';
import type { ConnectionId } from '#mesh/node/state/step.ts';
import type { PeerIdentity, Rejection } from '#mesh/session/host.ts';
import { logPiece } from '#mesh/session/log-exchange.ts';
import type { Session } from '#mesh/session/session.ts';
import type { Est, EstFetch } from '#mesh/wire/message.ts';
import type { RefusalCode } from '#mesh/wire/refusal.ts';
import type { EvidenceRegistry } from './evidence-registry.ts';

interface Dependencies {
  readonly access: PeerAccess;
  readonly members: MemberTracker;
  readonly links: Links;
  readonly replica: LogReplica;
  readonly proposals: Proposals;
  readonly evidence: EvidenceRegistry;
}

export class KeyRotations {
  readonly rotated = new Signal<[peer: Peer]>();
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  /**
   * The time at which this node closes each session that uses a replaced key. The member normally closes the session
   * first.
   */
  readonly #ending = new Map<ConnectionId, Millis>();
  /** On the leader, the key logs with rotations that are not committed yet. */
  readonly #unsealed = new Map<AidText, Established>();
  #sealAt: Millis = NEVER;
  /** The number of the latest rotation that was reported as an event, by member. */
  readonly #reported = new Map<AidText, number>();
  /** The uses of replaced keys that have been reported, keyed by identity, reason and source address. */
  readonly #oldKeys = new Set<string>();
  /** The number of key events sent on each link in the rate-limit window that began at `since`. */
  readonly #served = new Map<ConnectionId, { events: number; since: Millis }>();
  #asked = false;
  #superseded: string | null = null;

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
    deps.links.opening.on(() => this.onJudged(null, []));
    deps.links.messages.handle('est-fetch', (message, _peer, session) => this.onEstFetch(session, message));
    deps.links.messages.handle('est', (message, peer, session) => this.#onEst(session, peer, message));
    deps.replica.changed.on((effect) => {
      if (effect.kind === 'rotated') this.#onSealed(effect.member, effect.events);
    });
  }

  /** Records a key log proved in a handshake, and closes older sessions that use a replaced key. */
  onProved(session: Session, { text, established, boot }: PeerIdentity): void {
    const peer = this.#node.peers.get(text);
    if (peer === undefined) return;
    this.#learn(peer, established);
    // Boots under the old key may be a copy's, so they are not held against the holder of the new key.
    if (
      peer.boot !== null &&
      !bytesEqual(peer.boot.establishmentHead, established.head) &&
      boot.incarnation <= peer.boot.incarnation
    ) {
      peer.boot = null;
      peer.bootObject = null;
    }
    for (const { session: other } of [...this.#node.contexts.values()])
      if (other !== session && this.#usesOlderKey(other, established)) this.#end(other, established);
  }

  /** Refuses a handshake whose key has been replaced by a rotation learned meanwhile. */
  refusalFor({ text, established }: PeerIdentity): Rejection | undefined {
    const newest = this.#node.peers.get(text)?.established ?? null;
    if (newest === null || newest.rotations <= established.rotations) return undefined;
    const why = `it uses the key of rotation ${established.rotations}, which rotation ${newest.rotations} has replaced during this handshake`;
    return { ...rejection('IDENTITY_STALE', why), evidence: newerEvents(newest, established) };
  }

  #onEst(session: Session, peer: Peer, message: Est): void {
    const about = this.#node.peers.get(aidText(message.aid));
    // Ignore news about this node and about non-members.
    if (about === undefined || about.established === null || this.#node.mesh?.member(about.text) === undefined) return;
    const news = judgeEstablishmentNews(this.#node.crypto, about.established, message.from, message.events.map(copyOf));
    switch (news.kind) {
      case 'nothing':
        return;
      case 'gap':
        session.send({ kind: 'est-fetch', aid: about.aid, from: news.from });
        this.#node.touched.add(session);
        return;
      case 'extended':
        return this.#learn(about, news.established);
      case 'conflict':
        return this.#deps.evidence.onEquivocation(
          about.aid,
          [news.ours, news.theirs],
          `two different establishment events number ${news.at}`,
        );
      case 'bad':
        return this.#deps.links.misbehaved(
          session,
          'IDENTITY_BAD',
          `${this.#node.nameOf(peer.text)} presented an invalid establishment log: ${news.why}`,
        );
    }
  }

  /**
   * Sends the requested part of a member's key log. Requests are rate-limited per link, to about one whole log a
   * minute.
   */
  onEstFetch(session: Session, message: EstFetch): void {
    const { mono } = this.#node.now;
    const own = bytesEqual(message.aid, this.#node.self.aid);
    const log = own ? this.#node.self.established : this.#node.peers.get(aidText(message.aid))?.established;
    if (log == null || message.from >= log.events.length) return;
    const served = this.#served.get(session.id);
    const fresh =
      served === undefined || mono - served.since >= LIMITS.establishmentServedMs ? { events: 0, since: mono } : served;
    if (fresh.events >= LIMITS.establishmentServedMax) return;
    const piece = logPiece(log.aid, log.events, message.from, this.#node.messageBytesMax(session));
    this.#served.set(session.id, { ...fresh, events: fresh.events + piece.events.length });
    session.send(piece);
    this.#node.touched.add(session);
  }

  /** Handles a member's committed rotations. */
  #onSealed(member: Member, events: readonly SignedObject[]): void {
    const peer = this.#node.peers.get(member.text);
    const first = events[0] === undefined ? undefined : decodeRotation(events[0].body);
    if (member.text === this.#node.self.text || peer === undefined || first === undefined) return;
    if (peer.established === null) return this.#reportRotation(peer, first.number + events.length - 1, null);
    const news = judgeEstablishmentNews(this.#node.crypto, peer.established, first.number, events);
    if (news.kind === 'extended') return this.#learn(peer, news.established);
    if (news.kind !== 'conflict') return;
    this.#deps.evidence.found(
      'rotation',
      peer.established,
      [news.ours, news.theirs],
      'the ledger seals another rotation than the one known here',
    );
  }

  /**
   * Reports the use of a replaced key, which indicates a stolen or restored disk, or a copy that missed the rotation.
   */
  onOldKey(session: Session, aid: Aid, why: string): void {
    const text = aidText(aid);
    const key = `${text}/${why}/${session.source}`;
    if (this.#oldKeys.has(key)) return;
    if (this.#oldKeys.size >= LIMITS.oldKeysMax) this.#oldKeys.clear();
    this.#oldKeys.add(key);
    this.#node.event(
      'OLD_KEY_REFUSED',
      'critical',
      `a machine at ${session.source} has an old key of ${this.#node.nameOf(text)}: ${why}; it was refused. If that machine is yours, its card was restored: run \`robonet leave\` there to give it a new identity`,
      text,
      session.source,
    );
  }

  #learn(peer: Peer, established: Established): void {
    const before = peer.established;
    // At first contact the handshake itself decides whether anything is kept.
    if (before === null || before.rotations >= established.rotations) return this.#maybeSeal(established);
    peer.established = established;
    // Store the new key and the cleared conflict in one record, so that a power cut cannot separate them.
    this.#settle(peer);
    this.#node.storePeer(peer, true);
    this.#reportRotation(peer, established.rotations, established.events.at(-1) ?? null);
    for (const { session } of this.#node.contexts.values())
      if (this.#usesOlderKey(session, established))
        this.#ending.set(session.id, this.#node.now.mono + LIMITS.supersededMs);
    this.#maybeSeal(established);
  }

  /**
   * Ends an identity's conflict or freeze after a rotation. Only the owner has the next key, so the rotation locks out
   * any copy.
   */
  #settle(peer: Peer): void {
    const { standing } = peer.trust;
    this.rotated.emit(peer);
    if (standing !== 'contested' && standing !== 'frozen') return;
    peer.advanceTrust(this.#node.now.mono);
    if (peer.trust.record({ kind: 'settled', at: Math.floor(this.#node.now.wall) }))
      this.#deps.access.levelChanged(peer);
    peer.changed = true;
    this.#node.event(
      'IDENTITY_SETTLED',
      'notice',
      `${this.#node.nameOf(peer.text)} rotated its key; it is no longer ${standing}`,
      peer.text,
      null,
    );
  }

  #reportRotation(peer: Peer, rotation: number, event: SignedObject | null): void {
    if ((this.#reported.get(peer.text) ?? 0) >= rotation) return;
    this.#reported.set(peer.text, rotation);
    const cause = event === null ? null : (decodeRotation(event.body)?.cause ?? null);
    const how = cause === 'recovery' ? 'recovered its identity with its next key' : 'has a new key';
    this.#node.event(
      'KEY_ROTATED',
      cause === 'recovery' ? 'warning' : 'notice',
      `${this.#node.nameOf(peer.text)} ${how} (rotation ${rotation}); its former key is refused from now on`,
      peer.text,
      null,
      { rotation, cause },
    );
  }

  #usesOlderKey(session: Session, established: Established): boolean {
    const { peer } = session;
    return (
      session.state !== 'closed' &&
      peer?.text === aidText(established.aid) &&
      peer.established.rotations < established.rotations
    );
  }

  #end(session: Session, established: Established): void {
    session.refuse(
      rejection('IDENTITY_STALE', `rotation ${established.rotations} has replaced the key of this session`),
    );
    this.#ending.delete(session.id);
    this.#node.touched.add(session);
  }

  /** Announces this node's persisted rotation to all peers, then starts a new incarnation (H-12). */
  announce(event: SignedObject, number: number): void {
    for (const { session, lobby } of [...this.#node.contexts.values()]) {
      if (session.state === 'open' && lobby === null)
        session.send({ kind: 'est', aid: this.#node.self.aid, from: number, events: [event] });
      if (session.state === 'open') session.close('RENEW');
      else session.disconnected('this node begins an incarnation with a new key');
      this.#node.touched.add(session);
    }
    this.#node.health.markStopping();
    this.#deps.members.flushPeers(true);
  }

  /** Why this node's key is no longer valid, if a member has shown a rotation made elsewhere; otherwise null. */
  get superseded(): string | null {
    return this.#superseded;
  }

  /** Why this node must not rotate now; undefined if it may. Two rotations with the same number would convict it permanently (H-7). */
  rotationFault(): string | undefined {
    if (this.#superseded !== null) return this.#superseded;
    const { mesh } = this.#node;
    if (mesh === null || this.#asked || mesh.members().every((member) => member.text === this.#node.self.text))
      return undefined;
    return 'no member has been reached since this node started, so it cannot check whether its identity was already rotated';
  }

  /**
   * Handles the result of a member's check of this node's key log: either the log is current, or `evidence` holds a
   * rotation that replaced this node's key.
   */
  onJudged(code: RefusalCode | null, evidence: readonly SignedObject[]): void {
    const rotations = code === 'IDENTITY_STALE' ? evidence.flatMap((object) => decodeRotation(object.body) ?? []) : [];
    const [first] = rotations;
    if (first === undefined) {
      if (!this.#asked && this.#unsealed.size > 0) this.#sealAt = Math.min(this.#sealAt, this.#node.now.mono + SECOND);
      this.#asked = true;
      return;
    }
    const events = evidence.filter((object) => decodeRotation(object.body) !== undefined);
    const news = judgeEstablishmentNews(this.#node.crypto, this.#node.self.established, first.number, events);
    if (news.kind !== 'extended' || this.#superseded !== null) return;
    this.#superseded = `rotation ${news.established.rotations} of this identity was made elsewhere and has replaced the key that this machine holds`;
    this.#node.health.markRefused(this.#superseded);
    this.#node.event(
      'IDENTITY_SUPERSEDED',
      'critical',
      `${this.#superseded}; members refuse this machine`,
      this.#node.self.text,
      null,
    );
  }

  /** Replies with an identity's public data and membership, for recovery on another device. */
  document(id: number, who: string | null, mesh: MeshState): void {
    const member = mesh.find(who ?? this.#node.self.text);
    if (member === undefined) return this.#node.refuse(id, ERROR_CODE.unknownMember, `no member is called "${who}"`);
    const own = member.text === this.#node.self.text;
    const log = own ? this.#node.self.established : (this.#node.peers.get(member.text)?.established ?? null);
    if (log === null)
      return this.#node.refuse(
        id,
        ERROR_CODE.unknownMember,
        `this node has never met ${member.name} and does not know its keys; ask another member`,
      );
    const value: IdentityParts = {
      established: log,
      name: member.name,
      mesh: { id: mesh.id, name: mesh.mesh.genesis.name },
      membership: mesh.welcomeFor(member.text) ?? mesh.founderWelcome(),
      peers: [
        ...this.#node.addresses,
        ...[...this.#node.peers.keys()].flatMap((text) => this.#node.dials.addressesOf(text).slice(0, 1)),
      ].map(addressText),
    };
    this.#node.fx.reply({ id, kind: 'done', value });
  }

  /**
   * Commits the rotations that are missing from the ledger when this node becomes leader. This node's own rotations
   * come first, because its other entries are verified with them.
   */
  sealKnown(): void {
    this.#maybeSeal(this.#node.self.established);
    for (const { established } of this.#node.peers.values()) if (established !== null) this.#maybeSeal(established);
  }

  #maybeSeal(established: Established): void {
    const { mesh } = this.#node;
    if (
      mesh === null ||
      mesh.log.leader !== this.#node.self.text ||
      decideSeal(mesh.registry, established) === undefined
    )
      return;
    this.#unsealed.set(aidText(established.aid), established);
    this.#sealAt = Math.min(this.#sealAt, this.#node.now.mono);
  }

  #seal(): void {
    this.#sealAt = NEVER;
    const { mesh } = this.#node;
    // A voter with a restored card could sign a second entry at an existing index, so wait until a peer has been heard.
    if (
      mesh === null ||
      this.#superseded !== null ||
      (!this.#asked && mesh.members().some((member) => member.text !== this.#node.self.text))
    )
      return;
    // Another node is the leader now, and commits the rotations.
    if (mesh.log.leader !== this.#node.self.text) return this.#unsealed.clear();
    for (const [text, established] of [...this.#unsealed]) {
      const change = decideSeal(mesh.registry, established);
      this.#unsealed.delete(text);
      if (change === undefined) continue;
      this.#deps.proposals.commit(change);
      // Retry: the proposal was refused while the ledger caught up, or the rotations need several entries.
      if (decideSeal(mesh.registry, established) === undefined) continue;
      this.#unsealed.set(text, established);
      this.#sealAt = this.#node.now.mono + SECOND;
    }
  }

  get wakeAt(): Millis {
    return this.#ending.size === 0 ? this.#sealAt : Math.min(this.#sealAt, ...this.#ending.values());
  }

  tick(): void {
    const { mono } = this.#node.now;
    if (mono < this.wakeAt) return;
    if (mono >= this.#sealAt) this.#seal();
    for (const [id, until] of [...this.#ending]) {
      const session = this.#node.contexts.get(id)?.session;
      const log = session?.peer == null ? null : (this.#node.peers.get(session.peer.text)?.established ?? null);
      if (session === undefined || log === null) this.#ending.delete(id);
      else if (mono >= until) this.#end(session, log);
    }
    for (const id of this.#served.keys()) if (!this.#node.contexts.has(id)) this.#served.delete(id);
  }
}

function copyOf({ body, sig }: SignedObject): SignedObject {
  return { body: body.slice(), sig: sig.slice() };
}
