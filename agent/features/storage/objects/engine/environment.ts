/** Everything the storage engine needs from outside. The agent and the simulator each provide it. */
import type { DatabaseSync } from 'node:sqlite';
import type { Input, Message, Method, Output } from './protocol.ts';
import type { Pieces } from '#agent/features/storage/objects/public/sealed-record.ts';

/** A member that may hold data or use the store. */
export interface Member {
  readonly id: string;
  readonly name: string;
  readonly isUp: boolean;
  /** May write, and therefore have the key. */
  readonly isTrusted: boolean;
  /** It is not among the storage nodes: it takes no chunks, and its index is only a cache. */
  readonly isGateway: boolean;
  /** It counts as no copy, and gives its chunks away. True for every gateway. */
  readonly isDraining: boolean;
  /** It is often away, so it gets chunks only when there are too few other nodes. */
  readonly isLastResort: boolean;
}

export interface JournalFile {
  size(): number;
  /** Shorter at the end of the file. */
  read(offset: number, length: number): Uint8Array;
  /** All or nothing, but not durable before `sync`. */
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
  /** Resolves when the file is durable. */
  write(chunk: string, data: Pieces): Promise<void>;
  /** Undefined if the file is missing or the device cannot read it. */
  read(chunk: string): Promise<Uint8Array | undefined>;
  remove(chunk: string): Promise<void>;
  list(): AsyncIterable<string> | Iterable<string>;
  /** Undefined if the file is missing. */
  sizeOf(chunk: string): Promise<number | undefined>;
  /** Frees some space if the disk is full. Returns whether it did. */
  makeRoom(): boolean;
  space(): { readonly totalBytes: number; readonly freeBytes: number; readonly isReadOnly: boolean };
}

export interface Policy {
  readonly copies: number;
  readonly graceMs: number;
  readonly keepMs: number;
  /** Replaces `keepMs` for these top-level folders. */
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
  /** Includes this node. */
  members(): readonly Member[];
  /** Rejects if the node is unreachable or stops responding. */
  call<Name extends Method>(node: string, method: Name, request: Message<Input<Name>>): Promise<Message<Output<Name>>>;
  /** Whether a late chunk is on its way from that node, and no other node would deliver it sooner. */
  isWorthAwaiting?(node: string): boolean;
  /** Milliseconds since 1970. */
  now(): number;
  /** Milliseconds that this node has run in all. No clock setting changes it. */
  elapsed(): number;
  /** Digests of the lists of versions that the quorum has approved for freeing. */
  approvedLists(): readonly string[];
  /** The operator who signed this proof for that node, if it is valid at that time. */
  operatorOf(node: string, proof: string, at: number): string | undefined;
  /** Returns the function that cancels the timer. */
  after(ms: number, callback: () => void): () => void;
  /** Whether the mesh refuses this node, as after a ban. */
  isRefused(): boolean;
  randomHex(bytes: number): string;
  notify(code: 'OBJECT_CONFLICT' | 'OBJECT_DAMAGED', text: string): void;
  /** Runs one round of background work, and reports it if it keeps failing. Never rejects. */
  loop(activity: string, round: () => Promise<void>): Promise<unknown>;
  /** For other failures of work that is tried again. */
  onError(error: unknown): void;
}
