/**
 * The node's nftables rules that separate a service's containers, and that connect them to those of other services on
 * shared networks (docs/internals/container-networks.md). shell/firewall.sh loads them, and defines `$own_bridge`,
 * `$own_gateway`, `$container_NUMBER`, and with IPv6 `$own_subnet6` and `$own_gateway6`. Pure.
 */
import { isIPv4 } from 'node:net';
import { podmanName, shellVariables } from './container-arguments.ts';
import { file } from './container-mounts.ts';
import { bridgeTableOf, kernelIdOf, tableOf } from './container-network.ts';
import { PODMAN_DOMAIN, type Route } from './container-peers.ts';
import { type Plan, usesIpv6 } from './container-plan.ts';
import { listenerRules, nodeRules, routesTo } from './container-relay.ts';
import { zoneRule } from './container-udp.ts';
import { type BundledFile, RELAY_SOURCE, type ServiceNetwork, VIRTUAL_RANGE } from './containers.ts';
import { FIREWALL_SCRIPT } from './shell/scripts.ts';

/** The chains that these rules add to the service's table, with their hooks. */
const CHAINS = {
  peer_zones: 'type filter hook prerouting priority -300;',
  peer_routes: 'type nat hook prerouting priority -101;',
  node_zones: '',
  node_routes: '',
  relay_source: 'type nat hook input priority 99;',
  host_source: 'type nat hook postrouting priority 98;',
  relay_input: 'type filter hook input priority -3;',
  peer_source: 'type nat hook postrouting priority 99;',
  own_forward: 'type filter hook forward priority -2;',
  own_input: 'type filter hook input priority -2;',
  internal_input: '',
  internal_names: '',
};
type Rules = Partial<Record<keyof typeof CHAINS, readonly string[]>>;

/** The mark that Podman gives a packet from a container to a published port of the same bridge. */
const HAIRPIN_MARK = '0x2000';
/** The offset of the name in a DNS query, in bytes from the start of the UDP header. */
const QUERY_NAME_OFFSET = 20;
/** The most bytes that nftables compares at once. */
const COMPARED_BYTES_MAX = 16;

/** The interface group of a container's port on the bridge. Unlike an address, the container cannot change it. */
export const portGroupOf = (service: string, container: string): string => kernelIdOf(podmanName(service, container));

/** Returns the script that loads the rules, and the rules. They are empty for a service that needs none. */
export function firewallFiles(
  service: string,
  plan: Plan,
  network: ServiceNetwork,
  routes: readonly Route[],
): readonly BundledFile[] {
  const rules = new FirewallRules(service, plan, network, routes);
  const table = tableOf(service);
  const reset = Object.entries(CHAINS).flatMap(([name, hook]) => [
    `add chain ${table} ${name} { ${hook} }`,
    `flush chain ${table} ${name}`,
  ]);
  const variables = shellVariables({
    RESET: reset.join('\n'),
    BRIDGE_TABLE: bridgeTableOf(service),
    IS_ISOLATED: rules.isIsolated,
  });
  return [file('firewall.nft', rules.text()), file('firewall.sh', variables + FIREWALL_SCRIPT)];
}

class FirewallRules {
  readonly #service: string;
  readonly #numbers: ReadonlyMap<string, number>;
  readonly #internal: readonly string[];
  /** Each pair appears in both orders. */
  readonly #apart: readonly (readonly [string, string])[];
  readonly #network: ServiceNetwork;
  readonly #routes: readonly Route[];
  readonly #hasIpv6: boolean;

  constructor(service: string, plan: Plan, network: ServiceNetwork, routes: readonly Route[]) {
    this.#service = service;
    this.#network = network;
    this.#hasIpv6 = usesIpv6(plan.containers);
    this.#numbers = new Map(
      plan.containers.flatMap(({ name, hostNumber }) => (hostNumber === undefined ? [] : [[name, hostNumber]])),
    );
    const exists = (name: string): boolean => this.#numbers.has(name);
    this.#internal = (network.internal ?? []).filter(exists);
    this.#apart = (network.apart ?? []).filter((pair) => pair.every(exists));
    this.#routes = routes.filter(({ shared }) => shared !== undefined);
  }

  get isIsolated(): boolean {
    return this.#internal.length > 0 || this.#apart.length > 0;
  }

  text(): string {
    const table = tableOf(this.#service);
    const lines = [this.#sharedNetworks(), ...this.#relay(), this.#isolation()]
      .flatMap((rules) => Object.entries(rules))
      .flatMap(([chain, rules]) => rules.map((rule) => `add rule ${table} ${chain} ${rule}\n`));
    return lines.join('') + (this.isIsolated ? this.#bridgeTable() : '');
  }

  #addressesOf(containers: readonly string[]): string {
    return `{ ${containers.map((name) => `$container_${String(this.#numbers.get(name))}`).join(', ')} }`;
  }

  #sharedNetworks(): Rules {
    if (this.#network.isShared !== true) return {};
    const translations = this.#routes.flatMap(({ virtual, shared }) => {
      const clients = shared?.clients.filter((name) => this.#numbers.has(name)) ?? [];
      if (shared === undefined || clients.length === 0) return [];
      const match = `iifname $own_bridge ip saddr ${this.#addressesOf(clients)} ip daddr ${virtual}`;
      if (shared.address !== undefined && isIPv4(shared.address))
        return `${match} ct mark set ${kernelIdOf(shared.service)} dnat ip to ${shared.address}`;
      return shared.relay === undefined ? [] : routesTo(shared.relay, match);
    });
    return {
      peer_zones: this.#routes.flatMap(({ virtual, shared }) => {
        // A flow keeps the mark of the peer's service, which a renamed app at the same address would not admit.
        const target = shared?.address === undefined ? shared?.relay?.udp : `${shared.service} ${shared.address}`;
        return target === undefined ? [] : `iifname $own_bridge ${zoneRule(virtual, String(target))}`;
      }),
      peer_routes: translations,
      peer_source: [`oifname $own_bridge ip saddr ${RELAY_SOURCE} masquerade`],
      own_forward: this.#routes.map(({ virtual }) => `iifname $own_bridge ip daddr ${virtual} reject`),
    };
  }

  #relay(): readonly Rules[] {
    const { relayed = [] } = this.#network;
    const ofPeers = this.#routes.flatMap(({ shared }) => shared?.relay ?? []);
    const listeners = listenerRules([...ofPeers, ...relayed.map(({ relay }) => relay)]);
    if (relayed.length === 0) return [listeners];
    const entries = {
      peer_zones: ['iifname $own_bridge jump node_zones'],
      peer_routes: ['iifname $own_bridge jump node_routes'],
    };
    return [listeners, nodeRules(relayed), entries];
  }

  #isolation(): Rules {
    if (!this.isIsolated) return {};
    const toPeer = `ct status dnat ct original ip daddr ${VIRTUAL_RANGE} accept`;
    const fromInternal = this.#internal.map((name) => `iifname $own_bridge ip saddr ${this.#addressesOf([name])}`);
    const routed = [...this.#strangers()].map(
      ([from, to]) =>
        `iifname $own_bridge ip saddr ${this.#addressesOf([from])} ip daddr ${this.#addressesOf(to)} reject`,
    );
    return {
      own_forward: [
        'ct direction reply accept',
        toPeer,
        ...fromInternal.flatMap((from) => [`${from} oifname != $own_bridge reject`, `${from} ct status dnat reject`]),
        // A published port is open to every container that can reach the node.
        'ct status dnat accept',
        ...routed,
      ],
      own_input: fromInternal.map((from) => `${from} jump internal_input`),
      internal_input: [
        'ct direction reply accept',
        toPeer,
        'ip daddr $own_gateway udp dport { 53, 10053 } jump internal_names',
        'reject',
      ],
      internal_names: this.#namesForInternal().map((name) => `${queryFor(name)} accept`),
    };
  }

  /** For each container, those with which it shares no network. */
  #strangers(): ReadonlyMap<string, readonly string[]> {
    const pairs = Map.groupBy(this.#apart, ([from]) => from);
    return new Map([...pairs].map(([from, own]) => [from, own.map(([, to]) => to)]));
  }

  /** The DNS server forwards a query for any other name, which would be a way out. */
  #namesForInternal(): readonly string[] {
    if (this.#internal.length === 0) return [];
    const reached = this.#routes.filter(({ shared }) => shared?.clients.some((name) => this.#internal.includes(name)));
    const names = [...(this.#network.ownNames ?? []), ...reached.flatMap((route) => route.names)];
    return names.flatMap((name) => [name, `${name}.${PODMAN_DOMAIN}`]);
  }

  /** Rules by bridge port, which also hold for forged addresses, broadcasts and IPv6. */
  #bridgeTable(): string {
    const groupOf = (name: string): string => portGroupOf(this.#service, name);
    const all = [...this.#numbers.keys()];
    const forged = all.flatMap((name) => {
      const others = all.filter((other) => other !== name);
      const isInternal = this.#internal.includes(name);
      if (!isInternal && others.length === 0) return [];
      // Another container may be a router, which sends packets with foreign addresses.
      const addresses = isInternal ? `!= ${this.#addressesOf([name])}` : this.#addressesOf(others);
      return ['ip saddr', 'arp saddr ip'].map((field) => `iifgroup ${groupOf(name)} ${field} ${addresses} drop`);
    });
    const bridged = [...this.#strangers()].map(
      ([from, to]) => `iifgroup ${groupOf(from)} oifgroup { ${to.map(groupOf).join(', ')} } drop`,
    );
    const notIPv4 = this.#internal.map((name) => `iifgroup ${groupOf(name)} ether type != { ip, arp } drop`);
    const detour = this.#hasIpv6 ? ['ip6 daddr $own_subnet6 ip6 daddr != $own_gateway6 drop'] : [];
    return `table ${bridgeTableOf(this.#service)} {
  chain prerouting {
    type filter hook prerouting priority -300
    ${forged.join('\n    ')}
  }
  chain forward {
    type filter hook forward priority -200
    meta mark & ${HAIRPIN_MARK} != 0 accept
    ${bridged.join('\n    ')}
  }
  chain input {
    type filter hook input priority -200
    ${[...notIPv4, ...detour].join('\n    ')}
  }
}
`;
  }
}

/** Returns the nftables expression that matches a DNS query for this name, in upper or lower case. */
function queryFor(name: string): string {
  const labels = name.toUpperCase().split('.');
  const bytes = Buffer.concat([...labels, ''].map((label) => Buffer.from([label.length, ...Buffer.from(label)])));
  const comparisons: string[] = [];
  for (let start = 0; start < bytes.length; start += COMPARED_BYTES_MAX) {
    const part = bytes.subarray(start, start + COMPARED_BYTES_MAX);
    const mask = Buffer.from(part.map((byte) => (/[A-Z]/.test(String.fromCharCode(byte)) ? 0xdf : 0xff)));
    const field = `@th,${String(8 * (QUERY_NAME_OFFSET + start))},${String(8 * part.length)}`;
    comparisons.push(`${field} & 0x${mask.toString('hex')} == 0x${part.toString('hex')}`);
  }
  return comparisons.join(' ');
}
