/** Everything the storage engine needs from outside. The agent and the simulator each provide it. */
import type { DatabaseSync } from 'node:sqlite';
import type { Input, Message, Method, Output, Pieces } from './protocol.ts';

/** A member that may hold data. */
export interface Member {
  readonly id: string;
  readonly name: string;
  readonly isUp: boolean;
  /** May write, and therefore have the key. */
  readonly isTrusted: boolean;
  readonly isDraining: boolean;
  readonly sleeps: boolean;
}

export interface Disk {
  readonly description: string;
  /** Makes the database's commits durable. */
  flush(): Promise<void>;
  /** Resolves when the file is durable. */
  write(chunk: string, data: Pieces): Promise<void>;
  /** Undefined if the file is missing or the device cannot read it. */
  read(chunk: string): Promise<Uint8Array | undefined>;
  remove(chunk: string): Promise<void>;
  list(): AsyncIterable<string> | Iterable<string>;
  space(): { readonly totalBytes: number; readonly freeBytes: number; readonly isReadOnly: boolean };
}

export interface Policy {
  readonly copies: number;
  readonly graceMs: number;
  readonly keepMs: number;
  readonly capacityBytes: number | null;
  readonly dailyBytesMax: number | null;
  readonly chunkBytes: number;
  readonly inlineBytesMax: number;
}

export interface Environment {
  readonly self: string;
  readonly database: DatabaseSync;
  readonly disk: Disk;
  policy(): Policy;
  /** Includes this node. */
  members(): readonly Member[];
  /** Rejects if the node is unreachable or stops responding. */
  call<Name extends Method>(node: string, method: Name, request: Message<Input<Name>>): Promise<Message<Output<Name>>>;
  /** Milliseconds since 1970. */
  now(): number;
  /** Returns the function that cancels the timer. */
  after(ms: number, callback: () => void): () => void;
  randomHex(bytes: number): string;
  notify(code: 'OBJECT_CONFLICT' | 'OBJECT_DAMAGED', text: string): void;
  /** For failures of background work, which is tried again. */
  onError(error: unknown): void;
}
