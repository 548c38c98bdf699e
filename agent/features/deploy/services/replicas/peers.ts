/** The names under which the containers of a service reach other services. Pure. */
import { effectiveContainers } from '../public/containers.ts';
import { namesOf } from '#agent/platform/workloads/container-arguments.ts';
import { type ContainerSpec, isLoopback, publishedPorts } from '#agent/platform/workloads/container-spec.ts';
import type { Peer } from '#agent/platform/workloads/containers.ts';
import type { Presence } from '../cluster/presence.ts';
import type { ServiceSpec } from '../public/spec.ts';

const DNS_PORT = 53;

export interface PlacedService {
  readonly name: string;
  readonly spec: ServiceSpec;
  /** The address of a node that runs the service. Undefined for this node. */
  readonly address: string | undefined;
  /** Set for a global service that is meant for this node. */
  readonly here?: Presence | undefined;
}

interface PublishedName {
  readonly host: string;
  readonly service?: string | null;
  readonly address: string | undefined;
}

/**
 * Returns the networks that a container joins. Underscores become dashes, as they do between a Compose project's name
 * and its app's name.
 */
function networksOf(service: string, { network, networks = [`${service}_default`] }: ContainerSpec): readonly string[] {
  return network === undefined ? networks.map((name) => name.replaceAll('_', '-')) : [];
}

/**
 * Whether all of a service's published ports can be reached at the container network's gateway. Podman takes the
 * gateway's port 53, and a port that is bound to one address is not reachable there.
 */
function answersAtGateway({ containers = {} }: ServiceSpec): boolean {
  return publishedPorts(containers).every(({ port, address }) => port !== DNS_PORT && address === undefined);
}

/**
 * Returns the names and routes by which a service's containers reach other services. The service's own names take
 * precedence, then the published names, then the names of `others` in their order.
 *
 * The names of a global service mean its replica on this node, even while that is down, so that a robot never gets the
 * data of another robot. The route uses the gateway where possible, because a node loses `lanAddress` with its Wi-Fi.
 * Any other peer on this node is reached at `lanAddress`.
 */
export function peersOf(
  { name: service, spec: { containers = {}, mode } }: Pick<PlacedService, 'name' | 'spec'>,
  published: readonly PublishedName[],
  others: readonly PlacedService[],
  lanAddress?: string,
): readonly Peer[] {
  // A DNS server such as Pi-hole passes what it resolves on to the LAN.
  const servesDns = Object.values(containers).some(({ ports = [] }) =>
    ports.some((port) => port.container === DNS_PORT),
  );
  const isOnThisNode = ({ here }: PlacedService): boolean =>
    here === 'placed' || (here === 'absent' && mode === 'global');
  const routeTo = (other: PlacedService | undefined, address: string | undefined): Pick<Peer, 'address' | 'ports'> => {
    if (other === undefined || !isOnThisNode(other)) return { address: address ?? lanAddress };
    // Without a replica here, this node's proxy would pass requests on to another node.
    if (other.here === 'absent') return { address: undefined, ports: [] };
    return { address: answersAtGateway(other.spec) && !servesDns ? undefined : lanAddress };
  };
  const joined = new Set(Object.values(containers).flatMap((each) => networksOf(service, each)));
  const onSharedNetworks = others.flatMap((other) =>
    Object.entries(other.name === service ? {} : effectiveContainers(other.spec))
      .filter(([, each]) => networksOf(other.name, each).some((network) => joined.has(network)))
      .map(([name, each]) => ({
        // Any member can join a network, and must not be able to answer for a domain.
        names: namesOf(other.name, name, each).filter((alias) => !alias.includes('.')),
        ports: (each.ports ?? []).flatMap(({ host, container, count = 1, protocol = 'tcp', address: bound }) =>
          host === undefined || isLoopback(bound) ? [] : { protocol, container, host, count },
        ),
      }))
      .filter(({ ports }) => ports.length > 0)
      .map((peer) => ({ ...peer, ...routeTo(other, other.address) })),
  );
  const own = Object.entries(containers).flatMap(([name, each]) => [
    ...namesOf(service, name, each),
    ...Object.keys(each.extraHosts ?? {}),
  ]);
  const taken = new Set(['localhost', ...own].map((name) => name.toLowerCase()));
  const candidates: readonly Peer[] = [
    ...published.map(({ host, service: owner, address }) => {
      const other = others.find(({ name }) => name === owner);
      return { names: [host], ...routeTo(other, address), isDirect: servesDns };
    }),
    ...onSharedNetworks,
  ];
  return candidates.flatMap((peer) => {
    const names = peer.names.filter((name) => !taken.has(name.toLowerCase()));
    for (const name of names) taken.add(name.toLowerCase());
    return names.length === 0 ? [] : { ...peer, names };
  });
}

/**
 * Whether `after` only adds published names to `before`. False if a peer has moved or gone, or has joined a shared
 * network.
 */
export function addsOnlyPublishedNames(before: readonly Peer[], after: readonly Peer[]): boolean {
  const known = new Set(before.map((peer) => JSON.stringify(peer)));
  const added = after.filter((peer) => !known.has(JSON.stringify(peer)));
  const keepsAll = after.length - added.length === before.length;
  return keepsAll && added.every(({ ports }) => ports === undefined);
}
