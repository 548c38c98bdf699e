/**
 * The kernel translates a UDP flow's addresses once, and keeps the result while packets keep coming. A sender such as
 * WireGuard or syslog would therefore never reach a container that started or moved after its first packet. These rules
 * put its packets into another conntrack zone, where they start a new flow. Replies need no zone. Pure.
 */
import { tableOf } from './container-network.ts';
import { freeNumber } from './container-plan.ts';
import type { ContainerSpec } from './container-spec.ts';
import { shellVariables } from './container-arguments.ts';

/** The range of conntrack zones to choose from. Zone 0 is the default, and so is left out. */
const ZONES = { first: 1, count: 65_535 };

/** Returns the statement that puts a flow into the zone of its present target. */
export const udpZone = (target: string): string =>
  `ct original zone set ${String(freeNumber(target, ZONES, new Set()))}`;

/** Returns the rule that puts UDP flows to a virtual address into the zone of the address that it now leads to. */
export const zoneRule = (virtual: string, target: string): string =>
  `ip daddr ${virtual} ip protocol udp ${udpZone(target)}`;

/**
 * Returns nftables rules for a container's network namespace that put UDP flows to each node into their own conntrack
 * zone, so only the flows of a moved peer start anew.
 */
export function peerZoneRules(routes: readonly { readonly virtual: string; readonly node: string }[]): string {
  const rules = routes.map(({ virtual, node }) => zoneRule(virtual, node));
  return `table ip robonet_zones
delete table ip robonet_zones
table ip robonet_zones {
  chain output {
    type filter hook output priority -300
    ${rules.join('\n    ')}
  }
}
`;
}

/** Returns the shell variables, including the published UDP ports, that `add_zone` in shell/routes.sh reads. */
export function portZoneVariables(service: string, { ports = [], network }: ContainerSpec): string {
  const ranges = ports.flatMap(({ host, count = 1, protocol }) => {
    if (protocol !== 'udp' || host === undefined || network !== undefined) return [];
    return count === 1 ? String(host) : `${String(host)}-${String(host + count - 1)}`;
  });
  return shellVariables({ TABLE: tableOf(service), UDP_PORTS: ranges.join(', ') });
}
