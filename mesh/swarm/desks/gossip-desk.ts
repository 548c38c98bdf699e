/**
 * What members tell each other about themselves: capabilities, conditions, addresses, who waits at a voter.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { Rng } from '#core/random/random.ts';
import type { Millis } from '#core/time/time.ts';
import { isNodeName, nameKey, nodeNameOf } from '#mesh/admission/names.ts';
import { isNameTaken } from '#mesh/admission/registry.ts';
import { type Aid, aidText, type AidText } from '#mesh/hcth/identity-text.ts';
import { type Address, addressText, isLocalAddress } from '#mesh/membership/address-policy.ts';
import type { Session } from '#mesh/session/session.ts';
import { GOSSIP_TOPIC } from '#mesh/wire/message.ts';
import type { SwarmCore } from '../core.ts';
import {
  decodeAddresses,
  decodeCapabilities,
  decodeConditions,
  decodeRequests,
  encodeAddresses,
  encodeCapabilities,
  encodeConditions,
  encodeRequests,
} from '../facts-codec.ts';
import { FactRelay } from '../fact-relay.ts';
import { SWARM_LIMITS as LIMITS } from '../limits.ts';
import type { Peer } from '../peer.ts';
import type { Condition } from '../views.ts';
import type { GossipDoor } from '../doors/talk.ts';

export class GossipDesk implements GossipDoor {
  readonly #core: SwarmCore;
  #factsSerial = 0;
  readonly #renamedAt = new Map<string, Millis>();
  readonly #rng: Rng;
  readonly #relay: FactRelay;
  /** Linked members that have not had their turn in this round of repetitions. */
  #round: AidText[] = [];

  constructor(core: SwarmCore) {
    this.#core = core;
    this.#relay = new FactRelay(core);
    this.#rng = core.options.rng.fork('gossip');
  }

  gossipFacts(): void {
    this.#factsSerial += 1;
    this.#core.factsAt = Math.min(this.#core.factsAt, this.#core.now.mono + LIMITS.factsRepeatMs);
    for (const { session } of this.#core.peers.values()) if (session !== null) this.#tellOwn(session);
  }

  tellFacts(session: Session): void {
    this.#tellOwn(session);
    this.#tellAddresses(session, this.#linked);
    this.#relay.onLinked(session);
  }

  requestMissingFacts(): void {
    this.#relay.requestMissing(({ text }) => this.#core.rooms.presence.livenessOf(text) === 'up');
  }

  repeatFacts(): void {
    this.#core.factsAt = this.#core.now.mono + LIMITS.factsRepeatMs;
    const linked = this.#linked
      .map((peer) => ({ peer, lot: this.#rng.next() }))
      .sort((a, b) => a.lot - b.lot)
      .map(({ peer }) => peer);
    // A name may have been heard while it was too soon for another one, or somebody else led.
    for (const { aid, name } of linked) if (name !== null) this.maybeRename(aid, name);
    if (this.#round.length === 0) this.#round = linked.map(({ text }) => text);
    const session = this.#core.peers.get(this.#round.pop() ?? '')?.session;
    if (session == null) return;
    this.#tellOwn(session);
    this.#tellAddresses(session, linked.filter((peer) => peer.session !== session).slice(0, LIMITS.addressesRepeatedMax));
  }

  get #linked(): readonly Peer[] {
    return [...this.#core.peers.values()].filter(({ session }) => session !== null);
  }

  #tellOwn(session: Session): void {
    const tell = (topic: number, body: Uint8Array): void => {
      session.send({ kind: 'gossip', topic, origin: this.#core.self.aid, serial: this.#factsSerial, body });
    };
    tell(GOSSIP_TOPIC.CAPABILITIES, encodeCapabilities(this.#core.facts.name, this.#core.facts.capabilities));
    tell(GOSSIP_TOPIC.CONDITIONS, encodeConditions(this.#core.facts.conditions));
    tell(GOSSIP_TOPIC.ADDRESSES, encodeAddresses(this.#core.addresses));
    if (this.#isVoter) tell(GOSSIP_TOPIC.MEMBERSHIP, encodeRequests(this.#core.rooms.admission.waitingHere()));
    this.#core.touched.add(session);
  }

  /** Members that multicast does not reach learn of each other through those they are linked with. */
  #tellAddresses(session: Session, of: readonly Peer[]): void {
    for (const peer of of) {
      const addresses = this.#core.dials.addressesOf(peer.text);
      if (peer.session !== session && addresses.length > 0)
        session.send({ kind: 'gossip', topic: GOSSIP_TOPIC.ADDRESSES, origin: peer.aid, serial: 0, body: encodeAddresses(addresses) });
    }
  }

  get #isVoter(): boolean {
    return this.#core.mesh?.isVoter(this.#core.self.text) === true;
  }

  gossipRequests(): void {
    if (!this.#isVoter) return;
    for (const peer of this.#core.peers.values()) {
      peer.session?.send({
        kind: 'gossip',
        topic: GOSSIP_TOPIC.MEMBERSHIP,
        origin: this.#core.self.aid,
        serial: this.#factsSerial,
        body: encodeRequests(this.#core.rooms.admission.waitingHere()),
      });
      if (peer.session !== null) this.#core.touched.add(peer.session);
    }
  }

  onGossip(peer: Peer, topic: number, body: Uint8Array, origin: Uint8Array): void {
    const own = bytesEqual(origin, peer.aid);
    // Evidence may come from anybody: it is judged by itself (§2.13).
    if (topic === GOSSIP_TOPIC.PROOF) return this.#core.rooms.evidence.onProof(peer, body.slice());
    if (topic === GOSSIP_TOPIC.CONTEST) return this.#core.rooms.contests.onNotice(peer, body.slice());
    if (topic === GOSSIP_TOPIC.DECISION) return this.#core.rooms.approvals.onDecision(peer.text, body);
    if (topic === GOSSIP_TOPIC.REQUEST) return this.#core.rooms.leaderWatch.onRequest(peer, body);
    if (topic === GOSSIP_TOPIC.ENDORSEMENT) return this.#core.rooms.endorsements.onGossip(body);
    if (topic === GOSSIP_TOPIC.OUTCOME) return this.#core.rooms.turns.onOutcome(body);
    if (topic === GOSSIP_TOPIC.PRESENCE) return own ? this.#core.rooms.presence.onMessage(peer, body) : undefined;
    if (topic === GOSSIP_TOPIC.ADDRESSES) return this.#onAddresses(peer, aidText(origin), body);
    if (topic === GOSSIP_TOPIC.STATEMENT) return this.#core.rooms.statements.onStatement(peer, body, origin);
    if (!own) return this.#onRelayed(peer, topic, body, this.#core.peers.get(aidText(origin)));
    if (topic === GOSSIP_TOPIC.RELEASE) return this.#core.rooms.topology.onRelease(peer, body);
    if (topic === GOSSIP_TOPIC.CAPABILITIES || topic === GOSSIP_TOPIC.CONDITIONS) this.#relay.onFacts(peer, topic, body);
    if (topic === GOSSIP_TOPIC.CAPABILITIES) {
      const facts = decodeCapabilities(body);
      if (facts === undefined) return;
      peer.name = facts.name;
      peer.capabilities = facts.capabilities;
      this.maybeRename(peer.aid, facts.name);
    }
    if (topic === GOSSIP_TOPIC.CONDITIONS) this.#onConditions(peer, decodeConditions(body) ?? []);
    if (topic === GOSSIP_TOPIC.MEMBERSHIP && this.#core.mesh?.isVoter(peer.text) === true) this.#core.remoteRequests.set(peer.text, decodeRequests(body) ?? []);
    if (topic === GOSSIP_TOPIC.INVITATION) this.#core.rooms.secrets.onTold(peer, body);
  }

  /** Facts about a third member are believed only from a voter, and only without a link to that member. */
  #onRelayed(from: Peer, topic: number, body: Uint8Array, about: Peer | undefined): void {
    const { mesh } = this.#core;
    if (about === undefined || from.session === null || mesh?.isPartial !== true) return;
    if (topic === GOSSIP_TOPIC.FACTS_REQUEST) return this.#relay.onRequest(from.session, about);
    if (about.session !== null || !mesh.isVoter(from.text)) return;
    if (topic === GOSSIP_TOPIC.CAPABILITIES) about.capabilities = decodeCapabilities(body)?.capabilities ?? about.capabilities;
    if (topic === GOSSIP_TOPIC.CONDITIONS) this.#onConditions(about, decodeConditions(body) ?? []);
  }

  #onAddresses(from: Peer, about: AidText, body: Uint8Array): void {
    if (about === this.#core.self.text) return;
    const addresses = (decodeAddresses(body) ?? []).filter((address) => isLocalAddress(address.host));
    if (addresses.length === 0) return;
    const text = addresses.map(addressText).join(' ');
    const news = this.#core.heardAddresses.get(about) !== text;
    if (this.#core.heardAddresses.size >= LIMITS.addressBooksMax) this.#core.heardAddresses.clear();
    this.#core.heardAddresses.set(about, text);
    this.learnAddresses(about, addresses);
    // Only the owner's own word is passed on, and once: news travels one hop, links are direct.
    if (!news || about !== from.text) return;
    this.#core.rooms.members.storePeerCache();
    for (const peer of this.#core.peers.values()) {
      if (peer === from || peer.session === null) continue;
      peer.session.send({ kind: 'gossip', topic: GOSSIP_TOPIC.ADDRESSES, origin: from.aid, serial: 0, body: encodeAddresses(addresses) });
      this.#core.touched.add(peer.session);
    }
  }

  learnAddresses(about: AidText, addresses: readonly Address[]): void {
    for (const address of [...addresses].reverse()) this.#core.dials.addressOf(about, address, this.#core.now.mono);
  }

  /** The voter keeps the name that a machine's host has; one entry in the log per change, and not often. */
  maybeRename(aid: Aid, wanted: string): void {
    const mesh = this.#core.mesh;
    const member = mesh?.registry.members.get(aidText(aid));
    if (mesh === null || member === undefined || !mesh.log.decides) return;
    const name = isNodeName(wanted) ? wanted : nodeNameOf(wanted);
    if (member.name === name || (member.name.startsWith(`${name}-`) && isNameTaken(mesh.registry, nameKey(name), aid))) return;
    const last = this.#renamedAt.get(member.text);
    if (last !== undefined && this.#core.now.mono - last < LIMITS.renameMsMin) return;
    this.#renamedAt.set(member.text, this.#core.now.mono);
    this.#core.rooms.decisions.commit({ kind: 'rename', aid, name });
  }

  #onConditions(peer: Peer, conditions: readonly Condition[]): void {
    for (const condition of conditions) {
      const before = peer.conditions.find((known) => known.kind === condition.kind && known.since === condition.since);
      const data = { kind: condition.kind, value: condition.value, worst: condition.worst };
      if (before === undefined && condition.until === null)
        this.#core.incident('CONDITION_BEGAN', condition.severity, `${this.#core.nameOf(peer.text)}: ${condition.text}`, peer.text, peer.text, data);
      if (condition.until !== null && before?.until === null)
        this.#core.incident('CONDITION_ENDED', 'info', `${this.#core.nameOf(peer.text)}: no longer ${condition.kind}`, peer.text, peer.text, data);
    }
    peer.conditions = conditions;
  }
}
