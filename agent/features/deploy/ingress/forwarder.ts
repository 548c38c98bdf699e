/** Forwards the traffic of published names. It does not depend on the mesh, so the interim proxy runs it too. */
import type { ListenerCalls } from '#agent/platform/workloads/ports.ts';
import { serveDnsTcp, serveDnsUdp, type Zone } from './dns.ts';
import { type Handlers, type Listener, Listeners } from './listeners.ts';
import type { Networks } from './networks.ts';
import { Pool } from './pool.ts';
import { forwardTcp, forwardUdp } from './port-proxy.ts';
import { isSamePort, type Port, type Publication } from './public/publication.ts';
import { type WebParts, WebServer } from './web-server.ts';

interface Parts extends Omit<WebParts, 'listeners'> {
  readonly networks: Networks;
  /** Resolves a host for a DNS query that has arrived at this node's address `asked`. */
  resolve(host: string, asked: string): ReturnType<Zone['resolve']>;
}

export class Forwarder {
  readonly listeners: Listeners;
  /** The backend pool of each name. The pool of a removed name stays until its connections have ended. */
  readonly pools = new Map<string, Pool>();
  readonly #parts: Parts;
  readonly #web: WebServer;
  #served: readonly Pool[] = [];

  constructor(parts: Parts, ports: Pick<ListenerCalls, 'open'>, onChange?: () => void) {
    this.#parts = parts;
    this.listeners = new Listeners(ports, (listener) => this.#handlersOf(listener), onChange);
    this.#web = new WebServer({ ...parts, listeners: this.listeners });
  }

  route(publications: readonly Publication[], self: string): void {
    this.#served = publications.map((publication) => {
      const pool = this.pools.get(publication.name) ?? new Pool(publication, this.#parts.networks);
      this.pools.set(publication.name, pool);
      pool.update(publication);
      return pool;
    });
    this.#web.set(this.#served, self);
    const served = new Set(this.#served);
    for (const [name, pool] of this.pools) if (pool.isIdle && !served.has(pool)) this.pools.delete(name);
  }

  close(): void {
    this.listeners.close();
    this.#web.close();
  }

  #handlersOf({ purpose, host = '', ...port }: Listener): Handlers {
    if (purpose === 'http') return { tcp: (socket) => this.#web.acceptHttp(socket) };
    if (purpose === 'https') return { tcp: (socket) => this.#web.acceptHttps(socket) };
    if (purpose === 'dns') {
      const zone: Zone = {
        admits: (client) => this.#parts.networks.isLocal(client),
        resolve: (name) => this.#parts.resolve(name, host),
      };
      return { tcp: (socket) => serveDnsTcp(socket, zone), udp: (socket) => serveDnsUdp(socket, zone) };
    }
    return {
      tcp: (socket) => {
        const found = this.#routeOf(port);
        if (found === undefined) socket.destroy();
        else forwardTcp(...found, socket);
      },
      udp: (socket) => forwardUdp(socket, () => this.#routeOf(port)),
    };
  }

  #routeOf(port: Port): readonly [Pool, number] | undefined {
    for (const pool of this.#served) {
      const found = pool.publication.ports.find((each) => isSamePort(each, port));
      if (found !== undefined) return [pool, found.target];
    }
    return undefined;
  }
}
