/**
 * UDP through the relay. One stream carries the datagrams of all of a service's client sockets for one port. Each frame
 * has the 4 bytes of the flow, which stands for the client's socket, 2 bytes of length, and the payload.
 */
import { createSocket, type RemoteInfo, type Socket } from 'node:dgram';
import { Duplex, PassThrough } from 'node:stream';
import { systemClock } from '#agent/platform/time/clock.ts';
import { SECOND } from '#core/time/time.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';

const HEADER_BYTES = 6;
/** How long datagrams for a port are dropped after its stream has failed. */
const RETRY_MS = SECOND / 2;

export interface Datagram {
  /** An IPv4 address. */
  readonly flow: string;
  readonly payload: Buffer;
}

export function frameOf({ flow, payload }: Datagram): Buffer {
  const header = Buffer.from([...flow.split('.').map(Number), payload.length >> 8, payload.length & 255]);
  return Buffer.concat([header, payload]);
}

/** Another node names the flow of a reply, and must not reach other machines through it. */
const isTranslated = (flow: string): boolean => flow.startsWith('127.');

/** Splits a stream into its datagrams. It holds at most one incomplete frame. */
export class FrameReader {
  #rest = Buffer.alloc(0);

  read(bytes: Uint8Array): readonly Datagram[] {
    const datagrams: Datagram[] = [];
    let rest = Buffer.concat([this.#rest, bytes]);
    while (rest.length >= HEADER_BYTES) {
      const end = HEADER_BYTES + rest.readUInt16BE(4);
      if (rest.length < end) break;
      datagrams.push({ flow: rest.subarray(0, 4).join('.'), payload: rest.subarray(HEADER_BYTES, end) });
      rest = rest.subarray(end);
    }
    this.#rest = rest;
    return datagrams;
  }
}

/** Things that are closed when they are idle, or when they are the least recently used and a new one needs room. */
class RecentlyUsed<Key, Value> {
  /** The least recently used comes first. */
  readonly #entries = new Map<Key, { readonly value: Value; readonly idle: NodeJS.Timeout }>();
  readonly #countMax: number;
  readonly #close: (value: Value) => void;

  constructor(countMax: number, close: (value: Value) => void) {
    this.#countMax = countMax;
    this.#close = close;
  }

  use(key: Key): Value | undefined {
    const entry = this.#entries.get(key);
    if (entry === undefined) return undefined;
    this.#entries.delete(key);
    this.#entries.set(key, entry);
    entry.idle.refresh();
    return entry.value;
  }

  add(key: Key, value: Value): Value {
    this.delete(key);
    const [oldest] = this.#entries.keys();
    if (oldest !== undefined && this.#entries.size >= this.#countMax) this.delete(oldest);
    this.#entries.set(key, { value, idle: systemClock.after(LIMITS.relayedUdpIdleMs, () => this.delete(key)).unref() });
    return value;
  }

  delete(key: Key): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    this.#entries.delete(key);
    clearTimeout(entry.idle);
    this.#close(entry.value);
  }

  clear(): void {
    for (const key of this.#entries.keys()) this.delete(key);
  }
}

interface Channel {
  /** The frames that wait for the stream. It is destroyed when the stream ends. */
  readonly queue: PassThrough;
  /** The monotonic time at which the stream was requested. */
  readonly openedAt: number;
}

/** The client's end: passes what a listener receives to a stream for each port, and sends the replies back. */
export class DatagramSource {
  readonly #listener: Socket;
  readonly #open: (port: number) => Promise<Duplex>;
  /** By the destination's port. */
  readonly #channels = new RecentlyUsed<number, Channel>(LIMITS.relayedUdpPortsMax, ({ queue }) => queue.destroy());
  #isClosed = false;

  constructor(listener: Socket, open: (port: number) => Promise<Duplex>) {
    this.#listener = listener;
    this.#open = open;
  }

  /** The firewall has put the destination's port in the place of the sender's (container-relay.ts). */
  send(payload: Buffer, { address: flow, port }: RemoteInfo): void {
    if (this.#isClosed) return;
    const known = this.#channels.use(port);
    const isUsable = known !== undefined && (!known.queue.destroyed || systemClock.mono() - known.openedAt < RETRY_MS);
    const { queue } = isUsable ? known : this.#channels.add(port, this.#channelTo(port));
    if (!queue.destroyed && queue.writableLength < LIMITS.relayedUdpQueueBytes) queue.write(frameOf({ flow, payload }));
  }

  /** Ends all streams. The next datagram opens a new one. */
  reset(): void {
    this.#channels.clear();
  }

  close(): void {
    this.#isClosed = true;
    this.reset();
  }

  #channelTo(port: number): Channel {
    const queue = new PassThrough();
    const reader = new FrameReader();
    const end = (): void => void queue.destroy();
    const reply = (bytes: Buffer): void => {
      if (queue.destroyed) return;
      this.#channels.use(port);
      for (const { flow, payload } of reader.read(bytes))
        if (isTranslated(flow)) this.#listener.send(payload, port, flow);
    };
    this.#open(port).then((stream) => {
      stream.on('error', end).on('close', end).on('data', reply);
      if (queue.destroyed) stream.destroy();
      else queue.once('close', () => stream.destroy()).pipe(stream);
    }, end);
    return { queue, openedAt: systemClock.mono() };
  }
}

export interface DatagramDestination {
  readonly host: string;
  readonly port: number;
  readonly localAddress?: string | undefined;
}

/** The server's end, which behaves like a TCP socket that carries frames. Each flow has a UDP socket of its own. */
export class DatagramTarget extends Duplex {
  readonly #destination: DatagramDestination;
  readonly #verify: () => Promise<void>;
  readonly #reader = new FrameReader();
  readonly #flows = new RecentlyUsed<string, Socket>(LIMITS.relayedUdpFlowsMax, (socket) => socket.close());
  #verifiedAt = systemClock.mono();

  /** `verify` throws if the destination's address has another owner by now, which UDP would not notice. */
  constructor(destination: DatagramDestination, verify: () => Promise<void> = () => Promise.resolve()) {
    super();
    this.#destination = destination;
    this.#verify = verify;
    setImmediate(() => this.emit('connect'));
  }

  override _read(): void {
    // Datagrams arrive by themselves, and are dropped while the reader is behind.
  }

  override _write(bytes: Buffer, _encoding: BufferEncoding, done: (error?: Error) => void): void {
    this.#send(bytes).then(() => done(), done);
  }

  override _final(done: () => void): void {
    this.#flows.clear();
    this.push(null);
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#flows.clear();
    done(error);
  }

  async #send(bytes: Buffer): Promise<void> {
    if (systemClock.mono() - this.#verifiedAt >= SECOND) {
      await this.#verify();
      this.#verifiedAt = systemClock.mono();
    }
    if (this.destroyed) return;
    const { host, port } = this.#destination;
    for (const { flow, payload } of this.#reader.read(bytes))
      (this.#flows.use(flow) ?? this.#flows.add(flow, this.#socketFor(flow))).send(payload, port, host);
  }

  #socketFor(flow: string): Socket {
    const { host, port, localAddress } = this.#destination;
    const socket = createSocket('udp4');
    socket.on('error', () => this.#flows.delete(flow));
    socket.on('message', (payload, from) => {
      if (from.address !== host || from.port !== port) return;
      this.#flows.use(flow);
      if (this.readableLength < LIMITS.relayedUdpQueueBytes) this.push(frameOf({ flow, payload }));
    });
    return socket.bind(0, localAddress);
  }
}
