/** The subnets that a scan may sweep: directly attached private networks of limited size. Pure. */
import ipaddr from 'ipaddr.js';
import type { InterfaceVerdict } from '#provisioner/network/interfaces.ts';

/**
 * The shortest network prefix that is swept. A /22 has 1,022 hosts; larger networks are scanned only by mDNS and the
 * neighbour table.
 */
export const prefixMin = 22;

export interface Subnet {
  readonly interface: string;
  /** The subnet in CIDR notation, such as `192.168.1.0/24`. */
  readonly text: string;
  readonly hosts: readonly string[];
}

/** The subnets that may be swept, and why others may not. */
export function subnetsOf(verdicts: readonly InterfaceVerdict[]): {
  readonly subnets: readonly Subnet[];
  readonly skipped: readonly string[];
} {
  const subnets: Subnet[] = [];
  const skipped: string[] = [];
  for (const verdict of verdicts.filter((each) => each.used))
    for (const { address, prefix } of verdict.ipv4) {
      if (!ipaddr.IPv4.isValidFourPartDecimal(address)) continue;
      const base = ipaddr.IPv4.networkAddressFromCIDR(`${address}/${prefix}`);
      const text = `${base.toString()}/${prefix}`;
      const isPrivate = ['private', 'linkLocal'].includes(ipaddr.IPv4.parse(address).range());
      if (!isPrivate) skipped.push(`${text} on ${verdict.name} is not a private network`);
      else if (prefix < prefixMin) skipped.push(`${text} on ${verdict.name} is larger than /${prefixMin}`);
      else if (prefix < 31 && !subnets.some((known) => known.text === text))
        subnets.push({
          interface: verdict.name,
          text,
          hosts: hostsOf(base, prefix).filter((host) => host !== address),
        });
    }
  return { subnets, skipped };
}

/** Lists a subnet of at most 65,536 addresses, without its network and broadcast address. */
function hostsOf({ octets: [a, b, c = 0, d = 0] }: ipaddr.IPv4, prefix: number): readonly string[] {
  return Array.from({ length: 2 ** (32 - prefix) - 2 }, (_, index) => {
    const host = d + index + 1;
    return [a, b, c + (host >> 8), host & 255].join('.');
  });
}

export function reverseName(address: string): string {
  return `${address.split('.').reverse().join('.')}.in-addr.arpa`;
}

/** The address in a reverse-lookup name; null for other names. */
export function addressOfReverse(name: string): string | null {
  const match = /^(\d{1,3})\.(\d{1,3})\.(\d{1,3})\.(\d{1,3})\.in-addr\.arpa\.?$/i.exec(name);
  return match === null ? null : `${match[4] ?? ''}.${match[3] ?? ''}.${match[2] ?? ''}.${match[1] ?? ''}`;
}
