/**
 * Other sites of the virtual LAN. Each router is a network namespace that translates addresses with nftables:
 *
 *     LAN ─ home router ─ "internet" bridge ─ tap ─ wirefilter ─ tap ─ site router ─ site's switch
 *
 * tbf limits the rate at both taps. wirefilter adds the delay, because not every kernel has netem.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { runChecked, runCommand, type RunningCommand, startCommand } from './command.ts';
import type { Host } from './host/host.ts';
import { makeNamespace, plugCard } from './host/link.ts';
import { waitFor } from './wait-for.ts';

const MESH_PORT = 7_411;
const PUBLIC_NETWORK = '198.51.100';
/** The longest timeout that a timer accepts. */
const FOREVER_MS = 2 ** 31 - 1;

const FIREWALL = `table ip router {
  chain forwarded { type nat hook prerouting priority dstnat; }
  chain translate { type nat hook postrouting priority srcnat; oifname wan masquerade; }
  chain input { type filter hook input priority 0; iifname wan drop; }
  chain forward {
    type filter hook forward priority 0; policy drop
    ct state invalid drop
    ct state established,related accept
    ct status dnat accept
    iifname lan accept
  }
}`;

export interface SiteLink {
  /** In each direction. Default 512. */
  readonly kilobitsPerSecond?: number;
  /** Default 300. */
  readonly roundTripMs?: number;
}

const run = (line: string): Promise<unknown> => runChecked(line.split(' '));

async function addBridge(name: string): Promise<void> {
  await run(`ip link add ${name} type bridge mcast_snooping 0`);
  await setUpWithoutIpv6(name);
}

/** Router solicitations would count as a site's traffic. */
async function setUpWithoutIpv6(device: string): Promise<void> {
  await run(`sysctl -qew net.ipv6.conf.${device}.disable_ipv6=1`);
  await run(`ip link set ${device} up`);
}

class Router {
  readonly namespace: string;
  readonly wanMac: string;
  publicAddress = '';

  constructor(labId: string, number: number) {
    this.namespace = `rt${number}-${labId}`;
    this.wanMac = `02:00:00:00:01:${number.toString(16).padStart(2, '0')}`;
  }

  async start(lanBridge: string, lanAddress: string, wanBridge: string): Promise<void> {
    const { namespace, wanMac } = this;
    await makeNamespace(namespace);
    await this.run('sysctl -qew net.ipv4.ip_forward=1 net.ipv6.conf.default.disable_ipv6=1');
    const lanMac = wanMac.replace('02', '06');
    await plugCard(namespace, lanBridge, {
      name: 'lan',
      mac: lanMac,
      address: `${lanAddress}/24`,
      port: `l-${namespace}`,
    });
    await plugCard(namespace, wanBridge, { name: 'wan', mac: wanMac, address: null, port: `w-${namespace}` });
    await setUpWithoutIpv6(`w-${namespace}`);
    // Each packet is then counted with its own headers.
    await this.run('ip link set wan gso_max_segs 1');
    await this.run('nft -f -', FIREWALL);
  }

  async setPublicAddress(address: string): Promise<void> {
    this.publicAddress = address;
    await this.run('ip address flush dev wan');
    await this.run(`ip address add ${address}/24 dev wan`);
  }

  /** Without ARP, an outage is silent. */
  async addNeighbour({ publicAddress, wanMac }: Router): Promise<void> {
    await this.run(`ip neighbour replace ${publicAddress} lladdr ${wanMac} dev wan nud permanent`);
  }

  async run(line: string, stdin = ''): Promise<string> {
    return (await runChecked(['ip', 'netns', 'exec', this.namespace, ...line.split(' ')], { stdin })).stdout;
  }
}

/** A LAN behind a router that lets no connection in. */
export class Site {
  readonly router: Router;
  readonly #number: number;
  readonly #internet: string;
  readonly #devices: Readonly<Record<'lan' | 'wan' | 'nearTap' | 'farTap', string>>;
  readonly #programs: RunningCommand[] = [];

  constructor(labId: string, number: number, internet: string) {
    const suffix = `${number}-${labId}`;
    this.router = new Router(labId, number);
    this.#number = number;
    this.#internet = internet;
    this.#devices = { lan: `lan${suffix}`, wan: `wan${suffix}`, nearTap: `near${suffix}`, farTap: `far${suffix}` };
  }

  async start(directory: string, { kilobitsPerSecond = 512, roundTripMs = 300 }: SiteLink): Promise<void> {
    const { lan, wan, nearTap, farTap } = this.#devices;
    await addBridge(lan);
    await addBridge(wan);
    await this.router.start(lan, `192.168.${this.#number}.1`, wan);
    for (const tap of [nearTap, farTap]) {
      await run(`ip tuntap add ${tap} mode tap`);
      await setUpWithoutIpv6(tap);
      await run(`tc qdisc add dev ${tap} root tbf rate ${kilobitsPerSecond}kbit burst 4k latency 400ms`);
    }
    await run(`ip link set ${nearTap} master ${wan}`);
    await this.setUp(true);
    const hub = join(directory, nearTap);
    this.#startProgram(['vde_switch', '--hub', '--tap', nearTap, '--sock', hub]);
    await waitFor('the hub listens', { withinMs: 10_000, everyMs: 20 }, () => existsSync(join(hub, 'ctl')));
    this.#startProgram(['wirefilter', '-v', `${hub}:tap://${farTap}`, '-d', String(roundTripMs / 2)]);
  }

  /** Moves a host here, on or off. It gets the address 192.168.SITE.HOST. */
  async connect(host: Host): Promise<void> {
    await host.moveTo(this.#devices.lan, host.address.replace(/.*\./, `192.168.${this.#number}.`));
  }

  /** While the link is down, it drops all packets. No host loses its carrier. */
  async setUp(isUp: boolean): Promise<void> {
    await run(`ip link set ${this.#devices.farTap} ${isUp ? `master ${this.#internet}` : 'nomaster'}`);
  }

  /** Both directions at the router's outer interface, with Ethernet headers. */
  async bytes(): Promise<number> {
    const [{ stats64 }] = JSON.parse(await this.router.run('ip -json -stats link show wan')) as [
      { readonly stats64: Record<'rx' | 'tx', { readonly bytes: number }> },
    ];
    return stats64.rx.bytes + stats64.tx.bytes;
  }

  async remove(): Promise<void> {
    for (const { child } of this.#programs) child.kill('SIGKILL');
    await runCommand(['ip', 'netns', 'del', this.router.namespace]);
    for (const device of Object.values(this.#devices)) await runCommand(['ip', 'link', 'del', device]);
  }

  /** Busy hosts must not add to the delay. Both programs end when their input does. */
  #startProgram(argv: readonly string[]): void {
    this.#programs.push(startCommand(['nice', '-n', '-10', ...argv], { keepInputOpen: true, timeoutMs: FOREVER_MS }));
  }
}

/** The home's router, at 10.77.0.1, and all sites. Get it from `Lab.sites`. */
export class Sites {
  readonly #labId: string;
  readonly #directory: string;
  readonly #internet: string;
  readonly #home: Router;
  readonly #sites: Site[] = [];
  #lastAddress = 0;

  private constructor(labId: string, directory: string) {
    this.#labId = labId;
    this.#directory = directory;
    this.#internet = `net-${labId}`;
    this.#home = new Router(labId, 0);
  }

  static async up(labId: string, directory: string, homeBridge: string): Promise<Sites> {
    const sites = new Sites(labId, directory);
    await addBridge(sites.#internet);
    await sites.#home.start(homeBridge, '10.77.0.1', sites.#internet);
    await sites.#home.run('ip route add blackhole default');
    await sites.changeAddress('home');
    return sites;
  }

  /** The public address of the home's router. */
  get homeAddress(): string {
    return this.#home.publicAddress;
  }

  /** Forwards a TCP port of the home's router, and returns it as `ADDRESS:PORT`. */
  async forward(host: Host, publicPort = MESH_PORT, port = MESH_PORT): Promise<string> {
    const match = `iifname wan fib daddr type local tcp dport ${publicPort}`;
    await this.#home.run(`nft add rule ip router forwarded ${match} dnat to ${host.address}:${port}`);
    return `${this.homeAddress}:${publicPort}`;
  }

  /** Moves the hosts to a new site. Add one site at a time. */
  async add(hosts: readonly Host[], link: SiteLink = {}): Promise<Site> {
    const site = new Site(this.#labId, this.#sites.length + 1, this.#internet);
    this.#sites.push(site);
    await site.start(this.#directory, link);
    await this.changeAddress(site);
    for (const host of hosts) await site.connect(host);
    return site;
  }

  /** Gives a router another public address, which breaks its connections. */
  async changeAddress(where: Site | 'home'): Promise<void> {
    this.#lastAddress += 1;
    await (where === 'home' ? this.#home : where.router).setPublicAddress(`${PUBLIC_NETWORK}.${this.#lastAddress}`);
    for (const { router } of where === 'home' ? this.#sites : [where]) {
      await this.#home.addNeighbour(router);
      await router.addNeighbour(this.#home);
      // Packets to any other address cross the link too, and the home's router drops them.
      await router.run(`ip route replace default via ${this.homeAddress}`);
    }
  }

  async remove(): Promise<void> {
    for (const site of this.#sites) await site.remove();
    await runCommand(['ip', 'netns', 'del', this.#home.namespace]);
    await runCommand(['ip', 'link', 'del', this.#internet]);
  }
}
