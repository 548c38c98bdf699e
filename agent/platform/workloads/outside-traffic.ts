/**
 * Pauses and counts the data that a service's private network exchanges with anything outside it. Paused packets are
 * dropped, so TCP retransmits them. The rules outlive the agent and the service's network, but not a reboot.
 */
import { Mutex } from 'async-mutex';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { MINUTE } from '#core/time/time.ts';
import type { Port } from '../machine/machine.ts';
import { trafficTableOf } from './container-network.ts';
import { RELAY_SOURCE } from './containers.ts';
import { runAsRoot } from './root-script.ts';

export type TrafficState = 'paused' | 'counted' | 'unwatched';

export interface OutsideTraffic {
  stateOf(service: string): TrafficState;
  /**
   * Pauses the data on connections that the service opens, and starts the count at zero. Look-ups of names and of the
   * time, and the agent's own probes, pass and do not count. Clients are kept out by `PortHolds`.
   */
  pause(service: string): Promise<void>;
  /** Lets the data pass and keeps counting, now also that of clients. Does nothing unless the traffic is paused. */
  resume(service: string): Promise<void>;
  /** Lets the data pass, and stops counting. */
  unwatch(service: string): Promise<void>;
  /** Whether any data has passed or been paused since `pause`. True if that is unknown. */
  hasOccurred(service: string): Promise<boolean>;
}

export const OUTSIDE_TRAFFIC: Port<OutsideTraffic> = {
  name: 'the firewall of updates',
  deadlines: { pause: MINUTE, resume: MINUTE, unwatch: MINUTE, hasOccurred: MINUTE },
  linux: ({ runDirectory }) => new NftablesTraffic(runDirectory),
};

/** The ports of DNS, of the containers' own DNS server, and of NTP. */
const LOOKUP_PORTS = '{ 53, 10053, 123 }';

const removalOf = (table: string): string => `table ${table}\ndelete table ${table}\n`;

/**
 * Returns the rules that pause a network. A network that is created later adds its bridge to `bridges` itself. The
 * agent's probes are connections from the node, and the priority is after the rules that reject packets anyway.
 */
const pauseOf = (table: string, bridge: string): string => `${removalOf(table)}table ${table} {
  set bridges { type ifname; ${bridge === '' ? '' : `elements = { "${bridge}" };`} }
  counter exchanged { }
  chain paused { drop; }
  chain data {
    meta l4proto { 1, 2, 58 } accept
    tcp flags & psh == 0 accept
    counter name exchanged jump paused
  }
  chain sent {
    meta pkttype != host accept
    meta l4proto { 6, 17 } th dport ${LOOKUP_PORTS} accept
    jump data
  }
  chain received {
    meta l4proto { 6, 17 } th sport ${LOOKUP_PORTS} ct direction reply accept
    jump data
  }
  chain forward {
    type filter hook forward priority 10
    iifname @bridges oifname @bridges accept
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

  pause(service: string): Promise<void> {
    return this.#inOrder.runExclusive(async () => {
      const bridgeFile = join(this.#runDirectory, 'containers', service, 'bridge');
      const bridge = existsSync(bridgeFile) ? readFileSync(bridgeFile, 'utf8').trim() : '';
      writeFileSync(this.#markerOf(service), 'paused');
      await runAsRoot({ script: 'nft "$1"', words: [pauseOf(trafficTableOf(service), bridge)] });
    });
  }

  resume(service: string): Promise<void> {
    return this.#inOrder.runExclusive(async () => {
      if (this.stateOf(service) !== 'paused') return;
      await runAsRoot({ script: 'nft "$1"', words: [resumptionOf(trafficTableOf(service))] });
      writeFileSync(this.#markerOf(service), 'counted');
    });
  }

  unwatch(service: string): Promise<void> {
    return this.#inOrder.runExclusive(async () => {
      if (this.stateOf(service) === 'unwatched') return;
      const removal = removalOf(trafficTableOf(service));
      await runAsRoot({ script: 'nft "$1" || ! nft list tables >/dev/null 2>&1', words: [removal] });
      rmSync(this.#markerOf(service), { force: true });
    });
  }

  async hasOccurred(service: string): Promise<boolean> {
    const table = trafficTableOf(service);
    const counter = await runAsRoot({ script: 'nft "list counter $1 exchanged" || true', words: [table] });
    return !counter.includes('packets 0 ');
  }

  /** Returns the path of a file that holds the state while the service may have rules. */
  #markerOf(service: string): string {
    return join(this.#runDirectory, `traffic-${service}`);
  }
}
