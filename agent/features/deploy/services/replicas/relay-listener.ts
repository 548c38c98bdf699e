/** The sockets on which the relay accepts one service's TCP and UDP traffic for one destination. */
import type { Socket as UdpSocket } from 'node:dgram';
import type { AddressInfo, Server, Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { Port } from '#agent/features/deploy/ingress/public/publication.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { RELAY_HOST, type RelayPorts } from '#agent/platform/workloads/containers.ts';
import { listenersPort } from '#agent/platform/workloads/ports.ts';
import { SECOND } from '#core/time/time.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import { DatagramSource } from './relay-datagrams.ts';

/** Opens a stream to a port of the destination. Rejects if there is no way to it. */
export type Dial = (port: Port) => Promise<Duplex>;

export class RelayListener {
  readonly ports: RelayPorts;
  readonly #platform: Platform;
  readonly #service: string;
  readonly #sockets: readonly [Server, UdpSocket];
  readonly #datagrams: DatagramSource;
  /** The last check of the firewall, with its monotonic time. It is forgotten if it fails. */
  #guard: { readonly at: number; readonly check: Promise<void> } | undefined;

  static async open(platform: Platform, service: string, dial: Dial): Promise<RelayListener> {
    const listeners = platform.machine.use(listenersPort);
    const server = (await listeners.open({ protocol: 'tcp', host: RELAY_HOST, port: 0 })) as Server;
    try {
      const socket = (await listeners.open({ protocol: 'udp', host: RELAY_HOST, port: 0 })) as UdpSocket;
      return new RelayListener(platform, service, [server, socket], dial);
    } catch (error) {
      server.close();
      throw error;
    }
  }

  private constructor(platform: Platform, service: string, sockets: readonly [Server, UdpSocket], dial: Dial) {
    const [server, socket] = sockets;
    this.#platform = platform;
    this.#service = service;
    this.#sockets = sockets;
    this.ports = { tcp: (server.address() as AddressInfo).port, udp: socket.address().port };
    this.#datagrams = new DatagramSource(socket, (port) => dial({ port, protocol: 'udp' }));
    // A failed accept or send concerns one client.
    for (const each of sockets) each.on('error', () => undefined);
    socket.on('message', (payload, from) => {
      this.#requireGuard()
        .then(() => this.#datagrams.send(payload, from))
        .catch(() => undefined);
    });
    server.on('connection', (client) => {
      client.allowHalfOpen = true;
      client.on('error', () => client.destroy());
      // The firewall has put the destination's port in the place of the client's (container-relay.ts).
      const { remotePort: port = 0 } = client;
      this.#requireGuard()
        .then(() => dial({ port, protocol: 'tcp' }))
        .then((target) => join(client, target))
        .catch(() => reset(client));
    });
  }

  /** Makes UDP follow a destination that has moved. */
  redirect(): void {
    this.#datagrams.reset();
  }

  /** Open TCP connections stay. */
  close(): void {
    this.#datagrams.close();
    for (const socket of this.#sockets) socket.close();
  }

  /** Until the service's rules are loaded, any program of the node could pose as one of its containers. */
  #requireGuard(): Promise<void> {
    const { clock, workloads } = this.#platform;
    if (this.#guard !== undefined && clock.mono() - this.#guard.at < SECOND) return this.#guard.check;
    const check = workloads.containers.guardsRelay(this.#service, this.ports.tcp).then((isGuarded) => {
      if (isGuarded) return;
      this.#guard = undefined;
      throw new Error('the firewall does not guard the relay');
    });
    this.#guard = { at: clock.mono(), check };
    return check;
  }
}

/** Closes a connection so that its other end sees an error, and not the orderly end of the data. */
function reset(socket: Socket): void {
  if (!socket.destroyed) socket.resetAndDestroy();
}

/** Pipes two connections into each other. Each direction ends by itself, and an error on one side ends both. */
function join(client: Socket, server: Duplex): void {
  server.on('error', () => reset(client));
  if (client.destroyed) return void server.destroy();
  client.once('close', (hasFailed) => {
    // After an orderly end, the server's side still sends the last bytes.
    if (hasFailed || !client.readableEnded || !server.readableEnded) server.destroy();
  });
  client.setNoDelay().setKeepAlive(true, LIMITS.relayKeepAliveMs).pipe(server).pipe(client);
}
