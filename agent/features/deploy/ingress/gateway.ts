/** Makes this node's listeners, names and floating addresses follow the directory. */
import { isSubnetEdge } from '#core/terminal/address.ts';
import { isBehind, leavesToRepaired } from './after-repair.ts';
import { isIP } from 'node:net';
import { isDeepStrictEqual } from 'node:util';
import type { Secrets } from '#agent/features/security/secrets/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { listenersPort } from '#agent/platform/workloads/ports.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import { byAddress, isServedOnlyBy, wantsAddress } from './address-holder.ts';
import { Certificates } from './certificates.ts';
import { contract } from './contract.ts';
import { describeOccupant, type Directory, type Obstacles } from './directory.ts';
import { Forwarder } from './forwarder.ts';
import { INTERIM_PROXY, type InterimProxy, type Routes } from './interim-proxy.ts';
import { FloatingAddress } from './floating-address.ts';
import { keyKind } from './https-records.ts';
import { INGRESS_LIMITS as LIMITS } from './limits.ts';
import type { Listener, Listeners } from './listeners.ts';
import { MeshKeys } from './mesh-keys.ts';
import { MulticastNames } from './multicast-names.ts';
import type { Lan } from './public/lans.ts';
import { SETUP_HOST } from './public/page-hosts.ts';
import { Networks } from './networks.ts';
import type { Pool } from './pool.ts';
import {
  chooseNode,
  hasNodePortsOn,
  hostsOf,
  HTTP_PORT,
  HTTPS_PORT,
  isSamePort,
  isServedBy,
  isWebPort,
  type Port,
  type Publication,
} from './public/publication.ts';
import { Reachability } from './reachability.ts';
import { Tunnels } from './tunnels.ts';

export const DNS_PORT = 53;
/** The length of all reasons in this node's proxy record, which must fit one value of the store if no name can be served. */
const OBSTACLE_CHARACTERS_MAX = 24_000;
/** How long after the agent's start a backend may be in each state only because the agent has not heard from it. */
const UNKNOWN_MS = { healthy: 0, failing: 0, offline: 15 * SECOND, pending: MINUTE };

/** Makes a key of the store have this value, or deletes it for undefined. */
async function keep<Value>(store: FeatureStore<Value>, key: string, value: Value | undefined): Promise<void> {
  if (isDeepStrictEqual(store.local.get(key)?.value, value)) return;
  await (value === undefined ? store.delete(key) : store.put(key, value));
}

export class Gateway {
  readonly networks: Networks;
  readonly names: MulticastNames;
  readonly keys: MeshKeys;
  readonly certificates: Certificates;
  readonly reachability: Reachability;
  readonly listeners: Listeners;
  readonly pools: ReadonlyMap<string, Pool>;
  readonly addresses = new Map<string, FloatingAddress>();
  /** The publications that this node serves. */
  served: readonly Publication[] = [];
  readonly #platform: Platform;
  readonly #directory: Directory;
  readonly #forwarder: Forwarder;
  readonly #interim: InterimProxy;
  readonly #startedAt = systemClock.mono();
  #wanted: readonly Listener[] = [];
  /** The publications of each floating address that this node may hold. */
  #holdable: ReadonlyMap<string, readonly Publication[]> = new Map();
  /** The directory's occupied ports by their number, as of the last `sync`. */
  #occupants: ReadonlyMap<number, Directory['occupied']> = new Map();
  /** True while the interim proxy of the earlier agent still serves alone, and that agent's record stays valid. */
  #isDeferring = true;
  #isClosed = false;

  constructor(platform: Platform, directory: Directory, secrets: Secrets) {
    this.#platform = platform;
    this.#directory = directory;
    this.#interim = platform.machine.use(INTERIM_PROXY);
    this.networks = new Networks(platform.members, (node) => directory.recordOf(node)?.addresses ?? []);
    const tunnels = new Tunnels(platform);
    this.networks.hops = { tunnelTo: (node) => tunnels.to(node), hasProxy: (node, name) => this.#hasProxy(node, name) };
    this.reachability = new Reachability(this.networks);
    this.names = new MulticastNames(() => platform.node.ownStatus().mesh?.id ?? '');
    this.keys = new MeshKeys(platform, directory, secrets);
    this.certificates = new Certificates(platform, secrets, directory, this.keys);
    this.#forwarder = new Forwarder(
      { directory, certificates: this.certificates, networks: this.networks, resolve: this.#resolve.bind(this) },
      { open: (each) => platform.machine.use(listenersPort).open({ ...each, reusePort: this.#interim.isRunning() }) },
      () => this.sync(),
    );
    this.listeners = this.#forwarder.listeners;
    this.pools = this.#forwarder.pools;
  }

  get servesDns(): boolean {
    return this.#platform.config.read(contract.settings).dns && this.isProxy();
  }

  /**
   * Whether this node acts as a proxy. A laptop that sleeps does not, unless it runs a replica or has a name. A node
   * that the mesh refuses does not, because its routes are outdated.
   */
  isProxy(all = this.#directory.publications()): boolean {
    const { members, config } = this.#platform;
    if (members.isRefused()) return false;
    const { aid, access, capabilities } = members.self();
    const hasWork =
      this.#directory.occupied.length > 0 || all.some(({ backends }) => backends.some(({ node }) => node === aid));
    return (
      config.read(contract.settings).proxy && access?.rights.host === true && (capabilities?.sleeps !== true || hasWork)
    );
  }

  sync(): void {
    if (this.#isClosed) return;
    const { members, health } = this.#platform;
    const self = members.self().aid;
    this.networks.refresh();
    this.#occupants = Map.groupBy(this.#directory.occupied, ({ port }) => port);
    const all = this.#directory.publications();
    const isProxy = this.isProxy(all);
    this.served = isProxy ? all.filter((each) => isServedBy(each, self)) : [];
    this.#holdable = this.#holdableAddresses(all, isProxy);
    this.#forwarder.route(this.served, self);
    // A suspected node is often only slow, so its connections stay.
    const alive = members.list().filter((each) => each.liveness === 'suspect' || this.#directory.isServing(each));
    for (const pool of this.pools.values()) pool.abortWhere((node) => !alive.some(({ aid }) => aid === node));
    this.#wanted = [
      ...(isProxy ? this.#webListeners() : []),
      ...this.served.flatMap((each) => this.#listenersOf(each)),
      ...(this.servesDns ? this.#dnsListeners() : []),
    ];
    this.#isDeferring &&= this.#interim.isRunning();
    if (!this.#isDeferring) this.listeners.set(this.#wanted);
    const hasWork = all.length > 0 || this.servesDns || this.#directory.hasHttps;
    this.#directory.own = isProxy && hasWork ? this.#ownRecord() : undefined;
    this.#directory.ownAsHolder = isProxy || this.#holdable.size === 0 ? undefined : { obstacles: this.#obstacles() };
    this.#directory.refreshOwnHosts();
    const { ownHosts } = this.#directory;
    const page = this.served.find(({ isPage }) => isPage === true);
    this.names.fallbackName = all.some(({ name }) => `${name}.local` === SETUP_HOST) ? undefined : SETUP_HOST;
    const repairs = this.#platform.node.ownStatus().mesh?.repairs ?? [];
    const online = this.#directory.online().filter(({ node }) => !isBehind(repairs, this.networks.nameOf(node)));
    const choice = (lan: Lan): Map<string, boolean> => {
      const neighbours = online.filter(
        ({ node }) => node === self || lan.contains(this.networks.hostOf(node) || '0.0.0.0'),
      );
      const isChosen = (each: Publication): boolean =>
        chooseNode(each, this.#directory.candidates(each, undefined, neighbours)) === self &&
        !this.#isDeferring &&
        !leavesToRepaired(repairs, each) &&
        !(each.hasHttp && this.listeners.isOpening(HTTP_PORT, 'tcp'));
      const chosen = new Map(this.served.map((each) => [`${each.name}.local`, isChosen(each)]));
      if (page === undefined || ownHosts === undefined) return chosen;
      if (this.names.fallbackName !== undefined) chosen.set(SETUP_HOST, isChosen(page));
      return chosen.set(ownHosts.direct, true);
    };
    void health.loop('answering for names by multicast DNS').run(() => this.names.set(this.networks.lans, choice));
    this.#placeAddresses(self);
  }

  /** Writes this node's records to the store, so that the other nodes learn what it can serve. */
  async report(): Promise<void> {
    const { own, proxies, ownAsHolder, holders } = this.#directory;
    const self = this.#platform.members.self().aid;
    if (this.#interim.isRunning()) return;
    await Promise.all([keep(proxies, `${self}/proxy`, own), keep(holders, `${self}/holder`, ownAsHolder)]);
  }

  knowsBackends(): boolean {
    const { services } = this.#directory;
    const states = services.flatMap(({ backends }) => backends.map(({ state }) => state));
    const neededMs = services.length === 0 ? UNKNOWN_MS.pending : Math.max(...states.map((state) => UNKNOWN_MS[state]));
    return systemClock.mono() - this.#startedAt >= neededMs;
  }

  /** Opens the ports beside the interim proxy, if one runs, and then stops the interim proxy. */
  async takeOver(): Promise<void> {
    if (this.#isClosed || !this.#interim.isRunning()) return;
    this.#isDeferring = false;
    this.sync();
    while (this.#wanted.some(({ port, protocol }) => this.listeners.isOpening(port, protocol)))
      await systemClock.sleep(SECOND / 10);
    if (!this.#isClosed) await this.#interim.stop();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    const hasApps = this.served.some(({ service }) => service !== null);
    const holdsAddress = [...this.addresses.values()].some(({ isHeld }) => isHeld);
    const isRestarting = (hasApps || holdsAddress) && (await this.#interim.isNeeded().catch(() => false));
    const isRelieved = await this.#leaveInterimProxy(hasApps && isRestarting).catch((error: unknown) => {
      this.#platform.log('warning', `names are not served until the agent is back: ${messageOf(error)}`);
      return false;
    });
    if (!isRelieved) this.#directory.own = undefined;
    this.#directory.ownAsHolder = undefined;
    // A node that is no proxy holds only the addresses of ports that work without the agent.
    const keepsAddresses = isRelieved || (isRestarting && this.served.length === 0);
    // Without an interim proxy, the other nodes take over this node's names at once. Without a quorum, they do so when
    // they find it offline.
    const withdrawn = Promise.race([
      this.report().catch(() => undefined),
      systemClock.sleep(LIMITS.withdrawMs, { ref: false }),
    ]);
    await Promise.all([
      withdrawn,
      this.names.close(),
      ...[...this.addresses].map(async ([address, each]) =>
        keepsAddresses || (await this.#servesWithoutAgent(address)) ? each.keepWithoutAgent() : each.want(undefined),
      ),
    ]);
    this.#forwarder.close();
  }

  /** Whether the containers that go on running here would serve the address, and no other node could. */
  async #servesWithoutAgent(address: string): Promise<boolean> {
    const { members, workloads } = this.#platform;
    const isOnlyHere = isServedOnlyBy(this.#holdable.get(address) ?? [], members.self().aid);
    if (!isOnlyHere || this.addresses.get(address)?.isHeld !== true) return false;
    return !(await workloads.services.isSystemStopping().catch(() => true));
  }

  /**
   * Returns the address at which this node's containers reach a name, or undefined for this node. That is the node of a
   * replica, which also has the replica's other ports.
   */
  addressOf({ backends }: Publication): string | undefined {
    const self = this.#platform.members.self().aid;
    const healthy = backends.filter(({ state }) => state === 'healthy');
    const usable = healthy.length > 0 ? healthy : backends.filter(({ state }) => state !== 'offline');
    if (usable.some(({ node }) => node === self)) return undefined;
    return usable.map(({ node }) => this.networks.hostOf(node)).find(Boolean);
  }

  /** See `Ingress.listensOn`. */
  listensOn(port: Port, address: string): boolean {
    const listeners = this.#isDeferring ? this.#wanted : this.listeners.working();
    return listeners.some((each) => isSamePort(each, port) && (each.host ?? address) === address);
  }

  /** Why the proxy does not have a port that it wants. */
  #portObstacle(port: Port): string | undefined {
    const occupant = this.#occupant(port);
    if (occupant === undefined) return this.listeners.failureOf(port.port, port.protocol);
    return describeOccupant(occupant, port.port);
  }

  #hasProxy(node: string, name: string): boolean {
    const record = this.#directory.recordOf(node);
    return record !== undefined && !Object.hasOwn(record.obstacles, name);
  }

  #ownRecord(): Directory['own'] {
    const isListening = this.listeners.has(HTTPS_PORT, 'tcp') && !this.listeners.isOpening(HTTPS_PORT, 'tcp');
    const webServices = this.#directory.occupied.filter(isWebPort).map(({ service }) => service);
    return {
      obstacles: this.#obstacles(),
      ...(webServices.length > 0 && { webServices: [...new Set(webServices)] }),
      addresses: this.networks.lans.slice(0, 4).map(({ address }) => address),
      keys: keyKind.options.filter((kind) => isListening && this.keys.get(kind) !== undefined),
    };
  }

  async #leaveInterimProxy(isNeeded: boolean): Promise<boolean> {
    const interim = this.#interim;
    if (isNeeded && !interim.isRunning()) await interim.start(this.#routes(), () => this.listeners.set([]));
    if (!isNeeded && interim.isRunning()) await interim.stop();
    return isNeeded;
  }

  #routes(): Routes {
    const { members, node } = this.#platform;
    const directory = this.#directory;
    const hosts = directory.publications().flatMap(hostsOf);
    const answers = this.#wanted
      .filter(({ purpose, protocol }) => purpose === 'dns' && protocol === 'udp')
      .flatMap(({ host: asked = '' }) =>
        hosts.map((host) => [`${asked} ${host}`, this.#resolve(host, asked)] as const),
      );
    return {
      mesh: node.ownStatus().mesh?.id ?? '',
      members: members.list().map((each) => ({ ...each, lanAddresses: directory.recordOf(each.aid)?.addresses ?? [] })),
      served: this.served,
      proxies: Object.fromEntries(
        this.served.map(({ name, backends }) => [
          name,
          backends.map((each) => each.node).filter((each) => this.#hasProxy(each, name)),
        ]),
      ),
      listeners: this.#wanted,
      // The interim proxy would give this node's own hosts, and so the keys of paired browsers, to an app.
      certificates: this.certificates.list().filter(({ host }) => hosts.includes(host) && !isIP(host)),
      reserved: directory.reserved,
      announced: this.names.chosen(),
      dns: Object.fromEntries(answers),
    };
  }

  #webPorts(publication: Publication): readonly Port[] {
    return [
      ...(publication.hasHttp ? [HTTP_PORT] : []),
      ...(this.certificates.isOn(publication) ? [HTTPS_PORT] : []),
    ].map((port) => ({
      port,
      protocol: 'tcp',
    }));
  }

  #occupant(port: Port): string | undefined {
    return this.#occupants.get(port.port)?.find((each) => isSamePort(each, port))?.service;
  }

  #webListeners(): readonly Listener[] {
    const wanted = this.served.flatMap((each) => [...this.#webPorts(each), ...each.ports]);
    const all: readonly Listener[] = [
      { purpose: 'http', protocol: 'tcp', port: HTTP_PORT },
      { purpose: 'https', protocol: 'tcp', port: HTTPS_PORT },
    ];
    return all
      .filter((each) => this.#directory.hasHttps || wanted.some((port) => isSamePort(port, each)))
      .filter((each) => this.#occupant(each) === undefined);
  }

  #listenersOf({ ports }: Publication): readonly Listener[] {
    return ports
      .filter((each) => !isWebPort(each) && this.#occupant(each) === undefined)
      .flatMap((each) => this.#hostsFor(each).map((host): Listener => ({ ...each, purpose: 'forward', host })));
  }

  /**
   * Returns the addresses on which to listen for a port; undefined means all. A UDP reply must leave from the address
   * that received the request, and resolvers already have port 53 on loopback and on container bridges.
   */
  #hostsFor({ port, protocol }: Port): readonly (string | undefined)[] {
    if (protocol === 'tcp' && port !== DNS_PORT) return [undefined];
    const fixed = this.networks.addresses
      .filter(({ isContainer }) => !isContainer || port !== DNS_PORT)
      .map(({ address }) => address);
    return [...fixed, ...[...this.addresses].flatMap(([address, { isHeld }]) => (isHeld ? [address] : []))];
  }

  #dnsListeners(): readonly Listener[] {
    if (
      this.#directory.occupied.some(({ port }) => port === DNS_PORT) ||
      this.served.some(({ ports }) => ports.some(({ port }) => port === DNS_PORT))
    )
      return [];
    const ports = (['udp', 'tcp'] as const).map((protocol) => ({ port: DNS_PORT, protocol }));
    return ports.flatMap((each) => this.#hostsFor(each).map((host): Listener => ({ ...each, purpose: 'dns', host })));
  }

  /**
   * Returns the address for a DNS query that arrived at `asked`. Prefers the same network, because a client on a VPN
   * may reach no other address than `asked`.
   */
  #resolve(host: string, asked: string): string | null | undefined {
    const publication = this.#directory.publications().find((each) => hostsOf(each).includes(host));
    if (publication === undefined) return undefined;
    const self = this.#platform.members.self().aid;
    const lan = this.networks.lans.find((each) => each.contains(asked));
    const isNear = (address = ''): boolean =>
      /^[\d.]+$/.test(address) &&
      (lan?.contains(address) ?? !this.networks.lans.some((each) => each.contains(address)));
    const near = this.#directory
      .candidates(publication)
      .filter(({ node }) => node === self || isNear(this.networks.hostOf(node)));
    const node = chooseNode(publication, near);
    return node === undefined ? null : node === self ? asked : (this.networks.hostOf(node) ?? null);
  }

  #obstacles(): Obstacles {
    const ofNames = this.served.map((publication) => {
      const { name, service, ports } = publication;
      const blocked = [...this.#webPorts(publication), ...ports].map((port) =>
        this.#occupant(port) === service ? undefined : this.#portObstacle(port),
      );
      return [name, blocked.find(Boolean) ?? this.certificates.failureOf(name)] as const;
    });
    const ofAddresses = [...this.#holdable.keys()].map(
      (address) => [address, this.addressObstacle(address) ?? this.addresses.get(address)?.failure] as const,
    );
    const obstacles = [...ofNames, ...ofAddresses].filter(([, why]) => why !== undefined);
    const length = Math.min(200, Math.floor(OBSTACLE_CHARACTERS_MAX / obstacles.length));
    return Object.fromEntries(obstacles.map(([key, why = '']) => [key, why.slice(0, length)]));
  }

  addressObstacle(address: string): string | undefined {
    if (this.networks.addresses.some((own) => own.address === address)) return `${address} is its own address`;
    if (this.#platform.members.self().capabilities?.sleeps === true) return 'it sleeps';
    const lan = this.networks.lans.find((each) => each.contains(address));
    if (lan === undefined) return `${address} is on none of its networks`;
    return isSubnetEdge(address, lan.cidr) ? `${address} is the network or broadcast address of its LAN` : undefined;
  }

  /** Returns the floating addresses that this node may hold. One that is no proxy holds only those of its own replicas. */
  #holdableAddresses(all: readonly Publication[], isProxy: boolean): ReadonlyMap<string, readonly Publication[]> {
    const { members } = this.#platform;
    const { aid, access } = members.self();
    const mayHost = !members.isRefused() && access?.rights.host === true;
    const isHoldable = (sharers: readonly Publication[]): boolean =>
      isProxy || (mayHost && sharers.some((each) => hasNodePortsOn(each, aid)));
    return new Map([...byAddress(all)].filter(([, sharers]) => isHoldable(sharers)));
  }

  /** Decides which floating addresses this node holds. */
  #placeAddresses(self: string): void {
    for (const [address, floating] of this.addresses)
      if (!this.#holdable.has(address) && this.addresses.delete(address)) void floating.want(undefined);
    for (const [address, sharers] of this.#holdable) {
      const floating = this.addresses.get(address) ?? new FloatingAddress(this.#platform, address, () => this.sync());
      this.addresses.set(address, floating);
      const isReplaced = sharers.some(({ name }) => this.names.isReplaced(`${name}.local`));
      const candidates = this.#directory.candidatesFor(address, sharers);
      const isWanted = !isReplaced && wantsAddress(sharers, candidates, self, floating.isHeld);
      // An agent that has just started may not know yet that the apps run here.
      if (floating.isKept && !isWanted && !this.knowsBackends()) continue;
      void floating.want(isWanted ? this.networks.lans.find((lan) => lan.contains(address))?.device : undefined);
    }
  }
}
