/**
 * How a container reaches other services. Each peer's name resolves to a fixed virtual address, and rules in the
 * container's own network namespace lead from there to the peer's node. So a program that resolves a name only once
 * still reaches a peer that has moved. Pure.
 */
import { isIPv4 } from 'node:net';
import { addressRules } from './container-addresses.ts';
import { file } from './container-mounts.ts';
import { freeNumber, type PlannedContainer } from './container-plan.ts';
import { hostName } from './container-spec.ts';
import { peerZoneRules } from './container-udp.ts';
import type { BundledFile, Peer } from './containers.ts';

/** The range of the last two bytes of a peer's virtual address in `VIRTUAL_RANGE`. */
const VIRTUAL_HOSTS = { first: 1, count: 65_534 };
/** How many addresses of former peers are remembered. */
const FORMER_PEERS_MAX = 256;
/** Marks the lines of a hosts file that shell/routes.sh keeps current. */
const MARK = '# roboNet';
/** The address of Docker's DNS server, which configuration files for nginx and HAProxy name directly. */
export const DOCKER_DNS = '127.0.0.11';
export const PODMAN_DOMAIN = 'dns.podman';

export interface Route {
  readonly names: readonly string[];
  readonly ports: Peer['ports'];
  readonly shared: Peer['shared'];
  /** The address of the peer's node, or a placeholder for this node. */
  readonly node: string;
  readonly virtual: string;
  /** The address that the names resolve to. */
  readonly resolved: string;
}

/** A line of `peers.records` or `peers.former` that has a virtual address. */
interface PeerRecord {
  readonly number: number;
  readonly names: readonly string[];
}

function recordsIn(text: string): readonly PeerRecord[] {
  return [...text.matchAll(/^peer 198\.19\.(\d+)\.(\d+) +(.*)$/gm)].map(([, high, low, names = '']) => ({
    number: 256 * Number(high) + Number(low),
    names: names.split(','),
  }));
}

const virtualOf = (number: number): string => `198.19.${String(number >> 8)}.${String(number & 255)}`;

/**
 * Gives each peer its virtual address, and leaves out invalid names and addresses. A peer keeps the address that it has
 * in `records`, because a running program may have resolved it. A peer with a new id, such as a container of a renamed
 * app, takes over the address of one of its other names, unless another peer keeps that.
 */
export function routesOf(peers: readonly Peer[], records = ''): readonly Route[] {
  const known = recordsIn(records);
  const earlier = new Map(known.flatMap(({ number, names }) => names.map((name) => [name, number] as const)));
  const valid = peers.flatMap((peer) => {
    const { address, shared } = peer;
    const names = peer.names.filter((name) => hostName.safeParse(name).success);
    if (names[0] === undefined || (address !== undefined && !isIPv4(address))) return [];
    return { ...peer, names, id: shared !== undefined && names.includes(shared.id) ? shared.id : names[0] };
  });
  const taken = new Set(known.map(({ number }) => number));
  const unclaimed = new Set(taken);
  const claim = (names: readonly string[]): number | undefined => {
    const number = names.flatMap((name) => earlier.get(name) ?? []).find((each) => unclaimed.has(each));
    if (number !== undefined) unclaimed.delete(number);
    return number;
  };
  const kept = valid.map(({ id }) => claim([id]));
  return valid.map(({ id, names, address, ports, isDirect, shared }, index) => {
    const number = kept[index] ?? claim(names) ?? freeNumber(id, VIRTUAL_HOSTS, taken);
    taken.add(number);
    const virtual = virtualOf(number);
    const resolved = isDirect === true && address !== undefined ? address : virtual;
    return { names, ports, node: address ?? '@node', virtual, resolved, shared };
  });
}

/**
 * Returns the hosts entries, DNS records and nftables rules with which containers reach these peers. `peers.direct` has
 * the nodes' own addresses, for containers that get no rules. The `internal` containers may not reach other machines.
 * `earlierRecords` is as for `routesOf`.
 */
export function peerFiles(
  routes: readonly Route[],
  containers: readonly PlannedContainer[] = [],
  internal: readonly string[] = [],
  earlierRecords = '',
): readonly BundledFile[] {
  const routed = containers.filter(({ name }) => !internal.includes(name));
  const fixed = routes.flatMap(({ virtual, shared }) =>
    (shared?.fixedAddresses ?? []).filter((address) => isIPv4(address)).map((address) => [address, virtual] as const),
  );
  // Of two peers with one address, the first has it.
  const addresses = addressRules(containers, new Map(fixed.toReversed()));
  const hosts = (key: 'node' | 'resolved', listed: readonly Route[]): string =>
    listed.map((route) => `${route[key]}\t${route.names.join(' ')} ${MARK}\n`).join('');
  const answersAtNode = ({ shared, ports = [] }: Route): boolean => shared === undefined || ports.length > 0;
  // The fields are an id, the IPv4 and IPv6 addresses, and the names.
  const records = routes.map(({ resolved, names }) => {
    const qualified = names.map((name) => `${name}.${PODMAN_DOMAIN}`);
    return `peer ${resolved}  ${[...names, ...qualified].join()}\n`;
  });
  const translations = routes.flatMap(({ virtual, node, ports, shared }) => {
    if (ports === undefined) return [`ip daddr ${virtual} dnat to ${node}`];
    const sources = shared === undefined ? [''] : sourcesOf(routed.filter(({ name }) => shared.clients.includes(name)));
    // The relay carries a published port too, which would otherwise be readable on the LAN.
    const direct = shared?.isRelayed === true ? [] : ports;
    const rules = [`ip protocol icmp dnat to ${node}`, ...direct.flatMap((port) => portRules(port, node))];
    return sources.flatMap((source) => rules.map((rule) => `${source}ip daddr ${virtual} ${rule}`));
  });
  // The node's firewall decides on the other ports of a container on a shared network.
  const closed = routes.filter(({ shared }) => shared === undefined);
  // A program may still send to a peer that has gone, and its packets would leave by the node's default route.
  const inUse = new Set(routes.map(({ virtual }) => virtual));
  const former = recordsIn(earlierRecords)
    .map(({ number, names }) => ({ virtual: virtualOf(number), names }))
    .filter(({ virtual }) => !inUse.has(virtual))
    .slice(-FORMER_PEERS_MAX);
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
    ${[...closed, ...former].map(({ virtual }) => `ip daddr ${virtual} reject`).join('\n    ')}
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
    file('peers.virtual', hosts('resolved', routes)),
    file('peers.records', records.join('')),
    file('peers.former', former.map(({ virtual, names }) => `peer ${virtual}  ${names.join()}\n`).join('')),
    file('peers.direct', hosts('node', routes.filter(answersAtNode))),
    file('peers.nft', rules + addresses.required),
    file('peers.zones', peerZoneRules(routes) + addresses.optional),
  ];
}

/** Returns the match for packets of these containers, or no match if there is no container. */
function sourcesOf(containers: readonly PlannedContainer[]): readonly string[] {
  const numbers = containers.flatMap(({ hostNumber }) =>
    hostNumber === undefined ? [] : `0.0.0.${String(hostNumber)}`,
  );
  const fixed = containers.flatMap(({ addresses = [] }) => addresses.map(({ address }) => address)).filter(isIPv4);
  return [
    ...(numbers.length === 0 ? [] : [`ip saddr & 0.0.0.255 { ${numbers.join(', ')} } `]),
    ...(fixed.length === 0 ? [] : [`ip saddr { ${fixed.join(', ')} } `]),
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
