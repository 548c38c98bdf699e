/** Connections to backends. Each carries one request at a time. */
import type { Duplex } from 'node:stream';
import { systemClock } from '#agent/platform/time/clock.ts';
import { SECOND } from '#core/time/time.ts';
import { connectBackend, tunnelToBackend } from './backend-tls.ts';
import { INGRESS_LIMITS as LIMITS } from './limits.ts';
import type { Target } from './pool.ts';
import { ResponseParser, type ResponsePart } from './response-parser.ts';

const IDLE_MS = 30 * SECOND;
/** The most idle connections that are kept to each backend. */
const IDLE_MAX = 256;
/** The same for tunnels, of which all backends of a node share a limited number. */
const IDLE_TUNNELS_MAX = 32;
/** The read buffer of all connections. Sharing it is safe, because every read is parsed before the next. */
const readBuffer = Buffer.allocUnsafe(65_536);

/** Receives the parts of a response, up to the last part or an error. */
export interface Receiver {
  /** Handles one part. Returning false pauses the connection until `resume`. */
  onPart(part: ResponsePart): boolean;
  /**
   * Handles a failure. If `wasIdle` is true, the backend may have closed the connection before the request, which is no
   * sign of bad health.
   */
  onError(error: Error, wasIdle: boolean): void;
}

/** Controls one request in progress. The methods do nothing once the response has ended or failed. */
export interface Exchange {
  readonly resume: () => void;
  readonly abort: () => void;
}

export class BackendConnections {
  /** The idle connections by target, the most recently used last. */
  readonly #idle = new Map<string, Connection[]>();
  readonly #sockets = new Set<Duplex>();

  /** Sends a request that can be repeated, on an idle connection if there is one. `head` is the whole request. */
  send(target: Target, method: string, head: string, receiver: Receiver): Exchange {
    const key = `${target.tunnel === undefined ? target.host : target.node} ${String(target.http)} ${target.serverName ?? ''}`;
    const idle = this.#idle.get(key)?.pop();
    return (idle ?? this.#open(key, target)).send(method, head, receiver, idle !== undefined);
  }

  /**
   * Sends a request that cannot be repeated. Uses a new connection, which shows that the backend is alive. Nothing has
   * been sent before `onConnect`.
   */
  sendOnce(
    target: Target,
    method: string,
    head: string,
    receiver: Receiver,
    onConnect: (socket: Duplex) => void,
  ): Exchange {
    const connection: Connection = new Connection(target, () => connection.socket.destroy());
    const { socket } = connection;
    this.#sockets.add(socket.once('close', () => this.#sockets.delete(socket)));
    socket.once('connect', () => onConnect(socket));
    return connection.send(method, head, receiver, false);
  }

  close(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  #open(key: string, target: Target): Connection {
    const connection = new Connection(target, () => {
      const idle = this.#idle.get(key) ?? [];
      if (idle.length >= (target.tunnel === undefined ? IDLE_MAX : IDLE_TUNNELS_MAX)) connection.socket.destroy();
      else if (idle.push(connection) === 1) this.#idle.set(key, idle);
    });
    this.#sockets.add(connection.socket);
    connection.socket.once('close', () => {
      this.#sockets.delete(connection.socket);
      const idle = this.#idle.get(key)?.filter((each) => each !== connection) ?? [];
      if (idle.length > 0) this.#idle.set(key, idle);
      else this.#idle.delete(key);
    });
    return connection;
  }
}

class Connection {
  readonly socket: Duplex;
  readonly #parser = new ResponseParser(LIMITS.headerBytesMax);
  readonly #onIdle: () => void;
  #receiver: Receiver | undefined;
  #wasIdle = false;

  constructor(target: Target, onIdle: () => void) {
    this.#onIdle = onIdle;
    this.socket = this.#openTunnel(target) ?? this.#openSocket(target);
    this.socket
      .on('timeout', () => this.#receiver ?? this.socket.destroy())
      .on('end', () => this.#read(null))
      .on('error', (error) => this.#fail(error, this.#wasIdle))
      .on('close', () => this.#fail(new Error('it closed the connection'), this.#wasIdle));
  }

  send(method: string, head: string, receiver: Receiver, wasIdle: boolean): Exchange {
    this.#receiver = receiver;
    this.#wasIdle = wasIdle;
    this.#parser.expect(method);
    this.socket.write(head, 'latin1');
    return {
      resume: () => {
        if (this.#receiver === receiver) this.socket.resume();
      },
      abort: () => {
        if (this.#receiver === receiver) this.#fail(new Error('the connection was lost'), false);
      },
    };
  }

  #openSocket(target: Target): Duplex {
    const onread = { buffer: readBuffer, callback: (size: number) => this.#read(readBuffer.subarray(0, size)) };
    const socket = connectBackend(target, { onread, timeout: IDLE_MS });
    return socket.once('connect', () => socket.setNoDelay().setKeepAlive(true, SECOND));
  }

  #openTunnel(target: Target): Duplex | undefined {
    const tunnel = tunnelToBackend(target);
    if (tunnel === undefined) return undefined;
    const idle = systemClock.after(IDLE_MS, () => tunnel.emit('timeout')).unref();
    return tunnel
      .once('close', () => clearTimeout(idle))
      .on('data', (bytes: Buffer) => {
        idle.refresh();
        if (!this.#read(bytes)) tunnel.pause();
      });
  }

  /** Parses bytes from the backend, or its end for null. Returns whether to continue reading. */
  #read(bytes: Buffer | null): boolean {
    const receiver = this.#receiver;
    if (receiver === undefined || this.socket.destroyed) {
      this.socket.destroy();
      return false;
    }
    const part = this.#parser.read(bytes);
    if (part instanceof Error) {
      this.#fail(part, this.#wasIdle);
      return false;
    }
    if (!part.isLast) return receiver.onPart(part);
    this.#receiver = undefined;
    // TLS delivers what it has already read, so a response can end while its connection is paused.
    this.socket.resume();
    if (this.#parser.isReusable) this.#onIdle();
    else this.socket.destroy();
    receiver.onPart(part);
    return true;
  }

  #fail(error: Error, wasIdle: boolean): void {
    const receiver = this.#receiver;
    this.#receiver = undefined;
    this.socket.destroy();
    receiver?.onError(error, wasIdle);
  }
}
