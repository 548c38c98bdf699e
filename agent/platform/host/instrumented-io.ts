/** The mesh node's network and disk, wrapped to count traffic and to let a drill inject faults. */
import fs from 'node:fs';
import { systemClock } from '../time/clock.ts';
import type { DiskCalls } from '#core/node/disk.ts';
import type {
  Address,
  BulkAcceptor,
  BulkReadEvents,
  Connection,
  ConnectionEvents,
  Transport,
} from '#mesh/transport/transport.ts';

export class InstrumentedIo {
  /** Bytes on all mesh connections, without TCP and IP headers. */
  readonly traffic = { sent: 0, received: 0 };
  /** A delay that is added to every flush of the mesh's state, to simulate a slow disk. */
  diskDelayMs = 0;
  readonly #connections = new Set<MeteredConnection>();
  #isIsolated = false;

  readonly disk: DiskCalls = {
    ...fs,
    fsyncSync: (descriptor) => {
      this.#stall();
      fs.fsyncSync(descriptor);
    },
    fdatasyncSync: (descriptor) => {
      this.#stall();
      fs.fdatasyncSync(descriptor);
    },
    fdatasync: (descriptor, done) =>
      fs.fdatasync(
        descriptor,
        this.diskDelayMs === 0 ? done : (error) => void systemClock.after(this.diskDelayMs, () => done(error)),
      ),
  };

  wrap(transport: Transport): Transport {
    const { dialBulk } = transport;
    return {
      dialBulk: dialBulk && ((address, credentials, events) => dialBulk(address, credentials, this.#meterBulk(events))),
      listen: (address, accept) => transport.listen(address, (connection) => accept(this.#meter(connection))),
      dial: (address, events) =>
        transport.dial(address, {
          connected: (connection) => events.connected(this.#meter(connection)),
          failed: (why) => events.failed(why),
        }),
    };
  }

  /** Drops all mesh traffic of this node until the returned function is called. */
  isolate(): () => void {
    this.#isIsolated = true;
    for (const connection of this.#connections) connection.isCut = true;
    return () => {
      this.#isIsolated = false;
      // These connections lost bytes during the isolation, so they cannot continue.
      for (const connection of [...this.#connections]) connection.destroy();
    };
  }

  #meter(inner: Connection): Connection {
    const connection = new MeteredConnection(inner, this.traffic, this.#connections);
    connection.isCut = this.#isIsolated;
    return connection;
  }

  #meterBulk(events: BulkReadEvents): BulkReadEvents {
    const filled = (count: number): void => {
      this.traffic.received += count;
      events.filled(count);
    };
    return { ...events, filled };
  }

  #stall(): void {
    if (this.diskDelayMs > 0) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, this.diskDelayMs);
  }
}

class MeteredConnection implements Connection {
  isCut = false;
  readonly remote: Address;
  readonly local: Address;
  readonly outgoing: boolean;
  readonly #inner: Connection;
  readonly #traffic: InstrumentedIo['traffic'];
  readonly #open: Set<MeteredConnection>;

  constructor(inner: Connection, traffic: InstrumentedIo['traffic'], open: Set<MeteredConnection>) {
    this.remote = inner.remote;
    this.local = inner.local;
    this.outgoing = inner.outgoing;
    this.#inner = inner;
    this.#traffic = traffic;
    this.#open = open;
  }

  get writableLength(): number {
    return this.#inner.writableLength;
  }

  listen(events: ConnectionEvents): void {
    this.#open.add(this);
    this.#inner.listen({
      bytes: (chunk) => {
        if (this.isCut) return;
        this.#traffic.received += chunk.length;
        events.bytes(chunk);
      },
      drained: () => events.drained(),
      closed: (reason) => {
        this.#open.delete(this);
        events.closed(reason);
      },
    });
  }

  write(bytes: Uint8Array): boolean {
    if (this.isCut) return true;
    this.#traffic.sent += bytes.length;
    return this.#inner.write(bytes);
  }

  acceptBulk(hello: Uint8Array, { keyOf, opened }: BulkAcceptor): void {
    this.#inner.acceptBulk?.(hello, {
      keyOf,
      opened: (identity, writer) => {
        const write = (bytes: Uint8Array): void => {
          this.#traffic.sent += bytes.length;
          writer.write(bytes);
        };
        opened(identity, { ...writer, write });
      },
    });
  }

  pause(): void {
    this.#inner.pause();
  }

  resume(): void {
    this.#inner.resume();
  }

  end(): void {
    this.#inner.end();
  }

  destroy(): void {
    this.#inner.destroy();
  }
}
