/**
 * Chooses one direct link of a remote device as its uplink. The member at the other end of the uplink is the device's
 * watcher. Both ends send keep-alives on the device's direct links.
 */
import { type Millis, NEVER } from '#core/time/time.ts';
import type { Links } from '#mesh/node/links/links.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { Peer } from '#mesh/node/state/peer.ts';
import { Signal } from '#mesh/node/state/signal.ts';
import type { Session } from '#mesh/session/session.ts';
import { carrierOf, type Circuits } from './circuits.ts';
import { RELAY_LIMITS as LIMITS } from './limits.ts';

interface Dependencies {
  readonly links: Links;
  readonly circuits: Circuits;
}

export class Uplink {
  /** Emitted when this remote device changes or loses its watcher. */
  readonly changed = new Signal<[]>();
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  /**
   * The direct links of a remote device that are not its uplink. A link counts as an uplink until the device reports
   * otherwise, because a new device has not yet learned that it is remote.
   */
  readonly #standby = new WeakSet<Session>();
  #watcher: Peer | undefined;
  #wakeAt: Millis = NEVER;

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
    deps.circuits.message.on(({ session }, { kind }) => {
      if (session === null || node.isRemote) return;
      if (kind === 'standby') this.#standby.add(session);
      if (kind === 'uplink') this.#standby.delete(session);
    });
    const review = (): void => {
      if (node.isRemote) this.#wakeAt = node.now.mono;
    };
    deps.links.opened.on(review);
    deps.links.closed.on(review);
  }

  /**
   * The member at the other end of this node's uplink. Undefined unless this node is a remote device with an uplink.
   */
  get watcher(): Peer | undefined {
    return this.#watcher;
  }

  /** The members that can relay for this device, its watcher first. */
  get candidates(): readonly Peer[] {
    return [...this.#node.peers.values()]
      .filter((peer) => !peer.isRemote && carrierOf(peer) !== undefined)
      .sort((a, b) => Number(b === this.#watcher) - Number(a === this.#watcher));
  }

  /** Whether this node is the peer's watcher. */
  watches(peer: Peer): boolean {
    const { session, isRemote, via } = peer;
    return isRemote && !this.#node.isRemote && session !== null && via === null && !this.#standby.has(session);
  }

  /** Whether the peer is a linked voter, or relays this node's link to a voter. */
  leadsToVoter({ text }: Peer): boolean {
    const { mesh, peers } = this.#node;
    return (mesh?.log.config.voters ?? []).some((id) => {
      const voter = peers.get(id);
      return voter?.session != null && (voter.via ?? id) === text;
    });
  }

  get wakeAt(): Millis {
    return this.#wakeAt;
  }

  tick(): void {
    this.#wakeAt = NEVER;
    if (this.#node.isRemote) this.#choose();
    else this.#watcher = undefined;
    for (const peer of this.#node.peers.values())
      if ((this.#node.isRemote || peer.isRemote) && peer.session !== null && peer.via === null)
        this.#keepAlive(peer, peer.session);
  }

  #choose(): void {
    const { candidates } = this;
    const watcher = candidates.find((peer) => this.leadsToVoter(peer)) ?? candidates[0];
    const hasChanged = watcher !== this.#watcher;
    this.#watcher = watcher;
    for (const peer of candidates) {
      const { session } = peer;
      if (session === null) continue;
      // Whatever broke the last uplink may have broken these links too.
      if (hasChanged) this.#probe(session);
      const isStandby = peer !== watcher;
      if (isStandby === this.#standby.has(session)) continue;
      if (isStandby) this.#standby.add(session);
      else this.#standby.delete(session);
      this.#deps.circuits.tell(peer, { kind: isStandby ? 'standby' : 'uplink' });
    }
    if (hasChanged) this.changed.emit();
  }

  #keepAlive(peer: Peer, session: Session): void {
    const periodMs = this.#standby.has(session) ? LIMITS.standbyKeepAliveMs : LIMITS.keepAliveMs;
    const silenceMs = periodMs + (this.#node.isRemote ? 0 : LIMITS.keepAliveSlackMs);
    const dueAt = this.#node.after(silenceMs, Math.max(peer.heardAt, peer.linkedAt));
    const isDue = this.#node.now.mono >= dueAt;
    if (isDue) this.#probe(session);
    this.#wakeAt = Math.min(this.#wakeAt, isDue ? this.#node.after(silenceMs) : dueAt);
  }

  #probe(session: Session): void {
    const context = this.#node.contextOf(session);
    if (context.aliveBy !== NEVER || context.paused) return;
    context.aliveBy = this.#node.after(LIMITS.keepAliveTimeoutMs);
    this.#deps.links.ping(session, null);
  }
}
