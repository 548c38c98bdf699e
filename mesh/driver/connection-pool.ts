/** The node's connections by number: accepted, dialled and being dialled. Converts transport events to swarm inputs, without interpreting the bytes. */
import { isFault } from '#core/errors/fault.ts';
import type { SwarmInput } from '#mesh/node/state/step.ts';
import { probePort } from '#mesh/transport/probe.ts';
import { isTlsHello } from '#mesh/transport/tls-psk.ts';
import type {
  Address,
  BulkAcceptor,
  Connection,
  ConnectionEvents,
  Dialling,
  Listener,
  Transport,
} from '#mesh/transport/transport.ts';
import { DRIVER_LIMITS as LIMITS } from './limits.ts';
import { NeighbourTable } from './neighbour-table.ts';
import type { OperatorGateway } from './operator/gateway.ts';
import { hasPreface, PREFACE } from './operator/protocol.ts';
import { giveReason, type OfflineReason, type PortAnswer, probeMemberPort, SILENT_CLIENT_MS } from './port-probe.ts';

/**
 * The node's TCP connections by id. Accepted connections are numbered upwards from 1; dialled connections use the
 * negative ids that the swarm chooses. Invariant: every id reported to the swarm ends with one `closed`, `released` or
 * `dial-failed` input, unless `drop` was called.
 */
export class ConnectionPool {
  /** Takes over the connections of operators' clients. */
  operators: OperatorGateway | undefined;
  /** Takes over the bulk connections that members have announced. */
  bulkAcceptor: () => BulkAcceptor | undefined = () => undefined;
  offlineReason: () => OfflineReason | undefined = () => undefined;
  isOpen: (id: number) => boolean = () => false;
  readonly #transport: Transport;
  readonly #input: (input: SwarmInput) => void;
  readonly #connections = new Map<number, Connection>();
  readonly #dialling = new Map<number, { readonly dialling: Dialling; readonly timer: NodeJS.Timeout }>();
  readonly #listeners: Listener[] = [];
  readonly #neighbours = new NeighbourTable();
  #nextAccepted = 1;

  constructor(transport: Transport, input: (input: SwarmInput) => void) {
    this.#transport = transport;
    this.#input = input;
  }

  /** The port on which the pool is listening; 0 before it listens. */
  get port(): number {
    return this.#listeners[0]?.address.port ?? 0;
  }

  get transport(): Transport {
    return this.#transport;
  }

  get dialBulk(): Transport['dialBulk'] {
    return this.#transport.dialBulk;
  }

  /** The MAC address of a host on this link, if the kernel knows it. */
  macOf(host: string): string | null {
    return this.#neighbours.macOf(host);
  }

  /** Listen on these hosts, or on all addresses of the machine. */
  async listen(hosts: readonly string[] | undefined, port: number): Promise<void> {
    if (hosts === undefined) {
      try {
        this.#listeners.push(await this.#transport.listen({ host: '::', port }, this.#accept));
      } catch (error) {
        // A machine without IPv6 has no "::"; a port in use stays a fault.
        if (!isFault(error) || !/EAFNOSUPPORT|EADDRNOTAVAIL/.test(error.message)) throw error;
        this.#listeners.push(await this.#transport.listen({ host: '0.0.0.0', port }, this.#accept));
      }
      return;
    }
    for (const host of hosts)
      this.#listeners.push(
        await this.#transport.listen({ host, port: this.port === 0 ? port : this.port }, this.#accept),
      );
  }

  /**
   * Moves the listeners to another port, leaving open connections untouched. If the new port cannot be opened, keeps
   * the old port and throws.
   */
  async moveTo(hosts: readonly string[] | undefined, port: number): Promise<void> {
    let obsolete = this.#listeners.splice(0);
    try {
      await this.listen(hosts, port);
    } catch (error) {
      obsolete = this.#listeners.splice(0, Infinity, ...obsolete);
      throw error;
    } finally {
      await Promise.all(obsolete.map((listener) => listener.close()));
    }
  }

  /** Whether the address accepts a connection. Nothing is sent. */
  async probe(address: Address): Promise<boolean> {
    return (await probePort(address, { transport: this.#transport, connectMs: LIMITS.dialMsMax })).kind === 'open';
  }

  probePort(address: Address): Promise<PortAnswer> {
    return probeMemberPort(this.#transport, address);
  }

  /** Writes bytes to a connection. If its buffer is full, reports the backlog to the swarm. */
  send(id: number, bytes: Uint8Array): void {
    const connection = this.#connections.get(id);
    if (connection === undefined) return;
    if (!connection.write(bytes)) this.#input({ kind: 'backlog', connection: id, bytes: connection.writableLength });
  }

  /** Pauses or resumes reading. */
  pause(id: number, paused: boolean): void {
    if (paused) this.#connections.get(id)?.pause();
    else this.#connections.get(id)?.resume();
  }

  /** Closes a connection after its pending data is sent or, with `abort`, at once. */
  close(id: number, abort: boolean): void {
    const connection = this.#connections.get(id);
    if (connection === undefined) return;
    if (abort) connection.destroy();
    else endSoon(connection);
  }

  /** Dials an address. Results in `connected` or `dial-failed`. */
  dial(id: number, address: Address): void {
    const done = (): boolean => {
      const entry = this.#dialling.get(id);
      if (entry !== undefined) clearTimeout(entry.timer);
      return this.#dialling.delete(id);
    };
    const dialling = this.#transport.dial(address, {
      connected: (connection) => {
        if (!done()) return connection.destroy();
        this.#connections.set(id, connection);
        this.#input({ kind: 'connected', connection: id, remote: connection.remote, local: connection.local });
        this.#attach(id, connection);
      },
      failed: (why) => {
        if (done()) this.#input({ kind: 'dial-failed', connection: id, why });
      },
    });
    const timer = setTimeout(() => {
      dialling.cancel();
      if (done()) this.#input({ kind: 'dial-failed', connection: id, why: 'ETIMEDOUT' });
    }, LIMITS.dialMsMax);
    this.#dialling.set(id, { dialling, timer });
  }

  /** Closes all connections without notifying the swarm, when a new incarnation starts. */
  drop(): void {
    for (const connection of this.#connections.values()) endSoon(connection);
    this.#connections.clear();
    this.#cancelDials();
  }

  /** Waits until all written data is sent, or the timeout passes. */
  async drain(): Promise<void> {
    const until = Date.now() + LIMITS.stopMsMax;
    for (const connection of this.#connections.values()) connection.end();
    while (this.#connections.size > 0 && Date.now() < until) await new Promise((resolve) => setTimeout(resolve, 10));
  }

  /** Close everything at once; resolves when the port is free. */
  async destroy(): Promise<void> {
    for (const connection of this.#connections.values()) connection.destroy();
    this.#connections.clear();
    this.#cancelDials();
    await Promise.all(this.#listeners.splice(0).map((listener) => listener.close()));
  }

  #cancelDials(): void {
    for (const { dialling, timer } of this.#dialling.values()) {
      clearTimeout(timer);
      dialling.cancel();
    }
    this.#dialling.clear();
  }

  readonly #accept = (connection: Connection): void => {
    const id = this.#nextAccepted;
    this.#nextAccepted += 1;
    this.#connections.set(id, connection);
    this.#input({
      kind: 'accepted',
      connection: id,
      remote: connection.remote,
      local: connection.local,
      mac: this.macOf(connection.remote.host),
    });
    this.#attach(id, connection);
  };

  #receive(id: number, connection: Connection, bytes: Uint8Array): void {
    // A handshake keeps views of its frames. An open session keeps only what it decrypts or copies.
    const isCopied = this.isOpen(id);
    this.#input({ kind: 'received', connection: id, bytes });
    if (isCopied) connection.release?.(bytes);
  }

  /**
   * Hands the connection to the bulk acceptor if it starts with a TLS hello that a member has announced, and returns
   * whether it did. Until `authenticated` is called, the limits and deadline for unknown peers apply.
   */
  #acceptBulk(connection: Connection, chunk: Uint8Array, authenticated: () => void): boolean {
    const acceptor = isTlsHello(chunk) ? this.bulkAcceptor() : undefined;
    if (acceptor === undefined || connection.acceptBulk === undefined) return false;
    connection.acceptBulk(chunk, {
      keyOf: acceptor.keyOf,
      opened: (identity, writer) => {
        authenticated();
        acceptor.opened(identity, writer);
      },
    });
    return true;
  }

  #attach(id: number, connection: Connection): void {
    let isFirst = !connection.outgoing;
    let operator: ConnectionEvents | undefined;
    const release = (): void => {
      if (this.#connections.delete(id)) this.#input({ kind: 'released', connection: id });
    };
    const reason = isFirst ? this.offlineReason() : undefined;
    if (reason !== undefined) setTimeout(() => isFirst && giveReason(connection, reason), SILENT_CLIENT_MS).unref();
    connection.listen({
      bytes: (chunk) => {
        if (isFirst && this.#acceptBulk(connection, chunk, release)) return;
        if (isFirst && hasPreface(chunk)) operator = this.operators?.accept(connection, release);
        if (operator !== undefined) operator.bytes(isFirst ? chunk.subarray(PREFACE.length) : chunk);
        else if (this.#connections.get(id) === connection) this.#receive(id, connection, chunk);
        isFirst = false;
      },
      drained: () =>
        operator === undefined ? this.#input({ kind: 'backlog', connection: id, bytes: 0 }) : operator.drained(),
      closed: (reason) => {
        operator?.closed(reason);
        // A dropped connection belongs to an earlier incarnation, and its id may now mean another connection.
        if (this.#connections.get(id) !== connection) return;
        this.#connections.delete(id);
        this.#input({
          kind: 'closed',
          connection: id,
          why: reason === 'broken' ? 'the connection was reset' : 'the connection was closed',
        });
      },
    });
  }
}

/** Closes gracefully, with a timeout in case the peer never closes its half. */
function endSoon(connection: Connection): void {
  connection.end();
  setTimeout(() => {
    connection.destroy();
  }, LIMITS.stopMsMax).unref();
}
