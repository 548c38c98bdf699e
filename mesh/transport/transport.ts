/**
 * The transport interface: ordered, bidirectional byte streams, without framing, timeouts or peer identities. The TCP and memory implementations pass one
 * conformance suite.
 */

/** Where a connection leads. */
export interface Address {
  readonly host: string;
  readonly port: number;
}

/** Why a connection ended, seen from this side. */
export type CloseReason =
  /** This side closed it. */
  | 'local'
  /** The other side closed it in order. */
  | 'remote'
  /** The network broke it (reset, unreachable, time-out of the operating system). */
  | 'broken';

/** What a connection reports; set once, right after the connection is received. */
export interface ConnectionEvents {
  /** The next bytes of the stream; the chunk belongs to the receiver. */
  bytes(chunk: Uint8Array): void;
  /** The write buffer has emptied after {@link Connection.write} returned false. */
  drained(): void;
  /** The last event of a connection, exactly once. */
  closed(reason: CloseReason): void;
}

export interface Connection {
  readonly remote: Address;
  readonly local: Address;
  /** Whether this side dialled it. */
  readonly outgoing: boolean;
  /** The bytes written but not yet accepted by the system, used to detect a slow consumer. */
  readonly writableLength: number;
  /** Begin to deliver events. Nothing is lost that arrived before. */
  listen(events: ConnectionEvents): void;
  /** Send bytes; false asks to wait for `drained`. The bytes must not be changed afterwards. Ignored once closed. */
  write(bytes: Uint8Array): boolean;
  /** The listener holds no view of this received chunk any more. */
  release?(chunk: Uint8Array): void;
  /** Turns an accepted connection, whose first chunk was `hello`, into a bulk connection. No more `bytes` follow. */
  acceptBulk?(hello: Uint8Array, acceptor: BulkAcceptor): void;
  /** Pauses and resumes `bytes` events, for back-pressure. */
  pause(): void;
  resume(): void;
  /** Send what has been written, then close. */
  end(): void;
  /** Close at once; what has not been sent is dropped. */
  destroy(): void;
}

export interface Listener {
  readonly address: Address;
  /** Stop accepting; existing connections stay. Resolves when the port is free. */
  close(): Promise<void>;
}

/** An attempt under way. */
export interface Dialling {
  /** Give up; `failed` is not called any more. */
  cancel(): void;
}

/** The result of dialling; exactly one of the two is called, later than the call to `dial`. */
export interface DialEvents {
  connected(connection: Connection): void;
  /** `why` is the system's code (`ECONNREFUSED`, `EHOSTUNREACH`, `ETIMEDOUT`, …). */
  failed(why: string): void;
}

export interface Transport {
  /** Listens on a port (0 for any). Throws RN-MESH-003 if that fails. */
  listen(address: Address, accept: (connection: Connection) => void): Promise<Listener>;
  dial(address: Address, events: DialEvents): Dialling;
  /** Opens an encrypted connection that only receives, and returns the function that closes it. Only TCP has it. */
  readonly dialBulk?:
    | ((address: Address, credentials: BulkCredentials, events: BulkReadEvents) => () => void)
    | undefined;
}

export interface BulkCredentials {
  readonly identity: string;
  readonly key: Uint8Array;
  /** Otherwise ChaCha20. */
  readonly aes: boolean;
}

export interface BulkReadEvents {
  /** Where the next bytes go; never empty. */
  readonly space: () => Uint8Array;
  readonly filled: (count: number) => void;
  /** Also if the connection could not be made. */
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
  /** The other end has proved that it has the identity's key. */
  readonly opened: (identity: string, writer: BulkWriter) => void;
}
