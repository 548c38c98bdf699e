/**
 * An in-process transport that behaves like TCP, for tests. Each transport is one named machine on a shared network. Events are always delivered in a later
 * microtask.
 */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { WRITABLE_BYTES_HIGH } from './limits.ts';
import type {
  Address,
  CloseReason,
  Connection,
  ConnectionEvents,
  DialEvents,
  Dialling,
  Listener,
  Transport,
} from './transport.ts';

type Accept = (connection: Connection) => void;

/** An in-memory network of machines that can reach each other. */
export interface MemoryNetwork {
  machine(host: string): Transport;
  /** Breaks every connection between two machines, as a pulled cable and a timeout would. */
  sever(a: string, b: string): void;
}

export function createMemoryNetwork(): MemoryNetwork {
  const listeners = new Map<string, Accept>();
  const connections = new Set<MemoryConnection>();
  let portNext = 49_152;

  const freePort = (): number => {
    portNext += 1;
    return portNext;
  };

  const machine = (host: string): Transport => ({
    listen(address, accept): Promise<Listener> {
      const bound: Address = { host, port: address.port === 0 ? freePort() : address.port };
      const name = nameOf(bound);
      if (listeners.has(name))
        return Promise.reject(
          new Fault(ERROR_CODE.meshPortUnavailable, `port ${bound.port} on ${host} cannot be opened: EADDRINUSE`),
        );
      listeners.set(name, accept);
      return Promise.resolve({
        address: bound,
        close: () => {
          listeners.delete(name);
          return Promise.resolve();
        },
      });
    },
    dial(address, events): Dialling {
      let cancelled = false;
      queueMicrotask(() => {
        if (cancelled) return;
        const accept = listeners.get(nameOf(address));
        if (accept === undefined) events.failed('ECONNREFUSED');
        else connectPair({ host, port: freePort() }, address, accept, events);
      });
      return {
        cancel() {
          cancelled = true;
        },
      };
    },
  });

  const connectPair = (from: Address, to: Address, accept: Accept, events: DialEvents): void => {
    const near = new MemoryConnection(from, to, true);
    const far = new MemoryConnection(to, from, false);
    near.join(far);
    far.join(near);
    connections.add(near);
    accept(far);
    events.connected(near);
  };

  return {
    machine,
    sever(a, b) {
      for (const connection of connections) {
        const ends = [connection.local.host, connection.remote.host];
        if (ends.includes(a) && ends.includes(b)) connection.sever();
        if (connection.isClosed) connections.delete(connection);
      }
    },
  };
}

function nameOf(address: Address): string {
  return `${address.host}:${address.port}`;
}

/**
 * One end of an in-memory connection. Invariants: `#inbox` holds the bytes that the other end wrote and that are not
 * yet delivered; `closed` is delivered once and last.
 */
class MemoryConnection implements Connection {
  readonly local: Address;
  readonly remote: Address;
  readonly outgoing: boolean;
  #peer: MemoryConnection | undefined;
  #events: ConnectionEvents | undefined;
  #inbox: Uint8Array[] = [];
  #inboxBytes = 0;
  #paused = false;
  #scheduled = false;
  #mustDrain = false;
  #writeEnded = false;
  /** The reason for closing, set when nothing more will arrive. It is delivered once the inbox is empty. */
  #ending: CloseReason | undefined;
  #closed = false;

  constructor(local: Address, remote: Address, outgoing: boolean) {
    this.local = local;
    this.remote = remote;
    this.outgoing = outgoing;
  }

  /** Whether the `closed` event has been delivered. */
  get isClosed(): boolean {
    return this.#closed;
  }

  get writableLength(): number {
    return this.#peer?.unread ?? 0;
  }

  /** The number of bytes that have arrived but are not yet delivered. */
  get unread(): number {
    return this.#inboxBytes;
  }

  join(peer: MemoryConnection): void {
    this.#peer = peer;
  }

  listen(events: ConnectionEvents): void {
    this.#events = events;
    this.#schedule();
  }

  write(bytes: Uint8Array): boolean {
    const peer = this.#peer;
    if (this.#writeEnded || this.#ending !== undefined || peer === undefined) return true;
    peer.receive(bytes);
    this.#mustDrain ||= peer.unread >= WRITABLE_BYTES_HIGH;
    return !this.#mustDrain;
  }

  pause(): void {
    this.#paused = true;
  }

  resume(): void {
    this.#paused = false;
    this.#schedule();
  }

  end(): void {
    if (this.#writeEnded) return;
    this.#writeEnded = true;
    this.#peer?.finish('remote');
    this.#drop();
    this.finish('local');
  }

  destroy(): void {
    if (this.#closed) return;
    this.#writeEnded = true;
    this.#peer?.cut('broken');
    this.cut('local');
  }

  /** Closes both ends as broken, dropping their undelivered bytes. */
  sever(): void {
    this.#peer?.cut('broken');
    this.cut('broken');
  }

  receive(bytes: Uint8Array): void {
    if (bytes.length === 0 || this.#writeEnded || this.#closed) return;
    this.#inbox.push(bytes);
    this.#inboxBytes += bytes.length;
    this.#schedule();
  }

  /** Closes this end once the bytes that have already arrived are delivered. */
  finish(reason: CloseReason): void {
    this.#ending ??= reason;
    this.#schedule();
  }

  /** Closes this end, dropping the bytes that are not yet delivered. */
  cut(reason: CloseReason): void {
    this.#drop();
    this.finish(reason);
  }

  onPeerRead(): void {
    if (!this.#mustDrain || (this.#peer?.unread ?? 0) > 0) return;
    this.#mustDrain = false;
    queueMicrotask(() => {
      if (!this.#closed && this.#ending === undefined) this.#events?.drained();
    });
  }

  #drop(): void {
    this.#inbox = [];
    this.#inboxBytes = 0;
  }

  #schedule(): void {
    if (this.#scheduled || this.#closed || this.#events === undefined) return;
    this.#scheduled = true;
    queueMicrotask(() => {
      this.#scheduled = false;
      this.#deliver();
    });
  }

  #deliver(): void {
    while (!this.#paused && !this.#closed) {
      const chunk = this.#inbox.shift();
      if (chunk === undefined) break;
      this.#inboxBytes -= chunk.length;
      this.#events?.bytes(chunk);
    }
    this.#peer?.onPeerRead();
    if (this.#ending === undefined || this.#inbox.length > 0 || this.#closed) return;
    this.#closed = true;
    this.#events?.closed(this.#ending);
  }
}
