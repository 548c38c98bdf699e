/**
 * Keeps a renamed app on those of its networks that other apps have joined. Their names begin with the app's earlier
 * name, which its files no longer have. Pure.
 */
import type { Containers, ContainerSpec } from '#agent/platform/workloads/container-spec.ts';
import { joinedBy, type NamedService, networkKey } from '../public/networks.ts';

/** The new name of each network that is kept, by its earlier name. */
type Kept = Readonly<Record<string, string>>;

const keptBy = (containers: Containers = {}): Kept =>
  Object.assign({}, ...Object.values(containers).map(({ keptNetworks }) => keptNetworks)) as Kept;

const spelledNetworks = (service: string, { network, networks }: ContainerSpec): readonly string[] =>
  network === undefined ? (networks ?? [`${service}_default`]) : [];

/** Returns the containers of the app `from` for its new name `to`. `others` are all other apps. */
export function withNetworksAfterRenaming(
  from: string,
  to: string,
  containers: Containers,
  others: readonly NamedService[],
): Containers {
  const renamed = (network: string): string | undefined =>
    networkKey(network).startsWith(`${from}-`) && network[from.length] === '_'
      ? to + network.slice(from.length)
      : undefined;
  const own = Object.values(containers).flatMap((container) => spelledNetworks(from, container));
  const kept = Object.fromEntries([
    ...own.flatMap((network) => (renamed(network) === undefined ? [] : [[network, renamed(network)]])),
    ...Object.entries(keptBy(containers)).map(([earlier, present]) => [earlier, renamed(present) ?? present]),
  ]) as Kept;
  return withKept(to, containers, kept, others);
}

/** Returns the containers that an app's files describe, with the networks that its present containers have kept. */
export function withKeptNetworks(
  name: string,
  containers: Containers,
  present: Containers | undefined,
  others: readonly NamedService[],
): Containers {
  return withKept(name, containers, keptBy(present), others);
}

/** Adds each kept network to the containers on its successor, for as long as another app is on it. */
function withKept(name: string, containers: Containers, kept: Kept, others: readonly NamedService[]): Containers {
  const joined = new Set(others.flatMap(joinedBy));
  const pairs = Object.entries(kept).filter(([earlier]) => joined.has(networkKey(earlier)));
  const pairsOn = (networks: readonly string[]): typeof pairs =>
    pairs.filter((pair) => networks.some((network) => pair.map(networkKey).includes(networkKey(network))));
  const extended = (networks: readonly string[]): readonly string[] => [
    ...new Set([...networks, ...pairsOn(networks).map(([earlier]) => earlier)]),
  ];
  const adapted = Object.entries(containers).map(([key, container]): readonly [string, ContainerSpec] => {
    const networks = spelledNetworks(name, container);
    const own = pairsOn(networks);
    if (own.length === 0) return [key, container];
    const { internalNetworks, aliasNetworks } = container;
    const scopes = Object.entries(aliasNetworks ?? {}).map(([alias, scope]) => [alias, extended(scope)] as const);
    return [
      key,
      {
        ...container,
        networks: extended(networks),
        keptNetworks: Object.fromEntries(own),
        ...(internalNetworks && { internalNetworks: extended(internalNetworks) }),
        ...(aliasNetworks && { aliasNetworks: Object.fromEntries(scopes) }),
      },
    ];
  });
  return Object.fromEntries(adapted);
}
