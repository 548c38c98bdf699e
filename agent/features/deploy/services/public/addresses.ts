/** The addresses that a service has only while it runs on one node. Pure. */
import { isWebPort } from '#agent/features/deploy/ingress/public/publication.ts';
import { listOf } from '#agent/platform/contract/answers.ts';
import { isLoopback, publishedPorts, reachablePorts } from '#agent/platform/workloads/container-spec.ts';
import { parseAddress } from '#mesh/membership/address-policy.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { ServiceSpec } from './spec.ts';

type Host = Pick<NodeView, 'name' | 'address'>;

/** Returns a node's IPv4 address, or else its name. */
export function hostOf({ name, address }: Host): string {
  const host = parseAddress(address ?? '', 1)?.host.replace(/^::ffff:/, '') ?? '';
  return /^[\d.]+$/.test(host) && !host.startsWith('127.') ? host : name;
}

/** Returns the ports at which other machines reach a replica on its own node, such as `1883` and `53/udp`. */
export function nodePortsOf({ port, containers, publish }: ServiceSpec): readonly string[] {
  const forwarded = (publish?.ports ?? []).map((each) => ({ ...each, protocol: each.protocol ?? 'tcp' }));
  const own = [...reachablePorts(containers), ...(port === undefined ? [] : [{ port, protocol: 'tcp' } as const])];
  // Every node forwards some ports. Clients do not know the high port behind port 80 or 443.
  const isOnEveryNode = (each: (typeof own)[number]): boolean =>
    forwarded.some(
      (other) => other.protocol === each.protocol && (isWebPort(other) ? other.target : other.port) === each.port,
    );
  const labels = own
    .filter((each) => !isOnEveryNode(each))
    .map((each) => `${String(each.port)}${each.protocol === 'udp' ? '/udp' : ''}`);
  return [...new Set(labels)];
}

export const describePorts = (ports: readonly string[]): string =>
  `${ports.length === 1 ? 'port' : 'ports'} ${listOf(ports)}`;

/** Whether clients can reach the service at the address of its node. */
export const usesNodeAddress = (spec: ServiceSpec): boolean =>
  nodePortsOf(spec).length > 0 || Object.values(spec.containers ?? {}).some(({ network }) => network === 'host');

/** Whether the service has port 80 or 443 of its node to itself. */
export const usesWebPortOfNode = ({ containers }: ServiceSpec): boolean => reachablePorts(containers).some(isWebPort);

/** Whether a port is published on one address of its node, other than loopback, such as that of a VPN. */
export const isOneAddress = (address: string | undefined): address is string =>
  address !== undefined && address !== '::' && !isLoopback(address);

/** Returns the addresses that the service's node must have, because ports are published on them. */
export function boundAddressesOf({ containers, publish }: ServiceSpec): readonly string[] {
  const addresses = publishedPorts(containers)
    .map(({ address }) => address)
    .filter(isOneAddress);
  return [...new Set(addresses)].filter((address) => address !== publish?.address);
}

/** What to do about an app whose move from Docker has not finished. */
export const moveAgainAdvice = (name: string): string =>
  `run \`robonet app up --from-docker\` again. Docker still has the data. To stay with Docker, run \`robonet app down ${name}\` and \`docker compose start\`.`;

export function floatingAdvice(name: string, { containers }: ServiceSpec): string {
  const command = containers === undefined ? `service update ${name} --address IP` : `app address ${name} IP`;
  return `\`robonet ${command}\` gives it a floating address, which follows it`;
}

/** Says where clients reach a service only while it runs on `node`. Undefined if they have a floating address to use. */
export function describeNodeAddress(spec: ServiceSpec, node: Host): string | undefined {
  if (!usesNodeAddress(spec) || spec.publish?.address !== undefined || spec.replicas !== 1) return undefined;
  const ports = nodePortsOf(spec);
  return ports.length === 0 ? hostOf(node) : `${describePorts(ports)} of ${hostOf(node)}`;
}

/**
 * Says which clients lose a service that leaves `from`, as a clause without a final full stop. Undefined if none do.
 * `hasFolders` is true if that node has the service's live folders.
 */
export function describeClosedAddress(
  name: string,
  spec: ServiceSpec,
  from: Host,
  hasFolders = false,
): string | undefined {
  const address = describeNodeAddress(spec, from);
  const local = publishedPorts(spec.containers).flatMap((each) =>
    isLoopback(each.address) ? [String(each.port)] : [],
  );
  const clauses = [
    ...(hasFolders ? [`the live folders of ${name} on ${from.name} cannot be opened`] : []),
    ...(local.length === 0
      ? []
      : [`programs on ${from.name} no longer reach ${name} at ${describePorts(local)} of 127.0.0.1`]),
    ...(address === undefined ? [] : [`clients no longer reach ${name} at ${address}; ${floatingAdvice(name, spec)}`]),
  ];
  return clauses.length === 0 ? undefined : clauses.join(', and ');
}

/** Returns `describeClosedAddress` as the warnings of a plan. */
export function closedAddressWarnings(
  name: string,
  spec: ServiceSpec,
  from: Host | undefined,
  hasFolders = false,
): string[] {
  const clause = from && describeClosedAddress(name, spec, from, hasFolders);
  return clause === undefined ? [] : [`After the move, ${clause}.`];
}
