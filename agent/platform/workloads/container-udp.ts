/**
 * The kernel translates a UDP flow's addresses once, and keeps the result while packets keep coming. A sender such as
 * WireGuard or syslog would therefore never reach a container that started or moved after its first packet. These rules
 * put its packets into another conntrack zone, where they start a new flow. Replies need no zone. Pure.
 */
import { tableOf } from './container-network.ts';
import { freeNumber } from './container-plan.ts';
import type { ContainerSpec } from './container-spec.ts';

/** Zone 0 is the default. */
const ZONES = { first: 1, count: 65_535 };

/** For a container's network namespace. Each node has its own zone, so only the flows of a moved peer start anew. */
export function peerZoneRules(routes: readonly { readonly virtual: string; readonly node: string }[]): string {
  const rules = routes.map(({ virtual, node }) => {
    const zone = freeNumber(node, ZONES, new Set());
    return `ip daddr ${virtual} ip protocol udp ct original zone set ${String(zone)}`;
  });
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

/** For the node. `add_zone` must run after Podman has published the ports. Both need the container's `$number`. */
export function portZoneFunctions(service: string, { ports = [], network }: ContainerSpec): string {
  const ranges = ports.flatMap(({ host, count = 1, protocol }) => {
    if (protocol !== 'udp' || host === undefined || network !== undefined) return [];
    return count === 1 ? String(host) : `${String(host)}-${String(host + count - 1)}`;
  });
  const hooks = ranges.length === 0 ? '' : 'prerouting output';
  const chain = `${tableOf(service)} zone_\${hook}_$number`;
  return `add_zone() {
  zone=
  for hook in ${hooks}; do
    zone=\${zone:-$(shuf -n 1 -i ${String(ZONES.first)}-${String(ZONES.count)})}
    nft "add chain ${chain} { type filter hook $hook priority -300; }; flush chain ${chain}
      add rule ${chain} udp dport { ${ranges.join(', ')} } fib daddr type local ct original zone set $zone"
  done
}
remove_zone() { for hook in ${hooks}; do nft "flush chain ${chain}; delete chain ${chain}" 2>/dev/null; done; }`;
}
