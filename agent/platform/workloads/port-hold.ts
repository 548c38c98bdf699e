/**
 * Keeps clients from a service's containers during an update. Packets are dropped, not refused, so TCP retransmits
 * them, and connections continue when the hold ends. The rules outlive the agent, but not a reboot.
 */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { isIP, isIPv4 } from 'node:net';
import { join } from 'node:path';
import type { PublishedPort } from './container-spec.ts';
import { runAsRoot } from './root-script.ts';

export interface Hold {
  /** `new` lets open connections finish. */
  readonly connections: 'new' | 'all';
  readonly published: readonly PublishedPort[];
  /** Also holds the TCP ports on which the containers listen in the host's network. */
  readonly usesHostNetwork: boolean;
  /** Stays open at 127.0.0.1, for the agent's health check. */
  readonly probedPort: number | undefined;
}

const tableOf = (service: string): string => `inet robonet_hold_${service.replaceAll('-', '_')}`;
const removalOf = (service: string): string => `table ${tableOf(service)}\ndelete table ${tableOf(service)}\n`;

/** nft 1.0 cannot print a set of `ct` ports back, which would spoil `nft list ruleset`. */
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

/** The service's own containers, behind `gateway` or on loopback, still reach each other. */
function rulesOf(service: string, hold: Hold, hostPorts: readonly number[], gateway: string): string {
  const { connections, published, probedPort } = hold;
  const drop = connections === 'new' ? 'ct state new drop' : 'drop';
  const groups = Map.groupBy(published, ({ protocol, address = '' }) => {
    const isSpecific = isIP(address) !== 0 && address !== '0.0.0.0' && address !== '::';
    return `meta l4proto ${protocol}${isSpecific ? ` ct original ${isIPv4(address) ? 'ip' : 'ip6'} daddr ${address}` : ''}`;
  });
  const setOf = (ports: readonly number[]): string => `{ ${[...new Set(ports)].join(', ')} }`;
  const rules = [
    ...(isIPv4(gateway) ? [`ct original ip saddr ${gateway}/24 accept`] : []),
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
  ];
  const onHost = (match: string): string => (hostPorts.length === 0 ? '' : `${match} ${setOf(hostPorts)} ${drop};`);
  // The priority is after connection tracking, and before Podman's translation of addresses.
  return `${removalOf(service)}table ${tableOf(service)} {
  chain held {
    ${rules.join('\n    ')}
  }
  chain prerouting { type filter hook prerouting priority -150; jump held; ${onHost('iifname != lo fib daddr type local tcp dport')} }
  chain output { type filter hook output priority -150; jump held; ${onHost('oifname != lo tcp sport')} }
}
`;
}

export class PortHold {
  readonly #service: string;
  /** Exists while there may be rules. It lists the ports that were found in the host's network. */
  readonly #marker: string;
  readonly #gatewayFile: string;
  #applied: string | undefined;

  constructor(runDirectory: string, service: string) {
    this.#service = service;
    this.#marker = join(runDirectory, `hold-${service}`);
    this.#gatewayFile = join(runDirectory, 'containers', service, 'gateway');
  }

  get isActive(): boolean {
    return existsSync(this.#marker);
  }

  /** Call it again as the containers start. Throws if nftables is not usable. */
  async apply(hold: Hold): Promise<void> {
    const known = read(this.#marker).match(/\d+/g)?.map(Number) ?? [];
    const hostPorts = [...new Set([...known, ...(hold.usesHostNetwork ? await this.#listeners() : [])])];
    const rules = rulesOf(this.#service, hold, hostPorts, read(this.#gatewayFile));
    if (rules === this.#applied) return;
    writeFileSync(this.#marker, hostPorts.join(' '));
    if (hold.published.length > 0 || hold.usesHostNetwork) await runAsRoot({ script: 'nft "$1"', words: [rules] });
    this.#applied = rules;
  }

  async release(): Promise<void> {
    if (!this.isActive) return;
    this.#applied = undefined;
    await runAsRoot({ script: '! nft list tables >/dev/null 2>&1 || nft "$1"', words: [removalOf(this.#service)] });
    rmSync(this.#marker, { force: true });
  }

  async #listeners(): Promise<readonly number[]> {
    const lines = (await runAsRoot({ script: 'ss -Hltn --cgroup', words: [] })).split('\n');
    const own = lines.filter((line) => line.includes(`/robonet-container-${this.#service}.`));
    return own.flatMap((line) => /:(\d+)\s/.exec(line)?.[1] ?? []).map(Number);
  }
}

const read = (path: string): string => (existsSync(path) ? readFileSync(path, 'utf8').trim() : '');
