/**
 * Relays between two members that cannot dial each other by connecting their circuits, and responds to requests for a
 * relay to a member.
 */
import type { AidText } from '#mesh/hcth/identity-text.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { Peer } from '#mesh/node/state/peer.ts';
import { carrierOf, type Circuit, type Circuits } from './circuits.ts';
import { RELAY_LIMITS as LIMITS } from './limits.ts';
import type { RelayMessage } from './messages.ts';

export class RelayServer {
  readonly #node: NodeContext;
  readonly #circuits: Circuits;
  /** The circuits that each member has opened, with their targets. */
  readonly #opened = new WeakMap<Peer, Map<Circuit, Peer>>();

  constructor(node: NodeContext, circuits: Circuits) {
    this.#node = node;
    this.#circuits = circuits;
  }

  onMessage(from: Peer, message: RelayMessage): void {
    if (message.kind === 'find') this.#onFind(from, message.member);
    if (message.kind === 'connect') this.#onConnect(from, message.circuit, message.member);
  }

  #onFind(from: Peer, member: AidText): void {
    const target = this.#node.peers.get(member);
    if (this.#node.isRemote || target?.session == null) return;
    this.#circuits.tell(from, { kind: 'found', member, via: target.via ?? this.#node.self.text });
  }

  #onConnect(from: Peer, number: number, member: AidText): void {
    const circuits = this.#circuits;
    const near = circuits.accept(from, number);
    if (near === undefined) return;
    const target = this.#node.peers.get(member);
    if (target === undefined || !this.#mayConnect(from, target)) return circuits.close(near);
    // Without a direct link to the target, dial it now, so that the caller's next attempt succeeds.
    if (carrierOf(target) === undefined && !target.isRemote) this.#node.dials.demand(member, this.#node.now.mono);
    const far = circuits.open(target, (circuit) => ({ kind: 'incoming', circuit, member: from.text }));
    if (far === undefined) return circuits.close(near);
    const opened = this.#opened.get(from) ?? new Map<Circuit, Peer>();
    this.#opened.set(from, opened.set(near, target));
    near.onData = (bytes) => circuits.write(far, bytes);
    far.onData = (bytes) => circuits.write(near, bytes);
    far.onClosed = () => circuits.close(near);
    near.onClosed = () => {
      opened.delete(near);
      circuits.close(far);
    };
  }

  #mayConnect(from: Peer, target: Peer): boolean {
    const targets = [...(this.#opened.get(from)?.values() ?? [])];
    return (
      !this.#node.isRemote &&
      target !== from &&
      targets.length < (from.isRemote ? LIMITS.circuitsPerDeviceMax : LIMITS.circuitsPerMemberMax) &&
      targets.filter((each) => each === target).length < LIMITS.circuitsPerPairMax
    );
  }
}
