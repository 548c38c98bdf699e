/**
 * On a non-voter, forwards the connection of an invited machine to a voter. Only voters admit machines, so this lets a
 * machine join through any member's port.
 */
import { hex } from '#core/bytes/bytes.ts';
import type { Millis } from '#core/time/time.ts';
import { addressText } from '#mesh/membership/address-policy.ts';
import type { Connections } from '#mesh/node/links/connections.ts';
import type { Connection } from '#mesh/node/state/connection.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { Peer } from '#mesh/node/state/peer.ts';
import type { HelloVerdict } from '#mesh/session/host.ts';
import type { Session } from '#mesh/session/session.ts';
import { carrierOf, type Circuit, type Circuits } from './circuits.ts';
import { RELAY_LIMITS as LIMITS } from './limits.ts';

interface Dependencies {
  readonly circuits: Circuits;
  readonly connections: Connections;
}

export class JoinForwarder {
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  readonly #deadlines = new Map<Circuit, Millis>();
  /** The number of join attempts from each source address. */
  readonly #attempts = new Map<string, number>();

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
  }

  /**
   * Returns a verdict that forwards a joining connection to a voter, or undefined if it is not forwarded. A first
   * attempt is never forwarded, because a machine on the LAN can reach a voter itself.
   */
  verdictFor(session: Session): HelloVerdict | undefined {
    const { mesh, peers, isRemote } = this.#node;
    if (mesh === null || isRemote || session.isCarried || session.tokenId === null) return undefined;
    if (mesh.registry.tokens.get(hex(session.tokenId)) === undefined) return undefined;
    const attempts = this.#attempts.get(session.source) ?? 0;
    if (this.#attempts.size >= LIMITS.joinSourcesMax) this.#attempts.clear();
    this.#attempts.set(session.source, attempts + 1);
    const voters = mesh.log.config.voters.map((id) => peers.get(id)).filter((peer) => carrierOf(peer) !== undefined);
    const voter = voters[attempts % voters.length];
    if (attempts === 0 || voter === undefined || this.#deadlines.size >= LIMITS.forwardedJoinsMax) return undefined;
    return { kind: 'hand-over', take: (hello) => this.#forward(this.#node.contextOf(session), voter, hello) };
  }

  #forward({ session, local }: Connection, voter: Peer, hello: Uint8Array): void {
    const { circuits, connections } = this.#deps;
    const ends = { remote: addressText(session.remote), local: local === null ? '' : addressText(local) };
    const circuit = circuits.open(voter, (number) => ({ kind: 'joining', circuit: number, ...ends }));
    if (circuit === undefined) return this.#node.giveUp(session, 'it cannot be forwarded to a voter');
    this.#deadlines.set(circuit, this.#node.after(LIMITS.forwardedJoinMsMax));
    const close = connections.divert(session, {
      received: (bytes) => circuits.write(circuit, bytes),
      closed: () => circuits.close(circuit),
      backlog: (bytes) => {
        if (bytes > LIMITS.backlogBytesMax) circuits.close(circuit);
      },
    });
    circuit.onData = (bytes) => this.#node.fx.send(session.id, new Uint8Array(bytes));
    circuit.onClosed = () => {
      this.#deadlines.delete(circuit);
      close();
    };
    circuits.write(circuit, hello);
  }

  tick(): void {
    for (const [circuit, until] of this.#deadlines)
      if (this.#node.now.mono >= until) this.#deps.circuits.close(circuit);
  }
}
