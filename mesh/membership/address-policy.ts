/**
 * Decides which addresses from unauthenticated discovery (mDNS) may be dialled: private, VPN, unique-local, link-local
 * and loopback literals. A spoofed announcement therefore cannot make a mesh send traffic to a host on the internet.
 * Addresses that a person typed are not restricted.
 */
import ipaddr from 'ipaddr.js';

/** A host and port that can be dialled. */
export interface Address {
  readonly host: string;
  readonly port: number;
}

/** Formats an address as `host:port`, with brackets around IPv6 literals. */
export function addressText(address: Address): string {
  return address.host.includes(':') ? `[${address.host}]:${address.port}` : `${address.host}:${address.port}`;
}

/** The rough form of an IPv6 literal with its zone. The socket validates it. */
const IPV6_LITERAL = /^[0-9a-fA-F:.]*:[0-9a-fA-F:.]*:[0-9a-fA-F:.]*(?:%[A-Za-z0-9_.-]+)?$/;

/**
 * Parses `host:port`, `[v6]:port`, or a bare host, which gets the default port. Returns undefined for anything else.
 */
export function parseAddress(text: string, portDefault: number): Address | undefined {
  const bracketed = /^\[([^\]]+)\](?::(\d{1,5}))?$/.exec(text);
  if (bracketed?.[1] !== undefined)
    return IPV6_LITERAL.test(bracketed[1]) ? withPort(bracketed[1], bracketed[2], portDefault) : undefined;
  if (IPV6_LITERAL.test(text)) return withPort(text, undefined, portDefault);
  const plain = /^([A-Za-z0-9._-]{1,253})(?::(\d{1,5}))?$/.exec(text);
  return plain?.[1] === undefined ? undefined : withPort(plain[1], plain[2], portDefault);
}

function withPort(host: string, port: string | undefined, portDefault: number): Address | undefined {
  const value = port === undefined ? portDefault : Number(port);
  return value >= 1 && value <= 65_535 ? { host, port: value } : undefined;
}

type Ip = ipaddr.IPv4 | ipaddr.IPv6;

/** The ranges that are not routed on the internet. Tailscale, NetBird and Nebula use that of carrier-grade NAT. */
const LOCAL_RANGES: readonly string[] = ['private', 'loopback', 'linkLocal', 'uniqueLocal', 'carrierGradeNat'];
const YGGDRASIL = ipaddr.parseCIDR('200::/7');

/**
 * Whether the host is an IP literal that is not routed on the internet. Only such hosts may be dialled after
 * unauthenticated discovery.
 */
export function isLocalAddress(host: string): boolean {
  return LOCAL_RANGES.includes(ipOf(host)?.range() ?? '');
}

/** Whether an address that a member reports may be dialled. A LAN or VPN can also use a public range. */
export function isDialable(host: string, own: readonly Address[]): boolean {
  const ip = ipOf(host);
  const isYggdrasil = ip?.kind() === 'ipv6' && ip.match(YGGDRASIL);
  return isYggdrasil || isLocalAddress(host) || isOnLink(host, own);
}

/** Whether a host is an address in one of this node's own subnets. */
export function isOnLink(host: string, own: readonly Address[]): boolean {
  const ip = ipOf(host);
  return ip !== undefined && own.some((address) => shareLink(ip, ipOf(address.host)));
}

/** Whether a connection from or to this address crosses the internet. */
export function isPublic(host: string, own: readonly Address[]): boolean {
  return !isHostName(host) && !isDialable(host, own);
}

/** Whether the host is in 100.64.0.0/10, the range of carrier-grade NAT. Some VPNs use it too. */
export function isCarrierGradeNat(host: string): boolean {
  return ipOf(host)?.range() === 'carrierGradeNat';
}

/** Whether the host is a name, which has to be resolved before it can be dialled. */
export function isHostName(host: string): boolean {
  return ipOf(host) === undefined;
}

/**
 * Whether the connection is relayed: within one subnet there is no NAT, so the peer must see this node at its own
 * address. Undefined for host names and for addresses in different subnets.
 */
export function isRelayed(seenAt: string, local: string): boolean | undefined {
  const seen = ipOf(seenAt);
  const own = ipOf(local);
  if (seen === undefined || own === undefined) return undefined;
  if (seen.range() === 'loopback' || own.range() === 'loopback') return undefined;
  if (seen.toString() === own.toString()) return false;
  return shareLink(seen, own) ? true : undefined;
}

/** Returns the key by which connection limits count a source: its IPv4 address, or the /64 of its IPv6 address. */
export function sourceKey(host: string): string {
  const ip = ipOf(host);
  if (ip?.kind() !== 'ipv6') return ip?.toString() ?? host;
  return ip.toNormalizedString().split(':').slice(0, 4).join(':');
}

/**
 * Parses an IP literal without its zone, and an IPv4-mapped address as IPv4. Returns undefined for a host name, and for
 * forms such as `010.0.0.1` or `10.1`, which resolvers read differently.
 */
function ipOf(host: string): Ip | undefined {
  const [text = ''] = host.split('%');
  const isLiteral = text.includes(':') ? ipaddr.IPv6.isValid(text) : ipaddr.IPv4.isValidFourPartDecimal(text);
  return isLiteral ? ipaddr.process(text) : undefined;
}

/** Whether two addresses are in the same assumed subnet, which is a /24 or a /64. */
function shareLink(ip: Ip, other: Ip | undefined): boolean {
  return ip.kind() === other?.kind() && ip.match(other, ip.kind() === 'ipv4' ? 24 : 64);
}
