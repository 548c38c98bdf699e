/**
 * Open links: their beginning and end, and which room a message belongs to.
 */
import { decodeStanding } from '#mesh/consensus/repair/standing.ts';
import { decodeLogMessage } from '#mesh/consensus/wire/log-message-codec.ts';
import { decodeConsensusMessage } from '#mesh/consensus/wire/message-codec.ts';
import { NEVER } from '#core/time/time.ts';
import { addressText } from '#mesh/membership/address-policy.ts';
import type { Ending } from '#mesh/session/host.ts';
import { slotOf } from '#mesh/session/link.ts';
import type { Session } from '#mesh/session/session.ts';
import type { ReqInPlace, ResInPlace } from '#mesh/wire/codec/call.ts';
import { type Accept, GOSSIP_TOPIC, type LinkMessage } from '#mesh/wire/message.ts';
import { isFarewellCode, type RefusalCode } from '#mesh/wire/refusal.ts';
import { Reassembler } from '#mesh/consensus/wire/fragments.ts';
import { decodeStoreMessage } from '#mesh/store/messages.ts';
import type { Context } from '../context.ts';
import { type SwarmCore, turned } from '../core.ts';
import type { Peer } from '../peer.ts';
import type { LinkDoor } from '../doors/links.ts';

/** Refusals of a handshake that say "not here" or "not yet"; every join has some (M-24). */
const HARMLESS: ReadonlySet<RefusalCode> = new Set(['DUP_CONN', 'QUORUM_UNREACHABLE']);

/** Violations that a newer agent's valid message could cause. They cost such a peer no trust. */
const UNREADABLE: ReadonlySet<RefusalCode> = new Set(['RMP_INVALID', 'FRAME_TYPE', 'FRAME_FLAGS']);

export class LinkDesk implements LinkDoor {
  readonly #core: SwarmCore;
  #nextPing = 1;
  readonly #fragments = new Reassembler();
  /** Whose frame is being read, as long as it says nothing but calls and answers: these need no looking up each time. */
  #speaker: { readonly session: Session; readonly peer: Peer } | null = null;

  constructor(core: SwarmCore) {
    this.#core = core;
  }

  onOpen(session: Session, accept: Accept): void {
    const context = this.#core.contextOf(session);
    // Our own dials never stood at the gate; only what came in is counted there.
    if (context.counted === 'half-open') {
      this.#core.gate.opened(context);
      context.counted = 'open';
    }
    const identity = session.peer;
    const link = session.link;
    if (identity === null || link === null) return;
    if (context.lobby !== null) return this.#core.rooms.lobby.onLobbyOpen(context, identity);
    // It may have been removed while the two acceptances crossed.
    if (this.#core.mesh?.member(identity.text) === undefined) {
      session.refuse(turned('IDENTITY_BARRED', 'it is not a member any more'));
      return;
    }
    const peer = this.#core.peerOf(identity.aid);
    // Two connections may have been judged before either opened (an acceptance can arrive late). The positions of the
    // older judgement are out of date: to go on from them would sign a second thing in a place already used.
    if (peer.judged !== session) {
      session.disconnected('a newer connection of the same peer was judged meanwhile');
      this.#core.fx.close(session.id);
      return;
    }
    const former = peer.session;
    peer.session = session;
    peer.opened(link);
    if (peer.version !== session.peerVersion) peer.versionSince = this.#core.now.mono;
    peer.version = session.peerVersion;
    peer.linkedAt = this.#core.now.mono;
    if (former !== null && former !== session && former.state !== 'closed') {
      former.disconnected('replaced by a newer connection');
      this.#core.fx.close(former.id);
      this.#core.touched.add(former);
    }
    peer.advanceTrust(this.#core.now.mono);
    peer.meter.setLinked(true);
    this.#core.spoken = true;
    this.#core.rooms.identities.onJudged(null, []);
    this.#core.applyLevel(peer);
    this.#core.dials.linked(peer.text);
    if (session.initiator) this.#core.dials.addressOf(peer.text, session.remote, this.#core.now.mono);
    this.#core.dials.linked(peer.text);
    this.#core.rooms.connections.clearTarget(context);
    this.#core.rooms.members.storePeerCache();
    peer.linkedHost = session.remote.host;
    this.#core.rooms.presence.onLinked(peer);
    peer.heardWall = this.#core.now.wall;
    peer.changed = true;
    this.#core.rooms.members.firstRecord(peer);
    this.#core.rooms.members.wakeFlush();
    this.#core.rooms.past.onLinkOpen(peer, session);
    this.ping(session, null);
    this.#core.rooms.gossip.tellFacts(session);
    this.#core.rooms.statements.onLinkOpen(peer, session);
    this.#core.rooms.evidence.tell(session);
    this.#core.rooms.contests.tell(session);
    this.#core.rooms.approvals.tell(session);
    this.#core.rooms.secrets.onLinkOpen(peer, session);
    const commit = context.payload?.ledger.commit ?? 0;
    this.#core.rooms.past.onLedgerShown(peer, commit);
    this.#core.rooms.fences.onLinked(peer.text, commit);
    this.#core.rooms.topology.onLinked(peer);
    void accept;
  }

  onFrame(session: Session, bytes: number): void {
    void bytes;
    this.#speaker = null;
    const peer = session.peer === null ? undefined : this.#core.peers.get(session.peer.text);
    if (peer === undefined || peer.session !== session) return;
    if (peer.unexplained === null) this.#speaker = { session, peer };
    peer.heardWall = this.#core.now.wall;
    peer.meter.onFrames(1);
    const context = this.#core.contexts.get(session.id);
    if (context !== undefined) context.aliveBy = NEVER;
    this.#core.rooms.presence.onHeard(peer);
  }

  onCall(session: Session, call: ReqInPlace, record: Uint8Array): void {
    const peer = this.#speakerOf(session);
    if (peer !== undefined) this.#core.rooms.calls.onCall(session, peer, call, record);
  }

  onAnswer(session: Session, answer: ResInPlace, record: Uint8Array): void {
    const peer = this.#speakerOf(session);
    if (peer !== undefined) this.#core.rooms.calls.onAnswer(peer, answer, record);
  }

  /** Who says this; undefined in the lobby, where nobody is called. */
  #speakerOf(session: Session): Peer | undefined {
    if (this.#speaker?.session === session) return this.#speaker.peer;
    const identity = session.peer;
    if (identity === null || this.#core.contexts.get(session.id)?.lobby !== null) return undefined;
    const peer = this.#core.peers.get(identity.text);
    if (peer?.unexplained != null) this.#core.rooms.past.holdAgainst(peer);
    return peer;
  }

  onMessage(session: Session, message: LinkMessage): void {
    this.#speaker = null;
    const context = this.#core.contexts.get(session.id);
    const identity = session.peer;
    if (context === undefined || identity === null) return;
    if (context.lobby !== null) return this.#core.rooms.lobby.onLobbyMessage(context, identity, message);
    const peer = this.#core.peers.get(identity.text);
    if (peer === undefined) return;
    const explains = message.kind === 'gossip' && message.topic === GOSSIP_TOPIC.STATEMENT;
    if (peer.unexplained !== null && !explains) this.#core.rooms.past.holdAgainst(peer);
    switch (message.kind) {
      case 'err': {
        const request = this.#core.calls.settle(message.id, peer.text);
        if (request !== undefined && !this.#core.rooms.forwards.onRefusal(request, message.code, message.text))
          this.#core.refuse(request, message.code === 'NOT_PERMITTED' ? 'RN-MESH-030' : 'RN-MESH-022', `${this.#core.nameOf(peer.text)}: ${message.text}`);
        return;
      }
      case 'cancel':
        return this.#core.calls.cancel(peer.text, message.id);
      case 'ping':
        if (session.link !== null) session.link.echo = message.challenge.slice();
        session.send({ kind: 'pong', id: message.id, challenge: message.challenge });
        return;
      case 'pong':
        return this.#onPong(context, peer, message.id);
      case 'ckpt':
        return this.#core.rooms.history.onCheckpoint(session, peer, message.checkpoint);
      case 'bye':
        if (message.checkpoint !== null) this.#core.rooms.history.onCheckpoint(session, peer, message.checkpoint);
        return;
      case 'raft': {
        const body = this.#fragments.take(session, message.body);
        if (body === null) return;
        const decoded = decodeLogMessage(body) ?? decodeConsensusMessage(body) ?? decodeStanding(body);
        const forStore = decoded === undefined ? decodeStoreMessage(body) : undefined;
        if (forStore !== undefined) return this.#core.rooms.fences.isApart(peer.text) ? undefined : this.#core.rooms.store.onMessage(peer.text, forStore);
        if (decoded === undefined && this.#isNewer(session)) return;
        if (decoded === undefined) return this.misbehaved(session, 'RMP_INVALID', 'a ledger message does not decode');
        return this.#core.rooms.fences.onMessage(peer.text, decoded, this.#core.messageBytesMax(session));
      }
      case 'gossip':
        return this.#core.rooms.gossip.onGossip(peer, message.topic, message.body, message.origin);
      case 'evidence':
        // Our own signatures, shown to us inside a session: what a refusal would show (§2.9).
        return this.#core.rooms.selves.onEvidenceTold(
          identity,
          message.items.map(({ object }) => ({ body: object.body.slice(), sig: object.sig.slice() })),
        );
      case 'est-fetch':
        return this.#core.rooms.identities.onEstFetch(session, message);
      case 'est':
        return this.#core.rooms.identities.onEst(session, peer, message);
      case 'sentinel':
      case 'void':
        return;
      case 'bulk-offer':
        session.send({ kind: 'bulk-ack', id: message.id, state: 'refused', next: 0 });
        return;
      case 'bulk-chunk':
      case 'bulk-ack':
      case 'admit-req':
      case 'admit-status':
      case 'welcome':
        return;
    }
  }

  onViolation(session: Session, code: RefusalCode, why: string): void {
    const peer = session.peer === null ? undefined : this.#core.peers.get(session.peer.text);
    if (peer === undefined || !session.recorded) return;
    if (this.#isNewer(session) && UNREADABLE.has(code)) return;
    this.#core.rooms.history.break(peer, 'PV', why);
    this.#core.event(code, 'warning', `${this.#core.nameOf(peer.text)} broke the protocol: ${why}`, peer.text, session.source, { class: 'PV' });
  }

  #isNewer(session: Session): boolean {
    return session.peerVersion > this.#core.supportedVersion;
  }

  onTooLarge(session: Session, bytes: number, bytesMax: number): void {
    const who = session.peer === null ? 'a peer' : this.#core.nameOf(session.peer.text);
    this.#core.incident(
      'FRAME_SIZE',
      'notice',
      `a message of ${bytes} bytes to ${who} was not sent; it accepts ${bytesMax}`,
      session.source,
      session.peer?.text ?? null,
    );
  }

  onEnded(session: Session, ending: Ending): void {
    const context = this.#core.contexts.get(session.id);
    if (context === undefined) return;
    this.#core.contexts.delete(session.id);
    this.#core.touched.add(session);
    this.#core.inboundBytes -= context.bytesHeld;
    if (context.counted === 'half-open') this.#core.gate.abandoned(context);
    if (context.counted === 'open') this.#core.gate.closed();
    for (const { command } of context.pings.values()) if (command !== null) this.#core.refuse(command, 'RN-MESH-023', 'the link broke before the answer came');
    const peer = session.peer === null ? undefined : this.#core.peers.get(session.peer.text);
    if (peer?.session === session) return this.#onLinkEnded(peer, session, ending);
    if (context.lobby === 'host' && session.peer !== null && this.#core.lobbySessions.get(session.peer.text) === session)
      this.#core.lobbySessions.delete(session.peer.text);
    this.#onOpeningEnded(context, ending);
  }

  #onLinkEnded(peer: Peer, session: Session, ending: Ending): void {
    const { mono } = this.#core.now;
    this.#core.rooms.past.holdAgainst(peer);
    peer.session = null;
    peer.advanceTrust(mono);
    peer.meter.setLinked(false);
    peer.changed = true;
    const own = session.recorded ? session.link?.ownCheckpoint : null;
    if (own != null && peer.ownCheckpoints.at(-1) !== own) peer.keepOwnCheckpoint(own);
    for (const request of this.#core.calls.drop(peer.text)) {
      if (request === this.#core.leaving) return this.#core.rooms.departures.leftUnrecorded(request, 'the link to the voter broke before it confirmed');
      const words = `the link to ${this.#core.nameOf(peer.text)} broke before the answer came`;
      if (!this.#core.rooms.forwards.onRefusal(request, 'RN-MESH-023', words)) this.#core.refuse(request, 'RN-MESH-023', words);
    }
    this.#core.rooms.fences.onUnlinked(peer.text);
    const farewell = ending.by === 'peer' && ending.code !== null && isFarewellCode(ending.code) ? ending.code : null;
    if (farewell === 'SHUTDOWN' || farewell === 'LEAVE') {
      this.#core.rooms.presence.onUnlinked(peer, farewell === 'LEAVE' ? 'left' : 'stopped');
      this.#core.dials.resting(peer.text, mono);
    } else if (ending.by === 'network' || ending.code === 'RENEW') {
      this.#core.dials.broken(peer.text, mono);
      this.#core.rooms.presence.onUnlinked(peer, ending.by === 'network' ? 'broken' : 'closed');
    } else {
      this.#core.rooms.presence.onUnlinked(peer, 'closed');
      this.#core.dials.resting(peer.text, mono);
      if (ending.code !== null && !isFarewellCode(ending.code))
        this.#core.incident(
          ending.code,
          ending.code === 'DUP_CONN' ? 'info' : 'warning',
          `the link to ${this.#core.nameOf(peer.text)} was closed ${ending.by === 'us' ? 'here' : 'there'}: ${ending.why}`,
          session.source,
          peer.text,
        );
    }
    this.#core.rooms.members.wakeFlush();
    // Who waited for this session's answer need not wait any longer.
    for (const other of [...this.#core.contexts.values()]) if (other.probe?.peer.text === peer.text) this.#core.rooms.history.probeOver(other, 'silent');
  }

  #onOpeningEnded(context: Context, ending: Ending): void {
    const { session, target } = context;
    const code = ending.code !== null && !isFarewellCode(ending.code) ? ending.code : null;
    if (ending.reject?.code === 'RATE_LIMIT' && !ending.reject.sealed && ending.reject.retryAfterMs !== null && target !== null) {
      this.#core.joiner?.onBusy(addressText(session.remote), this.#core.now.mono);
      return this.#core.dials.retryAfter(target, ending.reject.retryAfterMs, this.#core.now.mono);
    }
    // A contest is told once, with all that is known of it, where it is seen.
    if (code !== null && !(code === 'IDENTITY_CONTESTED' && ending.by === 'us'))
      this.#core.incident(
        code,
        HARMLESS.has(code) ? 'info' : 'warning',
        `${session.initiator ? 'the dial to' : 'a connection from'} ${addressText(session.remote)} was refused ${ending.by === 'us' ? 'here' : 'there'}: ${ending.why}`,
        session.source,
        session.peer?.text ?? null,
      );
    if (ending.reject !== undefined && session.peer !== null && ending.reject.sealed)
      this.#core.rooms.selves.onRefused(session.peer, ending.reject.code, ending.reject.evidence);
    if (code === 'DUP_CONN') {
      // Who is not in yet may need this address, should the other connection come to nothing.
      if (this.#core.joiner !== null && session.mode === 1) this.#core.rooms.connections.attemptFailed(target, false);
      else this.#core.rooms.connections.clearTarget(context, false);
      return;
    }
    if (context.lobby === 'guest' && this.#core.joiner !== null) this.#core.joiner.lobby = null;
    this.#core.rooms.connections.attemptFailed(target, code !== null);
    if (session.initiator && target !== null) this.#core.rooms.joining.joinAttemptEnded(context, target, ending, code);
  }

  tick(): void {
    const slot = slotOf(this.#core.now.mono);
    for (const { session } of this.#core.peers.values()) if (session?.link?.challenges.isDue(slot) === true) this.ping(session, null);
  }

  ping(session: Session, command: number | null): number | null {
    const { link } = session;
    const context = this.#core.contexts.get(session.id);
    if (link === null || context === undefined) return null;
    const slot = slotOf(this.#core.now.mono);
    if (link.challenges.isDue(slot)) link.challenges.issue(slot, this.#core.entropy(16));
    const id = this.#nextPing;
    this.#nextPing += 1;
    if (context.pings.size > 64) {
      for (const { command: asked } of context.pings.values())
        if (asked !== null) this.#core.refuse(asked, 'RN-MESH-021', `${this.#core.nameOf(session.peer?.text ?? '')} answers no ping`);
      context.pings.clear();
    }
    context.pings.set(id, { at: this.#core.now.mono, command });
    session.send({ kind: 'ping', id, challenge: link.challenges.newest ?? new Uint8Array(16) });
    this.#core.touched.add(session);
    return id;
  }

  #onPong(context: Context, peer: Peer, id: number): void {
    const ping = context.pings.get(id);
    if (ping === undefined) return;
    context.pings.delete(id);
    const rttMs = this.#core.now.mono - ping.at;
    peer.rttMs = rttMs;
    if (ping.command !== null) this.#core.fx.reply({ id: ping.command, kind: 'done', value: { rttMs } });
    this.#core.rooms.contests.onAnswer(peer, id);
    // An answer to an older question may have been on its way since before the peer lost its power: it proves no life.
    for (const other of [...this.#core.contexts.values()])
      if (other.probe?.peer.text === peer.text && other.probe.question === id) this.#core.rooms.history.probeOver(other, 'answers');
  }

  misbehaved(session: Session, code: RefusalCode, why: string): void {
    this.onViolation(session, code, why);
    session.refuse(turned(code, why));
    this.#core.touched.add(session);
  }
}
