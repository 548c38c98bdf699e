/** Everything the storage engine needs from outside. The agent and the simulator each provide it. */
import type { DatabaseSync } from 'node:sqlite';
import type { Input, Message, Method, Output } from './protocol.ts';
import type { Pieces } from '#agent/features/storage/objects/public/sealed-record.ts';

/** A member that may hold data or use the store. */
export interface Member {
  readonly id: string;
  readonly name: string;
  readonly isUp: boolean;
  /** True if the node may write, and may therefore have the key. */
  readonly isTrusted: boolean;
  /** True if the node is not among the storage nodes: it takes no chunks, and its index is only a cache. */
  readonly isGateway: boolean;
  /** True if the node counts as no copy, and moves its chunks to other nodes. True for every gateway. */
  readonly isDraining: boolean;
  /** True if the node is often offline, so it gets chunks only when there are too few other nodes. */
  readonly isLastResort: boolean;
}

export interface JournalFile {
  size(): number;
  /** Reads bytes from the journal. The result is shorter than `length` at the end of the file. */
  read(offset: number, length: number): Uint8Array;
  /** Appends all of the bytes or none. They are not durable before `sync`. */
  append(bytes: Uint8Array): void;
  sync(): Promise<void>;
  /** Continues in an empty file, which replaces the old one durably at `endRewrite`. */
  beginRewrite(): void;
  endRewrite(): Promise<void>;
}

export interface Disk {
  readonly journal: JournalFile;
  readonly description: string;
  /** Makes the database's commits durable. */
  flush(): Promise<void>;
  /** Writes a chunk's file, and resolves when it is durable. */
  write(chunk: string, data: Pieces): Promise<void>;
  /** Reads a chunk's file. Undefined if the file is missing or the disk cannot read it. */
  read(chunk: string): Promise<Uint8Array | undefined>;
  remove(chunk: string): Promise<void>;
  list(): AsyncIterable<string> | Iterable<string>;
  /** Returns the size of a chunk's file, or undefined if it is missing. */
  sizeOf(chunk: string): Promise<number | undefined>;
  /** Frees some space if the disk is full. Returns whether it did. */
  makeRoom(): boolean;
  space(): { readonly totalBytes: number; readonly freeBytes: number; readonly isReadOnly: boolean };
}

export interface Policy {
  readonly copies: number;
  readonly graceMs: number;
  readonly keepMs: number;
  /** The retention times that replace `keepMs` for single top-level folders. */
  readonly folderKeepMs: ReadonlyMap<string, number>;
  /** How long a version that was purged without the quorum's approval can be restored. */
  readonly purgeGraceMs: number;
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
  /** Returns the nodes that hold data or use the file store, including this one. */
  members(): readonly Member[];
  /** Sends a request to a storage node. Rejects if the node is unreachable or stops responding. */
  call<Name extends Method>(node: string, method: Name, request: Message<Input<Name>>): Promise<Message<Output<Name>>>;
  /** Whether a late chunk is on its way from that node, and no other node would deliver it sooner. */
  isWorthAwaiting?(node: string): boolean;
  /** Returns the wall-clock time in milliseconds since 1970. */
  now(): number;
  /** Returns this node's total running time in milliseconds. Setting the clock does not change it. */
  elapsed(): number;
  /** Digests of the lists of versions that the quorum has approved for freeing. */
  approvedLists(): readonly string[];
  /** The operator who signed this proof for that node, if it is valid at that time. */
  operatorOf(node: string, proof: string, at: number): string | undefined;
  /** Calls `callback` after the delay. Returns a function that cancels the timer. */
  after(ms: number, callback: () => void): () => void;
  /** Whether the mesh refuses this node, as after a ban. */
  isRefused(): boolean;
  randomHex(bytes: number): string;
  notify(code: 'OBJECT_CONFLICT' | 'OBJECT_DAMAGED', text: string): void;
  /** Runs one round of background work, and reports it if it keeps failing. Never rejects. */
  loop(activity: string, round: () => Promise<void>): Promise<unknown>;
  /** Reports an error of work that runs outside `loop` and will be retried. */
  onError(error: unknown): void;
}
