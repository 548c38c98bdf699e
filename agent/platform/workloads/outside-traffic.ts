/**
 * Pauses and counts the data that a service's containers, or a group of them, exchange with anything else. Paused packets
 * are dropped, so TCP retransmits them. The rules outlive the agent and the service's network, but not a reboot.
 */
import { Mutex } from 'async-mutex';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { MINUTE } from '#core/time/time.ts';
import type { Port } from '../machine/machine.ts';
import { ServiceFolder } from './container-folder.ts';
import { bridgeTrafficTableOf, trafficTableOf } from './container-network.ts';
import { hostNumbersOf } from './container-plan.ts';
import type { Containers } from './container-spec.ts';
import { RELAY_SOURCE } from './containers.ts';
import { runAsRoot } from './root-script.ts';

export type TrafficState = 'paused' | 'counted' | 'unwatched';

/** The containers of a service that an update does not concern. */
export interface OtherContainers {
  readonly names: readonly string[];
  /** All containers of the version that is about to start, which determine the addresses. */
  readonly all: Containers;
}

export interface OutsideTraffic {
  stateOf(service: string): TrafficState;
  /**
   * Pauses the data on connections that the service opens, and starts the count at zero. Look-ups of names and of the
   * time, and the agent's own probes, pass and do not count. Clients are kept out by `PortHolds`. The containers
   * `others` count as part of the outside: only the data between them and the remaining containers is paused.
   */
  pause(service: string, others?: OtherContainers): Promise<void>;
  /** Lets the data pass and keeps counting, now also that of clients. Does nothing unless the traffic is paused. */
  resume(service: string): Promise<void>;
  /** Lets the data pass, and stops counting. */
  unwatch(service: string): Promise<void>;
  /** Whether any data has passed or been paused since `pause`. True if that is unknown. */
  hasOccurred(service: string): Promise<boolean>;
  /** The same, only for data to or from the `others` of `pause` that are on the service's private network. */
  hasReachedOthers(service: string): Promise<boolean>;
}

export const OUTSIDE_TRAFFIC: Port<OutsideTraffic> = {
  name: 'the firewall of updates',
  deadlines: { pause: MINUTE, resume: MINUTE, unwatch: MINUTE, hasOccurred: MINUTE, hasReachedOthers: MINUTE },
  linux: ({ runDirectory }) => new NftablesTraffic(runDirectory),
};

/** The ports of DNS, of the containers' own DNS server, and of NTP. */
const LOOKUP_PORTS = [53, 10_053, 123];
/**
 * Accepts the packets of a look-up, also through the relay, which changes its port. Each port has a rule, because
 * nft 1.0 cannot print a set of `ct` ports back.
 */
const ACCEPT_LOOKUPS = ['tcp', 'udp']
  .flatMap((protocol) => LOOKUP_PORTS.map((port) => `meta l4proto ${protocol} ct original proto-dst ${String(port)}`))
  .map((lookup) => `${lookup} accept`)
  .join('; ');

const removalOf = (table: string): string => `table ${table}\ndelete table ${table}\n`;

/** A script that runs the nftables commands `$2` if the table `$1` exists. */
const IF_TABLE_EXISTS = 'if nft "list table $1" >/dev/null 2>&1; then nft "$2"; fi';

const FAMILIES = ['ip', 'ip6'] as const;

/** Matches the packets whose address has, or with `!=` lacks, one of these last bytes. */
function hostMatch(
  ip: (typeof FAMILIES)[number],
  field: 'saddr' | 'daddr',
  operator: '==' | '!=',
  hosts: readonly number[],
): string {
  const addressOf = (host: number): string => (ip === 'ip' ? `0.0.0.${String(host)}` : `::${host.toString(16)}`);
  return `${ip} ${field} & ${addressOf(255)} ${operator} { ${hosts.map(addressOf).join(', ')} }`;
}

const acceptHosts = (field: 'saddr' | 'daddr', hosts: readonly number[]): string =>
  hosts.length === 0 ? '' : FAMILIES.map((ip) => `${hostMatch(ip, field, '==', hosts)} accept`).join('; ');

/** Returns the chains that pause and count data, and the chain `within` for packets between the service's containers. */
function countingOf(others: readonly number[]): string {
  const crossings = FAMILIES.flatMap((ip) => [
    `${hostMatch(ip, 'saddr', '==', others)} ${hostMatch(ip, 'daddr', '!=', others)} jump with_others`,
    `${hostMatch(ip, 'saddr', '!=', others)} ${hostMatch(ip, 'daddr', '==', others)} jump with_others`,
  ]);
  const acceptWithoutData = 'meta l4proto { 1, 2, 58 } accept; tcp flags & psh == 0 accept';
  return `counter exchanged { }
  counter with_others { }
  chain paused { drop; }
  chain data { ${acceptWithoutData}; counter name exchanged jump paused; }
  chain with_others { ${acceptWithoutData}; counter name with_others jump data; }
  chain within { ${others.length === 0 ? '' : `${crossings.join('; ')}; `}accept; }`;
}

/**
 * Returns the rules for the packets that a bridge passes between the service's containers, which the other table sees
 * only with br_netfilter. A network that is created later adds itself to `subnets`.
 */
const bridgePauseOf = (
  table: string,
  gateway: string | undefined,
  others: readonly number[],
  prefix6 = '',
): string => `table ${table} {
  set subnets { type ipv4_addr; flags interval; ${gateway === undefined ? '' : `elements = { ${gateway.replace(/\d+$/, '0/24')} };`} }
  set subnets6 { type ipv6_addr; flags interval; ${prefix6 === '' ? '' : `elements = { ${prefix6}/64 };`} }
  ${countingOf(others)}
  chain forward {
    type filter hook forward priority 10
    meta pkttype { broadcast, multicast } accept
    ip saddr @subnets ip daddr @subnets jump within
    ip6 saddr @subnets6 ip6 daddr @subnets6 jump within
  }
}
`;

/**
 * Returns the rules that pause a network. A network that is created later adds its bridge to `bridges` itself. The
 * agent's probes are connections from the node, and the priority is after the rules that reject packets anyway.
 */
const pauseOf = (
  table: string,
  bridge: string,
  others: readonly number[],
): string => `${removalOf(table)}table ${table} {
  set bridges { type ifname; ${bridge === '' ? '' : `elements = { "${bridge}" };`} }
  ${countingOf(others)}
  chain lookups { ${ACCEPT_LOOKUPS}; }
  chain sent {
    ${acceptHosts('saddr', others)}
    meta pkttype != host accept
    ct direction original jump lookups
    jump data
  }
  chain received {
    ${acceptHosts('daddr', others)}
    ct direction reply jump lookups
    jump data
  }
  chain forward {
    type filter hook forward priority 10
    iifname @bridges oifname @bridges jump within
    iifname @bridges jump sent
    oifname @bridges jump received
  }
  chain input {
    type filter hook input priority 10
    iifname @bridges ct direction original jump sent
  }
  chain output {
    type filter hook postrouting priority 10
    oifname @bridges fib saddr type local ct direction reply jump received
  }
}
`;

/** Returns all rules that pause a service's traffic. `others` has the last bytes of the addresses outside the group. */
export const pauseRulesOf = (service: string, folder: Pick<ServiceFolder, 'read'>, others: readonly number[]): string =>
  pauseOf(trafficTableOf(service), folder.read('bridge') ?? '', others) +
  (others.length === 0
    ? ''
    : bridgePauseOf(bridgeTrafficTableOf(service), folder.read('gateway'), others, folder.read('prefix6')));

/** The added rules count the clients that come through this node's proxy or relay, or from one of its programs. */
const resumptionOf = (table: string): string => `flush chain ${table} paused
add rule ${table} output oifname @bridges fib saddr type local ct status dnat jump received
add rule ${table} output oifname @bridges ct original ip saddr ${RELAY_SOURCE} jump received
`;

class NftablesTraffic implements OutsideTraffic {
  readonly #runDirectory: string;
  /** Serializes rule changes, so that none overtakes one that has passed its deadline. */
  readonly #inOrder = new Mutex();

  constructor(runDirectory: string) {
    this.#runDirectory = runDirectory;
  }

  stateOf(service: string): TrafficState {
    const marker = this.#markerOf(service);
    if (!existsSync(marker)) return 'unwatched';
    return readFileSync(marker, 'utf8') === 'counted' ? 'counted' : 'paused';
  }

  pause(service: string, others?: OtherContainers): Promise<void> {
    return this.#inOrder.runExclusive(async () => {
      const folder = new ServiceFolder(join(this.#runDirectory, 'containers', service));
      const numbers = hostNumbersOf(others?.all ?? {}, folder.readPlan());
      const hosts = (others?.names ?? []).flatMap((name) => numbers.get(name) ?? []);
      const table = bridgeTrafficTableOf(service);
      const rules = pauseRulesOf(service, folder, hosts);
      writeFileSync(this.#markerOf(service), 'paused');
      await runAsRoot({ script: `${IF_TABLE_EXISTS}; nft "$3"`, words: [table, removalOf(table), rules] });
    });
  }

  resume(service: string): Promise<void> {
    return this.#inOrder.runExclusive(async () => {
      if (this.stateOf(service) !== 'paused') return;
      const table = bridgeTrafficTableOf(service);
      const words = [table, `flush chain ${table} paused`, resumptionOf(trafficTableOf(service))];
      await runAsRoot({ script: `${IF_TABLE_EXISTS} && nft "$3"`, words });
      writeFileSync(this.#markerOf(service), 'counted');
    });
  }

  unwatch(service: string): Promise<void> {
    return this.#inOrder.runExclusive(async () => {
      if (this.stateOf(service) === 'unwatched') return;
      const table = bridgeTrafficTableOf(service);
      const words = [table, removalOf(table), removalOf(trafficTableOf(service))];
      await runAsRoot({ script: `${IF_TABLE_EXISTS} && { nft "$3" || ! nft list tables >/dev/null 2>&1; }`, words });
      rmSync(this.#markerOf(service), { force: true });
    });
  }

  hasOccurred(service: string): Promise<boolean> {
    return this.#hasCounted(service, 'exchanged');
  }

  hasReachedOthers(service: string): Promise<boolean> {
    return this.#hasCounted(service, 'with_others');
  }

  /** The bridge's table is optional. Without the other table, the count is unknown. */
  async #hasCounted(service: string, counter: string): Promise<boolean> {
    const script = 'nft "list counter $1 $3" && nft "list counter $2 $3" 2>/dev/null || true';
    const words = [trafficTableOf(service), bridgeTrafficTableOf(service), counter];
    const counters = await runAsRoot({ script, words });
    return !counters.includes('packets 0 ') || /packets [1-9]/.test(counters);
  }

  /** Returns the path of a file that holds the state while the service may have rules. */
  #markerOf(service: string): string {
    return join(this.#runDirectory, `traffic-${service}`);
  }
}
