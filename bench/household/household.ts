/** The hosts of one system and their apps. Each figure is printed when it is known. */
import { setTimeout as sleep } from 'node:timers/promises';
import { stringify } from 'yaml';
import { probe } from '#agent/platform/workloads/port-probe.ts';
import { DAY, MINUTE, SECOND } from '#core/time/time.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { composeFile, DATABASE, portOf, SQLITE_SWITCH } from './apps.ts';
import { type Counters, countersOf, memoryMibOf, sum } from './counters.ts';
import type { Figure, System } from './figures.ts';

const WAIT_MS_MAX = 5 * MINUTE;

export const figures: Figure[] = [];

export const sh = (host: Host, script: string, stdin: Buffer | string = ''): Promise<string> =>
  host.check(['sh', '-ec', script], { stdin, timeoutMs: WAIT_MS_MAX });

interface Usage {
  /**
   * The CPU use of all hosts together, as a percentage of a core. Each other field is the highest value of any host.
   */
  readonly cpuPercent: number;
  readonly memoryMib: number;
  readonly dataGbPerDay: number;
  readonly allGbPerDay: number;
}

export class Household {
  system: System;
  readonly hosts: readonly Host[];
  /** The host on which the commands are run. */
  readonly client: Host;
  readonly #suffix: string;
  #apps = 0;

  constructor(system: System, hosts: readonly Host[], client: Host, isOtherVersion = false) {
    this.#suffix = isOtherVersion ? ', other version' : '';
    this.system = system;
    this.hosts = hosts;
    this.client = client;
  }

  report(what: string, value: number): void {
    const system = this.system + this.#suffix;
    figures.push({ system, what, value });
    process.stderr.write(
      `after ${(performance.now() / SECOND).toFixed(0)} s, ${system}: ${what}: ${value.toFixed(2)}\n`,
    );
  }

  async time(what: string, work: () => Promise<unknown>): Promise<void> {
    const startedAt = performance.now();
    await work();
    this.report(`${what}, s`, (performance.now() - startedAt) / SECOND);
  }

  /** Deploys further apps, one after another, until there are `count`. */
  async deployUpTo(count: number): Promise<void> {
    const up = this.system === 'Docker' ? 'docker compose up --detach' : 'robonet app up --yes';
    while (this.#apps < count) {
      this.#apps += 1;
      const folder = `/root/app${this.#apps}`;
      await sh(this.client, `mkdir ${folder}; cd ${folder}; cat >compose.yaml; ${up}`, composeFile(this.#apps));
    }
  }

  /** Deploys further apps until there are `count`: with one `robonet apply`, or one after another under Docker. */
  async applyUpTo(count: number): Promise<void> {
    if (this.system === 'Docker') return this.deployUpTo(count);
    const apps: Record<string, { readonly file: readonly string[] }> = {};
    while (this.#apps < count) {
      this.#apps += 1;
      const name = `app${this.#apps}`;
      await sh(this.client, `mkdir /root/${name}; cat >/root/${name}/compose.yaml`, composeFile(this.#apps));
      apps[name] = { file: [name] };
    }
    await sh(this.client, 'cd /root; cat >mesh.yaml; robonet apply mesh.yaml --yes', stringify({ apps }));
  }

  async untilAllAnswer(): Promise<void> {
    const ports = Array.from({ length: this.#apps }, (_, index) => portOf(index + 1));
    const answers = async (port: number): Promise<boolean> => {
      const requests = this.hosts
        .filter(({ isOn }) => isOn)
        .map(({ address: host }) => probe({ host, port, http: { host, path: '/' }, timeoutMs: SECOND }));
      return (await Promise.all(requests)).some(({ status }) => status === 200);
    };
    // Stop at the first app that does not respond, so that the requests take little of the hosts' CPU.
    await waitFor('all apps answer', { withinMs: WAIT_MS_MAX, everyMs: 500 }, async () => {
      for (const port of ports.toReversed()) if (!(await answers(port))) throw new Error(`port ${port} is silent`);
      return true;
    });
  }

  async usage(seconds: number): Promise<Usage> {
    await this.untilAllAnswer();
    await Promise.all(this.hosts.map((host) => sh(host, 'sync -f /mnt/*')));
    const before = await Promise.all(this.hosts.map(countersOf));
    const startedAt = performance.now();
    await sleep(seconds * SECOND);
    // The kernel writes cached data after 30 s, which would otherwise fall outside the measurement.
    await Promise.all(this.hosts.map((host) => sh(host, 'sync -f /mnt/*')));
    const after = await Promise.all(this.hosts.map(countersOf));
    const elapsedMs = performance.now() - startedAt;
    const rates = (key: keyof Counters): number[] =>
      after.map((each, index) => (each[key] - (before[index]?.[key] ?? 0)) / elapsedMs);
    return {
      cpuPercent: 100 * SECOND * sum(rates('cpuSeconds')),
      memoryMib: Math.max(...(await Promise.all(this.hosts.map(memoryMibOf)))),
      dataGbPerDay: (DAY * Math.max(...rates('dataBytes'))) / 1e9,
      allGbPerDay: (DAY * Math.max(...rates('allBytes'))) / 1e9,
    };
  }

  /** Switches the apps that write between SQLite and a plain file. Resolves once each has written in the new way. */
  async useSqlite(isUsed: boolean): Promise<void> {
    const engine = this.system === 'Docker' ? 'docker' : 'podman';
    const inWriters = (command: string): Promise<unknown> => {
      const names = `${engine} ps --format '{{.Names}}' | grep '[13579].db'`;
      return Promise.all(
        this.hosts.map((host) => sh(host, `for name in $(${names}); do ${engine} exec $name ${command}; done`)),
      );
    };
    await inWriters(`${isUsed ? 'touch' : 'rm'} ${SQLITE_SWITCH}`);
    await sleep(6 * SECOND);
    if (isUsed) await inWriters(`test -s ${DATABASE}`);
  }

  /** Cuts and restores the power of all hosts, and reports the time from their boot until all apps respond. */
  async blackout(): Promise<void> {
    await Promise.all(this.hosts.map((host) => host.powerCut()));
    await Promise.all(this.hosts.map((host) => host.powerOn()));
    await this.time('all answer after a blackout', () => this.untilAllAnswer());
  }
}
