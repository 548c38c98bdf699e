/** A LAN, and other sites. TCP is ordered, is retransmitted with a growing delay across a cut, and is reset by a peer that has rebooted. */
import type { Address, CloseReason, Connection, ConnectionEvents, Transport } from '#mesh/transport/transport.ts';
import { NatFlow, piecesOf, Sites } from '#test/sim/sites.ts';
import { currentProcess, type Host, type Process, systemError } from './processes.ts';
import { now, Timer } from './time.ts';

const RETRANSMIT_MS = { first: 200, max: 120_000 };
/** ARP gives up after three seconds. */
const DIAL_ATTEMPTS = 4;

/** A TCP or UDP port, or the path of a UNIX socket. */
type Endpoint = number | string;

export interface Acceptor {
  readonly owner: Process;
  accept(connection: Connection): void;
}

interface DatagramSocket {
  readonly owner: Process;
  readonly port: number;
  receive(bytes: Buffer, from: { readonly address: string; readonly port: number }): void;
}

export interface NetworkHost extends Host {
  /** A port that a container publishes. `dropped`: a firewall discards the packets. */
  publishedPort?(port: number): Acceptor | 'dropped' | undefined;
}

export class Network {
  /** That of the run in progress. */
  static current: Network;
  readonly hosts: NetworkHost[] = [];
  /** How often a host has found a floating address in use. */
  addressConflicts = 0;
  /** The floating addresses on the hosts' interfaces, each with the time at which the kernel removes it. */
  readonly leases = new Set<{ readonly address: string; readonly host: NetworkHost; until: number }>();
  readonly sites = new Sites<NetworkHost>();
  /** Each says whether it drops the packets from one host to another. */
  readonly cuts = new Set<(from: Host, to: Host) => boolean>();
  readonly datagramSockets = new Set<DatagramSocket>();
  /** Owns the timers of packets in transit. */
  readonly #wire: Process;
  readonly #listeners = new Map<string, Acceptor>();
  #lastDatagram: Buffer | undefined;
  #lastPort = 32_768;
  #busyUntil = 0;

  readonly transport: Transport = {
    listen: async ({ port }, accept) => {
      const close = this.listen(port, accept);
      return { address: { host: currentProcess().host.address, port }, close: async () => close() };
    },
    dial: ({ host, port }, { connected, failed }) => ({ cancel: this.dial(host, port, connected, failed) }),
  };

  constructor(wire: Process) {
    this.#wire = wire;
  }

  /** On their LAN. */
  reaches(from: Host, to: Host): boolean {
    return this.sites.shareLan(from, to) && this.isUncut(from, to);
  }

  isUncut(from: Host, to: Host): boolean {
    if (!from.isOn || !to.isOn) return false;
    return from === to || !this.cuts.values().some((isCut) => isCut(from, to));
  }

  /** No segment is on its way between two hosts that reach each other. */
  get isIdle(): boolean {
    return this.#busyUntil < now();
  }

  holdersOf(floating: string): NetworkHost[] {
    return [...this.leases].flatMap(({ address, host, until }) =>
      address === floating && until > now() ? [host] : [],
    );
  }

  freePort(): number {
    this.#lastPort += 1;
    return this.#lastPort;
  }

  /** Without a delay, after the LAN's latency. */
  later(work: () => void, delayMs = 1 + Math.floor(this.#wire.rng.next() * 3)): void {
    if (delayMs < RETRANSMIT_MS.first) this.#busyUntil = Math.max(this.#busyUntil, now() + delayMs);
    new Timer(this.#wire, delayMs, work);
  }

  /** For a segment on a site's link, however long that takes. */
  inTransit(work: () => void, at: number): void {
    this.#busyUntil = Math.max(this.#busyUntil, at);
    new Timer(this.#wire, at - now(), work);
  }

  /** Returns the function that stops listening. */
  listen(endpoint: Endpoint, accept: Acceptor['accept']): () => void {
    const owner = currentProcess();
    const key = `${owner.host.name} ${endpoint}`;
    if (this.#listeners.has(key)) throw systemError('EADDRINUSE', key);
    const close = (): void => {
      if (owner.resources.delete(close)) this.#listeners.delete(key);
    };
    this.#listeners.set(key, { owner, accept });
    owner.resources.add(close);
    return close;
  }

  /** Returns the function that gives up. */
  dial(address: string, endpoint: Endpoint, connected: Acceptor['accept'], failed: (code: string) => void): () => void {
    const owner = currentProcess();
    const attempt = (count: number): void => {
      const dialled = { host: this.sites.names.get(address) ?? address, port: Number(endpoint) || 0 };
      const route = this.sites.route(owner.host, dialled, this.#hostAt(dialled.host, owner.host));
      const retry = (): void => {
        timer = new Timer(owner, 1_000, () => attempt(count + 1));
      };
      if (route === undefined || !this.isUncut(owner.host, route.target) || !this.isUncut(route.target, owner.host))
        return count < DIAL_ATTEMPTS ? retry() : failed('EHOSTUNREACH');
      const { target, port, site } = route;
      const connect = (): void => {
        const acceptor = target.publishedPort?.(port) ?? this.#listeners.get(`${target.name} ${port || endpoint}`);
        if (acceptor === 'dropped') return retry();
        if (acceptor === undefined) return failed('ECONNREFUSED');
        const from = { host: target === owner.host ? dialled.host : owner.host.address, port: this.freePort() };
        const seenFrom = { ...from, host: site?.publicAddress ?? from.host };
        const seenTo = site === undefined ? dialled : { host: target.address, port };
        const near = new TcpEnd(this, owner, from, dialled, true);
        const far = new TcpEnd(this, acceptor.owner, seenTo, seenFrom, false);
        near.peer = far;
        far.peer = near;
        near.flow = site && new NatFlow(site, this.sites, now());
        far.flow = near.flow;
        new Timer(acceptor.owner, 0, () => acceptor.accept(far));
        connected(near);
      };
      if (site === undefined) connect();
      else timer = new Timer(owner, site.link.roundTripMs, connect);
    };
    let timer = new Timer(owner, 1, () => attempt(1));
    return () => timer.cancel();
  }

  sendDatagram(
    { owner: { host }, port: fromPort }: DatagramSocket,
    bytes: Buffer,
    address: string,
    port: number,
  ): void {
    this.#lastDatagram = bytes;
    const target = this.#hostAt(address, host);
    const from = { address: target === host ? address : host.address, port: fromPort };
    for (const socket of this.datagramSockets) {
      const isAddressed = socket.port === port && (address.startsWith('224.') || socket.owner.host === target);
      if (!isAddressed || !this.reaches(host, socket.owner.host)) continue;
      new Timer(socket.owner, 1, () => this.datagramSockets.has(socket) && socket.receive(bytes, from));
    }
  }

  /** A datagram and its response, without latency. */
  exchange(address: string, port: number, request: Buffer): Buffer | undefined {
    const { host } = currentProcess();
    const server = this.datagramSockets
      .values()
      .find((each) => each.owner.host.address === address && each.port === port);
    if (server === undefined || server.owner.stalledUntil > now() || !this.reaches(host, server.owner.host))
      return undefined;
    this.#lastDatagram = undefined;
    server.owner.run(() => server.receive(request, { address: host.address, port: this.freePort() }));
    return this.reaches(server.owner.host, host) ? this.#lastDatagram : undefined;
  }

  #hostAt(address: string, self: NetworkHost): NetworkHost | undefined {
    if (address === '127.0.0.1') return self;
    return this.hosts.find((host) => host.address === address) ?? this.holdersOf(address)[0];
  }
}

/** Bytes, or the end of the stream. */
type Segment = Uint8Array | CloseReason;

class TcpEnd implements Connection {
  readonly writableLength = 0;
  readonly local: Address;
  readonly remote: Address;
  readonly outgoing: boolean;
  peer!: TcpEnd;
  /** Set if the connection crosses a site's link. */
  flow: NatFlow | undefined;
  readonly #network: Network;
  readonly #owner: Process;
  readonly #bootedAt: number;
  readonly #unsent: Segment[] = [];
  readonly #unread: Segment[] = [];
  #events: ConnectionEvents | undefined;
  #isPaused = false;
  #isClosed = false;

  constructor(network: Network, owner: Process, local: Address, remote: Address, outgoing: boolean) {
    this.#network = network;
    this.#owner = owner;
    this.#bootedAt = owner.host.bootedAt;
    this.local = local;
    this.remote = remote;
    this.outgoing = outgoing;
    owner.resources.add(this.destroy);
  }

  listen(events: ConnectionEvents): void {
    this.#events = events;
    this.#receive([]);
  }

  write(bytes: Uint8Array): boolean {
    if (this.#isClosed) return true;
    const copy = new Uint8Array(bytes);
    for (const piece of this.flow === undefined ? [copy] : piecesOf(copy)) this.#send(piece);
    return true;
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#receive([]);
  }

  end(): void {
    this.destroy();
  }

  readonly destroy = (): void => {
    if (this.#isClosed) return;
    this.#send('remote');
    this.#close('local');
  };

  #close(reason: CloseReason): void {
    this.#isClosed = true;
    this.#owner.resources.delete(this.destroy);
    new Timer(this.#owner, 0, () => this.#events?.closed(reason));
  }

  #send(segment: Segment): void {
    if (this.#unsent.push(segment) === 1) this.#network.later(() => this.#transmit(RETRANSMIT_MS.first));
  }

  #transmit(retryMs: number): void {
    const { host } = this.#owner;
    const other = this.peer.#owner.host;
    if (!host.isOn || host.bootedAt !== this.#bootedAt) return;
    const canReset = this.#passes(other, host);
    if (!this.#passes(host, other) || (this.peer.#isClosed && !canReset))
      return this.#network.later(() => this.#transmit(Math.min(RETRANSMIT_MS.max, 2 * retryMs)), retryMs);
    if (this.flow !== undefined && !this.peer.#isClosed) return this.#transmitFirst(this.flow);
    const segments = this.#unsent.splice(0);
    // The reset follows what the peer sent before it closed.
    if (this.peer.#isClosed) this.#network.later(() => this.#receive(['broken']), 5 + 2 * (this.flow?.delayMs ?? 0));
    else this.peer.#receive(segments);
  }

  /** One segment at a time, so that connections share the link and an outage stops the rest. */
  #transmitFirst(flow: NatFlow): void {
    const segment = this.#unsent[0]!;
    const sentAt = flow.transmit(
      this.outgoing ? 'up' : 'down',
      typeof segment === 'string' ? 0 : segment.length,
      now(),
    );
    this.#network.inTransit(() => this.peer.#receive([segment]), sentAt + flow.delayMs);
    this.#network.inTransit(() => {
      this.#unsent.shift();
      if (this.#unsent.length > 0) this.#transmit(RETRANSMIT_MS.first + 2 * flow.delayMs);
    }, sentAt);
  }

  #passes(from: Host, to: Host): boolean {
    if (this.flow === undefined) return this.#network.reaches(from, to);
    return this.flow.passes(now()) && this.#network.isUncut(from, to);
  }

  #receive(segments: readonly Segment[]): void {
    if (this.#unread.push(...segments) > 0) new Timer(this.#owner, 0, () => this.#read());
  }

  #read(): void {
    while (this.#events !== undefined && !this.#isPaused && !this.#isClosed && this.#unread.length > 0) {
      const segment = this.#unread.shift()!;
      if (typeof segment === 'string') this.#close(segment);
      else this.#events.bytes(segment);
    }
  }
}
