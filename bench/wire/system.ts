/**
 * One contestant of the wire benchmark: a server process that decodes a request and answers with the same object,
 * encoded again, and a client that decodes the answer. Every system runs the same loop over the same objects.
 */
import type { Payload } from './payload.ts';

export interface ServerHandle {
  /** The server's address, which is passed to the client process as JSON. */
  readonly address: unknown;
  close(): Promise<void>;
}

export interface ClientHandle {
  call(payload: Payload): Promise<Payload>;
  close(): Promise<void>;
}

export interface WireSystem {
  readonly name: string;
  /** The protection that this system's figures include, such as `plaintext`. */
  readonly security: string;
  /** The V8 flags that the system's own executable has. Absent for a system that runs with Node's defaults. */
  readonly engineFlags?: readonly string[];
  /** The environment variables that the system's own service sets. */
  readonly environment?: Readonly<Record<string, string>>;
  serve(): Promise<ServerHandle>;
  connect(address: unknown): Promise<ClientHandle>;
}
