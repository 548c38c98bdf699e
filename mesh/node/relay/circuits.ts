/**
 * Manages circuits: ordered byte streams inside a direct link, which is called their carrier. A circuit ends when its
 * carrier closes.
 */
import type { GossipRouter } from '#mesh/node/links/gossip-router.ts';
import type { Links } from '#mesh/node/links/links.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { Peer } from '#mesh/node/state/peer.ts';
import { Signal } from '#mesh/node/state/signal.ts';
import type { Session } from '#mesh/session/session.ts';
import { TokenBucket } from '#mesh/session/token-bucket.ts';
import { GOSSIP_TOPIC } from '#mesh/wire/message.ts';
import { RELAY_LIMITS as LIMITS } from './limits.ts';
import { decodeRelayMessage, encodeRelayMessage, type RelayMessage } from './messages.ts';

const END = new Uint8Array(0);

export interface Circuit {
  readonly carrier: Session;
  /** The circuit's number on its carrier: even if the carrier's initiator opened the circuit, otherwise odd. */
  readonly number: number;
  /** Called with each chunk of received data. The bytes are valid only during the call. */
  onData: (bytes: Uint8Array) => void;
  /** Called once when the circuit closes, whichever end closed it. */
  onClosed: () => void;
}

interface Carrier {
  readonly circuits: Map<number, Circuit>;
  readonly opens: TokenBucket;
  nextNumber: number;
}

interface Dependencies {
  readonly links: Links;
  readonly gossip: GossipRouter;
}

/** Returns the link to a peer if it is open and direct; otherwise undefined. */
export function carrierOf(peer: Peer | undefined): Session | undefined {
  const session = peer?.session;
  return session?.state === 'open' && peer?.via === null ? session : undefined;
}

export class Circuits {
  readonly message = new Signal<[from: Peer, message: RelayMessage]>();
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  readonly #carriers = new Map<Session, Carrier>();
  #count = 0;

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
    deps.gossip.handleFirstHand(GOSSIP_TOPIC.RELAY, (peer, body) => {
      const message = decodeRelayMessage(body);
      if (message !== undefined) this.message.emit(peer, message);
    });
    deps.gossip.handle(GOSSIP_TOPIC.CIRCUIT, ({ session }, body, _origin, number) => {
      const circuit = session === null ? undefined : this.#carriers.get(session)?.circuits.get(number);
      if (circuit === undefined) return;
      if (body.length > 0) circuit.onData(body);
      else this.#remove(circuit);
    });
    deps.links.ended.on(({ session }) => {
      for (const circuit of this.#carriers.get(session)?.circuits.values() ?? []) this.#remove(circuit);
      this.#carriers.delete(session);
    });
  }

  tell({ session }: Peer, message: RelayMessage): void {
    if (session !== null) this.#deps.gossip.send(session, GOSSIP_TOPIC.RELAY, encodeRelayMessage(message));
  }

  carriesAny(session: Session): boolean {
    return (this.#carriers.get(session)?.circuits.size ?? 0) > 0;
  }

  /**
   * Opens a circuit to a peer, on which data may be written at once. Returns undefined if there is no direct link or
   * the circuit limit is reached.
   */
  open(to: Peer, announce: (circuit: number) => RelayMessage): Circuit | undefined {
    const session = carrierOf(to);
    if (session === undefined || this.#count >= LIMITS.circuitsMax) return undefined;
    const carrier = this.#carrier(session);
    const number = carrier.nextNumber;
    carrier.nextNumber += 2;
    this.tell(to, announce(number));
    return this.#add(session, number);
  }

  /**
   * Accepts a circuit that the peer has announced. Returns undefined if the number is invalid or a limit is reached.
   */
  accept(from: Peer, number: number): Circuit | undefined {
    const session = carrierOf(from);
    if (session === undefined) return undefined;
    const { circuits, opens, nextNumber } = this.#carrier(session);
    if (number % 2 === nextNumber % 2 || circuits.has(number)) return undefined;
    if (this.#count < LIMITS.circuitsMax && opens.take(1, this.#node.now.mono)) return this.#add(session, number);
    this.#send(session, number, END);
    return undefined;
  }

  /**
   * Writes data to a circuit. Closes the circuit if its carrier has too much unsent data, because a carrier cannot
   * pause for one circuit.
   */
  write(circuit: Circuit, bytes: Uint8Array): void {
    const { carrier, number } = circuit;
    if (!this.#isOpen(circuit)) return;
    const step = this.#node.messageBytesMax(carrier);
    if (step === 0 || this.#isOverfull(carrier)) return this.close(circuit);
    for (let at = 0; at < bytes.length; at += step) this.#send(carrier, number, bytes.subarray(at, at + step));
  }

  close(circuit: Circuit): void {
    if (!this.#isOpen(circuit)) return;
    this.#send(circuit.carrier, circuit.number, END);
    this.#remove(circuit);
  }

  #isOverfull({ backlogBytes }: Session): boolean {
    if (backlogBytes === 0) return false;
    let total = 0;
    for (const carrier of this.#carriers.keys()) total += carrier.backlogBytes;
    return backlogBytes > LIMITS.backlogBytesMax || total > LIMITS.backlogTotalBytesMax;
  }

  #isOpen(circuit: Circuit): boolean {
    return this.#carriers.get(circuit.carrier)?.circuits.get(circuit.number) === circuit;
  }

  #carrier(session: Session): Carrier {
    const carrier = this.#carriers.get(session) ?? {
      circuits: new Map<number, Circuit>(),
      opens: new TokenBucket(LIMITS.opensPerSecond, LIMITS.opensBurst, this.#node.now.mono),
      nextNumber: session.initiator ? 0 : 1,
    };
    this.#carriers.set(session, carrier);
    return carrier;
  }

  #add(carrier: Session, number: number): Circuit {
    const circuit: Circuit = { carrier, number, onData: () => undefined, onClosed: () => undefined };
    this.#carrier(carrier).circuits.set(number, circuit);
    this.#count += 1;
    return circuit;
  }

  #remove(circuit: Circuit): void {
    this.#carriers.get(circuit.carrier)?.circuits.delete(circuit.number);
    this.#count -= 1;
    circuit.onClosed();
  }

  #send(carrier: Session, serial: number, body: Uint8Array): void {
    carrier.send({ kind: 'gossip', topic: GOSSIP_TOPIC.CIRCUIT, origin: this.#node.self.aid, serial, body });
    this.#node.touched.add(carrier);
  }
}
