/**
 * Keeps clients from a service's containers during an update. Packets are dropped, not refused, so TCP retransmits
 * them, and connections continue when the hold ends. The rules outlive the agent, but not a reboot.
 */
import { Mutex } from 'async-mutex';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { isIP, isIPv4 } from 'node:net';
import { join } from 'node:path';
import { ServiceFolder } from './container-folder.ts';
import type { PublishedPort } from './container-spec.ts';
import { RELAY_SOURCE, VIRTUAL_RANGE } from './containers.ts';
import { hostPortsIn } from './listening.ts';
import { runAsRoot } from './root-script.ts';
import { MINUTE } from '#core/time/time.ts';
import type { Port } from '../machine/machine.ts';

export interface Hold {
  /** Which connections are paused. `new` lets open connections finish. */
  readonly connections: 'new' | 'all';
  readonly published: readonly PublishedPort[];
  /** If true, the TCP ports on which the containers listen in the host's network are paused too. */
  readonly usesHostNetwork: boolean;
  /** A port that stays open at 127.0.0.1, for the agent's health check. */
  readonly probedPort: number | undefined;
  /** The containers that the update does not concern. They stay reachable, and `published` lacks their ports. */
  readonly others?: readonly string[];
}

const tableOf = (service: string): string => `inet robonet_hold_${service.replaceAll('-', '_')}`;
const removalOf = (service: string): string => `table ${tableOf(service)}\ndelete table ${tableOf(service)}\n`;

/**
 * Joins the ports into ranges, each of which gets its own rule. nft 1.0 cannot print a set of `ct` ports back, which
 * would spoil `nft list ruleset`.
 */
function rangesOf(published: readonly PublishedPort[]): readonly string[] {
  const ports = new Set(published.map(({ port }) => port));
  return [...ports]
    .filter((port) => !ports.has(port - 1))
    .map((first) => {
      let last = first;
      while (ports.has(last + 1)) last += 1;
      return first === last ? String(first) : `${String(first)}-${String(last)}`;
    });
}

/**
 * Returns the nftables rules that drop clients' packets to a service. Its own containers, behind `gateway` or on
 * loopback, still reach each other. `open` has the addresses of the containers that stay reachable.
 */
export function rulesOf(
  service: string,
  hold: Hold,
  hostPorts: readonly number[],
  gateway: string,
  open: readonly string[] = [],
): string {
  const { connections, published, probedPort } = hold;
  const drop = connections === 'new' ? 'ct state new drop' : 'drop';
  const groups = Map.groupBy(published, ({ protocol, address = '' }) => {
    const isSpecific = isIP(address) !== 0 && address !== '0.0.0.0' && address !== '::';
    return `meta l4proto ${protocol}${isSpecific ? ` ct original ${isIPv4(address) ? 'ip' : 'ip6'} daddr ${address}` : ''}`;
  });
  const setOf = (ports: readonly number[]): string => `{ ${[...new Set(ports)].join(', ')} }`;
  const rules = [
    ...(isIPv4(gateway) ? [`ct original ip saddr ${gateway}/24 accept`] : []),
    ...open.map((address) => `ct original ip daddr ${address} accept`),
    ...(probedPort === undefined
      ? []
      : [`meta l4proto tcp ct original ip daddr 127.0.0.1 ct original proto-dst ${String(probedPort)} accept`]),
    ...[...groups]
      .flatMap(([match, ports]) => rangesOf(ports).map((range) => `${match} ct original proto-dst ${range}`))
      .flatMap((connection) => [
        `${connection} ct direction original fib daddr type local ${drop}`,
        // A reply would acknowledge a request that arrived before the hold.
        `${connection} ct direction reply ct status dnat ${drop}`,
      ]),
    ...(isIPv4(gateway) ? [`ct original ip saddr ${RELAY_SOURCE} ct original ip daddr ${gateway}/24 ${drop}`] : []),
  ];
  // Where a connection from this node's containers on a shared network leads is known only after its translation.
  const fromPeers = isIPv4(gateway)
    ? `ct original ip daddr ${VIRTUAL_RANGE} ct reply ip saddr ${gateway}/24 ${drop};`
    : '';
  const toOpen = open.map((address) => `ct reply ip saddr ${address} accept; `).join('');
  const onHost = (match: string): string => (hostPorts.length === 0 ? '' : `${match} ${setOf(hostPorts)} ${drop};`);
  // The priority is after connection tracking, and before Podman's translation of addresses.
  return `${removalOf(service)}table ${tableOf(service)} {
  chain held {
    ${rules.join('\n    ')}
  }
  chain prerouting { type filter hook prerouting priority -150; jump held; ${onHost('iifname != lo fib daddr type local tcp dport')} }
  chain forward { type filter hook forward priority -3; ${toOpen}${fromPeers} }
  chain output { type filter hook output priority -150; jump held; ${onHost('oifname != lo tcp sport')} }
}
`;
}

export interface PortHolds {
  isActive(service: string): boolean;
  /**
   * Pauses client traffic to the service's ports. Call it again as the containers start. Throws if nftables is not
   * usable.
   */
  apply(service: string, hold: Hold): Promise<void>;
  release(service: string): Promise<void>;
}

export const PORT_HOLDS: Port<PortHolds> = {
  name: 'the firewall',
  deadlines: { apply: 2 * MINUTE, release: 2 * MINUTE },
  linux: ({ runDirectory }) => new NftablesHolds(runDirectory),
};

class NftablesHolds implements PortHolds {
  readonly #runDirectory: string;
  /** The nftables rules that were last applied, by service. */
  readonly #applied = new Map<string, string>();
  /** Serializes rule changes, so that a release cannot overtake an `apply` that has passed its deadline. */
  readonly #inOrder = new Mutex();

  constructor(runDirectory: string) {
    this.#runDirectory = runDirectory;
  }

  isActive(service: string): boolean {
    return existsSync(this.#markerOf(service));
  }

  apply(service: string, hold: Hold): Promise<void> {
    return this.#inOrder.runExclusive(async () => {
      const known = read(this.#markerOf(service)).match(/\d+/g)?.map(Number) ?? [];
      const found = hold.usesHostNetwork ? await hostPortsIn(service, 'any', hold.others) : [];
      const hostPorts = [...new Set([...known, ...found])];
      const rules = rulesOf(
        service,
        hold,
        hostPorts,
        this.#gatewayOf(service),
        this.#addressesOf(service, hold.others),
      );
      if (rules === this.#applied.get(service)) return;
      writeFileSync(this.#markerOf(service), hostPorts.join(' '));
      const mayHavePeers = read(join(this.#runDirectory, 'containers', service, 'firewall.nft')) !== '';
      if (hold.published.length > 0 || hold.usesHostNetwork || mayHavePeers)
        await runAsRoot({ script: 'nft "$1"', words: [rules] });
      this.#applied.set(service, rules);
    });
  }

  async release(service: string): Promise<void> {
    if (!this.isActive(service)) return;
    await this.#inOrder.runExclusive(async () => {
      this.#applied.delete(service);
      await runAsRoot({ script: 'nft "$1" || ! nft list tables >/dev/null 2>&1', words: [removalOf(service)] });
      rmSync(this.#markerOf(service), { force: true });
    });
  }

  #addressesOf(service: string, containers: readonly string[] = []): readonly string[] {
    const gateway = this.#gatewayOf(service);
    if (!isIPv4(gateway)) return [];
    const plan = new ServiceFolder(join(this.#runDirectory, 'containers', service)).readPlan();
    return plan.containers.flatMap(({ name, hostNumber }) =>
      hostNumber !== undefined && containers.includes(name) ? gateway.replace(/\d+$/, String(hostNumber)) : [],
    );
  }

  #gatewayOf(service: string): string {
    return read(join(this.#runDirectory, 'containers', service, 'gateway'));
  }

  /**
   * Returns the path of a marker file that exists while the service may have rules. It lists the ports that were found
   * in the host's network.
   */
  #markerOf(service: string): string {
    return join(this.#runDirectory, `hold-${service}`);
  }
}

const read = (path: string): string => (existsSync(path) ? readFileSync(path, 'utf8').trim() : '');
