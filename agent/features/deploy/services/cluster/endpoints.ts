/** The names, addresses and ports by which a service is reached. Pure. */
import {
  hostsOf,
  HTTPS_PORT,
  isWebPort,
  type OccupiedPort,
  type Port,
  type Publication,
  publicationOf,
  type Route,
} from '#agent/features/deploy/ingress/public/publication.ts';
import { isLoopback, publishedPorts } from '#agent/platform/workloads/container-spec.ts';
import { usesNodeAddress } from '../public/addresses.ts';
import type { ReplicaStatus } from '../public/schemas.ts';
import { portsOf } from '../public/versions.ts';
import type { ServiceSpec } from '../public/spec.ts';

/** The usual container ports of other protocols than plain HTTP: mail, DNS, TLS, databases, brokers, peers and games. */
export const NOT_HTTP = new Set([
  21, 22, 25, 53, 110, 139, 143, 389, 443, 445, 465, 554, 587, 636, 853, 993, 995, 1433, 1883, 1935, 2049, 2222, 3306,
  3389, 4222, 5335, 5432, 5672, 5900, 6379, 6881, 8554, 8883, 9092, 9443, 11_211, 22_000, 25_565, 27_017, 51_413,
]);
const USUALLY_HTTPS = [HTTPS_PORT, 9443];
const ADDRESS_SETTING = /(?:URL|DOMAINS?|ORIGINS?|ALLOWED_HOSTS|OVERWRITE(?:HOST|PROTOCOL))$/i;
const OTHER_SERVER = /DB_|DATABASE|REDIS|MONGO|BROKER|SMTP|LDAP|OIDC/i;

export const usesHostNetwork = ({ containers = {} }: ServiceSpec): boolean =>
  Object.values(containers).some(({ network }) => network === 'host');

export const mayHavePageOnHost = (spec: ServiceSpec): boolean =>
  usesHostNetwork(spec) && (spec.publish?.http ?? spec.publish?.allow ?? spec.port) === undefined;

export function occupiedBy(service: string, spec: ServiceSpec): readonly OccupiedPort[] {
  return portsOf(spec).map((port) => ({
    service,
    port: Number.parseInt(port, 10),
    protocol: port.endsWith('/udp') ? 'udp' : 'tcp',
  }));
}

export function publicationFor(name: string, spec: ServiceSpec, page?: ReplicaStatus['page']): Publication {
  const publication = publicationOf(name, spec.publish ?? {}, routeTo(spec, page).http !== undefined);
  // A service without containers has one port, and every proxy serves it if it is behind the name.
  const isBehindName = spec.containers === undefined && publication.hasHttp;
  return { ...publication, hasNodePorts: usesNodeAddress(spec) && !isBehindName };
}

/**
 * Returns the node's ports that may serve the service's web page, most likely first. By default, ports on a loopback
 * address are left out, because they are meant to stay private.
 */
export function httpPortsOf(
  { publish, port, containers = {} }: ServiceSpec,
  isUsable = (address: string | undefined): boolean => !isLoopback(address),
): readonly number[] {
  const named = publish?.http ?? port;
  if (named !== undefined) return named === false ? [] : [named];
  const tlsTarget = publish?.ports?.find((each) => each.port === HTTPS_PORT)?.target;
  const usable = Object.values(containers)
    .flatMap(({ ports = [] }) => ports)
    .filter(({ host, protocol, address }) => host !== tlsTarget && protocol !== 'udp' && isUsable(address));
  const plain = usable.filter(({ container }) => !NOT_HTTP.has(container));
  const secure = usable.filter(({ container }) => USUALLY_HTTPS.includes(container));
  // Clients from other networks must not reach a second port while the first is down.
  const candidates = publish?.allow === undefined ? [...plain, ...secure] : plain.slice(0, 1);
  return candidates.flatMap(({ host }) => host ?? []);
}

export const httpPortOf = (spec: ServiceSpec): number | undefined => httpPortsOf(spec)[0];

/** Returns the route by which proxies reach a replica. `found` is the web page that the replica's node has detected. */
export function routeTo(spec: ServiceSpec, found: ReplicaStatus['page']): Route {
  const ports = httpPortsOf(spec);
  const isOnHost = mayHavePageOnHost(spec);
  // An app that has the node's port 80 or 443 needs no proxy.
  const isUsable = (port: number): boolean =>
    ports.includes(port) || (isOnHost && !isWebPort({ port, protocol: 'tcp' }));
  const { port: http = ports[0], ...options } =
    found !== undefined && isUsable(found.port) ? found : { port: undefined };
  const bound = publishedPorts(spec.containers).filter(({ port, protocol }) => port === http && protocol === 'tcp');
  const isPrivate = bound.length > 0 && bound.every(({ address }) => isLoopback(address));
  return { http, ...options, isLoopbackOnly: isPrivate, avoidsLoopback: isOnHost && bound.length === 0 };
}

/**
 * Returns the names of the variables that probably hold the service's own address. Private values are judged by their
 * names alone.
 */
export function addressSettingsOf(name: string, { publish, env, containers = {} }: ServiceSpec): string[] {
  const all = [env, ...Object.values(containers).map(({ environment = {} }) => environment)];
  const isOwnHost = (value: unknown): boolean =>
    typeof value === 'string' && value.includes(`${publish?.name ?? name}.local`);
  const found = all
    .flatMap((variables) => Object.entries<unknown>(variables))
    .filter(([key, value]) => isOwnHost(value) || (ADDRESS_SETTING.test(key) && !OTHER_SERVER.test(key)));
  return [...new Set(found.map(([key]) => key))];
}

/** Whether the service has port 80 or 443, to itself or through the proxy. */
export const usesWebPort = (name: string, spec: ServiceSpec): boolean =>
  [...occupiedBy(name, spec), ...publicationFor(name, spec).ports].some(isWebPort);

export const describePort = ({ port, protocol }: Port): string => `port ${String(port)}/${protocol}`;

/** Returns the service's host names, its address, and each port that it listens on or that the proxy forwards to. */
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
