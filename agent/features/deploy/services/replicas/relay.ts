/**
 * Carries TCP connections from this node's containers to those on a shared network that run on other nodes, or
 * still under Docker * (docs/internals/container-networks.md).
 */
import { randomInt } from 'node:crypto';
import { type AddressInfo, connect, type Server, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { Tunnel } from '#agent/platform/calls/tunnel.ts';
import type { Problem } from '#agent/platform/feature.ts';
import { RELAY_SOURCE, type RelayAddress } from '#agent/platform/workloads/containers.ts';
import { listenersPort } from '#agent/platform/workloads/ports.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Parts } from '../cluster/parts.ts';
import { errors } from '../public/errors.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import { membersOf, networksOf } from '../public/networks.ts';
import type { ServiceSpec } from '../public/spec.ts';
import type { RoutedPeer } from './peers.ts';

type RelayParts = Pick<Parts, 'platform' | 'records' | 'nodes'>;

export interface RelayRequest {
  /** The service of the container that opens the connection. */
  readonly client: string;
  readonly name: string;
  readonly container: string;
  readonly port: number;
}

interface Listener {
  readonly server: Promise<Server>;
  /** A random source, so that the node's programs cannot use the listener before the firewall closes it to them. */
  readonly source: RelayAddress['source'];
  peers: readonly RoutedPeer[];
}

interface Failure {
  /** The monotonic time of the last failed connection. */
  readonly at: number;
  readonly problem: Problem;
}

/** The client's end. Each service with a peer on another node has a listener, to which only its firewall leads. */
export class Relay {
  readonly #parts: RelayParts;
  /** By the name of the client service. */
  readonly #listeners = new Map<string, Listener>();
  /** The open connections, by the node that they lead to. */
  readonly #tunnels = new Map<string, Set<Tunnel>>();
  /** By the names of both services. A connection that succeeds removes the entry. */
  readonly #failures = new Map<string, Failure>();

  constructor(parts: RelayParts) {
    this.#parts = parts;
  }

  /** Sets the peers of a service. Returns the address of its listener, or undefined if it needs none. */
  async serve(service: string, peers: readonly RoutedPeer[]): Promise<RelayAddress | undefined> {
    if (!peers.some(({ shared }) => shared?.isRelayed === true)) {
      this.forget(service);
      return undefined;
    }
    const listener = this.#listeners.get(service) ?? { server: this.#listen(service), source: randomSource(), peers };
    listener.peers = peers;
    this.#listeners.set(service, listener);
    try {
      const { port } = (await listener.server).address() as AddressInfo;
      return { port, source: listener.source };
    } catch (error) {
      this.#listeners.delete(service);
      throw error;
    }
  }

  /** Closes a service's listener. Its open connections stay. */
  forget(service: string): void {
    this.#listeners.get(service)?.server.then(
      (server) => server.close(),
      () => undefined,
    );
    this.#listeners.delete(service);
  }

  /** Resets the connections to nodes that are offline and no longer have a peer, so that clients connect anew. */
  resetAbandoned(): void {
    const peers = [...this.#listeners.values()].flatMap((listener) => listener.peers);
    for (const [node, tunnels] of this.#tunnels) {
      const isInUse = this.#parts.nodes.isOnline(node) || peers.some(({ shared }) => shared?.node === node);
      if (!isInUse) for (const tunnel of tunnels) tunnel.destroy(new Error('the peer has moved'));
    }
  }

  problems(): readonly Problem[] {
    const now = this.#parts.platform.clock.mono();
    for (const [key, { at }] of this.#failures) if (now - at > LIMITS.relayProblemMs) this.#failures.delete(key);
    return [...this.#failures.values()].map(({ problem }) => problem);
  }

  close(): void {
    for (const service of this.#listeners.keys()) this.forget(service);
    for (const tunnels of this.#tunnels.values())
      for (const tunnel of tunnels) tunnel.destroy(new Error('the agent is stopping'));
  }

  async #listen(service: string): Promise<Server> {
    // The destination is a different loopback address for each port, so no single address can be bound.
    const binding = { protocol: 'tcp', host: '0.0.0.0', port: 0 } as const;
    const server = (await this.#parts.platform.machine.use(listenersPort).open(binding)) as Server;
    // A failed accept concerns one client.
    server.on('error', () => undefined);
    return server.on('connection', (client) => {
      client.allowHalfOpen = true;
      client.on('error', () => client.destroy());
      this.#accept(service, client).catch(() => reset(client));
    });
  }

  /** container-firewall.ts says how the two addresses of a connection encode its destination. */
  async #accept(service: string, client: Socket): Promise<void> {
    const { platform } = this.#parts;
    const { localAddress = '', remoteAddress = '' } = client;
    const [, high = 0, ...host] = localAddress.split('.').map(Number);
    const listener = this.#listeners.get(service);
    if (listener === undefined || !remoteAddress.startsWith(`${listener.source}.`)) return reset(client);
    const names = await platform.workloads.containers.namesAt(service, `198.19.${host.join('.')}`);
    const peer = listener.peers.find((each) => each.names.some((name) => names.includes(name)))?.shared;
    if (peer === undefined || client.destroyed) return reset(client);
    const port = 256 * high + Number(remoteAddress.split('.')[3]);
    if (peer.node !== undefined)
      this.#carry(client, peer.node, { client: service, name: peer.service, container: peer.container, port });
    else if (peer.dockerAddress === undefined) reset(client);
    else join(client, connect({ host: peer.dockerAddress, port, allowHalfOpen: true, noDelay: true }));
  }

  #carry(client: Socket, node: string, request: RelayRequest): void {
    const { platform, nodes } = this.#parts;
    // The stream would wait a minute for the node, and a client that retries would use up the limit.
    if (!nodes.isOnline(node)) return reset(client);
    const open = this.#tunnels.get(node) ?? new Set();
    this.#tunnels.set(node, open);
    if (open.size >= LIMITS.relayedMax) {
      const cause = `this node's apps have ${String(LIMITS.relayedMax)} connections to that node already`;
      this.#report(node, request, cause);
      return reset(client);
    }
    const tunnel = new Tunnel((options) => platform.streams.open(node, 'services.connect', request, options));
    open.add(tunnel);
    tunnel.once('connect', () => this.#failures.delete(keyOf(request)));
    tunnel.once('close', () => open.delete(tunnel));
    tunnel.on('error', (error) => {
      // A closed port is no fault of the mesh, and an offline node is reported already.
      const isDeclined = tunnel.connecting && isFault(error) && nodes.isOnline(node);
      if (isDeclined) this.#report(node, request, error.message);
    });
    join(client, tunnel);
  }

  #report(node: string, request: RelayRequest, cause: string): void {
    const { platform, nodes } = this.#parts;
    const { client, name } = request;
    const problem: Problem = {
      code: 'SERVICE_PEER_UNREACHABLE',
      severity: 'warning',
      subject: client,
      text: `${client} cannot connect to ${name} on ${nodes.nameOf(node)}: ${cause}`,
      ...advise`Update both nodes if they run different releases. ${inTerminal(`Otherwise run both apps on one node (see \`--on\` in \`robonet app up --help\`), or publish the port of ${name}.`)}`,
    };
    this.#failures.set(keyOf(request), { at: platform.clock.mono(), problem });
  }
}

const randomSource = (): string => `127.${String(randomInt(1, 255))}.${String(randomInt(256))}`;
const keyOf = ({ client, name }: RelayRequest): string => `${client} ${name}`;

/** Closes a connection so that its other end sees an error, and not the orderly end of the data. */
function reset(socket: Socket): void {
  if (!socket.destroyed) socket.resetAndDestroy();
}

/** Pipes two connections into each other. Each direction ends by itself, and an error on one side ends both. */
function join(client: Socket, server: Duplex): void {
  server.on('error', () => reset(client));
  client.once('close', (hasFailed) => {
    // After an orderly end, the server's side still sends the last bytes.
    if (hasFailed || !client.readableEnded || !server.readableEnded) server.destroy();
  });
  client.setNoDelay().setKeepAlive(true, LIMITS.relayKeepAliveMs).pipe(server).pipe(client);
}

/**
 * The server's end: connects to a container of this node. Throws unless the node `from` runs a replica of the client
 * that shares a network with that container.
 */
export async function connectForRelay(
  { platform, records }: Pick<Parts, 'platform' | 'records'>,
  from: string,
  { client, name, container, port }: RelayRequest,
): Promise<Socket> {
  const runningOn = (service: string, node: string): readonly ServiceSpec[] => {
    const { replicas, versions } = records.placementOf(service);
    return replicas.flatMap((replica) => (replica.node === node ? (versions[replica.version] ?? []) : []));
  };
  const networks = runningOn(name, platform.members.self().aid).flatMap(({ containers = {} }) =>
    Object.entries(containers).flatMap(([key, spec]) => (key === container ? networksOf(name, spec) : [])),
  );
  const isMember = runningOn(client, from).some((spec) => membersOf({ name: client, spec }, networks).length > 0);
  const host = isMember ? await platform.workloads.containers.addressOf(name, container) : undefined;
  if (host !== undefined) return connect({ host, port, localAddress: RELAY_SOURCE, keepAlive: true });
  throw new Fault(
    errors.serviceNotFound,
    `this node runs no container ${container} of ${name} on a network of ${client}`,
  );
}
