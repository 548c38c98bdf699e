/**
 * Decides which links this node keeps. In a small mesh that is all of them. In a large one it keeps standing links to the
 * log's servers and its ring neighbours, dials other members on demand, and releases those links when both ends are idle.
 */
import { type Millis, NEVER } from '#core/time/time.ts';
import { MEMBERSHIP_LIMITS as LIMITS } from '#mesh/membership/limits.ts';
import type { Session } from '#mesh/session/session.ts';
import { GOSSIP_TOPIC } from '#mesh/wire/message.ts';
import type { SwarmCore } from '../core.ts';
import type { TopologyDoor } from '../doors/links.ts';
import type { Peer } from '../peer.ts';

/** Bodies of the RELEASE topic. A peer agrees to a release by closing the link. */
const RELEASE = 0;
const KEEP = 1;

interface Waiter {
  readonly until: Millis;
  readonly done: (session: Session | null) => void;
}

export class TopologyDesk implements TopologyDoor {
  readonly #core: SwarmCore;
  readonly #waiters = new Map<Peer, Waiter[]>();
  /** Links this node has asked to release. New calls wait for the answer, so that none is lost to the close. */
  readonly #releasing = new WeakSet<Session>();
  /** Null while every link is a standing one. */
  #standing: ReadonlySet<string> | null = null;
  #sweepAt: Millis = NEVER;

  constructor(core: SwarmCore) {
    this.#core = core;
  }

  usableLink(peer: Peer): Session | null {
    const { session } = peer;
    peer.usedAt = this.#core.now.mono;
    return session?.state === 'open' && !this.#releasing.has(session) ? session : null;
  }

  withLink(peer: Peer, timeoutMs: Millis, done: Waiter['done']): void {
    const session = this.usableLink(peer);
    if (session !== null) return done(session);
    const { mono } = this.#core.now;
    const until = mono + Math.min(timeoutMs, LIMITS.demandMsMax);
    const waiters = this.#waiters.get(peer) ?? [];
    this.#core.dials.demand(peer.text, mono);
    if (this.#isUnreachable(peer) || waiters.length >= LIMITS.demandCallsMax) return done(null);
    waiters.push({ until, done });
    this.#waiters.set(peer, waiters);
    this.#sweepAt = Math.min(this.#sweepAt, mono);
  }

  onLinked(peer: Peer): void {
    const session = this.usableLink(peer);
    const waiters = this.#waiters.get(peer) ?? [];
    this.#waiters.delete(peer);
    for (const { done } of waiters) done(session);
  }

  onRelease(peer: Peer, body: Uint8Array): void {
    const { session } = peer;
    if (session === null) return;
    if (body[0] === KEEP) {
      if (this.#releasing.delete(session)) this.onLinked(peer);
    } else if (this.#isSpare(peer)) {
      session.close('RENEW');
      this.#core.touched.add(session);
    } else this.#send(session, KEEP);
  }

  get wakeAt(): Millis {
    return this.#sweepAt;
  }

  tick(): void {
    const { mono } = this.#core.now;
    this.#standing = this.#standingLinks();
    this.#core.dials.keepOnly(this.#standing, mono);
    if (mono >= this.#sweepAt) this.#sweepWaiters();
    if (this.#standing === null) return;
    for (const peer of this.#core.peers.values()) {
      const { session } = peer;
      if (session === null || mono < peer.usedAt + LIMITS.idleLinkMs || this.#releasing.has(session) || !this.#isSpare(peer)) continue;
      this.#releasing.add(session);
      this.#send(session, RELEASE);
      const context = this.#core.contextOf(session);
      context.aliveBy = Math.min(context.aliveBy, mono + LIMITS.demandMsMax);
    }
  }

  #standingLinks(): ReadonlySet<string> | null {
    const { mesh, self, rooms } = this.#core;
    if (mesh === null || !mesh.isPartial || mesh.log.isServer(self.text)) return null;
    const { voters, learners } = mesh.log.config;
    return new Set([...voters, ...learners.map(({ id }) => id), ...rooms.presence.neighbours]);
  }

  #isSpare({ text }: Peer): boolean {
    return this.#standing?.has(text) === false && this.#core.calls.isIdle(text);
  }

  #isUnreachable(peer: Peer): boolean {
    const { dials, peers, rooms, mayDial } = this.#core;
    return !mayDial || peers.get(peer.text) !== peer || rooms.presence.livenessOf(peer.text) !== 'up' || dials.isAbsent(peer.text);
  }

  #sweepWaiters(): void {
    const { mono } = this.#core.now;
    for (const [peer, waiters] of [...this.#waiters]) {
      const deadline = this.#isUnreachable(peer) ? NEVER : mono;
      const left = waiters.filter(({ until }) => until > deadline);
      if (left.length === 0) this.#waiters.delete(peer);
      else this.#waiters.set(peer, left);
      for (const { until, done } of waiters) if (until <= deadline) done(null);
    }
    this.#sweepAt = this.#waiters.size === 0 ? NEVER : mono + LIMITS.demandSweepMs;
  }

  #send(session: Session, word: number): void {
    session.send({ kind: 'gossip', topic: GOSSIP_TOPIC.RELEASE, origin: this.#core.self.aid, serial: 0, body: Uint8Array.of(word) });
    this.#core.touched.add(session);
  }
}
