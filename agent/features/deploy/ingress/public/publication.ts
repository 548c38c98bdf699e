/** A published name with its backends, and which node should answer for it. Pure. */
import { hash } from 'node:crypto';
import type { PublishSpec } from './publish-spec.ts';

export interface Route {
  readonly http: number | undefined;
  readonly isTls?: boolean;
  /**
   * True if the app refuses requests with `X-Forwarded-For`, as Home Assistant does until it is set to trust a proxy.
   */
  readonly rejectsForwardedFor?: boolean;
  /** True if the port listens only on loopback, so that other nodes reach it only through its own node's proxy. */
  readonly isLoopbackOnly?: boolean;
  /**
   * True if the proxy must not connect from 127.0.0.1, because a program in the host's network may accept such requests
   * without a login.
   */
  readonly avoidsLoopback?: boolean;
}

export interface Backend extends Route {
  /** True if the backend is pending because of an update, for which clients wait longer. */
  readonly isUpdating?: boolean;
  readonly node: string;
  /** The backend's health. A `pending` backend may soon be healthy. */
  readonly state: 'healthy' | 'pending' | 'failing' | 'offline';
  /** Why the backend is not healthy. */
  readonly detail: string;
}

export interface Port {
  readonly port: number;
  readonly protocol: 'tcp' | 'udp';
}

export interface Publication {
  readonly name: string;
  /**
   * The published service. Null for a name that leads to a port of its backends' nodes; only those nodes answer for
   * such a name.
   */
  readonly service: string | null;
  readonly hasHttp: boolean;
  readonly ports: readonly (Port & { readonly target: number })[];
  readonly domains: readonly string[];
  /** The floating address, which other services may have too. */
  readonly address: string | undefined;
  /** True if clients use ports that only a replica's own node has. */
  readonly hasNodePorts?: boolean;
  readonly allow: readonly string[];
  readonly backends: readonly Backend[];
  readonly redirect?: boolean | undefined;
  readonly forwardedFor?: boolean | undefined;
  /** NAME.DOMAIN, if the mesh has a domain. */
  readonly meshHost?: string | undefined;
  /** True for the web page, which has no service and no backends: every proxy serves it in its own process. */
  readonly isPage?: boolean;
  /**
   * True if the service is global, so that this node's own programs and containers reach only the replica on this node.
   */
  readonly staysOnNode?: boolean;
  /**
   * True if this node lacks a replica of a global service, so that clients in its own network namespace are refused
   * rather than sent to another node.
   */
  readonly refusesHostNetwork?: boolean;
}

/** A port of this node that a replica needs. */
export interface OccupiedPort extends Port {
  readonly service: string;
}

export interface Candidate {
  readonly node: string;
  readonly isDraining: boolean;
}

export const DNS_SUFFIX = '.internal';
export const HTTP_PORT = 80;
export const HTTPS_PORT = 443;

/** Whether this is TCP port 80 or 443, which the proxy shares among all names. */
export const isWebPort = ({ port, protocol }: Port): boolean =>
  protocol === 'tcp' && (port === HTTP_PORT || port === HTTPS_PORT);
export const isServedBy = ({ service, isPage, backends }: Publication, proxy: string): boolean =>
  service !== null || isPage === true || backends.some(({ node }) => node === proxy);

/** Whether a node has a replica with ports that no other node forwards. */
export const hasNodePortsOn = ({ hasNodePorts, backends }: Publication, node: string): boolean =>
  hasNodePorts === true && backends.some((backend) => backend.node === node);

export function publicationOf(
  service: string,
  spec: PublishSpec,
  hasHttp: boolean,
  backends: readonly Backend[] = [],
): Publication {
  const { name = service, ports = [], domains = [], address, allow = [], redirect, forwarded_for: forwardedFor } = spec;
  const forwarded = ports.map(({ port, target = port, protocol = 'tcp' }) => ({ port, target, protocol }));
  return { name, service, hasHttp, ports: forwarded, domains, address, allow, backends, redirect, forwardedFor };
}

export const hostsOf = ({
  name,
  domains,
  meshHost,
}: Pick<Publication, 'name' | 'domains' | 'meshHost'>): readonly string[] => [
  `${name}.local`,
  name + DNS_SUFFIX,
  ...domains,
  ...(meshHost === undefined || domains.includes(meshHost) ? [] : [meshHost]),
];
export const isSamePort = (a: Port, b: Port): boolean => a.port === b.port && a.protocol === b.protocol;
export const holderOf = ({ name, service }: Publication): string =>
  service === null ? `the name ${name}` : `service ${service}`;
/** The secret that holds a name's certificate and key. */
export const certificateSecret = (name: string): string => `https-${name}`;

/**
 * Returns the links at which a name is reached. `secured` lists the hosts that a mesh-wide certificate covers; they
 * come first, and only with HTTPS.
 */
export function linksOf(
  { name, hasHttp, ports, domains, address }: Publication,
  hasOwnCertificate: boolean,
  secured: readonly string[] = [],
): string[] {
  const host = `${name}.local`;
  const others = [host, ...domains].filter((each) => !secured.includes(each));
  const schemes = hasHttp ? ['http', ...(hasOwnCertificate ? ['https'] : [])] : [];
  const shared = hasHttp ? [] : ports.filter(isWebPort);
  const links = [
    ...secured.map((each) => `https://${each}`),
    ...schemes.flatMap((scheme) => others.map((each) => `${scheme}://${each}`)),
    ...shared.map(({ port }) => `${port === HTTP_PORT ? 'http' : 'https'}://${host}`),
    ...ports.filter((each) => !isWebPort(each)).map(({ port, protocol }) => `${protocol}://${host}:${String(port)}`),
  ];
  return [...(links.length > 0 ? links : [host]), ...(address === undefined ? [] : [address])];
}

/** Returns a host or port that `wanted` requests and `other` already has, if any. */
export function overlapOf(wanted: Publication, other: Publication): string | undefined {
  const host = hostsOf(wanted).find((each) => hostsOf(other).includes(each));
  if (host !== undefined) return host;
  const port = wanted.ports.find((each) => !isWebPort(each) && other.ports.some((theirs) => isSamePort(theirs, each)));
  return port && `port ${String(port.port)}/${port.protocol}`;
}

/**
 * Chooses the node that answers for a name; every node computes the same choice. A node with a healthy replica comes
 * first, because it also has the ports that are not forwarded.
 */
export function chooseNode({ name, backends }: Publication, candidates: readonly Candidate[]): string | undefined {
  const keyOf = ({ node, isDraining }: Candidate): string => {
    const isHealthy = backends.some((backend) => backend.node === node && backend.state === 'healthy');
    return `${String(Number(!isHealthy))}${String(Number(isDraining))}${hash('sha256', name + node, 'hex')}`;
  };
  return candidates.map((each) => ({ node: each.node, key: keyOf(each) })).sort((a, b) => (a.key < b.key ? -1 : 1))[0]
    ?.node;
}
