/** One immutable version of a name, and the order of versions. */
import { createHash } from 'node:crypto';

/** Names that begin with this are the store's own. They sort before all others, and users cannot type them. */
export const SYSTEM_PREFIX = '\u0001';

/** The prefix of the names of multipart uploads and their parts. */
export const UPLOADS_PREFIX = `${SYSTEM_PREFIX}uploads/`;
/** A suffix that sorts after any other text, for the upper bound of a prefix range. */
export const AFTER_ALL = '\u{10FFFF}'.repeat(4);
/**
 * The suffix of the ids of uploads and parts, so that nodes without the key can tell that they need no grace period.
 */
export const UPLOAD_ID_SUFFIX = 'ffffffffff';

const CHUNK_ID_BYTES = 16;
const REFERENCE_BYTES = CHUNK_ID_BYTES + 4;

/** A version without its content. */
export interface Summary {
  readonly id: string;
  readonly name: string;
  /**
   * When the version was written. It is greater than the time of the version that it replaces, whatever the writer's
   * clock says.
   */
  readonly time: number;
  readonly writer: string;
  readonly writerName: string;
  /** Who asked for the write, as the writer states it. Absent in versions of earlier releases. */
  readonly author?: string | undefined;
  /**
   * The operator who requested the write, as the writer states it. The version's `Receipt` shows whether this node has
   * verified that.
   */
  readonly statedOperator?: string | undefined;
  /** `s3` if the version came through the S3 endpoint, `undo` if it reverts another node's change. */
  readonly via?: 's3' | 'undo' | undefined;
  /** Version vector: for each writer, the time of its last version that this one replaces. */
  readonly replaces: Readonly<Record<string, number>>;
  readonly deleted: boolean;
  readonly size: number;
  readonly etag: string;
  readonly metadata: Readonly<Record<string, string>>;
  /** What the S3 endpoint records, such as tags and checksums. Copies do not inherit it. */
  readonly attributes?: object | undefined;
  readonly conflictOf: string | null;
  /** The number of copies of the version's chunks when it was written. */
  readonly copies: number;
  readonly isInline: boolean;
}

export interface Version extends Summary {
  /** The data itself if inline, otherwise its encoded chunk references. */
  readonly content: Uint8Array;
}

export interface ChunkReference {
  readonly id: string;
  readonly size: number;
}

export function encodeChunks(chunks: readonly ChunkReference[]): Uint8Array {
  const bytes = Buffer.alloc(chunks.length * REFERENCE_BYTES);
  for (const [index, { id, size }] of chunks.entries()) {
    bytes.write(id, index * REFERENCE_BYTES, 'hex');
    bytes.writeUInt32BE(size, index * REFERENCE_BYTES + CHUNK_ID_BYTES);
  }
  return bytes;
}

export function* chunksOf({ isInline, content }: Version): Generator<ChunkReference> {
  if (isInline) return;
  const bytes = Buffer.from(content.buffer, content.byteOffset, content.length);
  for (let at = 0; at < bytes.length; at += REFERENCE_BYTES)
    yield { id: bytes.toString('hex', at, at + CHUNK_ID_BYTES), size: bytes.readUInt32BE(at + CHUNK_ID_BYTES) };
}

/** Builds a record id. The time comes first, so that new ids are appended to the database's index. */
export function recordId(time: number, suffix: string): string {
  return Math.floor(time).toString(16).padStart(12, '0') + suffix.slice(0, 20);
}

/** What the writer's clock showed when the write began. */
export function timeOfId(id: string): number {
  return Number.parseInt(id.slice(0, 12), 16);
}

export function isUploadId(id: string): boolean {
  return id.endsWith(UPLOAD_ID_SUFFIX);
}

/** Returns the short form of a node's identity that records use. */
export function writerOf(node: string): string {
  return node.slice(-12);
}

/** The top-level folder, or '' for a name outside any. */
export function folderOf(name: string): string {
  return name.slice(0, Math.max(0, name.indexOf('/')));
}

/**
 * Whether `version` is later than `other`, by time and then by id, so that every node picks the same latest version.
 */
export function isLater(version: Summary, other: Summary): boolean {
  return version.time === other.time ? version.id > other.id : version.time > other.time;
}

/** Whether `version` was written with knowledge of `other`, and so replaces it without a conflict. */
export function supersedes(version: Summary, other: Summary): boolean {
  return (
    isLater(version, other) && (version.writer === other.writer || (version.replaces[other.writer] ?? -1) >= other.time)
  );
}

/**
 * Returns the id and name of the copy that keeps the loser of a conflict. They are the same on every node, so that all
 * create the same copy.
 */
export function conflictCopyOf(loser: Summary): { readonly id: string; readonly name: string } {
  const extension = /(?<=[^/])\.\w{1,8}$/.exec(loser.name)?.[0] ?? '';
  const stamp = new Date(loser.time).toISOString().slice(0, 19).replaceAll(/[-:]/g, '');
  return {
    id: recordId(loser.time, createHash('sha256').update(loser.id).digest('hex')),
    name: `${loser.name.slice(0, loser.name.length - extension.length)}.conflict-${loser.writerName}-${stamp}${extension}`,
  };
}
