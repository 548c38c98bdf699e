/** The names, addresses and ports by which a service is reached. Pure. */
import {
  type Backend,
  hostsOf,
  HTTP_PORT,
  HTTPS_PORT,
  isWebPort,
  type OccupiedPort,
  type Port,
  type Publication,
  publicationOf,
} from '#agent/features/deploy/ingress/public/publication.ts';
import { portsOf } from './public/versions.ts';
import type { ServiceSpec } from './public/spec.ts';

/** The usual container ports of other protocols than plain HTTP: mail, DNS, TLS, databases, brokers, peers and games. */
const NOT_HTTP = new Set([
  21, 22, 25, 53, 110, 139, 143, 389, 443, 445, 465, 554, 587, 636, 853, 993, 995, 1433, 1883, 1935, 2049, 2222, 3306,
  3389, 4222, 5335, 5432, 5672, 5900, 6379, 6881, 8554, 8883, 9092, 9443, 11_211, 22_000, 25_565, 27_017, 51_413,
]);

export function occupiedBy(service: string, spec: ServiceSpec): readonly OccupiedPort[] {
  return portsOf(spec).map((port) => ({
    service,
    port: Number.parseInt(port, 10),
    protocol: port.endsWith('/udp') ? 'udp' : 'tcp',
  }));
}

export function publicationFor(name: string, spec: ServiceSpec, backends?: readonly Backend[]): Publication {
  return publicationOf(name, spec.publish ?? {}, httpPortOf(spec) !== undefined, backends);
}

/** A container's port on a loopback address is meant to stay private. */
export function httpPortOf({ publish, port, containers = {} }: ServiceSpec): number | undefined {
  if (publish?.http !== undefined) return publish.http === false ? undefined : publish.http;
  const reachable = Object.values(containers)
    .flatMap(({ ports = [] }) => ports)
    .filter(
      ({ host, protocol, address = '' }) =>
        host !== undefined && protocol !== 'udp' && !/^(?:127\.|::1$)/.test(address),
    );
  const tlsTarget = publish?.ports?.find((each) => each.port === HTTPS_PORT)?.target;
  return port ?? reachable.find(({ host, container }) => host !== tlsTarget && !NOT_HTTP.has(container))?.host;
}

export const describePort = ({ port, protocol }: Port): string => `port ${String(port)}/${protocol}`;

/** Its hosts, its address, and each port that it listens on or that the proxy leads to. */
export function endpointsOf(name: string, spec: ServiceSpec): readonly string[] {
  const occupied = occupiedBy(name, spec).map(describePort);
  if (spec.publish === undefined) return occupied;
  const publication = publicationFor(name, spec);
  const http = httpPortOf(spec);
  return [
    ...occupied,
    ...hostsOf(publication),
    ...(publication.address === undefined ? [] : [publication.address]),
    ...(http === undefined ? [] : [describePort({ port: http, protocol: 'tcp' })]),
    ...publication.ports.flatMap((each) => [each, { ...each, port: each.target }].map(describePort)),
  ];
}

/** What its use of port 80 or 443 means for it and for the `others`. */
export function describeWebPorts(name: string, spec: ServiceSpec, others: readonly Publication[]): string[] {
  const { name: published, ports } = publicationFor(name, spec);
  const hosts = others.flatMap((each) => (each.hasHttp ? [`${each.name}.local`] : [])).join(', ');
  const shared = ports.filter(isWebPort).map(({ port, target }) => {
    const rival = others.find((other) => other.ports.some((each) => isWebPort(each) && each.port === port));
    const text = `port ${String(port)} is shared through the proxy: local clients of ${published}.local`;
    return rival === undefined
      ? `${text} or of a node's address reach it at port ${String(target)}`
      : `${text} reach it at port ${String(target)}; ${rival.name} has that port too, and a node's address leads to only one of them`;
  });
  const taken = occupiedBy(name, spec)
    .filter(isWebPort)
    .map(
      ({ port }) =>
        `takes port ${String(port)} from the proxy: its node stops serving ${hosts || 'other names'}${port === HTTP_PORT ? '' : ' over HTTPS'}`,
    );
  return [...shared, ...taken];
}
