/**
 * The addresses that a Compose file gives its containers (docs/internals/container-networks.md). They exist only inside
 * the containers' network namespaces, which translate them to and from those of the service's network. So two apps on
 * one node can use the same subnet, and none changes the node's routes. Pure.
 */
import { isIPv4, isIPv6 } from 'node:net';
import { shellFunction } from './container-arguments.ts';
import { type PlannedContainer, usesIpv6 } from './container-plan.ts';
import type { ContainerSpec, NetworkAddress } from './container-spec.ts';

const TABLE = 'robonet_addresses';
/** The last byte of the node's address on a service's network. */
const GATEWAY_NUMBER = 1;

interface Family {
  readonly name: 'ip' | 'ip6';
  readonly includes: (address: string) => boolean;
  /** The address on the service's network, with a placeholder that `load_rules` in shell/routes.sh replaces. */
  readonly realAddress: (hostNumber: number) => string;
}
const IPV4: Family = { name: 'ip', includes: isIPv4, realAddress: (number) => `@subnet.${String(number)}` };
const IPV6: Family = { name: 'ip6', includes: isIPv6, realAddress: (number) => `@prefix${number.toString(16)}` };

/** The virtual address of each fixed address of another app's container. */
export type PeerAddresses = ReadonlyMap<string, string>;

interface Member {
  readonly real: string;
  /** The container sends from the first of them, and receives on it. */
  readonly own: readonly NetworkAddress[];
  readonly nameServer: string | undefined;
}

/** Returns the rules for the namespace of each container of a service. A kernel may lack what `optional` needs. */
export function addressRules(
  containers: readonly PlannedContainer[],
  peers: PeerAddresses,
): { readonly required: string; readonly optional: string } {
  const tables = (usesIpv6(containers) ? [IPV4, IPV6] : [IPV4]).map((family) =>
    tableOf(family, containers, family === IPV4 ? peers : new Map()),
  );
  return {
    required: tables.map(({ required }) => required).join(''),
    optional: tables.map(({ optional }) => optional).join(''),
  };
}

function tableOf(
  { name: ip, includes, realAddress }: Family,
  containers: readonly PlannedContainer[],
  peers: PeerAddresses,
): ReturnType<typeof addressRules> {
  const removal = `table ${ip} ${TABLE}\ndelete table ${ip} ${TABLE}\n`;
  const members = containers.flatMap(({ hostNumber, addresses = [], nameServer }): Member[] => {
    const own = addresses.filter(({ address }) => includes(address));
    return hostNumber === undefined ? [] : [{ real: realAddress(hostNumber), own, nameServer }];
  });
  const owned = members.flatMap(({ real, own }) => own.map((each) => ({ ...each, real })));
  if (owned.length + peers.size === 0) return { required: removal, optional: '' };

  const gateway = realAddress(GATEWAY_NUMBER);
  // Of two entries for one address, the later applies.
  const targets = new Map<string, string>([
    ...owned.flatMap((each) => (each.gateway === undefined ? [] : [[each.gateway, gateway] as const])),
    ...owned.map(({ address, real }) => [address, real] as const),
    ...[...peers].filter(
      ([fixed]) => !owned.some(({ address, isAssigned }) => address === fixed && isAssigned !== true),
    ),
  ]);
  const addressesOf = ({ real, own }: Member): string => [real, ...own.map(({ address }) => address)].join(', ');
  // Podman 5 would forward these queries from the node, which does not know the server's address.
  const queries = members.flatMap((member) => {
    const server = targets.get(member.nameServer ?? '');
    const match = `${ip} saddr { ${addressesOf(member)} } ${ip} daddr ${gateway} meta l4proto { tcp, udp } th dport 53`;
    return server === undefined ? [] : `${match} dnat to ${server}`;
  });
  const primaries = members.flatMap(({ real, own: [first] }) => (first === undefined ? [] : { ...first, real }));
  const onOtherNetworks = members.flatMap(({ real, own }) =>
    own.slice(1).map(({ network, address }) => {
      const servers = members.filter((other) => other.own.some((each) => each.network === network));
      return `${ip} saddr ${real} ${ip} daddr { ${servers.map(addressesOf).join(', ')} } snat to ${address}`;
    }),
  );
  const chain = (name: string, ...rules: readonly string[]): string =>
    `  chain ${name} {\n    ${rules.join('\n    ')}\n  }\n`;
  const chains = [
    chain(
      'destinations',
      'fib daddr type local accept',
      ...queries,
      ...[...targets].map(([address, target]) => `${ip} daddr ${address} dnat to ${target}`),
    ),
    chain('output', 'type nat hook output priority -101', 'jump destinations'),
    chain(
      'prerouting',
      'type nat hook prerouting priority -98',
      ...primaries.map(({ real, address }) => `${ip} daddr ${real} fib daddr type local dnat to ${address}`),
      // A container may be a router, as for the clients of a VPN.
      'jump destinations',
    ),
    chain(
      'input',
      'type nat hook input priority 100',
      'iifname != eth0 accept',
      ...onOtherNetworks,
      ...primaries.map(({ real, address }) => `${ip} saddr ${real} snat to ${address}`),
    ),
    chain(
      'postrouting',
      'type nat hook postrouting priority 99',
      ...owned.map(({ real, address }) => `oifname eth0 ${ip} saddr ${address} snat to ${real}`),
    ),
  ];
  // For a server that listens only on its address on the service's network, to which its name resolves.
  const bound = primaries.map(({ real }) => `${ip} daddr ${real} socket wildcard 0 dnat to ${real}`);
  const table = (text: string): string => `table ${ip} ${TABLE} {\n${text}}\n`;
  return {
    required: removal + table(chains.join('')),
    optional: bound.length === 0 ? '' : table(chain('bound', 'type nat hook prerouting priority -99', ...bound)),
  };
}

/** Returns the shell function that prints the commands with which `ip -batch` gives a container its addresses. */
export function addressCommands({ addresses = [] }: ContainerSpec): string {
  const commandsFor = (family: Family, flags: string, link: string, everywhere: string, gateway: string): string[] => {
    const own = addresses.filter(({ address }) => family.includes(address));
    if (own[0] === undefined) return [];
    const source = `dev eth0 src ${own[0].address}`;
    return [
      ...own.map(
        ({ address, subnet = '' }) => `address add ${address}${subnet.replace(/^[^/]*/, '')} dev eth0 ${flags}`,
      ),
      ...[link, ...own.flatMap(({ subnet }) => subnet ?? [])].map((subnet) => `route replace ${subnet} ${source}`),
      `route delete ${everywhere}`,
      `route add ${everywhere} via ${gateway} ${source}`,
    ];
  };
  const commands = [
    ...commandsFor(IPV4, 'noprefixroute', '$subnet.0/24', '0.0.0.0/0', '$gateway'),
    ...commandsFor(IPV6, 'noprefixroute nodad', '$prefix6/64 metric 256', '::/0', '${prefix6}1'),
  ];
  return shellFunction('print_address_commands', ...commands.map((command) => `echo "${command}"`));
}
