/** `node:net` and `node:dgram` on the simulated LAN, so that the API, the proxy and multicast DNS run unmodified. */
import dgram from 'node:dgram';
import { EventEmitter } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import { Duplex } from 'node:stream';
import type { Connection } from '#mesh/transport/transport.ts';
import { Network } from './network.ts';
import { currentProcess, systemError } from './processes.ts';

/** Adds methods that have no effect on this network. */
function ignore({ prototype }: { prototype: object }, methods: string): void {
  for (const name of methods.split(' '))
    prototype[name] = function () {
      return this;
    };
}

class StreamSocket extends Duplex {
  connecting = true;
  onread: net.OnReadOpts | undefined;
  cancelDial: (() => void) | undefined;
  #connection: Connection | undefined;

  attach(connection: Connection): this {
    const { local, remote } = connection;
    this.#connection = connection;
    this.connecting = false;
    Object.assign(this, { localAddress: local.host, localPort: local.port });
    Object.assign(this, { remoteAddress: remote.host, remotePort: remote.port });
    connection.listen({
      bytes: (bytes) => this.#deliver(Buffer.from(bytes)),
      drained: () => undefined,
      closed: (reason) => {
        if (reason === 'broken') return void this.destroy(systemError('ECONNRESET', 'read'));
        this.push(null);
        this.read(0);
      },
    });
    return this;
  }

  destroySoon(): void {
    this.end(() => this.destroy());
  }

  override _read(): void {
    this.#connection?.resume();
  }

  override _write(bytes: Buffer, encoding: BufferEncoding, done: () => void): void {
    if (this.#connection === undefined) return void this.once('connect', () => this._write(bytes, encoding, done));
    this.#connection.write(bytes);
    done();
  }

  override _final(done: () => void): void {
    this.#connection?.end();
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.cancelDial?.();
    this.#connection?.destroy();
    done(error);
  }

  #deliver(bytes: Buffer): void {
    if (this.onread === undefined) return void this.push(bytes);
    const buffer = this.onread.buffer as Buffer;
    for (let at = 0; at < bytes.length; at += buffer.length) this.onread.callback(bytes.copy(buffer, 0, at), buffer);
  }
}
ignore(StreamSocket, 'setNoDelay setKeepAlive setTimeout ref unref');

function connect(target, hostAfterPort?): StreamSocket {
  const options = typeof target === 'object' ? target : { port: target, host: hostAfterPort };
  const socket = new StreamSocket({ allowHalfOpen: false });
  socket.onread = options.onread;
  socket.cancelDial = Network.current.dial(
    options.host ?? '127.0.0.1',
    options.path ?? options.port,
    (connection) => socket.attach(connection).emit('connect'),
    (code) => socket.destroy(systemError(code, 'connect')),
  );
  return socket;
}

const listening = new WeakMap<net.Server, { readonly port: number; readonly stop: () => void }>();

const serverMethods = {
  listen(this: net.Server, target, ...rest) {
    const network = Network.current;
    const endpoint = (typeof target === 'object' ? target.port : target) || network.freePort();
    const accept = (connection: Connection): void =>
      void this.emit('connection', new StreamSocket({ allowHalfOpen: false }).attach(connection));
    if (typeof rest.at(-1) === 'function') this.once('listening', rest.at(-1));
    try {
      listening.set(this, { port: endpoint, stop: network.listen(endpoint, accept) });
      if (String(endpoint).startsWith('/')) fs.writeFileSync(endpoint, '');
      // An HTTP server has a real timer, which would keep the whole agent in memory.
      currentProcess().resources.add(() => this.close());
      process.nextTick(() => this.emit('listening'));
    } catch (error) {
      process.nextTick(() => this.emit('error', error));
    }
    return this;
  },
  close(this: net.Server, done?: () => void) {
    listening.get(this)?.stop();
    listening.delete(this);
    if (done !== undefined) setImmediate(done);
    return this;
  },
  address(this: net.Server) {
    return { address: '0.0.0.0', family: 'IPv4', port: listening.get(this)?.port };
  },
  get listening(): boolean {
    return listening.has(this);
  },
};

class DatagramSocket extends EventEmitter {
  readonly owner = currentProcess();
  port = 0;
  readonly #isShared: boolean;

  constructor({ signal, reuseAddr = false }: Partial<dgram.SocketOptions>) {
    super();
    this.#isShared = reuseAddr;
    this.owner.resources.add(this.close);
    signal?.addEventListener('abort', this.close);
  }

  bind(port = 0, ...rest): this {
    const sockets = Network.current.datagramSockets;
    const isTaken = sockets.values().some((other) => other.owner.host === this.owner.host && other.port === port);
    if (isTaken && !this.#isShared) {
      process.nextTick(() => this.emit('error', systemError('EADDRINUSE', 'bind')));
      return this;
    }
    this.port = port || Network.current.freePort();
    sockets.add(this);
    if (typeof rest.at(-1) === 'function') this.once('listening', rest.at(-1));
    process.nextTick(() => this.emit('listening'));
    return this;
  }

  send(bytes: Buffer | string, port: number, address: string, done?: (error: null) => void): void {
    if (this.port === 0) this.bind();
    Network.current.sendDatagram(this, Buffer.from(bytes), address, port);
    if (done !== undefined) process.nextTick(done, null);
  }

  receive(bytes: Buffer, from: object): void {
    this.emit('message', bytes, from);
  }

  address(): net.AddressInfo {
    return { address: '0.0.0.0', family: 'IPv4', port: this.port };
  }

  readonly close = (): void => {
    this.owner.resources.delete(this.close);
    Network.current.datagramSockets.delete(this);
  };
}
ignore(DatagramSocket, 'addMembership setMulticastInterface setMulticastTTL setTTL ref unref');

export function installSockets(): void {
  Object.assign(net, { connect, createConnection: connect });
  Object.defineProperties(net.Server.prototype, Object.getOwnPropertyDescriptors(serverMethods));
  Object.assign(dgram, { createSocket: (options) => new DatagramSocket(typeof options === 'string' ? {} : options) });
}
