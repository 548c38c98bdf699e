/** A published name with its backends, and which node should answer for it. Pure. */
import { createHash } from 'node:crypto';
import type { PublishSpec } from './publish-spec.ts';

export interface Backend {
  readonly node: string;
  /** `pending` may soon be healthy. */
  readonly state: 'healthy' | 'pending' | 'failing' | 'offline';
  /** Why it is not healthy. */
  readonly detail: string;
  readonly http: number | undefined;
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

export function publicationOf(
  service: string,
  spec: PublishSpec,
  hasHttp: boolean,
  backends: readonly Backend[] = [],
): Publication {
  const { name = service, ports = [], domains = [], address, allow = [] } = spec;
  const forwarded = ports.map(({ port, target = port, protocol = 'tcp' }) => ({ port, target, protocol }));
  return { name, service, hasHttp, ports: forwarded, domains, address, allow, backends };
}

export const hostsOf = ({ name, domains }: Pick<Publication, 'name' | 'domains'>): readonly string[] => [
  `${name}.local`,
  name + DNS_SUFFIX,
  ...domains,
];
export const isSamePort = (a: Port, b: Port): boolean => a.port === b.port && a.protocol === b.protocol;
export const holderOf = ({ name, service }: Publication): string =>
  service === null ? `the name ${name}` : `service ${service}`;
/** The secret that holds a name's certificate and key. */
export const certificateSecret = (name: string): string => `https-${name}`;

export function linksOf({ name, hasHttp, ports, domains, address }: Publication, hasHttps: boolean): string[] {
  const host = `${name}.local`;
  const schemes = hasHttp ? ['http', ...(hasHttps ? ['https'] : [])] : [];
  const web = schemes.flatMap((scheme) => [host, ...domains].map((each) => `${scheme}://${each}`));
  const links = [...web, ...ports.map(({ port, protocol }) => `${protocol}://${host}:${String(port)}`)];
  return [...(links.length > 0 ? links : [host]), ...(address === undefined ? [] : [address])];
}

/** What `other` already has of what `wanted` asks for. */
export function overlapOf(wanted: Publication, other: Publication): string | undefined {
  const host = hostsOf(wanted).find((each) => hostsOf(other).includes(each));
  if (host !== undefined) return host;
  if (wanted.address !== undefined && wanted.address === other.address) return wanted.address;
  const port = wanted.ports.find((each) => other.ports.some((theirs) => isSamePort(theirs, each)));
  return port && `port ${String(port.port)}/${port.protocol}`;
}

/** Every node computes the same choice. One with a healthy replica comes first, because it also has the ports that are not forwarded. */
export function chooseNode({ name, backends }: Publication, candidates: readonly Candidate[]): string | undefined {
  const keyOf = ({ node, isDraining }: Candidate): string => {
    const isHealthy = backends.some((backend) => backend.node === node && backend.state === 'healthy');
    return `${String(Number(!isHealthy))}${String(Number(isDraining))}${createHash('sha256')
      .update(name + node)
      .digest('hex')}`;
  };
  return candidates.map((each) => ({ node: each.node, key: keyOf(each) })).sort((a, b) => (a.key < b.key ? -1 : 1))[0]
    ?.node;
}
