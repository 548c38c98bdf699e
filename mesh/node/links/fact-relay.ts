/**
 * On a voter, relays the facts (capabilities and conditions) of a member to the members that have no link to it. This
 * applies to every member of a partial mesh, and to remote devices.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { Millis } from '#core/time/time.ts';
import { MEMBERSHIP_LIMITS as LIMITS } from '#mesh/membership/limits.ts';
import type { Session } from '#mesh/session/session.ts';
import { GOSSIP_TOPIC } from '#mesh/wire/message.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import { encodeAddresses } from './facts-codec.ts';
import { SWARM_LIMITS } from '#mesh/node/state/limits.ts';
import type { Peer } from '#mesh/node/state/peer.ts';

export class FactRelay {
  readonly #node: NodeContext;
  /** Each member's latest facts by topic. They stay encoded, so that a newer agent's fields pass through. */
  readonly #facts = new WeakMap<Peer, Map<number, Uint8Array>>();
  #requestAt: Millis = 0;
  #requests = 0;
  /** The time since which this node has had no link to any voter, or null while it has one. */
  #noVoterSince: Millis | null = null;

  constructor(node: NodeContext) {
    this.#node = node;
  }

  /** Stores the facts that a member sent about itself, and relays them to the other linked members if they changed. */
  onFacts(from: Peer, topic: number, body: Uint8Array): void {
    const facts = this.#facts.get(from) ?? new Map<number, Uint8Array>();
    const known = facts.get(topic);
    if (body.length > SWARM_LIMITS.factsBytesMax || (known !== undefined && bytesEqual(known, body))) return;
    this.#facts.set(from, facts.set(topic, body.slice()));
    if (!this.#relays(from)) return;
    for (const peer of this.#node.peers.values())
      if (peer !== from && !peer.isRemote && peer.session !== null) this.#send(peer.session, from, topic, body);
  }

  /** Sends all relayed facts on a new link, because the member may have missed changes while it was unlinked. */
  onLinked(session: Session): void {
    for (const about of this.#node.peers.values()) if (this.#relays(about)) this.#sendFacts(session, about);
  }

  onRequest(session: Session, about: Peer): void {
    if (!this.#relays(about)) return;
    this.#sendFacts(session, about);
    this.#send(session, about, GOSSIP_TOPIC.ADDRESSES, encodeAddresses(this.#node.dials.addressesOf(about.text)));
  }

  /**
   * Requests the missing facts of unlinked members, from a different voter each time. Facts are missing if they arrived
   * before the local log had their member. If no voter is linked for long, dials the member instead.
   */
  requestMissing(isUp: (peer: Peer) => boolean): void {
    const { mesh, peers, dials, now } = this.#node;
    if (mesh === null || this.#node.isRemote || now.mono < this.#requestAt) return;
    this.#requestAt = now.mono + LIMITS.factsRequestMs;
    this.#requests += 1;
    const voters = mesh.log.config.voters.flatMap((voter) => peers.get(voter)?.session ?? []);
    const voter = voters[this.#requests % voters.length];
    this.#noVoterSince = voter === undefined ? (this.#noVoterSince ?? now.mono) : null;
    const hasLostVoters = this.#noVoterSince !== null && now.mono >= this.#noVoterSince + LIMITS.demandMsMax;
    for (const peer of peers.values()) {
      if (peer.session !== null || !(mesh.isPartial || peer.isRemote)) continue;
      const isKnown = peer.capabilities !== null && (peer.isRemote || dials.addressesOf(peer.text).length > 0);
      if (isKnown || !isUp(peer)) continue;
      if (voter !== undefined) this.#send(voter, peer, GOSSIP_TOPIC.FACTS_REQUEST, new Uint8Array(0));
      else if (hasLostVoters) dials.demand(peer.text, now.mono);
    }
  }

  #relays(about: Peer): boolean {
    const { mesh, self } = this.#node;
    return mesh !== null && (mesh.isPartial || about.isRemote) && mesh.isVoter(self.text);
  }

  #sendFacts(session: Session, about: Peer): void {
    if (about.session === null || about.session === session) return;
    for (const [topic, body] of this.#facts.get(about) ?? []) this.#send(session, about, topic, body);
  }

  #send(session: Session, about: Peer, topic: number, body: Uint8Array): void {
    session.send({ kind: 'gossip', topic, origin: about.aid, serial: 0, body });
    this.#node.touched.add(session);
  }
}
