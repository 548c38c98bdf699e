/** Keeps the wanted ports open, and remembers why one could not be opened. */
import type { Socket as UdpSocket } from 'node:dgram';
import { Server, type Socket } from 'node:net';
import type { Binding, Bound, ListenerCalls } from '#agent/platform/workloads/ports.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { INGRESS_LIMITS as LIMITS } from './limits.ts';

export interface Listener extends Binding {
  /** What the listener serves. Listeners with the same purpose, address and port are interchangeable. */
  readonly purpose: 'http' | 'https' | 'dns' | 'forward';
}

export interface Handlers {
  readonly tcp: (socket: Socket) => void;
  readonly udp?: (socket: UdpSocket) => void;
}

interface Entry {
  readonly listener: Listener;
  bound?: Bound;
  failure?: string | undefined;
  /** The monotonic time of the next attempt to open the port. Infinity while it is open or being opened. */
  retryAt: number;
}

const keyOf = ({ purpose, protocol, host = '', port }: Listener): string =>
  `${purpose} ${protocol} ${host} ${String(port)}`;

export class Listeners {
  readonly #entries = new Map<string, Entry>();
  readonly #connections = new Set<Socket>();
  readonly #onChange: (() => void) | undefined;
  readonly #ports: Pick<ListenerCalls, 'open'>;
  readonly #handlersOf: (listener: Listener) => Handlers;

  constructor(ports: Pick<ListenerCalls, 'open'>, handlersOf: (listener: Listener) => Handlers, onChange?: () => void) {
    this.#ports = ports;
    this.#handlersOf = handlersOf;
    this.#onChange = onChange;
  }

  /**
   * Opens the wanted listeners. Closes all other listeners before it returns, because a replica may be about to use
   * their ports. Their open connections stay.
   */
  set(wanted: readonly Listener[]): void {
    const byKey = new Map(wanted.map((listener) => [keyOf(listener), listener]));
    for (const [key, { bound }] of this.#entries) if (!byKey.has(key) && this.#entries.delete(key)) bound?.close();
    for (const [key, listener] of byKey) {
      const entry = this.#entries.get(key) ?? { listener, retryAt: 0 };
      this.#entries.set(key, entry);
      if (entry.retryAt <= systemClock.mono()) void this.#open(key, entry).then(this.#onChange);
    }
  }

  has(port: number, protocol: Binding['protocol']): boolean {
    return this.#on(port, protocol).some(({ failure }) => failure === undefined);
  }

  /** Returns the listeners that are open, or are being opened for the first time. */
  working(): readonly Listener[] {
    return [...this.#entries.values()].flatMap(({ listener, failure }) => (failure === undefined ? listener : []));
  }

  isOpening(port: number, protocol: Binding['protocol']): boolean {
    return this.#on(port, protocol).some(({ bound, failure }) => bound === undefined && failure === undefined);
  }

  failureOf(port: number, protocol: Binding['protocol']): string | undefined {
    return this.#on(port, protocol).find(({ failure }) => failure !== undefined)?.failure;
  }

  close(): void {
    this.set([]);
    for (const socket of this.#connections) socket.destroy();
  }

  #on(port: number, protocol: Binding['protocol']): readonly Entry[] {
    return [...this.#entries.values()].filter(
      ({ listener }) => listener.port === port && listener.protocol === protocol,
    );
  }

  async #open(key: string, entry: Entry): Promise<void> {
    const { protocol, host, port } = entry.listener;
    const { tcp, udp } = this.#handlersOf(entry.listener);
    entry.retryAt = Infinity;
    try {
      const bound = await this.#ports.open({ protocol, host, port });
      if (this.#entries.get(key) !== entry) return void bound.close();
      Object.assign(entry, { bound, failure: undefined });
      // A failed send or accept concerns one client.
      bound.on('error', () => undefined);
      if (!(bound instanceof Server)) return udp?.(bound);
      bound.maxConnections = LIMITS.connectionsMax;
      bound.on('connection', (socket) => {
        socket.allowHalfOpen = true;
        socket.setNoDelay().on('error', () => socket.destroy());
        this.#connections.add(socket.once('close', () => this.#connections.delete(socket)));
        tcp(socket);
      });
    } catch (error) {
      // Opening a low port starts a process, so a lasting failure is tried less often.
      entry.retryAt = systemClock.mono() + (entry.failure === undefined ? LIMITS.retryMs / 5 : 6 * LIMITS.retryMs);
      entry.failure = messageOf(error);
    }
  }
}
