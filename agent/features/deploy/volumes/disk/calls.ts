/**
 * What volumes do to a node's disks. A `folder` is the node's folder for volumes on its data disk. A `copy` is the path
 * of a service's folder in a mounted pool (docs/internals/volumes.md).
 */
import { dirname, join } from 'node:path';

export const POOL = '/run/robonet-volumes/pool';
/** The pool of an earlier installation, during a recovery. */
export const EARLIER_POOL = '/run/robonet-volumes/earlier';

/** No volume's name starts with a dot. */
export const STAGING = '.incoming';
export const stagingOf = (volume: string): string => join(dirname(volume), STAGING);

export interface DiskSpace {
  readonly freeBytes: number;
  readonly totalBytes: number;
  /** The length of the pool's sparse image, if it has one, and the space that it takes. */
  readonly imageBytes: number | undefined;
  readonly allocatedBytes: number;
  /** Infinity unless the pool is mounted and writable. */
  readonly poolFreeBytes: number;
  /** Cached writes to the pool, which neither figure of free space counts yet. */
  readonly pendingBytes: number;
}

export interface SnapshotOrder {
  readonly live: string;
  readonly id: string;
  /** The outcome is `lost` if `live` lacks one of them. */
  readonly volumes: readonly string[];
  /** A snapshot of `live`. The comparison is exact, and syncs the pool. */
  readonly unlessSameAs: string | undefined;
  /** Deleted if the snapshot is taken. A power cut may bring them back. */
  readonly surplus: readonly string[];
}

export type SnapshotOutcome = 'taken' | 'unchanged' | 'lost';

export interface Origin {
  readonly base: string;
  /** Those of `volumes` that the base lacks come from this snapshot. */
  readonly newest: string;
  readonly volumes: readonly string[];
}

export interface FolderUsage {
  readonly path: string;
  readonly exclusive: number;
  readonly total: number;
}

export interface PoolCalls {
  /** What this machine lacks to replicate volumes, or null. */
  missingSupport: () => string | null;
  hasFolder: (folder: string) => boolean;
  makeFolder: (folder: string) => void;
  hasPool: (folder: string) => boolean;
  isFull: (folder: string) => boolean;
  /** btrfs turns read-only when its disk refuses a write. */
  mountState: () => 'ro' | 'rw' | undefined;
  hasLargeSectors: (folder: string) => boolean;
  /** Failed reads and checksums since the pool was made. */
  errorCount: () => number;
  /** Whether requests wait for the pool's disk, and a number that changes whenever that completes one. */
  progress: () => { readonly isWaiting: boolean; readonly completed: number };
  measure: (folder: string) => Promise<DiskSpace>;
  /** Waits until deleted snapshots are freed, and returns the free space in the image to its disk. */
  trim: () => Promise<void>;
  /** Rewrites an image that has large sectors and is not mounted. */
  convert: (folder: string) => Promise<void>;
  /** Creates and mounts the pool as far as needed. Its image grows to `bytes`, if that adds at least `growthBytes`. */
  mount: (folder: string, bytes: number, growthBytes: number) => Promise<void>;
  /** Does nothing while a service may use the pool. */
  unmount: () => Promise<void>;
  /** Replaces what is mounted at `EARLIER_POOL`, with nothing for null. */
  mountEarlier: (folder: string | null) => Promise<void>;
  /** The paths of the local volumes in `folder`, and of the newest complete ones in `EARLIER_POOL`. */
  listEarlier: (folder: string) => Promise<readonly string[]>;
  /** The paths of volumes and snapshots of any service with this name. */
  findData: (folder: string, service: string) => Promise<readonly string[]>;
}

export interface CopyCalls {
  /** Creates the copy, or undoes a transfer that was not committed. The result includes the names of its subvolumes. */
  load: (copy: string) => Promise<readonly string[]>;
  createLive: (copy: string, live: string, origin: Origin | null) => Promise<void>;
  /** Whether `live` was written to since its latest snapshot. It syncs nothing, and is undefined if it cannot tell. */
  wasWritten: (copy: string, live: string, latest: string) => Promise<boolean | undefined>;
  snapshot: (copy: string, order: SnapshotOrder) => Promise<SnapshotOutcome>;
  /** The paths are relative to the copy. */
  drop: (copy: string, subvolumes: readonly string[]) => Promise<void>;
  send: (copy: string, id: string, parent: string | undefined) => AsyncIterable<Uint8Array>;
  /** `input` is untrusted: one or more streams, of which the last makes `id`. `earlier` are all other snapshots. */
  receive: (copy: string, id: string, earlier: readonly string[], input: AsyncIterable<Uint8Array>) => Promise<void>;
  /** Makes the received snapshot durable, and deletes all others but `kept`. */
  commit: (copy: string, id: string, kept: readonly string[]) => Promise<void>;
  /** Omits the folders for which the time was too short. */
  usage: (copy: string, folders: readonly string[], timeoutMs: number) => Promise<readonly FolderUsage[]>;
  /** About how many bytes the snapshot `id` has and `other` lacks. Its cost follows their difference, not their size. */
  difference: (copy: string, id: string, other: string) => Promise<number>;
  /** The paths of the subvolumes that an app has made in `live`, parents first. Its snapshots lack their contents. */
  nested: (copy: string, live: string) => Promise<readonly string[]>;
  /** Makes `target` a copy of `live` in which those are folders. It may be `live` itself, while nothing writes to that. */
  flatten: (copy: string, live: string, nested: readonly string[], target: string) => Promise<void>;
  /** Makes the snapshot that `unreadable` reads and then deletes. */
  prepareCheck: (copy: string, subvolume: string) => Promise<void>;
  /** Reads those files, or all if none is given. Paths begin with `./`. */
  unreadable: (copy: string, files: readonly string[]) => Promise<readonly string[]>;
  removeCopy: (copy: string) => Promise<void>;
}

/** On the folder of one volume, replicated or local. They keep owners, modes, links, holes and extended attributes. */
export interface FolderCalls {
  hasVolume: (path: string) => Promise<boolean>;
  /** Keeps a folder that exists. Otherwise it starts as a copy of `seed`, if that exists; returns whether it did. */
  createVolume: (path: string, seed: string) => Promise<boolean>;
  /** Returns whether there was a folder to rename. Durable only with a replacement, which takes its place and may be a subvolume. */
  setAside: (path: string, aside: string, replacement?: string) => Promise<boolean>;
  /** A power cut may bring it back. */
  deleteFolder: (path: string) => Promise<void>;
  /** Throws unless it is a plain file, with no link on the way to it. */
  deleteFile: (path: string, entry: string) => Promise<void>;
  /** Replaces the folder's contents. Throws unless the untrusted tar archive is complete. */
  unpack: (path: string, archive: AsyncIterable<Uint8Array>) => Promise<void>;
  /** False if the way to it has a link. */
  hasEntry: (path: string, entry: string) => Promise<boolean>;
  pack: (path: string, entry?: string) => AsyncIterable<Uint8Array>;
  /** Reads all files below the folder. Paths begin with `./`. */
  unreadableIn: (folder: string) => Promise<readonly string[]>;
  /**
   * Replaces a damaged file below a folder of volumes, to which nothing may write. It takes the file of the untrusted tar
   * archive, and returns false unless that has the same size, time and readable bytes. For null, bad blocks become zeros.
   */
  mend: (folder: string, entry: string, archive: AsyncIterable<Uint8Array> | null) => Promise<boolean>;
  /** Changes with any file in the folder. It reads no contents. */
  fingerprint: (path: string) => Promise<string>;
  /** Null if it could not be measured in time. */
  size: (path: string) => Promise<number | null>;
}

/** On a standby's log, a plain file in `folder`. */
export interface LogCalls {
  /** Empty if there is none. */
  readLog: (path: string) => Promise<Buffer>;
  /** Durable when it returns. Offset 0 begins a new file; any other fails if the file is shorter. */
  writeLog: (path: string, offset: number, bytes: Uint8Array) => Promise<void>;
  /** A power cut may bring it back. */
  deleteLog: (path: string) => Promise<void>;
}

export interface VolumeDisk extends PoolCalls, CopyCalls, FolderCalls, LogCalls {}
