/** Which containers are on a network together, within a service and between services. Pure. */
import { namesOf, qualifiedNamesOf } from '#agent/platform/workloads/container-arguments.ts';
import type { ContainerSpec } from '#agent/platform/workloads/container-spec.ts';
import type { ServiceNetwork } from '#agent/platform/workloads/containers.ts';
import type { ServiceSpec } from './spec.ts';

export interface NamedService {
  readonly name: string;
  readonly spec: Pick<ServiceSpec, 'containers'>;
}

/** Underscores become dashes, as they do between a Compose project's name and its app's name. */
export const networkKey = (name: string): string => name.replaceAll('_', '-');

/** Returns the keys of the networks that a container joins. */
export function networksOf(
  service: string,
  { network, networks = [`${service}_default`] }: ContainerSpec,
): readonly string[] {
  return network === undefined ? networks.map(networkKey) : [];
}

/** Returns the keys of the networks that any container of a service joins. */
export function joinedBy({ name, spec: { containers = {} } }: NamedService): readonly string[] {
  return Object.values(containers).flatMap((each) => networksOf(name, each));
}

/** Returns the containers of a service that are on any of these networks. */
export function membersOf({ name, spec: { containers = {} } }: NamedService, networks: readonly string[]): string[] {
  return Object.entries(containers).flatMap(([container, each]) =>
    networksOf(name, each).some((network) => networks.includes(network)) ? container : [],
  );
}

/** Returns the other services that share a network with `own`. */
export function neighboursOf<Other extends NamedService>(own: NamedService, all: readonly Other[]): readonly Other[] {
  const joined = new Set(joinedBy(own));
  return all.filter((other) => other.name !== own.name && joinedBy(other).some((network) => joined.has(network)));
}

/** Returns the names that a container has on any of these networks. Those in the form NAME.NETWORK come last. */
export function namesOn(networks: readonly string[], service: string, name: string, spec: ContainerSpec): string[] {
  const isShared = (network: string): boolean => networks.includes(networkKey(network));
  const scopes = new Map(Object.entries(spec.aliasNetworks ?? {}));
  return [
    ...namesOf(service, name, spec).filter((alias) => scopes.get(alias)?.some(isShared) ?? true),
    ...qualifiedNamesOf(service, name, { ...spec, networks: spec.networks?.filter(isShared) }),
  ];
}

/**
 * Returns which containers of a service must not reach each other, or anything outside their networks. A network is
 * internal if any service on it says so, because a file that names it as `external` cannot. A container that names no
 * networks reaches all others of its service.
 */
export function isolationOf(
  own: NamedService,
  all: readonly NamedService[],
): Required<Pick<ServiceNetwork, 'apart' | 'internal' | 'ownNames'>> {
  const containers = Object.entries(own.spec.containers ?? {});
  const declared = [own, ...neighboursOf(own, all)]
    .flatMap(({ spec }) => Object.values(spec.containers ?? {}))
    .flatMap(({ internalNetworks = [] }) => internalNetworks.map(networkKey));
  const members = containers
    .filter(([, { network, networks = [] }]) => network === undefined && networks.length > 0)
    .map(([name, each]) => ({ name, networks: networksOf(own.name, each) }));
  return {
    apart: members.flatMap((one) =>
      members
        .filter((other) => !other.networks.some((network) => one.networks.includes(network)))
        .map((other) => [one.name, other.name] as const),
    ),
    internal: members
      .filter(({ networks }) => networks.every((each) => declared.includes(each)))
      .map(({ name }) => name),
    ownNames: containers.flatMap(([name, each]) =>
      each.network === undefined ? [...namesOf(own.name, name, each), ...qualifiedNamesOf(own.name, name, each)] : [],
    ),
  };
}
