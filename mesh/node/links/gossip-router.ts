/** Exchanges capabilities, conditions and addresses, and routes other gossip topics to registered handlers. */
import { bytesEqual } from '#core/bytes/bytes.ts';
import { assert } from '#core/errors/assert.ts';
import type { Rng } from '#core/random/random.ts';
import { type Millis, NEVER } from '#core/time/time.ts';
import { type Aid, type AidText, aidText } from '#mesh/hcth/identity-text.ts';
import { isDialable } from '#mesh/membership/address-policy.ts';
import { SWARM_LIMITS as LIMITS } from '#mesh/node/state/limits.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { Peer } from '#mesh/node/state/peer.ts';
import { Signal } from '#mesh/node/state/signal.ts';
import type { Condition } from '#mesh/node/state/views.ts';
import type { Session } from '#mesh/session/session.ts';
import { type Gossip, GOSSIP_TOPIC } from '#mesh/wire/message.ts';
import { FactRelay } from './fact-relay.ts';
import {
  decodeAddresses,
  decodeCapabilities,
  decodeConditions,
  encodeAddresses,
  encodeCapabilities,
  encodeConditions,
} from './facts-codec.ts';
import type { Links } from './links.ts';
import type { MemberTracker } from './member-tracker.ts';
import type { Presence } from './presence.ts';

type GossipHandler = (peer: Peer, body: Uint8Array, origin: Uint8Array, serial: number) => void;

interface Dependencies {
  readonly presence: Presence;
  readonly members: MemberTracker;
  readonly links: Links;
}

export class GossipRouter {
  /** Emitted when this node sends its own facts on a session, so that other components can send theirs too. */
  readonly announcing = new Signal<[session: Session]>();
  readonly nameHeard = new Signal<[aid: Aid, name: string]>();
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  readonly #handlers = new Map<number, GossipHandler>();
  #factsAt: Millis = NEVER;
  #factsSerial = 0;
  readonly #rng: Rng;
  readonly #relay: FactRelay;
  /** The linked members to which this node has not yet resent its facts in the current round. */
  #round: AidText[] = [];

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
    this.#relay = new FactRelay(node);
    this.#rng = node.options.rng.fork('gossip');
    deps.links.opened.on((peer, session) => this.#sendFactsAndAddresses(peer, session));
    deps.links.messages.handle('gossip', (message, peer) => this.#onGossip(peer, message));
  }

  /** Sends this node's changed facts to every linked member. */
  gossipFacts(): void {
    this.#factsSerial += 1;
    this.#factsAt = Math.min(this.#factsAt, this.#node.now.mono + LIMITS.factsRepeatMs);
    for (const { session } of this.#node.peers.values()) if (session !== null) this.#sendOwnFacts(session);
  }

  /** Sends a new link this node's facts and the other members' addresses. */
  #sendFactsAndAddresses(peer: Peer, session: Session): void {
    this.#sendOwnFacts(session);
    if (peer.isRemote) return;
    this.#sendAddresses(session, this.#linked);
    this.#relay.onLinked(session);
  }

  /** Requests the facts of members to which this node has no link, as in a partial mesh. */
  #requestMissingFacts(): void {
    this.#relay.requestMissing(({ text }) => this.#deps.presence.livenessOf(text) === 'up');
  }

  /** Resends this node's unchanged facts to one linked member, so that the cost does not grow with the mesh (M-23). */
  #repeatFacts(): void {
    this.#factsAt = this.#node.now.mono + LIMITS.factsRepeatMs;
    const linked = this.#linked
      .map((peer) => ({ peer, lot: this.#rng.next() }))
      .sort((a, b) => a.lot - b.lot)
      .map(({ peer }) => peer);
    // A rename may have arrived during the rate limit, or under another leader.
    for (const { aid, name, session } of this.#node.peers.values())
      if (name !== null && session !== null) this.nameHeard.emit(aid, name);
    if (this.#round.length === 0) this.#round = linked.map(({ text }) => text);
    const session = this.#node.peers.get(this.#round.pop() ?? '')?.session;
    if (session == null) return;
    this.#sendOwnFacts(session);
    this.#sendAddresses(
      session,
      linked.filter((peer) => peer.session !== session).slice(0, LIMITS.addressesRepeatedMax),
    );
  }

  /**
   * The linked members with which this node exchanges addresses and periodically resends facts. Remote devices take no
   * part.
   */
  get #linked(): readonly Peer[] {
    if (this.#node.isRemote) return [];
    return [...this.#node.peers.values()].filter(({ session, isRemote }) => session !== null && !isRemote);
  }

  #sendOwnFacts(session: Session): void {
    this.send(
      session,
      GOSSIP_TOPIC.CAPABILITIES,
      encodeCapabilities(this.#node.facts.name, this.#node.facts.capabilities),
    );
    this.send(session, GOSSIP_TOPIC.CONDITIONS, encodeConditions(this.#node.facts.conditions));
    this.send(session, GOSSIP_TOPIC.ADDRESSES, encodeAddresses(this.#node.addresses));
    this.announcing.emit(session);
  }

  /**
   * Sends the addresses of the given peers on a session, so that members that multicast does not reach can find each
   * other.
   */
  #sendAddresses(session: Session, of: readonly Peer[]): void {
    for (const peer of of) {
      const addresses = this.#node.dials.addressesOf(peer.text);
      if (peer.session !== session && addresses.length > 0)
        session.send({
          kind: 'gossip',
          topic: GOSSIP_TOPIC.ADDRESSES,
          origin: peer.aid,
          serial: 0,
          body: encodeAddresses(addresses),
        });
    }
  }

  #onGossip(peer: Peer, { topic, body, origin, serial }: Gossip): void {
    const handler = this.#handlers.get(topic);
    if (handler !== undefined) return handler(peer, body, origin, serial);

    if (topic === GOSSIP_TOPIC.ADDRESSES) return this.#onAddresses(peer, aidText(origin), body);
    if (!bytesEqual(origin, peer.aid)) return this.#onRelayed(peer, topic, body, this.#node.peers.get(aidText(origin)));
    if (topic === GOSSIP_TOPIC.PRESENCE) return this.#deps.presence.onMessage(peer, body);
    if (topic === GOSSIP_TOPIC.CAPABILITIES || topic === GOSSIP_TOPIC.CONDITIONS)
      this.#relay.onFacts(peer, topic, body);
    if (topic === GOSSIP_TOPIC.CAPABILITIES) {
      const facts = decodeCapabilities(body);
      if (facts === undefined) return;
      peer.name = facts.name;
      peer.capabilities = facts.capabilities;
      this.nameHeard.emit(peer.aid, facts.name);
    }
    if (topic === GOSSIP_TOPIC.CONDITIONS) this.#onConditions(peer, decodeConditions(body) ?? []);
  }

  /**
   * Handles a request for, or a copy of, the facts of a third member. Such facts are accepted only from a voter, and
   * only if this node has no link to that member.
   */
  #onRelayed(from: Peer, topic: number, body: Uint8Array, about: Peer | undefined): void {
    const { mesh } = this.#node;
    if (about === undefined || from.session === null || mesh === null) return;
    if (!mesh.isPartial && !about.isRemote) return;
    if (topic === GOSSIP_TOPIC.FACTS_REQUEST) return this.#relay.onRequest(from.session, about);
    if (about.session !== null || !mesh.isVoter(from.text)) return;
    if (topic === GOSSIP_TOPIC.CAPABILITIES)
      about.capabilities = decodeCapabilities(body)?.capabilities ?? about.capabilities;
    if (topic === GOSSIP_TOPIC.CONDITIONS) this.#onConditions(about, decodeConditions(body) ?? []);
  }

  #onAddresses(from: Peer, about: AidText, body: Uint8Array): void {
    if (about === this.#node.self.text || (from.isRemote && about !== from.text)) return;
    const addresses = (decodeAddresses(body) ?? []).filter((address) => isDialable(address.host, this.#node.addresses));
    if (addresses.length === 0) return;
    const news = this.#deps.members.noteAddresses(about, addresses);
    // Forward only the addresses that a member sent about itself, so that they travel one hop.
    if (!news || about !== from.text) return;
    this.#deps.members.storePeerCache();
    for (const peer of this.#linked) {
      if (peer === from || peer.session === null) continue;
      peer.session.send({
        kind: 'gossip',
        topic: GOSSIP_TOPIC.ADDRESSES,
        origin: from.aid,
        serial: 0,
        body: encodeAddresses(addresses),
      });
      this.#node.touched.add(peer.session);
    }
  }

  #onConditions(peer: Peer, conditions: readonly Condition[]): void {
    for (const condition of conditions) {
      const before = peer.conditions.find((known) => known.kind === condition.kind && known.since === condition.since);
      const data = { kind: condition.kind, value: condition.value, worst: condition.worst };
      if (before === undefined && condition.until === null)
        this.#node.incident(
          'CONDITION_BEGAN',
          condition.severity,
          `${this.#node.nameOf(peer.text)}: ${condition.text}`,
          peer.text,
          peer.text,
          data,
        );
      if (condition.until !== null && before?.until === null)
        this.#node.incident(
          'CONDITION_ENDED',
          'info',
          `${this.#node.nameOf(peer.text)}: no longer ${condition.kind}`,
          peer.text,
          peer.text,
          data,
        );
    }
    peer.conditions = conditions;
  }

  /** Registers the handler of a topic that any peer may relay. */
  handle(topic: number, handler: GossipHandler): void {
    assert(!this.#handlers.has(topic), 'a gossip topic has one handler');
    this.#handlers.set(topic, handler);
  }

  /** Registers the handler of a topic whose messages are accepted only directly from their origin. */
  handleFirstHand(topic: number, handler: GossipHandler): void {
    this.handle(topic, (peer, body, origin, serial) => {
      if (bytesEqual(origin, peer.aid)) handler(peer, body, origin, serial);
    });
  }

  /** Sends a gossip message whose origin is this node. */
  send(session: Session, topic: number, body: Uint8Array): void {
    session.send({ kind: 'gossip', topic, origin: this.#node.self.aid, serial: this.#factsSerial, body });
    this.#node.touched.add(session);
  }

  get wakeAt(): Millis {
    return this.#factsAt;
  }

  tick(): void {
    this.#requestMissingFacts();
    if (this.#node.now.mono >= this.#factsAt) this.#repeatFacts();
  }
}
