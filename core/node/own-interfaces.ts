/** This machine's addresses, without those that other machines must not remember as its own. */
import { BlockList } from 'node:net';
import { type NetworkInterfaceInfo, networkInterfaces } from 'node:os';

type Interfaces = ReturnType<typeof networkInterfaces>;

/** Matches the names of container bridges, whose addresses are the same on every machine with containers. */
const CONTAINER_INTERFACE =
  /^(?:(?:cni-)?podman\d+|docker\d+|docker_gwbridge|br-[\da-f]{12}|cni\d+|lx[cd]br\d+|incusbr\d+)$/;

export const isContainerInterface = (name: string): boolean => CONTAINER_INTERFACE.test(name);

/**
 * Returns the network interfaces without floating addresses. A floating address is a /32 inside the subnet of another
 * address of the same interface. A VPN's /32 is in no such subnet, and is kept.
 */
export function fixedInterfaces(interfaces: Interfaces = networkInterfaces()): Record<string, NetworkInterfaceInfo[]> {
  const isSingle = ({ netmask }: NetworkInterfaceInfo): boolean => netmask === '255.255.255.255';
  const isFloating = (info: NetworkInterfaceInfo, all: readonly NetworkInterfaceInfo[]): boolean =>
    isSingle(info) && inNetworks(all.flatMap((other) => (isSingle(other) ? [] : (other.cidr ?? []))))(info.address);
  return Object.fromEntries(
    Object.entries(interfaces).map(([name, all = []]) => [name, all.filter((info) => !isFloating(info, all))]),
  );
}

/** A test for membership in any of these networks, written as `10.0.0.0/8` or as one address. */
export function inNetworks(networks: readonly string[]): (address: string) => boolean {
  const list = new BlockList();
  const familyOf = (address: string): 'ipv4' | 'ipv6' => (address.includes(':') ? 'ipv6' : 'ipv4');
  for (const [base = '', bits] of networks.map((network) => network.split('/')))
    if (bits === undefined) list.addAddress(base, familyOf(base));
    else list.addSubnet(base, Number(bits), familyOf(base));
  return (address) => list.check(address.replace(/%.*/, ''), familyOf(address));
}
