/** Forwards TCP connections and UDP datagrams. */
import { createSocket, type RemoteInfo, type Socket as UdpSocket } from 'node:dgram';
import { connect, Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { systemClock } from '#agent/platform/time/clock.ts';
import { INGRESS_LIMITS as LIMITS } from './limits.ts';
import type { Outcome, Pool, Target } from './pool.ts';

const KEEP_ALIVE_MS = 30_000;

export const clientOf = ({ remoteAddress = '' }: Socket): string => remoteAddress.replace(/^::ffff:(?=\d+\.)/, '');

export function limitConnect(socket: Duplex & { readonly connecting: boolean }): void {
  if (!socket.connecting) return;
  const ms = socket instanceof Socket ? LIMITS.connectMs : LIMITS.tunnelConnectMs;
  const timer = systemClock.after(ms, () => socket.destroy(new Error('it does not accept connections')));
  socket.once('connect', () => clearTimeout(timer)).once('close', () => clearTimeout(timer));
}

/**
 * Pipes a client's and a backend's connections into each other. Each direction ends by itself, and an error on one side
 * ends both.
 */
export function splice(pool: Pool, node: string, client: Duplex, backend: Duplex): void {
  const abort = (): void => {
    client.destroy();
    backend.destroy();
  };
  backend.once('close', pool.track(node, abort));
  if (client.destroyed) return abort();
  for (const [from, to] of [[client, backend] as const, [backend, client] as const]) {
    from.allowHalfOpen = true;
    if (from instanceof Socket) from.setTimeout(0).setNoDelay().setKeepAlive(true, KEEP_ALIVE_MS);
    from.on('error', abort).once('close', () => closeSoon(to));
    from.pipe(to);
  }
}

/** Closes a connection once it has sent what was written. */
function closeSoon(connection: Duplex): void {
  if (connection.writable) connection.end();
  if (connection.writableFinished) connection.destroy();
  else connection.once('finish', () => connection.destroy());
}

export function forwardTcp(pool: Pool, port: number, client: Socket): void {
  if (!pool.admits(clientOf(client))) return void client.destroy();
  const attempt = ({ node, host, tunnel }: Target): Promise<Outcome> =>
    new Promise((resolve) => {
      const backend: Duplex & { readonly connecting: boolean } = tunnel?.(port) ?? connect({ host, port });
      limitConnect(backend);
      backend.on('error', resolve);
      backend.once('connect', () => {
        splice(pool, node, client, backend);
        resolve(null);
      });
    });
  void pool
    .serve(clientOf(client), attempt, () => client.destroyed)
    .then((reason) => reason === null || client.destroy());
}

interface Flow {
  readonly node: string;
  send(message: Buffer): void;
  close(): void;
}

/**
 * Forwards a listener's datagrams. A client stays with one backend while that is healthy. `route` returns the current
 * pool and target port.
 */
export function forwardUdp(listener: UdpSocket, route: () => readonly [Pool, number] | undefined): void {
  const flows = new Map<string, Flow>();
  const open = (key: string, from: RemoteInfo, pool: Pool, port: number): Flow | undefined => {
    const target = pool.pick(from.address.replace(/^::ffff:/, ''));
    if (target === undefined || target.host === '') return undefined;
    // Each DNS query comes from a new port, so the least recently used flow gives way.
    if (flows.size >= LIMITS.udpFlowsMax) flows.values().next().value?.close();
    const socket = createSocket(target.host.includes(':') ? 'udp6' : 'udp4');
    let waiting: Buffer[] | undefined = [];
    const flow: Flow = {
      node: target.node,
      send: (message) => {
        idle.refresh();
        if (waiting === undefined) socket.send(message);
        else waiting.push(message);
      },
      close: () => {
        if (flows.get(key) !== flow) return;
        flows.delete(key);
        clearTimeout(idle);
        socket.close();
      },
    };
    const idle = systemClock.after(LIMITS.udpIdleMs, () => flow.close()).unref();
    socket.on('error', () => {
      pool.avoid(target.node);
      flow.close();
    });
    socket.on('message', (message) => {
      idle.refresh();
      if (flows.get(key) === flow) listener.send(message, from.port, from.address);
    });
    socket.once('connect', () => {
      for (const message of waiting ?? []) socket.send(message);
      waiting = undefined;
    });
    socket.connect(port, target.host);
    return flow;
  };
  listener.on('message', (message, from) => {
    const [pool, port] = route() ?? [];
    if (pool === undefined || port === undefined || from.port === 0 || !pool.admits(from.address)) return;
    const key = `${from.address} ${String(from.port)}`;
    const known = flows.get(key);
    if (!pool.publication.backends.some(({ node, state }) => node === known?.node && state === 'healthy'))
      known?.close();
    const flow = flows.get(key) ?? open(key, from, pool, port);
    flows.delete(key);
    if (flow !== undefined) flows.set(key, flow);
    flow?.send(message);
  });
  listener.once('close', () => {
    for (const flow of flows.values()) flow.close();
  });
}
