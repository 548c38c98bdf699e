/** What a later agent needs to know of a running service, and which of its containers an update keeps. Pure. */
import { hash } from 'node:crypto';
import { healthCheckOf, resolverOf } from './container-arguments.ts';
import {
  type Containers,
  type ContainerSpec,
  type NetworkAddress,
  mustKeepRunning,
  namespaceOwnersOf,
  type PortRange,
  type PublishedPort,
  publishedPorts,
  startOrder,
} from './container-spec.ts';
import type { ContainerGroup, HealthCheck } from './containers.ts';
import type { WithheldContainer } from './container-devices.ts';
import type { AttachedVolumes, ServiceWorkload } from './workloads.ts';

/** The last bytes of the addresses in a service's /24 network. */
const SERVICE_HOSTS = { first: 2, count: 198 };
export const ONE_OFF_HOSTS = { first: 200, count: 50 };

export interface PlannedContainer {
  readonly name: string;
  readonly isPermanent: boolean;
  readonly check?: Omit<HealthCheck, 'command'> | undefined;
  readonly published?: readonly PortRange[];
  /** Absent once the driver has begun to stop the container. */
  readonly fingerprint?: string | undefined;
  /**
   * The last byte of the container's address on the service's network. It stays the same through restarts and updates.
   */
  readonly hostNumber?: number | undefined;
  readonly addresses?: readonly NetworkAddress[] | undefined;
  readonly hasIpv6?: boolean | undefined;
  /** The first of the container's own name servers. */
  readonly nameServer?: string | undefined;
  /** True if systemd and the agent stop restarting the container after `restartsMax` restarts. */
  readonly hasRestartLimit?: boolean;
  /** True if the container can change its firewall, and so may block DNS on purpose, as a VPN client does. */
  readonly hasOwnFirewall?: boolean;
  /** See `mustKeepRunning`. Read it with `isPlannedServer`. */
  readonly mustKeepRunning?: boolean;
}

export interface Plan {
  /**
   * The service's version. See `restartsTogether` for a plan without one.
   */
  readonly version?: string;
  /** The containers, in the order in which they start. */
  readonly containers: readonly PlannedContainer[];
  /** The containers that the last start left out. */
  readonly withheld?: readonly WithheldContainer[];
  /** See `ServiceWorkload.unstarted`. */
  readonly unstarted?: readonly string[] | undefined;
  readonly ports: readonly string[];
  readonly volumes?: AttachedVolumes | undefined;
}

export interface ServiceContext {
  readonly service: ServiceWorkload;
  readonly group: ContainerGroup;
  readonly plan: Plan;
  /** The service's folder under /run. */
  readonly folder: string;
  readonly hasMemoryController: boolean;
  readonly systemdVersion?: number;
}

/** Options of `podman create`, and the shell variables and functions that go with them. */
export interface ScriptPart {
  readonly options: readonly string[];
  readonly definitions: string;
}

export const networkOwnerOf = ({ network }: ContainerSpec): string | undefined =>
  typeof network === 'object' ? network.container : undefined;

export const specsOf = ({ containers }: ContainerGroup): Containers =>
  Object.fromEntries(Object.entries(containers).map(([name, { spec }]) => [name, spec]));
export const hostPortsOf = (group: ContainerGroup): readonly PublishedPort[] => publishedPorts(specsOf(group));
export const portLabel = ({ port, protocol }: PublishedPort): string => `${String(port)}/${protocol}`;

export function planOf(service: ServiceWorkload, group: ContainerGroup, previous?: Plan): Plan {
  const resolve = resolverOf(service.secrets ?? {});
  const specs = specsOf(group);
  const hostNumbers = hostNumbersOf(specs, previous);
  const containers = launchOrder(specs).map((name): PlannedContainer => {
    const { spec, image } = group.containers[name] as ContainerGroup['containers'][string];
    const check = healthCheckOf(spec, image, resolve);
    // The command may hold a secret.
    const timing = check && { ...check, command: undefined };
    const ports = spec.network === undefined ? (spec.ports ?? []) : [];
    return {
      name,
      isPermanent: (spec.restart ?? 'always') === 'always' && spec.restartsMax === undefined,
      check: timing,
      published: ports.map(({ container, count = 1, protocol = 'tcp' }) => ({ first: container, count, protocol })),
      fingerprint: service.fingerprints?.get(name),
      hostNumber: hostNumbers.get(name),
      addresses: spec.addresses,
      hasIpv6: spec.hasIpv6,
      nameServer: spec.dns?.[0],
      hasRestartLimit: spec.restartsMax !== undefined,
      mustKeepRunning: mustKeepRunning(name, specs),
      hasOwnFirewall:
        spec.privileged === true || (spec.addCapabilities ?? []).some((each) => /NET_ADMIN|ALL/i.test(each)),
    };
  });
  const { version, volumes, unstarted } = service;
  return { version, containers, unstarted, ports: hostPortsOf(group).map(portLabel), volumes };
}

/** Whether a service's network has IPv6. It cannot gain or lose that while it exists. */
export const usesIpv6 = (containers: readonly Pick<PlannedContainer, 'hasIpv6'>[]): boolean =>
  containers.some(({ hasIpv6 }) => hasIpv6 === true);

export function isKept({ name, fingerprint }: PlannedContainer, next: ServiceWorkload): boolean {
  return fingerprint !== undefined && fingerprint === next.fingerprints?.get(name);
}

/**
 * Whether the new volume folders and fence match the plan's. A running container stays bound to those with which it
 * started.
 */
export function keepsVolumes({ volumes: before }: Plan, after: AttachedVolumes | undefined): boolean {
  const paths = new Map(Object.entries(after?.paths ?? {}));
  const hasSamePaths = Object.entries(before?.paths ?? {}).every(([name, path]) => (paths.get(name) ?? path) === path);
  return hasSamePaths && before?.fence === after?.fence;
}

/**
 * Returns the order in which to launch the containers. They start one at a time, so those that wait for a condition
 * come after those that need not wait.
 */
function launchOrder(specs: Containers): readonly string[] {
  const waits = new Map<string, number>();
  const waitsOf = (name: string): number => waits.get(name) ?? 0;
  for (const name of startOrder(specs)) {
    const spec = specs[name] as ContainerSpec;
    const counts = Object.entries(spec.dependsOn ?? {}).map(
      ([other, when]) => waitsOf(other) + Number(when !== 'started'),
    );
    waits.set(name, Math.max(0, ...namespaceOwnersOf(spec).map(waitsOf), ...counts));
  }
  return [...waits.keys()].sort((a, b) => waitsOf(a) - waitsOf(b));
}

/**
 * Assigns the last byte of each container's address, keeping earlier assignments. A new number is derived from the
 * name, so that it is the same after a reboot, which loses the plan.
 */
export function hostNumbersOf(specs: Containers, previous: Plan | undefined): ReadonlyMap<string, number> {
  const names = Object.keys(specs).filter((name) => specs[name]?.network === undefined);
  const numbers = new Map<string, number>();
  for (const { name, hostNumber } of previous?.containers ?? [])
    if (hostNumber !== undefined && names.includes(name)) numbers.set(name, hostNumber);
  for (const name of names.filter((each) => !numbers.has(each)).sort())
    numbers.set(name, freeNumber(name, SERVICE_HOSTS, new Set(numbers.values())));
  return numbers;
}

/**
 * Hashes a key to a number in the range, or to the next free number if that one is taken. The range must not be full.
 */
export function freeNumber(key: string, { first, count }: typeof SERVICE_HOSTS, taken: ReadonlySet<number>): number {
  let offset = hash('sha256', key, 'buffer').readUInt32BE() % count;
  while (taken.has(first + offset)) offset = (offset + 1) % count;
  return first + offset;
}
