/** Opens and closes authenticated links, and routes their messages to registered handlers. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { NEVER } from '#core/time/time.ts';
import type { SignedObject } from '#mesh/hcth/signed-object.ts';
import { type Address, addressText, isPublic } from '#mesh/membership/address-policy.ts';
import type { DialTarget } from '#mesh/membership/dial-plan.ts';
import type { Connection } from '#mesh/node/state/connection.ts';
import { type NodeContext, rejection } from '#mesh/node/state/node-context.ts';
import type { Peer } from '#mesh/node/state/peer.ts';
import { Signal } from '#mesh/node/state/signal.ts';
import type { Ending, PeerIdentity } from '#mesh/session/host.ts';
import { SESSION_LIMITS } from '#mesh/session/limits.ts';
import { type Link, slotOf } from '#mesh/session/link.ts';
import type { Session } from '#mesh/session/session.ts';
import { GOSSIP_TOPIC, type LinkMessage } from '#mesh/wire/message.ts';
import { isFarewellCode, type RefusalCode } from '#mesh/wire/refusal.ts';
import { isWorkMessage, ORDERED_PING_ID_MIN } from '#mesh/node/state/traffic.ts';
import type { MemberTracker } from './member-tracker.ts';
import { MessageRouter } from './message-router.ts';
import type { PeerAccess } from './peer-access.ts';
import type { Presence } from './presence.ts';

/** Handshake refusals that occur in every normal join (M-24). */
const HARMLESS: ReadonlySet<RefusalCode> = new Set(['DUP_CONN', 'QUORUM_UNREACHABLE']);

/**
 * The protocol violations that a valid message from a newer agent could cause. They do not lower the trust in a peer
 * with a newer agent.
 */
const UNREADABLE: ReadonlySet<RefusalCode> = new Set(['RMP_INVALID', 'FRAME_TYPE', 'FRAME_FLAGS']);

interface Dependencies {
  readonly access: PeerAccess;
  readonly presence: Presence;
  readonly members: MemberTracker;
}

export class Links {
  readonly lobbyOpened = new Signal<[context: Connection, identity: PeerIdentity]>();
  readonly lobbyMessage = new Signal<[context: Connection, identity: PeerIdentity, message: LinkMessage]>();
  /** Emitted when a link has opened, before anything is sent on it. */
  readonly opening = new Signal<[peer: Peer, session: Session]>();
  /** Emitted after `opening`. Handlers send the peer whatever it may have missed while unlinked. */
  readonly opened = new Signal<[peer: Peer, session: Session]>();
  /** Emitted after `opened`, with the commit index that the peer reported in its handshake. */
  readonly ready = new Signal<[peer: Peer, commit: number]>();
  /**
   * Emitted when a peer can no longer explain a gap in its history, because it sent another message first or its link
   * ended.
   */
  readonly explanationDue = new Signal<[peer: Peer]>();
  readonly violated = new Signal<[peer: Peer, why: string]>();
  /** Emitted when an authenticated peer refuses this node. */
  readonly rejected = new Signal<[peer: PeerIdentity, code: RefusalCode, evidence: readonly SignedObject[]]>();
  /** Emitted when any connection ends, whether or not it became a link. */
  readonly ended = new Signal<[context: Connection]>();
  /** Emitted when a link has ended, before the failure detector is notified. */
  readonly closing = new Signal<[peer: Peer]>();
  /** Emitted after `closing`, once the failure detector has been notified. */
  readonly closed = new Signal<[peer: Peer]>();
  readonly pong = new Signal<[peer: Peer, id: number]>();
  readonly handshakeFailed = new Signal<[context: Connection, ending: Ending, code: RefusalCode | null]>();
  readonly messages = new MessageRouter();
  /** Emitted when a dialled peer asks this node to retry later. */
  readonly peerBusy = new Signal<[address: Address]>();
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  #spoken = false;
  #nextPing = 1;
  /** The last trust slot (a 60-second period) in which challenges were sent. */
  #slot = -1;
  /** Caches the sender of the current frame, for consecutive calls and responses. */
  #speaker: { readonly session: Session; readonly peer: Peer } | null = null;

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
    this.messages.handle('ping', (message, _peer, session) => {
      if (session.link !== null) session.link.echo = message.challenge.slice();
      session.send({ kind: 'pong', id: message.id, challenge: message.challenge });
    });
    this.messages.handle('pong', (message, peer, session) =>
      this.#onPong(this.#node.contextOf(session), peer, message.id),
    );
    this.messages.handle('bulk-offer', (message, _peer, session) => {
      session.send({ kind: 'bulk-ack', id: message.id, state: 'refused', next: 0 });
    });
  }

  onOpen(session: Session): void {
    const context = this.#node.contextOf(session);
    // Only incoming connections are counted by the gate.
    if (context.counted === 'half-open') {
      this.#node.gate.opened(context);
      context.counted = 'open';
    }
    const identity = session.peer;
    const link = session.link;
    if (identity === null || link === null) return;
    if (context.lobby !== null) return this.lobbyOpened.emit(context, identity);
    // The peer may have been removed from the mesh while the two ACCEPT messages were in flight.
    if (this.#node.mesh?.member(identity.text) === undefined) {
      session.refuse(rejection('IDENTITY_BARRED', 'it is not a member any more'));
      return;
    }
    const peer = this.#node.peerOf(identity.aid);
    // Two connections may both be accepted before either opens. The older one's chain positions are stale, and continuing from them would sign twice at one
    // position.
    if (peer.judged !== session) {
      session.disconnected('a newer connection of the same peer was judged meanwhile');
      this.#node.fx.close(session.id);
      return;
    }
    const former = peer.session;
    peer.session = session;
    peer.via = context.route?.kind === 'relayed' ? context.route.via : null;
    peer.opened(link);
    if (peer.version !== session.peerVersion) peer.versionSince = this.#node.now.mono;
    peer.version = session.peerVersion;
    peer.linkedAt = this.#node.now.mono;
    if (former !== null && former !== session && former.state !== 'closed') {
      former.disconnected('replaced by a newer connection');
      this.#node.fx.close(former.id);
      this.#node.touched.add(former);
    }
    peer.advanceTrust(this.#node.now.mono);
    peer.meter.setLinked(true);
    this.#spoken = true;
    this.#deps.access.applyLevel(peer);
    if (peer.via === null) this.#node.dials.linked(peer.text);
    else this.#node.dials.relayed(peer.text, true, this.#node.now.mono);
    if (context.route === undefined) {
      if (session.initiator) this.#node.dials.addressOf(peer.text, session.remote, this.#node.now.mono);
      peer.linkedHost = session.remote.host;
    }
    this.#clearTarget(context);
    this.#deps.members.storePeerCache();
    this.#deps.presence.onLinked(peer);
    this.#paceChallenges(peer, link);
    peer.heardWall = this.#node.now.wall;
    peer.changed = true;
    this.#deps.members.firstRecord(peer);
    this.#deps.members.wakeFlush();
    this.opening.emit(peer, session);
    this.ping(session, null);
    this.opened.emit(peer, session);
    const commit = context.payload?.ledger.commit ?? 0;
    this.ready.emit(peer, commit);
  }

  onFrame(session: Session): void {
    this.#speaker = null;
    const peer = session.peer === null ? undefined : this.#node.peers.get(session.peer.text);
    if (peer === undefined || peer.session !== session) return;
    if (peer.unexplained === null) this.#speaker = { session, peer };
    peer.heardWall = this.#node.now.wall;
    peer.meter.onFrames(1);
    const context = this.#node.contexts.get(session.id);
    if (context !== undefined) context.aliveBy = NEVER;
    this.#deps.presence.onHeard(peer);
  }

  /** Returns the peer that sends calls on a session, or undefined for a lobby link, which carries no calls. */
  speakerOf(session: Session): Peer | undefined {
    if (this.#speaker?.session === session) return this.#speaker.peer;
    const identity = session.peer;
    if (identity === null || this.#node.contexts.get(session.id)?.lobby !== null) return undefined;
    const peer = this.#node.peers.get(identity.text);
    if (peer?.unexplained != null) this.explanationDue.emit(peer);
    return peer;
  }

  onMessage(session: Session, message: LinkMessage): void {
    this.#speaker = null;
    const context = this.#node.contexts.get(session.id);
    const identity = session.peer;
    if (context === undefined || identity === null) return;
    if (context.lobby !== null) return this.lobbyMessage.emit(context, identity, message);
    const peer = this.#node.peers.get(identity.text);
    if (peer === undefined) return;
    const explains = message.kind === 'gossip' && message.topic === GOSSIP_TOPIC.STATEMENT;
    if (peer.unexplained !== null && !explains) this.explanationDue.emit(peer);
    if (!isWorkMessage(message)) peer.traffic.messages += 1;
    this.messages.route(message, peer, session, identity);
  }

  onViolation(session: Session, code: RefusalCode, why: string): void {
    const peer = session.peer === null ? undefined : this.#node.peers.get(session.peer.text);
    if (peer === undefined || !session.recorded) return;
    if (this.isNewer(session) && UNREADABLE.has(code)) return;
    peer.traffic.violations += 1;
    this.violated.emit(peer, why);
    this.#node.event(
      code,
      'warning',
      `${this.#node.nameOf(peer.text)} broke the protocol: ${why}`,
      peer.text,
      session.source,
      { class: 'PV' },
    );
  }

  isNewer(session: Session): boolean {
    return session.peerVersion > this.#node.supportedVersion;
  }

  onTooLarge(session: Session, bytes: number, bytesMax: number): void {
    const who = session.peer === null ? 'a peer' : this.#node.nameOf(session.peer.text);
    this.#node.incident(
      'FRAME_SIZE',
      'notice',
      `a message of ${bytes} bytes to ${who} was not sent; it accepts ${bytesMax}`,
      session.source,
      session.peer?.text ?? null,
    );
  }

  onEnded(session: Session, ending: Ending): void {
    const context = this.#node.contexts.get(session.id);
    if (context === undefined) return;
    // The handlers of `ended` can send to any linked peer, so no peer may keep a session that has lost its context.
    const peer = this.#unlink(session);
    this.#node.contexts.delete(session.id);
    this.#node.touched.add(session);
    this.ended.emit(context);
    if (context.counted === 'half-open') this.#node.gate.abandoned(context);
    if (context.counted === 'open') this.#node.gate.closed();
    for (const { command } of context.pings.values())
      if (command !== null)
        this.#node.refuse(command, ERROR_CODE.noLinkToPeer, 'the connection was lost before the response arrived');
    if (peer !== undefined) return this.#onLinkEnded(peer, session, ending);
    this.#onOpeningEnded(context, ending);
  }

  /** Takes the session from the peer whose link it is, and returns that peer. */
  #unlink(session: Session): Peer | undefined {
    const peer = session.peer === null ? undefined : this.#node.peers.get(session.peer.text);
    if (peer?.session !== session) return undefined;
    this.explanationDue.emit(peer);
    peer.session = null;
    return peer;
  }

  #onLinkEnded(peer: Peer, session: Session, ending: Ending): void {
    const { mono } = this.#node.now;
    peer.advanceTrust(mono);
    peer.meter.setLinked(false);
    peer.changed = true;
    const own = session.recorded ? session.link?.ownCheckpoint : null;
    if (own != null && peer.ownCheckpoints.at(-1) !== own) peer.keepOwnCheckpoint(own);
    this.closing.emit(peer);
    // A handler may have taken this node out of the mesh.
    if (this.#node.mesh === null) return;
    const farewell = ending.by === 'peer' && ending.code !== null && isFarewellCode(ending.code) ? ending.code : null;
    if (peer.via !== null) this.#node.dials.relayed(peer.text, false, mono);
    if (farewell === 'SHUTDOWN' || farewell === 'LEAVE') {
      this.#deps.presence.onUnlinked(peer, farewell === 'LEAVE' ? 'left' : 'stopped');
      this.#node.dials.resting(peer.text, mono);
    } else if (ending.by === 'network' || ending.code === 'RENEW') {
      if (peer.via === null) this.#node.dials.broken(peer.text, mono);
      this.#deps.presence.onUnlinked(peer, ending.by === 'network' ? 'broken' : 'closed');
    } else {
      this.#deps.presence.onUnlinked(peer, 'closed');
      this.#node.dials.resting(peer.text, mono);
      if (ending.code !== null && !isFarewellCode(ending.code))
        this.#node.incident(
          ending.code,
          ending.code === 'DUP_CONN' ? 'info' : 'warning',
          `the link to ${this.#node.nameOf(peer.text)} was closed ${ending.by === 'us' ? 'here' : 'there'}: ${ending.why}`,
          session.source,
          peer.text,
        );
    }
    if (ending.by === 'peer' && ending.code === 'IDENTITY_BARRED' && session.peer !== null)
      this.rejected.emit(session.peer, ending.code, []);
    this.#deps.members.wakeFlush();
    this.closed.emit(peer);
  }

  #onOpeningEnded(context: Connection, ending: Ending): void {
    const { session, target } = context;
    const isAnonymous = !session.initiator && session.peer === null;
    // Scanners try every forwarded port, and a public address may be shared with strangers.
    const isFromInternet = isAnonymous && isPublic(session.remote.host, this.#node.addresses);
    // The private address of a member at another site may belong to any machine here.
    const isGuess = target?.kind === 'member' && (this.#node.isRemote || this.#node.peers.get(target.id)?.via != null);
    const isExpected = isFromInternet || (isGuess && session.peer?.text !== target.id);
    if (isAnonymous && !isFromInternet && !session.isCarried)
      for (const peer of this.#node.peers.values())
        if (peer.linkedHost === session.remote.host) peer.traffic.bareConnections += 1;
    const code = ending.code !== null && !isFarewellCode(ending.code) ? ending.code : null;
    if (
      ending.reject?.code === 'RATE_LIMIT' &&
      !ending.reject.sealed &&
      ending.reject.retryAfterMs !== null &&
      target !== null
    ) {
      this.#node.dials.retryAfter(target, ending.reject.retryAfterMs, this.#node.now.mono);
      return this.peerBusy.emit(session.remote);
    }
    // An identity conflict is reported once, in full, where it is detected.
    if (code !== null && !(code === 'IDENTITY_CONTESTED' && ending.by === 'us'))
      this.#node.incident(
        code,
        HARMLESS.has(code) || isExpected ? 'info' : 'warning',
        `${session.initiator ? 'the dial to' : 'a connection from'} ${addressText(session.remote)} was refused ${ending.by === 'us' ? 'here' : 'there'}: ${ending.why}`,
        session.source,
        session.peer?.text ?? null,
      );
    if (ending.reject !== undefined && session.peer !== null && ending.reject.sealed)
      this.rejected.emit(session.peer, ending.reject.code, ending.reject.evidence);
    if (code === 'DUP_CONN') {
      // A joining node may need this address if the other connection fails.
      if (this.#node.mesh === null && session.mode === 1) this.attemptFailed(target, false);
      else this.#clearTarget(context, false);
      return;
    }
    this.attemptFailed(target, code !== null);
    this.handshakeFailed.emit(context, ending, code);
  }

  /** Challenges each peer once per slot, because trust needs fresh responses. */
  tick(): void {
    const slot = slotOf(this.#node.now.mono);
    if (slot === this.#slot) return;
    this.#slot = slot;
    for (const peer of this.#node.peers.values()) {
      const { session } = peer;
      if (session?.link == null) continue;
      this.#paceChallenges(peer, session.link);
      if (session.link.isChallengeDue(slot)) this.ping(session, null);
    }
  }

  /**
   * Sets how often a link is challenged. Links of a remote device are challenged rarely, to save traffic, unless the
   * device still needs trust to gain its rights.
   */
  #paceChallenges(peer: Peer, link: Link): void {
    const isRare = this.#node.isRemote || (peer.isRemote && this.#deps.access.rightsOf(peer).own);
    link.isRemote = this.#node.isRemote || peer.isRemote;
    link.challengeSlots = isRare ? SESSION_LIMITS.remoteChallengeSlots : 1;
  }

  /** Sends a ping. Returns its id, or null if it cannot be sent. */
  ping(session: Session, command: number | null): number | null {
    const { link } = session;
    const context = this.#node.contexts.get(session.id);
    if (link === null || context === undefined) return null;
    const slot = slotOf(this.#node.now.mono);
    if (link.isChallengeDue(slot)) link.challenges.issue(slot, this.#node.entropy(16));
    const id = this.#nextPing + (command === null ? 0 : ORDERED_PING_ID_MIN);
    this.#nextPing += 1;
    if (context.pings.size > 64) {
      for (const { command: asked } of context.pings.values())
        if (asked !== null)
          this.#node.refuse(
            asked,
            ERROR_CODE.peerTimeout,
            `${this.#node.nameOf(session.peer?.text ?? '')} does not answer pings`,
          );
      context.pings.clear();
    }
    context.pings.set(id, { at: this.#node.now.mono, command });
    session.send({ kind: 'ping', id, challenge: link.challenges.newest ?? new Uint8Array(16) });
    this.#node.touched.add(session);
    return id;
  }

  #onPong(context: Connection, peer: Peer, id: number): void {
    const ping = context.pings.get(id);
    if (ping === undefined) return;
    context.pings.delete(id);
    const rttMs = this.#node.now.mono - ping.at;
    peer.rttMs = rttMs;
    if (ping.command !== null) this.#node.fx.reply({ id: ping.command, kind: 'done', value: { rttMs } });
    this.pong.emit(peer, id);
  }

  misbehaved(session: Session, code: RefusalCode, why: string): void {
    this.onViolation(session, code, why);
    session.refuse(rejection(code, why));
    this.#node.touched.add(session);
  }

  /** Records a failed dial or handshake. */
  attemptFailed(target: DialTarget | null, refused: boolean): void {
    if (target !== null) this.#node.dials.failed(target, this.#node.now.mono, refused);
  }

  /** Clears a dial target that was reached, or is being reached by another connection. */
  #clearTarget(context: Connection, reached = true): void {
    const { target } = context;
    if (target === null) return;
    if (target.kind === 'hint') this.#node.dials.removeHint(target.key);
    else if (!reached) this.#node.dials.failed(target, this.#node.now.mono);
  }

  get spoken(): boolean {
    return this.#spoken;
  }
}
