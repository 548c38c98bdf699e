/**
 * Parses host names, addresses and ports as people type them. Resolves no names, and accepts nothing that a shell or a
 * terminal could misread.
 */
import ipaddr from 'ipaddr.js';
import { compareBytes } from '#core/bytes/bytes.ts';
import { parsed, type Parsed, problem } from '#core/terminal/parsed.ts';

/** A host and port to connect to. `port` is undefined if none was given. */
export interface HostPort {
  readonly host: string;
  readonly port: number | undefined;
}

/** Parses a TCP port from 1 to 65,535. */
export function parsePort(text: string): Parsed<number> {
  const port = /^\d{1,5}$/.test(text) ? Number(text) : 0;
  return port >= 1 && port <= 65_535
    ? parsed(port)
    : problem(`'${text}' is not a port; write a number from 1 to 65535`);
}

/** Whether a text is a host name of letters, digits, `-`, `_` and dots, or an IPv4 address. */
export function isHostName(text: string): boolean {
  return (
    text.length <= 253 &&
    /^(?!-)[A-Za-z0-9_](?:[A-Za-z0-9_-]{0,62})(?:\.[A-Za-z0-9_](?:[A-Za-z0-9_-]{0,62}))*\.?$/.test(text)
  );
}

/** Whether a text is an IPv6 address, with or without a zone. */
export function isIpv6(text: string): boolean {
  return ipaddr.IPv6.isValid(text.replace(/%[\w.-]+$/, ''));
}

/** Whether `address` is an IPv4 address within `cidr`, such as `192.168.1.20/24`. */
export function isInSubnet(address: string, cidr: string): boolean {
  const isComparable = ipaddr.IPv4.isValidFourPartDecimal(address) && ipaddr.IPv4.isValidCIDR(cidr);
  return isComparable && ipaddr.IPv4.parse(address).match(ipaddr.IPv4.parseCIDR(cidr));
}

/** Whether `address` is the network or broadcast address of `cidr`, which no host can use. A /31 or /32 has neither. */
export function isSubnetEdge(address: string, cidr: string): boolean {
  if (!ipaddr.IPv4.isValidCIDR(cidr)) return false;
  const [, prefix] = ipaddr.IPv4.parseCIDR(cidr);
  const edges = [ipaddr.IPv4.networkAddressFromCIDR(cidr), ipaddr.IPv4.broadcastAddressFromCIDR(cidr)];
  return prefix < 31 && edges.some((edge) => edge.toString() === address);
}

/** Orders IP addresses by their bytes. Other text comes first. */
export function compareAddresses(a: string, b: string): number {
  const bytesOf = (text: string): Uint8Array =>
    Uint8Array.from(ipaddr.isValid(text) ? ipaddr.parse(text).toByteArray() : []);
  return compareBytes(bytesOf(a), bytesOf(b));
}

/** Parses a host with an optional port, such as `pi.local`, `10.0.0.5:7411`, `[fe80::1%eth0]:7411` or `fe80::1`. */
export function parseHostPort(text: string): Parsed<HostPort> {
  const expected = `'${text}' is not an address; write HOST or HOST:PORT, an IPv6 address with a port as [ADDRESS]:PORT`;
  const bracketed = /^\[([^\]]+)\](?::(.*))?$/.exec(text);
  if (bracketed !== null) return withPort(bracketed[1] ?? '', bracketed[2], isIpv6, expected);
  if (isIpv6(text)) return parsed({ host: text, port: undefined });
  const [host = '', port, ...rest] = text.split(':');
  return rest.length > 0 ? problem(expected) : withPort(host, port, isHostName, expected);
}

function withPort(
  host: string,
  port: string | undefined,
  valid: (host: string) => boolean,
  expected: string,
): Parsed<HostPort> {
  if (!valid(host)) return problem(expected);
  if (port === undefined) return parsed({ host, port: undefined });
  const number = parsePort(port);
  return number.kind === 'value'
    ? parsed({ host, port: number.value })
    : problem(`'${text(host, port)}': ${number.problem}`);
}

function text(host: string, port: string): string {
  return `${host}:${port}`;
}

/** Formats an address as `host:port`, with brackets around an IPv6 host. */
export function formatHostPort(host: string, port: number): string {
  return host.includes(':') ? `[${host}]:${String(port)}` : `${host}:${String(port)}`;
}
