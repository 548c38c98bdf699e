/** The names under which the containers of a service reach other services. Pure. */
import { appName } from '../public/compose/translation/app-name.ts';
import { effectiveContainers } from '../public/containers.ts';
import { composeName, namesOf, qualifiedNamesOf } from '#agent/platform/workloads/container-arguments.ts';
import { isLoopback, publishedPorts } from '#agent/platform/workloads/container-spec.ts';
import type { DockerNeighbour, Peer } from '#agent/platform/workloads/containers.ts';
import type { Presence } from '../cluster/presence.ts';
import { joinedBy, membersOf, namesOn, neighboursOf, networkKey, networksOf } from '../public/networks.ts';
import type { ServiceSpec } from '../public/spec.ts';

const DNS_PORT = 53;

export interface PlacedService {
  readonly name: string;
  readonly spec: ServiceSpec;
  /** The address of a node that runs the service. Undefined for this node. */
  readonly address: string | undefined;
  /** Set for a global service that is meant for this node. */
  readonly here?: Presence | undefined;
  /** The identity of the node at `address`. Undefined for this node, and while no node runs the service. */
  readonly node?: string | undefined;
  /** The addresses of its containers on this node, by name. */
  readonly addresses?: Readonly<Record<string, string | undefined>>;
}

type Location = Pick<NonNullable<Peer['shared']>, 'address' | 'isRelayed'> & {
  readonly node?: string;
  /** The address of a container that Docker runs. Docker's firewall admits only the node's own programs. */
  readonly dockerAddress?: string | undefined;
};

/** A peer, with what the relay needs to find a container on a shared network. */
export interface RoutedPeer extends Peer {
  readonly shared?: NonNullable<Peer['shared']> & Location & { readonly container: string };
}

interface PublishedName {
  readonly host: string;
  readonly service?: string | null;
  readonly address: string | undefined;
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
 * precedence, then the published names, then those of containers that Docker runs, then those of `others` in their order.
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
  inDocker: readonly DockerNeighbour[] = [],
): readonly RoutedPeer[] {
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
  const self = { name: service, spec: { containers } };
  const joined = joinedBy(self);
  const locate = (other: PlacedService, container: string): Location =>
    isOnThisNode(other) || other.node === undefined
      ? { address: other.addresses?.[container] }
      : { node: other.node, isRelayed: true };
  const onSharedNetworks = neighboursOf(self, others).flatMap((other) =>
    Object.entries(effectiveContainers(other.spec)).flatMap(([container, each]): RoutedPeer[] => {
      const clients = membersOf(self, networksOf(other.name, each));
      if (clients.length === 0) return [];
      const names = namesOn(joined, other.name, container, each);
      const ports = (each.ports ?? []).flatMap(
        ({ host, container: own, count = 1, protocol = 'tcp', address: bound }) =>
          host === undefined || isLoopback(bound) ? [] : { protocol, container: own, host, count },
      );
      const fixedAddresses = (each.addresses ?? [])
        .filter(({ network, isAssigned }) => isAssigned !== true && joined.includes(networkKey(network)))
        .map(({ address }) => address);
      const shared = {
        service: other.name,
        id: composeName(other.name, container),
        container,
        clients,
        ...(fixedAddresses.length > 0 && { fixedAddresses }),
        ...locate(other, container),
      };
      // Without the relay, nothing may lead to another node.
      return [{ names, ports, shared, ...routeTo(other, shared.isRelayed === true ? other.address : undefined) }];
    }),
  );
  const leftInDocker = inDocker.flatMap(({ project, container, names, networks, address }): RoutedPeer[] => {
    const app = appName(project);
    const clients = membersOf(self, networks.map(networkKey));
    // Docker keeps the stopped containers of a project that has moved in.
    const hasMoved = address === undefined && others.some(({ name }) => name === app);
    if (clients.length === 0 || hasMoved) return [];
    const id = app === '' ? container : composeName(app, container);
    const location = address === undefined ? {} : { dockerAddress: address, isRelayed: true };
    const shared = { service: app, id, container, clients, ...location };
    const plain = [...new Set([container, id, ...names])];
    const qualified = networks.flatMap((network) => plain.map((name) => `${name}.${network}`));
    return [{ names: [...plain, ...qualified], address: undefined, ports: [], shared }];
  });
  const own = Object.entries(containers).flatMap(([name, each]) => [
    ...namesOf(service, name, each),
    ...qualifiedNamesOf(service, name, each),
    ...Object.keys(each.extraHosts ?? {}),
  ]);
  const taken = new Set(['localhost', ...own].map((name) => name.toLowerCase()));
  const othersByName = new Map<unknown, PlacedService>(others.map((other) => [other.name, other]));
  const candidates: readonly RoutedPeer[] = [
    ...published.map(({ host, service: owner, address }) => {
      const other = othersByName.get(owner);
      return { names: [host], ...routeTo(other, address), isDirect: servesDns };
    }),
    // While Docker runs a project, its app in the mesh is at most prepared.
    ...leftInDocker.filter(({ shared }) => shared?.dockerAddress !== undefined),
    ...onSharedNetworks,
    ...leftInDocker,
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
