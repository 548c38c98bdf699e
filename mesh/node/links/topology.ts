/**
 * Decides which links this node keeps. In a small mesh it keeps a link to every member. In a large mesh it keeps
 * standing (permanent) links to the voters, the learners and its ring neighbours, dials other members on demand, and
 * releases those links when both ends are idle. A remote device has standing links only to its watcher and the voters.
 */
import { type Millis, NEVER } from '#core/time/time.ts';
import type { AidText } from '#mesh/hcth/identity-text.ts';
import { MEMBERSHIP_LIMITS as LIMITS } from '#mesh/membership/limits.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { Peer } from '#mesh/node/state/peer.ts';
import type { Session } from '#mesh/session/session.ts';
import { GOSSIP_TOPIC } from '#mesh/wire/message.ts';
import type { GossipRouter } from './gossip-router.ts';
import type { Links } from './links.ts';
import type { Presence } from './presence.ts';

/**
 * The two bodies of the gossip topic RELEASE: RELEASE asks to close an idle link, and KEEP declines. A peer agrees by
 * closing the link.
 */
const RELEASE = 0;
const KEEP = 1;

interface Waiter {
  readonly until: Millis;
  readonly done: (session: Session | null) => void;
}

interface Dependencies {
  readonly presence: Presence;
  readonly links: Links;
  readonly gossip: GossipRouter;
}

interface Hooks {
  /** Whether this node may open connections. False while it is stopping or leaving the mesh. */
  readonly mayDial: () => boolean;
  /** Whether no call to or from the member is under way. */
  readonly isIdle: (member: AidText) => boolean;
  /** Whether the link carries other links, or is a remote device's uplink. */
  readonly isCarrier: (peer: Peer) => boolean;
  /** Returns the member that monitors this node's liveness, if this node is a remote device. */
  readonly watcher: () => Peer | undefined;
  readonly hasNoRelay: (peer: Peer) => boolean;
}

export class Topology {
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  readonly #hooks: Hooks;
  readonly #waiters = new Map<Peer, Waiter[]>();
  /**
   * The links that this node has asked to release. New calls wait for the peer's response, so that the close loses no
   * call.
   */
  readonly #releasing = new WeakSet<Session>();
  /** The members to which this node keeps a permanent link, or null if it keeps a link to every member. */
  #standing: ReadonlySet<string> | null = null;
  #sweepAt: Millis = NEVER;
  /** When each member's last link ended. */
  readonly #closedAt = new WeakMap<Peer, Millis>();

  constructor(node: NodeContext, deps: Dependencies, hooks: Hooks) {
    this.#node = node;
    this.#deps = deps;
    this.#hooks = hooks;
    deps.links.ready.on((peer) => this.#onLinked(peer));
    deps.links.closed.on((peer) => this.#closedAt.set(peer, node.now.mono));
    deps.gossip.handleFirstHand(GOSSIP_TOPIC.RELEASE, (peer, body) => this.#onRelease(peer, body));
  }

  /**
   * Returns the open link to a peer and marks it as in use. Returns null if the caller has to wait with {@link
   * withLink}.
   */
  usableLink(peer: Peer): Session | null {
    const { session } = peer;
    peer.usedAt = this.#node.now.mono;
    return session?.state === 'open' && !this.#releasing.has(session) ? session : null;
  }

  /**
   * Calls `done` exactly once: with a link to the peer, dialled if necessary, or with null if no link opens in time.
   */
  withLink(peer: Peer, timeoutMs: Millis, done: Waiter['done']): void {
    const session = this.usableLink(peer);
    if (session !== null) return done(session);
    const { mono } = this.#node.now;
    const until = mono + Math.min(timeoutMs, LIMITS.demandMsMax);
    const waiters = this.#waiters.get(peer) ?? [];
    this.#node.dials.demand(peer.text, mono);
    if (this.#isUnreachable(peer) || waiters.length >= LIMITS.demandCallsMax) return done(null);
    waiters.push({ until, done });
    this.#waiters.set(peer, waiters);
    this.#sweepAt = Math.min(this.#sweepAt, mono);
  }

  #onLinked(peer: Peer): void {
    const session = this.usableLink(peer);
    const waiters = this.#waiters.get(peer) ?? [];
    this.#waiters.delete(peer);
    for (const { done } of waiters) done(session);
  }

  #onRelease(peer: Peer, body: Uint8Array): void {
    const { session } = peer;
    if (session === null) return;
    if (body[0] === KEEP) {
      if (this.#releasing.delete(session)) this.#onLinked(peer);
    } else if (this.#isSpare(peer)) {
      session.close('RENEW');
      this.#node.touched.add(session);
    } else this.#send(session, KEEP);
  }

  get wakeAt(): Millis {
    return this.#sweepAt;
  }

  tick(): void {
    const { mono } = this.#node.now;
    this.#standing = this.#standingLinks();
    this.#node.dials.keepOnly(this.#standing, mono);
    for (const peer of this.#node.peers.values()) this.#node.dials.pace(peer.text, this.#dialPaceOf(peer), mono);
    if (mono >= this.#sweepAt) this.#sweepWaiters();
    if (this.#standing === null) return;
    for (const peer of this.#node.peers.values()) {
      const { session } = peer;
      if (
        session === null ||
        mono < peer.usedAt + this.#idleMsMax(peer) ||
        this.#releasing.has(session) ||
        !this.#isSpare(peer)
      )
        continue;
      this.#releasing.add(session);
      this.#send(session, RELEASE);
      const context = this.#node.contextOf(session);
      context.aliveBy = Math.min(context.aliveBy, mono + LIMITS.demandMsMax);
    }
  }

  #standingLinks(): ReadonlySet<string> | null {
    const { mesh, self } = this.#node;
    if (mesh === null) return null;
    const { voters, learners } = mesh.log.config;
    const peers = [...this.#node.peers.values()];
    const local = peers.filter(({ isRemote }) => !isRemote).map(({ text }) => text);
    if (this.#node.isRemote) {
      const watcher = this.#hooks.watcher();
      return new Set(watcher === undefined ? local : [...voters, watcher.text]);
    }
    if (mesh.isPartial && !mesh.log.isServer(self.text))
      return new Set([...voters, ...learners.map(({ id }) => id), ...this.#deps.presence.neighbours]);
    return local.length === peers.length || voters.includes(self.text) ? null : new Set(local);
  }

  /**
   * Returns the longest back-off between dials to a peer: NEVER to not dial it, or null for the default. A remote
   * device is never dialled, and itself dials rarely, because most private addresses are unreachable from another site.
   */
  #dialPaceOf(peer: Peer): Millis | null {
    if (peer.isRemote) return NEVER;
    if (!this.#node.isRemote) return null;
    if (this.#hooks.watcher() !== undefined) return LIMITS.remoteBackoffMsMax;
    const isLikely = peer.linkedHost !== null || this.#node.mesh?.isVoter(peer.text) === true;
    return isLikely ? LIMITS.remoteLikelyBackoffMsMax : LIMITS.remoteLostBackoffMsMax;
  }

  #idleMsMax(peer: Peer): Millis {
    if (!this.#node.isRemote && !peer.isRemote) return LIMITS.idleLinkMs;
    const pauseMs = peer.linkedAt - (this.#closedAt.get(peer) ?? Number.NEGATIVE_INFINITY);
    const wasMissed = pauseMs > LIMITS.demandMsMax && pauseMs < LIMITS.remoteIdleLinkMs;
    return wasMissed ? LIMITS.remoteIdleLinkMs : LIMITS.idleLinkMs;
  }

  #isSpare(peer: Peer): boolean {
    return this.#standing?.has(peer.text) === false && this.#hooks.isIdle(peer.text) && !this.#hooks.isCarrier(peer);
  }

  #isUnreachable(peer: Peer): boolean {
    const { dials, peers } = this.#node;
    return (
      !this.#hooks.mayDial() ||
      peers.get(peer.text) !== peer ||
      this.#deps.presence.livenessOf(peer.text) !== 'up' ||
      ((peer.isRemote || dials.isAbsent(peer.text)) && this.#hooks.hasNoRelay(peer))
    );
  }

  #sweepWaiters(): void {
    const { mono } = this.#node.now;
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
    session.send({
      kind: 'gossip',
      topic: GOSSIP_TOPIC.RELEASE,
      origin: this.#node.self.aid,
      serial: 0,
      body: Uint8Array.of(word),
    });
    this.#node.touched.add(session);
  }
}
