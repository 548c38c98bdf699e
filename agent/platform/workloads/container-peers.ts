/**
 * How a container reaches other services. Each peer's name resolves to a fixed virtual address, and rules in the
 * container's own network namespace lead from there to the peer's node. So a program that resolves a name only once
 * still reaches a peer that has moved. Pure.
 */
import { isIPv4 } from 'node:net';
import { file } from './container-mounts.ts';
import { freeNumber } from './container-plan.ts';
import { hostName } from './container-spec.ts';
import { peerZoneRules } from './container-udp.ts';
import type { BundledFile, Peer } from './containers.ts';

/**
 * The range of the last two bytes of a peer's virtual address in 198.19.0.0/16, which is reserved for benchmarks (RFC
 * 2544) and so not routed.
 */
const VIRTUAL_HOSTS = { first: 1, count: 65_534 };
/** Marks the lines of a hosts file that shell/routes.sh keeps current. */
const MARK = '# roboNet';
/** The address of Docker's DNS server, which configuration files for nginx and HAProxy name directly. */
export const DOCKER_DNS = '127.0.0.11';
export const PODMAN_DOMAIN = 'dns.podman';

/**
 * Returns the hosts entries, DNS records and nftables rules with which containers reach these peers. `peers.direct` has
 * the nodes' own addresses, for containers that get no rules.
 */
export function peerFiles(peers: readonly Peer[]): readonly BundledFile[] {
  const taken = new Set<number>();
  const routes = peers.flatMap(({ names: given, address, ports, isDirect }) => {
    const names = given.filter((name) => hostName.safeParse(name).success);
    if (names[0] === undefined || (address !== undefined && !isIPv4(address))) return [];
    const number = freeNumber(names[0], VIRTUAL_HOSTS, taken);
    taken.add(number);
    const virtual = `198.19.${String(number >> 8)}.${String(number & 255)}`;
    const resolved = isDirect === true && address !== undefined ? address : virtual;
    return [{ names, ports, node: address ?? '@node', virtual, resolved }];
  });
  const hosts = (key: 'node' | 'resolved'): string =>
    routes.map((route) => `${route[key]}\t${route.names.join(' ')} ${MARK}\n`).join('');
  // The fields are an id, the IPv4 and IPv6 addresses, and the names.
  const records = routes.map(({ resolved, names }) => {
    const qualified = names.map((name) => `${name}.${PODMAN_DOMAIN}`);
    return `peer ${resolved}  ${[...names, ...qualified].join()}\n`;
  });
  const translations = routes.flatMap(({ virtual, node, ports }) => {
    if (ports === undefined) return [`ip daddr ${virtual} dnat to ${node}`];
    return [
      `ip daddr ${virtual} ip protocol icmp dnat to ${node}`,
      ...ports.flatMap((port) => portRules(port, node)).map((rule) => `ip daddr ${virtual} ${rule}`),
    ];
  });
  const rules = `table ip robonet
delete table ip robonet
table ip robonet {
  chain translate {
    type nat hook output priority -100
    ip daddr ${DOCKER_DNS} meta l4proto { tcp, udp } th dport 53 dnat to @node
    ${translations.join('\n    ')}
  }
  chain unpublished {
    type filter hook output priority 0
    ${routes.map(({ virtual }) => `ip daddr ${virtual} reject`).join('\n    ')}
  }
  chain from_loopback {
    type nat hook postrouting priority 100
    ip saddr 127.0.0.0/8 ip daddr @node masquerade
  }
  chain to_loopback {
    type filter hook prerouting priority -300
    iifname != lo ip daddr 127.0.0.0/8 drop
  }
}
`;
  return [
    file('peers.virtual', hosts('resolved')),
    file('peers.records', records.join('')),
    file('peers.direct', hosts('node')),
    file('peers.nft', rules),
    file('peers.zones', peerZoneRules(routes)),
  ];
}

function portRules({ protocol, container, host, count }: NonNullable<Peer['ports']>[number], node: string): string[] {
  if (container === host && count > 1)
    return [`${protocol} dport ${String(host)}-${String(host + count - 1)} dnat to ${node}`];
  return Array.from(
    { length: count },
    (_, offset) => `${protocol} dport ${String(container + offset)} dnat to ${node}:${String(host + offset)}`,
  );
}
