/** The addresses that this node announces to the other members. */
import { fixedInterfaces, isContainerInterface } from '#core/node/own-interfaces.ts';
import { type Address, isLocalAddress } from '#mesh/membership/address-policy.ts';

/**
 * Returns the addresses on which this node listens; for a wildcard, those of its interfaces. Peers keep only the first
 * few, so IPv4 and private addresses come first.
 */
export function ownAddresses(
  listenHosts: readonly string[] | undefined,
  port: number,
  interfaces = fixedInterfaces(),
): readonly Address[] {
  const explicit = (listenHosts ?? []).filter((host) => host !== '::' && host !== '0.0.0.0');
  if (listenHosts !== undefined && explicit.length === listenHosts.length)
    return explicit.map((host) => ({ host, port }));
  const rank = (host: string): number => (host.includes(':') ? 2 - Number(isLocalAddress(host)) : 0);
  return Object.entries(interfaces)
    .flatMap(([name, infos]) => (isContainerInterface(name) ? [] : infos))
    // A link-local IPv6 address means nothing without its interface.
    .filter(({ internal, address }) => !internal && !address.startsWith('fe80'))
    .map(({ address }) => ({ host: address, port }))
    .sort((a, b) => rank(a.host) - rank(b.host));
}
