/**
 * The transport interface: ordered, bidirectional byte streams, without framing, timeouts or peer identities. The TCP and memory implementations pass one
 * conformance suite.
 */

/** The host and port of one end of a connection. */
export interface Address {
  readonly host: string;
  readonly port: number;
}

/** Why a connection ended, seen from this side. */
export type CloseReason =
  /** This side closed the connection. */
  | 'local'
  /** The other side closed the connection gracefully. */
  | 'remote'
  /** The network broke the connection (reset, unreachable, or a timeout of the operating system). */
  | 'broken';

/** The event callbacks of a connection. They are set once, right after the connection is accepted or established. */
export interface ConnectionEvents {
  /** Called with the next bytes of the stream. The receiver owns the chunk. */
  bytes(chunk: Uint8Array): void;
  /** Called when the write buffer has emptied after {@link Connection.write} returned false. */
  drained(): void;
  /** Called exactly once, as the last event of a connection. */
  closed(reason: CloseReason): void;
}

export interface Connection {
  readonly remote: Address;
  readonly local: Address;
  /** Whether this side dialled the connection. */
  readonly outgoing: boolean;
  /** The bytes written but not yet accepted by the system, used to detect a slow consumer. */
  readonly writableLength: number;
  /** Starts delivering events. Data that arrived earlier is not lost. */
  listen(events: ConnectionEvents): void;
  /**
   * Sends bytes, which must not be changed afterwards. Returns false if the caller should wait for `drained`. Does
   * nothing once the connection is closed.
   */
  write(bytes: Uint8Array): boolean;
  /** Allows a received chunk's memory to be freed. Call only when no view of the chunk is still in use. */
  release?(chunk: Uint8Array): void;
  /**
   * Turns an accepted connection, whose first chunk was `hello`, into a bulk connection. No more `bytes` events follow.
   */
  acceptBulk?(hello: Uint8Array, acceptor: BulkAcceptor): void;
  /** Pauses and resumes `bytes` events, for back-pressure. */
  pause(): void;
  resume(): void;
  /** Sends the data that has been written, then closes the connection. */
  end(): void;
  /** Closes the connection at once, dropping unsent data. */
  destroy(): void;
}

export interface Listener {
  readonly address: Address;
  /** Stops accepting connections; existing connections stay open. Resolves when the port is free. */
  close(): Promise<void>;
}

/** A connection attempt in progress. */
export interface Dialling {
  /** Cancels the attempt. `failed` is not called afterwards. */
  cancel(): void;
}

/** The callbacks of a dial. Exactly one of the two is called, after `dial` has returned. */
export interface DialEvents {
  connected(connection: Connection): void;
  /** Called if the dial fails. `why` is the system's error code (`ECONNREFUSED`, `EHOSTUNREACH`, `ETIMEDOUT`, …). */
  failed(why: string): void;
}

export interface Transport {
  /** Listens on a port (0 for any). Throws RN-MESH-003 if that fails. */
  listen(address: Address, accept: (connection: Connection) => void): Promise<Listener>;
  dial(address: Address, events: DialEvents): Dialling;
  /**
   * Opens an encrypted connection that only receives, and returns a function that closes it. Only the TCP transport
   * provides this.
   */
  readonly dialBulk?:
    | ((address: Address, credentials: BulkCredentials, events: BulkReadEvents) => () => void)
    | undefined;
}

export interface BulkCredentials {
  readonly identity: string;
  readonly key: Uint8Array;
  /** Whether to encrypt with AES. If false, ChaCha20 is used. */
  readonly aes: boolean;
}

export interface BulkReadEvents {
  /** Returns the buffer into which the next bytes are read. It is never empty. */
  readonly space: () => Uint8Array;
  readonly filled: (count: number) => void;
  /** Called when the connection has closed, or could not be established. */
  readonly closed: () => void;
}

/** The sending end of a bulk connection. */
export interface BulkWriter {
  readonly write: (bytes: Uint8Array) => void;
  readonly unsentBytes: () => number;
  readonly isOpen: () => boolean;
  readonly destroy: () => void;
}

export interface BulkAcceptor {
  readonly keyOf: (identity: string) => Uint8Array | undefined;
  /** Called once the other end has proved that it has the identity's key. */
  readonly opened: (identity: string, writer: BulkWriter) => void;
}
