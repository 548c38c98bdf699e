/**
 * Carries the traffic of this node's containers to other nodes' apps over encrypted streams, and to the containers that
 * Docker still runs (docs/internals/container-networks.md). This is the client's end.
 */
import { once } from 'node:events';
import type { Duplex } from 'node:stream';
import { isDeepStrictEqual } from 'node:util';
import type { Port } from '#agent/features/deploy/ingress/public/publication.ts';
import { Tunnel } from '#agent/platform/calls/tunnel.ts';
import type { Problem } from '#agent/platform/feature.ts';
import type { RelayPorts, ServiceNetwork } from '#agent/platform/workloads/containers.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { isFault } from '#core/errors/fault.ts';
import type { Parts } from '../cluster/parts.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import type { RoutedPeer } from './peers.ts';
import { includesPort, type RemotePorts } from './published-ports.ts';
import { RelayListener } from './relay-listener.ts';
import { connectTo, OUTSIDE_THE_MESH, type RelayRequest } from './relay-target.ts';

type RelayParts = Pick<Parts, 'platform' | 'nodes'>;

/** The first `SPEC_FORMAT` whose agents accept UDP and published ports in `services.connect`. */
const FULL_RELAY_FORMAT = 8;

/** A container on a shared network, or the published ports at one address of another node. */
type Destination = { readonly peer: RoutedPeer } | { readonly published: readonly RemotePorts[] };

interface Route {
  readonly listener: Promise<RelayListener>;
  destination: Destination;
}

/** Where one port of a destination is. */
interface Hop extends Pick<RelayRequest, 'name' | 'container'>, Pick<RemotePorts, 'mayBeOutside'> {
  readonly node: string | undefined;
  /** How the port is reached without the other node's agent, if it can be. */
  readonly direct: { readonly host: string; readonly port: number } | undefined;
}

interface Failure {
  /** The monotonic time of the last failed connection. */
  readonly at: number;
  readonly node: string;
  readonly request: RelayRequest;
  readonly problem: Problem;
}

export class Relay {
  readonly #parts: RelayParts;
  /** By the name of the client service, and then by a key of the destination that stays the same through its moves. */
  readonly #routes = new Map<string, Map<string, Route>>();
  /** The open streams, by the node that they lead to. */
  readonly #tunnels = new Map<string, Set<Tunnel>>();
  /** By the names of both services. A connection that succeeds removes the entry. */
  readonly #failures = new Map<string, Failure>();
  /** The `SPEC_FORMAT` of each node's agent, as of one start of that agent. */
  readonly #formats = new Map<
    string,
    { readonly incarnation: unknown; readonly format: Promise<number | undefined> }
  >();

  constructor(parts: RelayParts) {
    this.#parts = parts;
  }

  /** Sets the destinations of a service, and returns them with the ports of their listeners. */
  async serve(
    service: string,
    peers: readonly RoutedPeer[],
    published: readonly RemotePorts[],
  ): Promise<Required<Pick<ServiceNetwork, 'peers' | 'relayed'>>> {
    const routes = this.#routes.getOrInsertComputed(service, () => new Map<string, Route>());
    const unused = new Set(routes.keys());
    const listenFor = (key: string, destination: Destination): Promise<RelayPorts> => {
      unused.delete(key);
      return this.#listen(service, routes, key, destination);
    };
    const withRelays = peers.map(async (peer) => {
      const { shared } = peer;
      if (shared?.isRelayed !== true) return peer;
      const key = [shared.service, shared.container, shared.node === undefined ? 'docker' : 'mesh'].join(' ');
      return { ...peer, shared: { ...shared, relay: await listenFor(key, { peer }) } };
    });
    const relayed = [...Map.groupBy(published, ({ address }) => address)].map(async ([address, own]) => ({
      address,
      ports: own.map(({ first, count, protocol, unlessLocal = false }) => ({ first, count, protocol, unlessLocal })),
      relay: await listenFor(address, { published: own }),
    }));
    for (const key of unused) closeRoute(routes, key);
    const results = await Promise.all([Promise.all(withRelays), Promise.all(relayed)]);
    return { peers: results[0], relayed: results[1] };
  }

  /** Closes a service's listeners. Its open TCP connections stay. */
  forget(service: string): void {
    const routes = this.#routes.get(service) ?? new Map<string, Route>();
    for (const key of routes.keys()) closeRoute(routes, key);
    this.#routes.delete(service);
  }

  /** Resets the connections to nodes that are offline and no longer a destination, so that clients connect anew. */
  resetAbandoned(): void {
    const places = [...this.#routes.keys()].flatMap((client) => this.#placesFor(client));
    for (const [node, tunnels] of this.#tunnels) {
      const isInUse = this.#parts.nodes.isOnline(node) || places.some((place) => place.node === node);
      if (!isInUse) for (const tunnel of tunnels) tunnel.destroy(new Error('the peer has moved'));
    }
  }

  problems(): readonly Problem[] {
    const { platform, nodes } = this.#parts;
    const now = platform.clock.mono();
    for (const [key, { at, node, request }] of this.#failures) {
      const isThere = this.#placesFor(request.client).some(
        (each) => each.service === request.name && each.node === node,
      );
      if (!isThere || !nodes.isOnline(node) || now - at > LIMITS.relayProblemMs) this.#failures.delete(key);
    }
    return [...this.#failures.values()].map(({ problem }) => problem);
  }

  close(): void {
    for (const service of this.#routes.keys()) this.forget(service);
    for (const tunnels of this.#tunnels.values())
      for (const tunnel of tunnels) tunnel.destroy(new Error('the agent is stopping'));
  }

  #placesFor(client: string): readonly Place[] {
    return [...(this.#routes.get(client)?.values() ?? [])].flatMap(({ destination }) => placesOf(destination));
  }

  async #listen(
    client: string,
    routes: Map<string, Route>,
    key: string,
    destination: Destination,
  ): Promise<RelayPorts> {
    const route: Route = routes.get(key) ?? {
      destination,
      listener: RelayListener.open(this.#parts.platform, client, (port) => this.#dial(client, route.destination, port)),
    };
    const after = placesOf(destination);
    const hasMoved = placesOf(route.destination).some((place) => !after.some((each) => isDeepStrictEqual(each, place)));
    route.destination = destination;
    routes.set(key, route);
    try {
      const listener = await route.listener;
      if (hasMoved) listener.redirect();
      return listener.ports;
    } catch (error) {
      routes.delete(key);
      throw error;
    }
  }

  async #dial(client: string, destination: Destination, { port, protocol }: Port): Promise<Duplex> {
    const inDocker = 'peer' in destination ? destination.peer.shared?.dockerAddress : undefined;
    if (inDocker !== undefined) return connectTo({ host: inDocker, port }, protocol);
    const { node, name = '', container, direct, mayBeOutside } = hopTo(destination, { port, protocol }) ?? {};
    // The stream would wait a minute for the node, and a client that retries would use up the limit.
    if (node === undefined || !this.#parts.nodes.isOnline(node)) throw new Error('no node that is online has the port');
    const request = { client, name, container, port, protocol };
    const needsFullRelay = protocol === 'udp' || container === undefined;
    if (!needsFullRelay || (await this.#hasFullRelay(node, name))) {
      const tunnel = this.#openTunnel(node, request);
      if (mayBeOutside !== true || (await isInMesh(tunnel))) return tunnel;
    }
    if (direct !== undefined) return connectTo(direct, protocol);
    throw this.#report(node, request, 'the agent on that node is too old to carry UDP');
  }

  /** Only what the node's agent has said counts, so dropping its packets does not lead to an unencrypted route. */
  async #hasFullRelay(node: string, service: string): Promise<boolean> {
    const { nodes } = this.#parts;
    const incarnation = nodes.find(node)?.incarnation;
    let known = this.#formats.get(node);
    if (known === undefined || known.incarnation !== incarnation) {
      const report = nodes.reports(0, service)(node);
      known = { incarnation, format: report.then((each) => each && (each.specFormat ?? 0)).catch(() => undefined) };
      this.#formats.set(node, known);
    }
    const format = await known.format;
    if (format !== undefined) return format >= FULL_RELAY_FORMAT;
    this.#formats.delete(node);
    throw new Error('the node does not respond');
  }

  #openTunnel(node: string, request: RelayRequest): Tunnel {
    const { platform, nodes } = this.#parts;
    const open = this.#tunnels.getOrInsertComputed(node, () => new Set<Tunnel>());
    if (open.size >= LIMITS.relayedMax) {
      const cause = `this node's apps have ${String(LIMITS.relayedMax)} connections to that node already`;
      throw this.#report(node, request, cause);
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
    return tunnel;
  }

  /** Records a problem, and returns it as an error. */
  #report(node: string, request: RelayRequest, cause: string): Error {
    const { platform, nodes } = this.#parts;
    const { client, name } = request;
    const [own, theirs] = [platform.members.self(), nodes.find(node)].map((each) => each?.capabilities?.agentVersion);
    const runsOtherRelease = own !== undefined && theirs !== undefined && own !== theirs;
    const problem: Problem = {
      code: 'SERVICE_PEER_UNREACHABLE',
      severity: 'warning',
      subject: client,
      text: `${client} cannot connect to ${name} on ${nodes.nameOf(node)}: ${cause}`,
      ...(runsOtherRelease
        ? advise`The two nodes run the releases ${own} and ${theirs}. Update the older one.`
        : advise`If this continues, run both apps on one node. ${inTerminal('See `--on` in `robonet app up --help`.')}`),
    };
    this.#failures.set(keyOf(request), { at: platform.clock.mono(), node, request, problem });
    return new Error(problem.text);
  }
}

const keyOf = ({ client, name }: RelayRequest): string => `${client} ${name}`;

/** Returns false if the other agent says that the mesh does not have the port there. Throws for any other failure. */
async function isInMesh(tunnel: Tunnel): Promise<boolean> {
  try {
    await once(tunnel, 'connect');
    return true;
  } catch (error) {
    if ((error as Error).message === OUTSIDE_THE_MESH) return false;
    throw error;
  }
}

function closeRoute(routes: Map<string, Route>, key: string): void {
  routes.get(key)?.listener.then(
    (listener) => listener.close(),
    () => undefined,
  );
  routes.delete(key);
}

/** Where a service is: on a node, or at an address in Docker. */
interface Place extends Pick<RemotePorts, 'mayBeOutside'> {
  readonly service: string;
  readonly node: string | undefined;
  readonly dockerAddress?: string | undefined;
}

function placesOf(destination: Destination): readonly Place[] {
  if ('published' in destination)
    return destination.published.map(({ service, node, mayBeOutside = false }) => ({ service, node, mayBeOutside }));
  const { service = '', node, dockerAddress } = destination.peer.shared ?? {};
  return [{ service, node, dockerAddress }];
}

function hopTo(destination: Destination, { port, protocol }: Port): Hop | undefined {
  if ('published' in destination) {
    const found = destination.published.find((ports) => includesPort(ports, { port, protocol }));
    if (found === undefined) return undefined;
    const { node, service: name, address: host, mayBeOutside = false } = found;
    return { node, name, direct: { host, port }, mayBeOutside };
  }
  const { shared, address: host, ports = [] } = destination.peer;
  const range = ports.find((each) => includesPort({ ...each, first: each.container }, { port, protocol }));
  const isPublished = range !== undefined && host !== undefined;
  const direct = isPublished ? { host, port: range.host + port - range.container } : undefined;
  return shared && { node: shared.node, name: shared.service, container: shared.container, direct };
}
