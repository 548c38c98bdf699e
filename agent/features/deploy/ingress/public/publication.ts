/** A published name with its backends, and which node should answer for it. Pure. */
import { hash } from 'node:crypto';
import type { PublishSpec } from './publish-spec.ts';

export interface Route {
  readonly http: number | undefined;
  readonly isTls?: boolean;
  /** As Home Assistant does, until it is told to trust a proxy. */
  readonly rejectsForwardedFor?: boolean;
  /** Other nodes reach the port only through the proxy of its own. */
  readonly isLoopbackOnly?: boolean;
  /** A program in the host's network may let requests from 127.0.0.1 in without a login. */
  readonly avoidsLoopback?: boolean;
}

export interface Backend extends Route {
  /** It is pending because of an update, for which clients wait longer. */
  readonly isUpdating?: boolean;
  readonly node: string;
  /** `pending` may soon be healthy. */
  readonly state: 'healthy' | 'pending' | 'failing' | 'offline';
  /** Why it is not healthy. */
  readonly detail: string;
}

export interface Port {
  readonly port: number;
  readonly protocol: 'tcp' | 'udp';
}

export interface Publication {
  readonly name: string;
  /** Null for a name that leads to a port of its backends' nodes. Only those nodes answer for it. */
  readonly service: string | null;
  readonly hasHttp: boolean;
  readonly ports: readonly (Port & { readonly target: number })[];
  readonly domains: readonly string[];
  readonly address: string | undefined;
  readonly allow: readonly string[];
  readonly backends: readonly Backend[];
  readonly redirect?: boolean | undefined;
  readonly forwardedFor?: boolean | undefined;
  /** NAME.DOMAIN, if the mesh has a domain. */
  readonly meshHost?: string | undefined;
  /** The web page has no service and no backends: every proxy serves it in its own process. */
  readonly isPage?: boolean;
  /** The service is global, so this node's own programs and containers reach only the replica on this node. */
  readonly staysOnNode?: boolean;
  /** The same, but only for the clients in this node's own network namespace. This node has no replica. */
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

/** The proxy shares these ports among all names. */
export const isWebPort = ({ port, protocol }: Port): boolean =>
  protocol === 'tcp' && (port === HTTP_PORT || port === HTTPS_PORT);
export const isServedBy = ({ service, isPage, backends }: Publication, proxy: string): boolean =>
  service !== null || isPage === true || backends.some(({ node }) => node === proxy);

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

/** `secured` are the hosts that a certificate of the whole mesh covers. They come first, and only with HTTPS. */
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

/** What `other` already has of what `wanted` asks for. */
export function overlapOf(wanted: Publication, other: Publication): string | undefined {
  const host = hostsOf(wanted).find((each) => hostsOf(other).includes(each));
  if (host !== undefined) return host;
  if (wanted.address !== undefined && wanted.address === other.address) return wanted.address;
  const port = wanted.ports.find((each) => !isWebPort(each) && other.ports.some((theirs) => isSamePort(theirs, each)));
  return port && `port ${String(port.port)}/${port.protocol}`;
}

/** Every node computes the same choice. One with a healthy replica comes first, because it also has the ports that are not forwarded. */
export function chooseNode({ name, backends }: Publication, candidates: readonly Candidate[]): string | undefined {
  const keyOf = ({ node, isDraining }: Candidate): string => {
    const isHealthy = backends.some((backend) => backend.node === node && backend.state === 'healthy');
    return `${String(Number(!isHealthy))}${String(Number(isDraining))}${hash('sha256', name + node, 'hex')}`;
  };
  return candidates.map((each) => ({ node: each.node, key: keyOf(each) })).sort((a, b) => (a.key < b.key ? -1 : 1))[0]
    ?.node;
}
