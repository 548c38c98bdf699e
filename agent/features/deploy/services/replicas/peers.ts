/** The names under which the containers of a service reach other services. Pure. */
import { effectiveContainers } from '../public/containers.ts';
import { namesOf } from '#agent/platform/workloads/container-arguments.ts';
import { type ContainerSpec, isLoopback } from '#agent/platform/workloads/container-spec.ts';
import type { Peer } from '#agent/platform/workloads/containers.ts';
import type { ServiceSpec } from '../public/spec.ts';

const DNS_PORT = 53;

export interface PlacedService {
  readonly name: string;
  readonly spec: ServiceSpec;
  /** Of a node that runs it. Undefined for this node. */
  readonly address: string | undefined;
}

/** An app's name has dashes where its Compose project has underscores. */
function networksOf(service: string, { network, networks = [`${service}_default`] }: ContainerSpec): readonly string[] {
  return network === undefined ? networks.map((name) => name.replaceAll('_', '-')) : [];
}

/**
 * A service's own names win, then the published ones, then those of `others` in their order. A peer on this node is
 * reached at `lanAddress`, because Podman takes port 53 of the gateway, and a port may be bound to that address alone.
 */
export function peersOf(
  { name: service, spec: { containers = {} } }: Pick<PlacedService, 'name' | 'spec'>,
  published: readonly { readonly host: string; readonly address: string | undefined }[],
  others: readonly PlacedService[],
  lanAddress?: string,
): readonly Peer[] {
  // A DNS server such as Pi-hole passes what it resolves on to the LAN.
  const servesDns = Object.values(containers).some(({ ports = [] }) =>
    ports.some((port) => port.container === DNS_PORT),
  );
  const joined = new Set(Object.values(containers).flatMap((each) => networksOf(service, each)));
  const onSharedNetworks = others.flatMap(({ name: other, spec, address }) =>
    Object.entries(other === service ? {} : effectiveContainers(spec))
      .filter(([, each]) => networksOf(other, each).some((network) => joined.has(network)))
      .map(([name, each]) => ({
        // Any member can join a network, and must not be able to answer for a domain.
        names: namesOf(other, name, each).filter((alias) => !alias.includes('.')),
        address,
        ports: (each.ports ?? []).flatMap(({ host, container, count = 1, protocol = 'tcp', address: bound }) =>
          host === undefined || isLoopback(bound) ? [] : { protocol, container, host, count },
        ),
      }))
      .filter(({ ports }) => ports.length > 0),
  );
  const own = Object.entries(containers).flatMap(([name, each]) => [
    ...namesOf(service, name, each),
    ...Object.keys(each.extraHosts ?? {}),
  ]);
  const taken = new Set(['localhost', ...own].map((name) => name.toLowerCase()));
  const candidates: readonly Peer[] = [
    ...published.map(({ host, address }) => ({ names: [host], address, isDirect: servesDns })),
    ...onSharedNetworks,
  ];
  return candidates.flatMap((peer) => {
    const names = peer.names.filter((name) => !taken.has(name.toLowerCase()));
    for (const name of names) taken.add(name.toLowerCase());
    return names.length === 0 ? [] : { ...peer, names, address: peer.address ?? lanAddress };
  });
}

/** False if a peer has moved or gone, or has joined a shared network. */
export function addsOnlyPublishedNames(before: readonly Peer[], after: readonly Peer[]): boolean {
  const known = new Set(before.map((peer) => JSON.stringify(peer)));
  const added = after.filter((peer) => !known.has(JSON.stringify(peer)));
  const keepsAll = after.length - added.length === before.length;
  return keepsAll && added.every(({ ports }) => ports === undefined);
}
