/** The ports that services publish on other nodes, to which this node's containers connect through the relay. Pure. */
import { isIPv4 } from 'node:net';
import { HTTP_PORT, type Port, type Publication } from '#agent/features/deploy/ingress/public/publication.ts';
import { isLoopback, type PortRange } from '#agent/platform/workloads/container-spec.ts';
import type { RelayedPorts } from '#agent/platform/workloads/containers.ts';
import { SECOND } from '#core/time/time.ts';
import { publicationFor } from '../cluster/endpoints.ts';
import type { ServiceSpec } from '../public/spec.ts';

/** Longer than it takes to renew the names in all containers. */
const LINGER_MS = 10 * SECOND;

export interface OpenPorts extends PortRange {
  /** The only address on which the ports are published. */
  readonly bound?: string | undefined;
  /** True if the proxy of every node forwards the ports to a replica. */
  readonly isForwarded?: boolean;
}

export interface RemotePorts extends RelayedPorts {
  readonly address: string;
  readonly service: string;
  /** The node whose agent takes the traffic. Undefined if the ports are closed. */
  readonly node: string | undefined;
  /** True if `address` is that of `node`, and a program outside the mesh may have the ports there. */
  readonly mayBeOutside?: boolean;
}

/** A member on this node's LAN. */
export interface LanNode {
  readonly aid: string;
  readonly addresses: readonly string[];
  readonly isSelf: boolean;
  readonly isOnline: boolean;
  /** True for a node such as a laptop, whose address another device may get while it is offline. */
  readonly isOftenAway: boolean;
}

export interface PublishingService {
  readonly service: string;
  readonly ports: readonly OpenPorts[];
  readonly floatingAddress: string | undefined;
  /** The replica that this node's containers prefer comes first. */
  readonly replicas: readonly { readonly node: LanNode; readonly ports: readonly OpenPorts[] }[];
}

export const includesPort = ({ first, count, protocol }: PortRange, wanted: Port): boolean =>
  protocol === wanted.protocol && wanted.port >= first && wanted.port < first + count;

/**
 * Returns the ports at which other machines reach a replica: its own, and those of its node's proxy. `backend` names the
 * web page that was found in the host's network.
 */
export function openPortsOf(
  name: string,
  spec: ServiceSpec,
  backend?: Publication['backends'][number],
): readonly OpenPorts[] {
  const own = Object.values(spec.containers ?? {})
    .flatMap(({ ports = [] }) => ports)
    .flatMap(({ host, count = 1, protocol = 'tcp', address }): OpenPorts[] =>
      host === undefined || isLoopback(address) ? [] : [{ first: host, count, protocol, bound: address }],
    );
  const { hasHttp = false, ports: forwarded = [] } = spec.publish === undefined ? {} : publicationFor(name, spec);
  const onHost = backend?.avoidsLoopback === true ? backend.http : undefined;
  const ofProgram = [spec.port, onHost]
    .filter((port) => port !== undefined)
    .map((first): OpenPorts => ({ first, count: 1, protocol: 'tcp' }));
  const web: readonly Port[] = hasHttp || onHost !== undefined ? [{ port: HTTP_PORT, protocol: 'tcp' }] : [];
  const ofProxy = [...web, ...forwarded].map(({ port, protocol }) => ({
    first: port,
    count: 1,
    protocol,
    isForwarded: true,
  }));
  return [...own, ...ofProgram, ...ofProxy];
}

/** Returns each address and port at which a container could send data for a service off this node, without duplicates. */
export function remotePortsOf(
  services: readonly PublishingService[],
  nodes: readonly LanNode[],
): readonly RemotePorts[] {
  // An offline node's address may have passed to another node.
  const ordered = nodes.toSorted((a, b) => Number(b.isOnline) - Number(a.isOnline));
  const all = [
    ...services.flatMap(atReplicas),
    ...services.flatMap(atFloatingAddress),
    ...ordered.flatMap((node) => services.flatMap((service) => atNodeWithoutReplica(service, node))),
  ];
  const unique = new Map<string, RemotePorts>();
  for (const ports of all) if (isIPv4(ports.address)) unique.getOrInsert(keyOf(ports), ports);
  return [...unique.values()];
}

const keyOf = ({ address, protocol, first, count }: RemotePorts): string => [address, protocol, first, count].join();

function routed(
  service: string,
  { first, count, protocol }: OpenPorts,
  addresses: readonly string[],
  node: LanNode | undefined,
): RemotePorts[] {
  const unlessLocal = node?.isSelf ?? true;
  return addresses.map((address) => ({ first, count, protocol, unlessLocal, address, service, node: node?.aid }));
}

/** Returns the routes to a node at its own addresses. */
const routedOrOutside = (
  service: string,
  ports: OpenPorts,
  addresses: readonly string[],
  node: LanNode,
): RemotePorts[] => routed(service, ports, addresses, node).map((each) => ({ ...each, mayBeOutside: true }));

const atReplicas = ({ service, replicas }: PublishingService): RemotePorts[] =>
  replicas
    .filter(({ node }) => !node.isSelf)
    .flatMap(({ node, ports }) =>
      ports.flatMap((each) =>
        each.isForwarded === true && each.protocol === 'tcp'
          ? routedOrOutside(service, each, node.addresses, node)
          : routed(service, each, each.bound === undefined ? node.addresses : [each.bound], node),
      ),
    );

/** The address follows a move only after a while, so it may be on another node although the replica is on this one. */
function atFloatingAddress({ service, ports, floatingAddress, replicas }: PublishingService): RemotePorts[] {
  if (floatingAddress === undefined) return [];
  return ports
    .filter(({ bound }) => bound === undefined)
    .flatMap((each) => routed(service, each, [floatingAddress], replicas[0]?.node));
}

/**
 * The service may arrive on the node while this node's agent is stopped, and cannot change the rules. So its ports lead
 * to the relay there too, and the node's agent says who has them.
 */
function atNodeWithoutReplica({ service, ports, replicas }: PublishingService, node: LanNode): RemotePorts[] {
  if (replicas.some((replica) => replica.node.aid === node.aid)) return [];
  const preferred = replicas[0]?.node;
  return ports.flatMap((each) => {
    const isUdp = each.protocol === 'udp';
    // A proxy forwards UDP unencrypted, even this node's.
    if (isUdp && each.isForwarded === true && preferred !== undefined)
      return routed(service, each, node.addresses, preferred);
    // TCP sends no data to a node that is off, so it may reach another device that has got the node's address.
    const isLeftToOthers = !isUdp && !node.isOnline && (node.isOftenAway || each.isForwarded === true);
    if (node.isSelf || isLeftToOthers) return [];
    const addresses = node.addresses.filter((address) => address === (each.bound ?? address));
    return routedOrOutside(service, each, addresses, node);
  });
}

/**
 * Remembers the ports that a service has just left. Its names still lead there until they are renewed, and traffic
 * that no rule caught would cross the LAN readable.
 */
export class LingeringPorts {
  /** The monotonic time at which each entry was found missing, or undefined while it is present. */
  readonly #known = new Map<string, { readonly ports: RemotePorts; goneAt?: number }>();

  /** Returns the present ports, followed by those that went a short while ago. */
  update(present: readonly RemotePorts[], now: number): readonly RemotePorts[] {
    const keys = new Set(present.map(keyOf));
    const gone: RemotePorts[] = [];
    for (const [key, entry] of this.#known) {
      if (keys.has(key)) continue;
      entry.goneAt ??= now;
      if (now - entry.goneAt >= LINGER_MS) this.#known.delete(key);
      else gone.push({ ...entry.ports, node: undefined, unlessLocal: true });
    }
    for (const ports of present) this.#known.set(keyOf(ports), { ports });
    return [...present, ...gone];
  }
}
