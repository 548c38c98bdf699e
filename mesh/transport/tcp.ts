/** The TCP transport. Nagle's algorithm is off, because the session already writes once per event-loop turn. Timeouts are left to the protocol machines. */
import { type Server, type Socket, connect, createServer, isIP } from 'node:net';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { freeBuffer } from '#core/node/free-buffer.ts';
import { connectOutgoing } from '#core/node/outgoing.ts';
import { returnOnceSent } from '#core/node/send-buffers.ts';
import { BACKLOG, WRITABLE_BYTES_HIGH, READ_SLICE_MS, RELEASED_BYTES_MIN } from './limits.ts';
import { acceptBulk, dialBulk } from './tls-psk.ts';
import type {
  Address,
  BulkAcceptor,
  CloseReason,
  Connection,
  ConnectionEvents,
  DialEvents,
  Dialling,
  Listener,
  Transport,
} from './transport.ts';

/**
 * Creates the TCP transport. `from` is the local address to dial from; if it is absent, the operating system chooses.
 */
export function createTcpTransport({ from }: { readonly from?: string } = {}): Transport {
  return {
    listen: listenTcp,
    dial: (address, events) => dialTcp(address, from, events),
    dialBulk: (address, credentials, events) => dialBulk(address, from, credentials, events),
  };
}

function listenTcp(address: Address, accept: (connection: Connection) => void): Promise<Listener> {
  const server = createServer({ noDelay: true, pauseOnConnect: true, highWaterMark: WRITABLE_BYTES_HIGH }, (socket) => {
    // A connection that is gone before it is accepted has no addresses any more.
    if (socket.remoteAddress === undefined) socket.destroy();
    else accept(new TcpConnection(socket, false));
  });
  return new Promise((resolve, reject) => {
    server.once('error', (error: Error & { code?: string }) => {
      reject(
        new Fault(
          ERROR_CODE.meshPortUnavailable,
          `port ${String(address.port)} on ${address.host} cannot be opened: ${error.code ?? error.message}`,
          { cause: error },
        ),
      );
    });
    server.listen({ host: address.host, port: address.port, backlog: BACKLOG }, () => {
      // After start-up an error can only concern one connection (out of descriptors); it must not end the process.
      server.removeAllListeners('error').on('error', () => undefined);
      resolve({ address: addressOf(server, address), close: () => closed(server) });
    });
  });
}

function addressOf(server: Server, asked: Address): Address {
  const bound = server.address();
  return bound === null || typeof bound === 'string' ? asked : { host: bound.address, port: bound.port };
}

/**
 * Closes the server, and resolves one event-loop turn later, when the port is free. Node's own callback would also wait
 * for every accepted connection to end.
 */
function closed(server: Server): Promise<void> {
  server.close();
  return new Promise((resolve) => setImmediate(resolve));
}

function dialTcp(address: Address, from: string | undefined, events: DialEvents): Dialling {
  if (from === undefined && isIP(address.host) === 0) return dialName(address, events);
  const socket = connect({
    host: address.host,
    port: address.port,
    noDelay: true,
    ...(from === undefined ? {} : { localAddress: from }),
  });
  let settled = false;
  socket.once('error', (error: Error & { code?: string }) => {
    if (settled) return;
    settled = true;
    events.failed(error.code ?? error.message);
  });
  socket.once('connect', () => {
    if (settled) return;
    settled = true;
    events.connected(new TcpConnection(socket, true));
  });
  return {
    cancel() {
      if (settled) return;
      settled = true;
      socket.on('error', () => undefined);
      socket.destroy();
    },
  };
}

/**
 * Dials a host name. A name may have several addresses, and Node's own `connect` would give up on each after 250 ms.
 */
function dialName({ host, port }: Address, events: DialEvents): Dialling {
  const cancelled = new AbortController();
  let settled = false;
  const settle = (report: () => void): void => {
    settled = true;
    if (!cancelled.signal.aborted) report();
  };
  void connectOutgoing(host, port, cancelled.signal).then(
    (socket) => settle(() => events.connected(new TcpConnection(socket.setNoDelay(), true))),
    (error: NodeJS.ErrnoException) => settle(() => events.failed(error.code ?? error.message)),
  );
  return {
    cancel() {
      if (!settled) cancelled.abort();
    },
  };
}

/** A connection over a TCP socket. Invariant: `closed` is delivered exactly once, after the last bytes. */
class TcpConnection implements Connection {
  readonly remote: Address;
  readonly local: Address;
  readonly outgoing: boolean;
  readonly #socket: Socket;
  #events: ConnectionEvents | undefined;
  #reason: CloseReason | undefined;
  #paused = false;
  /** Time spent on this connection's bytes since it last yielded. */
  #busyMs = 0;

  constructor(socket: Socket, outgoing: boolean) {
    this.#socket = socket;
    this.outgoing = outgoing;
    // Save the addresses now, because Node clears them when the socket closes.
    this.remote = { host: plain(socket.remoteAddress), port: socket.remotePort ?? 0 };
    this.local = { host: plain(socket.localAddress), port: socket.localPort ?? 0 };
    socket.pause();
    socket.on('error', () => {
      this.#reason ??= 'broken';
    });
    socket.on('end', () => {
      this.#reason ??= 'remote';
    });
    socket.on('close', () => {
      this.#reason ??= 'broken';
      this.#deliverClosed();
    });
  }

  get writableLength(): number {
    return this.#socket.writableLength;
  }

  listen(events: ConnectionEvents): void {
    this.#events = events;
    this.#socket.on('data', (chunk: Uint8Array) => {
      const began = performance.now();
      // Pass a plain Uint8Array. Each frame takes several views of the chunk, and these cost a third as much as views
      // of a Buffer.
      events.bytes(new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.byteLength));
      this.#busyMs += performance.now() - began;
      if (this.#busyMs >= READ_SLICE_MS) this.#yield();
    });
    this.#socket.on('drain', () => {
      events.drained();
    });
    if (this.#socket.closed)
      queueMicrotask(() => {
        this.#deliverClosed();
      });
    else if (!this.#paused) this.#socket.resume();
  }

  write(bytes: Uint8Array): boolean {
    return this.#socket.writable ? this.#socket.write(bytes, returnOnceSent(bytes)) : true;
  }

  acceptBulk(hello: Uint8Array, acceptor: BulkAcceptor): void {
    this.#paused = true;
    acceptBulk(this.#socket, hello, acceptor);
  }

  release(chunk: Uint8Array): void {
    if (chunk.length >= RELEASED_BYTES_MIN) freeBuffer(chunk);
  }

  pause(): void {
    this.#paused = true;
    this.#socket.pause();
  }

  resume(): void {
    this.#paused = false;
    if (this.#events !== undefined) this.#socket.resume();
  }

  end(): void {
    this.#reason ??= 'local';
    this.#socket.end();
    // Whatever still arrives is read and dropped, so that the other side's FIN is seen.
    this.#socket.resume();
  }

  destroy(): void {
    this.#reason ??= 'local';
    this.#socket.destroy();
  }

  /**
   * Pauses reading until the next event-loop turn. Node reads up to 2 MiB from one socket before it serves another,
   * which would let one sender delay all other connections.
   */
  #yield(): void {
    this.#busyMs = 0;
    this.#socket.pause();
    setImmediate(() => {
      if (!this.#paused || this.#reason !== undefined) this.#socket.resume();
    });
  }

  #deliverClosed(): void {
    const events = this.#events;
    if (events === undefined || this.#reason === undefined) return;
    this.#events = undefined;
    events.closed(this.#reason);
  }
}

/**
 * Converts an IPv4-mapped address such as `::ffff:10.0.0.1` to `10.0.0.1`, so that a machine has the same address on
 * IPv4 and IPv6 listeners.
 */
function plain(address: string | undefined): string {
  return address?.replace(/^::ffff:(?=\d+\.)/, '') ?? '';
}
