/** Runs ordinary sessions over relay circuits, in place of network connections. */
import type { AidText } from '#mesh/hcth/identity-text.ts';
import { parseAddress } from '#mesh/membership/address-policy.ts';
import type { Connections } from '#mesh/node/links/connections.ts';
import type { Connection, Ends } from '#mesh/node/state/connection.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { Peer } from '#mesh/node/state/peer.ts';
import type { Session } from '#mesh/session/session.ts';
import type { Circuit, Circuits } from './circuits.ts';
import { RELAY_LIMITS as LIMITS } from './limits.ts';
import type { RelayMessage } from './messages.ts';

/**
 * The longest part of a relay's name that is used in a placeholder address (`via-NAME`), so that it is no longer than a
 * real address.
 */
const RELAY_NAME_LENGTH_MAX = 32;

interface End {
  readonly circuit: Circuit;
  readonly context: Connection;
  /** The data that arrived while the peer's rate limit paused reading. */
  readonly unread: Uint8Array[];
  unreadBytes: number;
}

interface Dependencies {
  readonly circuits: Circuits;
  readonly connections: Connections;
}

export class CircuitEnds {
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  readonly #ends = new Map<Session, End>();

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
    deps.circuits.message.on((from, message) => {
      if (message.kind === 'incoming' || message.kind === 'joining') this.#accept(from, message);
    });
  }

  dial(member: AidText, relay: Peer): void {
    const circuit = this.#deps.circuits.open(relay, (number) => ({ kind: 'connect', circuit: number, member }));
    if (circuit !== undefined) this.#begin(circuit, this.#endsThrough(relay, member), true);
  }

  #accept(from: Peer, message: Extract<RelayMessage, { kind: 'incoming' | 'joining' }>): void {
    const circuit = this.#deps.circuits.accept(from, message.circuit);
    if (circuit === undefined) return;
    const ends = message.kind === 'incoming' ? this.#endsThrough(from, message.member) : endsOfJoin(message);
    if (ends === undefined || from.isRemote) this.#deps.circuits.close(circuit);
    else this.#begin(circuit, ends, false);
  }

  #endsThrough(relay: Peer, member: AidText): Ends {
    const host = `via-${this.#node.nameOf(relay.text).slice(0, RELAY_NAME_LENGTH_MAX)}`;
    const remote = { host, port: this.#node.options.port };
    return { remote, local: null, mac: null, route: { kind: 'relayed', via: relay.text, member } };
  }

  #begin(circuit: Circuit, ends: Ends, isInitiator: boolean): void {
    const context = this.#deps.connections.onCircuit(ends, isInitiator);
    if (context === undefined) return this.#deps.circuits.close(circuit);
    const end: End = { circuit, context, unread: [], unreadBytes: 0 };
    this.#ends.set(context.session, end);
    circuit.onData = (bytes) => {
      // Copy the bytes, because a session keeps views of what it receives.
      end.unread.push(new Uint8Array(bytes));
      end.unreadBytes += bytes.length;
      this.#read(end);
      if (end.unreadBytes > LIMITS.unreadBytesMax) this.#deps.circuits.close(circuit);
    };
    circuit.onClosed = () => context.session.disconnected('the path through the relay was closed');
  }

  #read(end: End): void {
    while (!end.context.paused) {
      const bytes = end.unread.shift();
      if (bytes === undefined) return;
      end.unreadBytes -= bytes.length;
      this.#deps.connections.onReceived(end.context.session.id, bytes);
    }
  }

  /**
   * Writes the pending output of relayed sessions into their carriers, the direct links that carry them. Call before
   * the carriers' output is collected.
   */
  flush(): void {
    if (this.#ends.size === 0) return;
    const { touched, now } = this.#node;
    for (const session of touched) {
      const end = this.#ends.get(session);
      if (end === undefined) continue;
      const { circuit } = end;
      const { bytes } = session.takeOutput();
      for (const frame of bytes) this.#deps.circuits.write(circuit, frame);
      if (session.state === 'closed') {
        this.#ends.delete(session);
        this.#deps.circuits.close(circuit);
      }
      if (bytes.length === 0 || circuit.carrier.state !== 'open') continue;
      circuit.carrier.flush(now.mono);
      // The carrier may itself run in a circuit (a forwarded join), so re-add it for this loop to visit again.
      touched.delete(circuit.carrier);
      touched.add(circuit.carrier);
    }
  }

  /** Closes all relayed sessions with SHUTDOWN. Call while their carriers are still open. */
  stop(): void {
    for (const session of this.#ends.keys()) if (session.state === 'open') session.close('SHUTDOWN');
    this.flush();
  }

  tick(): void {
    for (const end of this.#ends.values()) this.#read(end);
  }
}

function endsOfJoin(message: Extract<RelayMessage, { kind: 'joining' }>): Ends | undefined {
  const remote = parseAddress(message.remote, 0);
  return remote && { remote, local: parseAddress(message.local, 0) ?? null, mac: null, route: { kind: 'forwarded' } };
}
