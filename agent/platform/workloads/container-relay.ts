/**
 * The nftables rules that lead a service's traffic to the agent's relay (docs/internals/container-networks.md). The
 * relay cannot ask for a packet's original destination. So each destination has its own listeners, and the source
 * is translated: its port to the destination's port, and its address to one that identifies the client's socket. Pure.
 */
import { isIPv4 } from 'node:net';
import type { PortRange } from './container-spec.ts';
import { udpZone } from './container-udp.ts';
import { RELAY_HOST, type RelayedAddress, type RelayPorts } from './containers.ts';

const PROTOCOLS = ['tcp', 'udp'] as const;
/**
 * The fields of a flow's first packet that choose its address. Conntrack drops that packet if another flow has the
 * address, also one that ended up to two minutes ago. TCP then sends it again with another IP ID, and gets another
 * address. A UDP socket must keep its address.
 */
const SOURCE_FIELDS = { tcp: 'ip saddr . tcp sport . ip id', udp: 'ip saddr . udp sport' };
/**
 * Returns the expression for a client socket's address in 127.0.0.0/8. nft 1.0 and 1.1 take a hash as an address
 * without swapping its bytes, so its lowest byte comes first on x86-64 and ARM64.
 */
const sourceOf = (protocol: PortRange['protocol']): string =>
  `(jhash ${SOURCE_FIELDS[protocol]} mod 0xffffffff seed 0x1) & 0xffffff00 | 0x7f`;

const targetOf = (port: number): string => `dnat ip to ${RELAY_HOST}:${String(port)}`;

/** Returns the rule that closes a listener to the node's programs. */
const guardOf = (protocol: PortRange['protocol'], port: number): string =>
  `ip daddr ${RELAY_HOST} ${protocol} dport ${String(port)} ct status & dnat == 0 reject`;

/** Whether these rules guard the listeners that have this TCP port. */
export const guardsListeners = (rules: string, port: number): boolean => rules.includes(guardOf('tcp', port));

/** Returns the rules that lead all TCP and UDP traffic that matches to these listeners. */
export const routesTo = (relay: RelayPorts, match: string): readonly string[] =>
  PROTOCOLS.map((protocol) => `${match} meta l4proto ${protocol} ${targetOf(relay[protocol])}`);

/** Returns the rules for the published ports of other nodes. */
export function nodeRules(relayed: readonly RelayedAddress[]): Record<'node_routes' | 'node_zones', readonly string[]> {
  const groups = relayed
    .filter(({ address }) => isIPv4(address))
    .flatMap(({ address, ports, relay }) =>
      PROTOCOLS.flatMap((protocol) => {
        const own = ports.filter((each) => each.protocol === protocol);
        return [...Map.groupBy(own, ({ unlessLocal = false }) => unlessLocal)].map(([unlessLocal, ranges]) => {
          const destination = `ip daddr ${address} ${protocol} dport { ${ranges.map(rangeOf).join(', ')} }`;
          const match = unlessLocal ? `${destination} fib daddr type != local` : destination;
          return { protocol, port: relay[protocol], match };
        });
      }),
    );
  return {
    node_routes: groups.map(({ match, port }) => `${match} ${targetOf(port)}`),
    node_zones: groups.flatMap(({ protocol, match, port }) =>
      protocol === 'udp' ? `${match} ${udpZone(String(port))}` : [],
    ),
  };
}

const rangeOf = ({ first, count }: PortRange): string =>
  count === 1 ? String(first) : `${String(first)}-${String(first + count - 1)}`;

/**
 * Returns the rules that translate the sources, and that close the listeners to the node's programs. The new address
 * is a hash of the client's address and port, because nftables 1.1 converts no port to an address.
 */
export function listenerRules(
  listeners: readonly RelayPorts[],
): Record<'relay_source' | 'host_source' | 'relay_input', readonly string[]> {
  const translations = (listeners.length === 0 ? [] : PROTOCOLS).map((protocol) => {
    const match = `ip daddr ${RELAY_HOST} ${protocol} dport { ${listeners.map((each) => each[protocol]).join(', ')} }`;
    return `${match} snat ip to ${sourceOf(protocol)} : ct original proto-dst`;
  });
  return {
    relay_source: translations.map((rule) => `iifname $own_bridge ${rule}`),
    host_source: translations.map((rule) => `ct status dnat ${rule}`),
    relay_input: [
      ...listeners.flatMap((ports) => PROTOCOLS.map((protocol) => guardOf(protocol, ports[protocol]))),
      // A reply for a flow that has ended would reach whichever program of the node has that port.
      ...listeners.map(({ udp }) => `ip saddr ${RELAY_HOST} udp sport ${String(udp)} ct status & dnat == 0 drop`),
    ],
  };
}
