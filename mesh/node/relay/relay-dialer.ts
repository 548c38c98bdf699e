/**
 * Opens a link through a relay to each live member to which this node needs a link, but which direct dials do not
 * reach.
 */
import { backoffMs } from '#core/time/backoff.ts';
import { type Millis, NEVER } from '#core/time/time.ts';
import type { AidText } from '#mesh/hcth/identity-text.ts';
import { MEMBERSHIP_LIMITS } from '#mesh/membership/limits.ts';
import type { Links } from '#mesh/node/links/links.ts';
import type { Presence } from '#mesh/node/links/presence.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { Peer } from '#mesh/node/state/peer.ts';
import type { CircuitEnds } from './circuit-ends.ts';
import { carrierOf, type Circuits } from './circuits.ts';
import type { DeviceReports } from './device-reports.ts';
import { RELAY_LIMITS as LIMITS } from './limits.ts';
import type { Uplink } from './uplink.ts';

/**
 * A node with at most this many direct links tries those peers as relays, even if they have no link to the target yet.
 */
const FEW_LINKS = 2;

interface Search {
  dueAt: Millis;
  attempts: number;
  /** Relays that other members have named and that are not tried yet, oldest first. */
  readonly offers: Set<Peer>;
  /** Whether the next relay that a member offers is tried at once. */
  awaitsOffer: boolean;
}

interface Dependencies {
  readonly presence: Presence;
  readonly links: Links;
  readonly circuits: Circuits;
  readonly ends: CircuitEnds;
  readonly uplink: Uplink;
  readonly reports: DeviceReports;
}

interface Hooks {
  /** Whether this node may open connections. False while it is stopping or leaving the mesh. */
  readonly mayDial: () => boolean;
}

export class RelayDialer {
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  readonly #hooks: Hooks;
  readonly #searches = new WeakMap<Peer, Search>();
  /**
   * The time until which no relay is tried for each member that refused a direct handshake, because it would refuse a
   * relayed handshake too.
   */
  readonly #answersUntil = new WeakMap<Peer, Millis>();
  /** Members whose direct handshake has timed out since their last direct link. */
  readonly #timedOut = new WeakSet<Peer>();
  #wakeAt: Millis = NEVER;

  constructor(node: NodeContext, deps: Dependencies, hooks: Hooks) {
    this.#node = node;
    this.#deps = deps;
    this.#hooks = hooks;
    deps.circuits.message.on((_from, message) => {
      if (message.kind === 'found') this.#onFound(message.member, message.via);
    });
    deps.links.handshakeFailed.on(({ session, target }, _ending, code) => {
      if (code === 'HS_TIMEOUT' && target?.kind === 'member') this.#onTimeout(target.id);
      const peer = code === null || session.isCarried ? undefined : node.peers.get(session.peer?.text ?? '');
      if (peer !== undefined) this.#answersUntil.set(peer, node.after(LIMITS.answeredMs));
    });
    deps.links.opened.on((peer) => {
      this.#searches.delete(peer);
      if (peer.via === null) this.#timedOut.delete(peer);
    });
    deps.links.closed.on((peer) => {
      if (peer.via !== null) this.#restart(peer, LIMITS.retryMsMin);
    });
    deps.presence.reportedUp.on((peer) => this.#restart(peer, 0));
    deps.uplink.changed.on(() => {
      for (const peer of node.peers.values()) this.#restart(peer, 0);
    });
  }

  /**
   * Whether a relayed link to the member is not worth waiting for: several attempts have failed, or the member refuses
   * direct handshakes.
   */
  hasFailed(peer: Peer): boolean {
    return this.#answersDirectly(peer) || (this.#searches.get(peer)?.attempts ?? 0) > LIMITS.attemptsAwaited;
  }

  get wakeAt(): Millis {
    return this.#wakeAt;
  }

  tick(): void {
    this.#wakeAt = NEVER;
    if (!this.#hooks.mayDial()) return;
    for (const peer of this.#node.peers.values()) {
      if (peer.session !== null) continue;
      if (!this.#needsRelay(peer)) {
        this.#searches.delete(peer);
        continue;
      }
      const search = this.#searches.get(peer) ?? this.#restart(peer, 0);
      if (this.#node.now.mono >= search.dueAt) this.#attempt(peer, search);
      this.#wakeAt = Math.min(this.#wakeAt, search.dueAt);
    }
  }

  /**
   * Postpones relaying to a member whose direct handshake timed out: it is probably overloaded, and a relay would add
   * load. Only the first timeout counts, because the address may belong to another host.
   */
  #onTimeout(member: string): void {
    const peer = this.#node.peers.get(member);
    if (peer === undefined || peer.via !== null || this.#timedOut.has(peer)) return;
    this.#timedOut.add(peer);
    this.#answersUntil.set(peer, this.#node.after(LIMITS.answeredMs));
  }

  #needsRelay(peer: Peer): boolean {
    const { dials, mesh, isRemote } = this.#node;
    if (!dials.wants(peer.text) || peer.restriction === 'disconnect') return false;
    // A watcher that is cut off reports the voters as down, and another member may still reach them.
    if (isRemote && mesh?.isVoter(peer.text) === true) return true;
    if (this.#awaitsAddress(peer)) return false;
    const liveness = this.#deps.presence.livenessOf(peer.text);
    return (liveness === 'up' || liveness === 'suspect') && !this.#answersDirectly(peer);
  }

  /**
   * Whether this node is still waiting for a member's addresses, which the voters of a partial mesh send with its
   * facts. No direct dial is possible until then.
   */
  #awaitsAddress(peer: Peer): boolean {
    const { dials, mesh } = this.#node;
    if (mesh?.isPartial !== true || mesh.isVoter(peer.text) || this.#isDistant(peer)) return false;
    return peer.capabilities === null && dials.addressesOf(peer.text).length === 0;
  }

  #answersDirectly(peer: Peer): boolean {
    return !this.#isDistant(peer) && this.#node.now.mono < (this.#answersUntil.get(peer) ?? 0);
  }

  #isDistant(peer: Peer): boolean {
    return this.#node.isRemote || peer.isRemote;
  }

  #restart(peer: Peer, delayMs: Millis): Search {
    const { self, dials, isRemote } = this.#node;
    const triesDirect = !this.#isDistant(peer) && peer.via === null;
    const goesFirst = dials.isDemanded(peer.text) || (this.#isDistant(peer) ? isRemote : self.text < peer.text);
    const waitMs =
      (triesDirect ? LIMITS.directFirstMs : delayMs) + (goesFirst ? 0 : MEMBERSHIP_LIMITS.higherDialDelayMs);
    const search: Search = { dueAt: this.#node.after(waitMs), attempts: 0, offers: new Set(), awaitsOffer: false };
    this.#searches.set(peer, search);
    this.#wakeAt = Math.min(this.#wakeAt, search.dueAt);
    return search;
  }

  #attempt(peer: Peer, search: Search): void {
    const awaitsDirectDial = !this.#isDistant(peer) && peer.via === null && !this.#node.dials.hasTried(peer.text);
    if (awaitsDirectDial || this.#isOpening(peer)) {
      search.dueAt = this.#node.after(LIMITS.retryMsMin);
      return;
    }
    const turn = search.attempts;
    search.attempts += 1;
    search.dueAt = this.#node.after(backoffMs(turn, { firstMs: LIMITS.retryMsMin, maxMs: LIMITS.retryMsMax }));
    if (this.#node.isRemote) return this.#dial(peer, inTurn(this.#deps.uplink.candidates, turn));
    if (peer.isRemote) return this.#dial(peer, inTurn(this.#deps.reports.watchersOf(peer.text), turn));
    const [offer] = search.offers;
    search.awaitsOffer = offer === undefined;
    if (offer === undefined) return this.#requestRelays(peer, turn);
    search.offers.delete(offer);
    this.#dial(peer, offer);
  }

  #requestRelays(peer: Peer, turn: number): void {
    const { peers, mesh } = this.#node;
    const linked = [...peers.values()].filter((each) => !each.isRemote && carrierOf(each) !== undefined);
    const rank = ({ text }: Peer): number => (mesh?.isVoter(text) === true ? 0 : 1);
    for (const each of linked.sort((a, b) => rank(a) - rank(b)).slice(0, LIMITS.askedMax))
      this.#deps.circuits.tell(each, { kind: 'find', member: peer.text });
    if (linked.length <= FEW_LINKS) this.#dial(peer, inTurn(linked, turn));
  }

  #onFound(member: AidText, via: AidText): void {
    const peer = this.#node.peers.get(member);
    const relay = this.#node.peers.get(via);
    const search = peer?.session === null ? this.#searches.get(peer) : undefined;
    if (peer === undefined || search === undefined || relay === undefined || relay.isRemote) return;
    if (!search.awaitsOffer || this.#isOpening(peer)) return void search.offers.add(relay);
    search.awaitsOffer = false;
    this.#dial(peer, relay);
  }

  #dial(peer: Peer, relay: Peer | undefined): void {
    if (relay === undefined) return;
    // Without a link to the relay, dial the relay first. The next attempt uses that link.
    if (relay.session === null) this.#node.dials.demand(relay.text, this.#node.now.mono);
    else this.#deps.ends.dial(peer.text, relay);
  }

  /** Whether a handshake with the member is under way. */
  #isOpening({ text }: Peer): boolean {
    return [...this.#node.contexts.values()].some(
      ({ session, target, route }) =>
        session.peer?.text === text ||
        (target?.kind === 'member' && target.id === text) ||
        (route?.kind === 'relayed' && route.member === text),
    );
  }
}

function inTurn(relays: readonly Peer[], turn: number): Peer | undefined {
  return relays[turn % relays.length];
}
