/**
 * The operations of the volumes feature on a node's disks. A `folder` is the node's folder for volumes on its data
 * disk. A `copy` is the path of a service's folder in a mounted pool (docs/internals/volumes.md).
 */
import type { FileEntry, FileStart } from '../public/schemas.ts';
import { dirname, join } from 'node:path';

export const POOL = '/run/robonet-volumes/pool';
/** The mount point of an earlier installation's pool, during a recovery. */
export const EARLIER_POOL = '/run/robonet-volumes/earlier';

/** The folder, beside the volumes, in which incoming files are staged. No volume's name starts with a dot. */
export const STAGING = '.incoming';
export const stagingOf = (volume: string): string => join(dirname(volume), STAGING);

export interface DiskSpace {
  readonly freeBytes: number;
  readonly totalBytes: number;
  /**
   * The length of the pool's sparse image file, or undefined without one. `allocatedBytes` is the space that it really
   * takes.
   */
  readonly imageBytes: number | undefined;
  readonly allocatedBytes: number;
  /** The free space inside the pool. Infinity unless the pool is mounted and writable. */
  readonly poolFreeBytes: number;
  /** Cached writes to the pool, which neither figure of free space counts yet. */
  readonly pendingBytes: number;
}

export interface SnapshotOrder {
  readonly live: string;
  readonly id: string;
  /** The volumes that `live` must contain. The outcome is `lost` if it lacks one of them. */
  readonly volumes: readonly string[];
  /**
   * An earlier snapshot of `live`. No snapshot is taken if `live` still equals it. The comparison is exact, and syncs
   * the pool.
   */
  readonly unlessSameAs: string | undefined;
  /** The snapshots to delete if the new snapshot is taken. A power cut may bring them back. */
  readonly surplus: readonly string[];
}

export type SnapshotOutcome = 'taken' | 'unchanged' | 'lost';

export interface Origin {
  readonly base: string;
  /** The snapshot that supplies those `volumes` that `base` lacks. */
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
  /**
   * Whether the pool is mounted read-only or writable, or undefined if it is not mounted. btrfs turns read-only when
   * its disk refuses a write.
   */
  mountState: () => 'ro' | 'rw' | undefined;
  hasLargeSectors: (folder: string) => boolean;
  /** Returns the number of failed reads and checksums since the pool was created. */
  errorCount: () => number;
  /**
   * Returns whether requests wait for the pool's disk, and a number that changes whenever the disk completes a request.
   */
  progress: () => { readonly isWaiting: boolean; readonly completed: number };
  measure: (folder: string) => Promise<DiskSpace>;
  /** Waits until deleted snapshots are freed, and returns the free space in the image to its disk. */
  trim: () => Promise<void>;
  /** Rewrites an image that has large sectors and is not mounted. */
  convert: (folder: string) => Promise<void>;
  /** Creates and mounts the pool as far as needed. Its image grows to `bytes`, if that adds at least `growthBytes`. */
  mount: (folder: string, bytes: number, growthBytes: number) => Promise<void>;
  /** Unmounts the pool. Does nothing while a service may use it. */
  unmount: () => Promise<void>;
  /** Mounts the pool in `folder` at `EARLIER_POOL`, replacing what is mounted there. Null only unmounts. */
  mountEarlier: (folder: string | null) => Promise<void>;
  /** Returns the paths of the local volumes in `folder`, and of the newest complete volumes in `EARLIER_POOL`. */
  listEarlier: (folder: string) => Promise<readonly string[]>;
  /** The paths of volumes and snapshots of any service with this name. */
  findData: (folder: string, service: string) => Promise<readonly string[]>;
}

export interface CopyCalls {
  /**
   * Creates the copy, or undoes a transfer that was not committed. The result includes the names of the copy's
   * subvolumes.
   */
  load: (copy: string) => Promise<readonly string[]>;
  createLive: (copy: string, live: string, origin: Origin | null) => Promise<void>;
  /**
   * Gives these volumes of `live` their contents in the snapshot `id`, durably. A volume that the snapshot lacks stays
   * as it is. An interrupted call leaves a mixture, and must be repeated.
   */
  restoreVolumes: (copy: string, live: string, id: string, volumes: readonly string[]) => Promise<void>;
  /**
   * Whether `live` was written to since its latest snapshot. Syncs nothing, and returns undefined if that cannot be
   * determined.
   */
  wasWritten: (copy: string, live: string, latest: string) => Promise<boolean | undefined>;
  snapshot: (copy: string, order: SnapshotOrder) => Promise<SnapshotOutcome>;
  /** Deletes subvolumes, whose paths are relative to the copy. */
  drop: (copy: string, subvolumes: readonly string[]) => Promise<void>;
  send: (copy: string, id: string, parent: string | undefined) => AsyncIterable<Uint8Array>;
  /**
   * Receives the snapshot `id`. `input` is untrusted: one or more btrfs streams, of which the last creates `id`.
   * `earlier` lists all other snapshots.
   */
  receive: (copy: string, id: string, earlier: readonly string[], input: AsyncIterable<Uint8Array>) => Promise<void>;
  /** Makes the received snapshot durable, and deletes all others but `kept`. */
  commit: (copy: string, id: string, kept: readonly string[]) => Promise<void>;
  /** Measures the space of these folders of the copy. Omits the folders that were not measured within `timeoutMs`. */
  usage: (copy: string, folders: readonly string[], timeoutMs: number) => Promise<readonly FolderUsage[]>;
  /**
   * Returns roughly how many bytes the snapshot `id` has and `other` lacks. The cost depends on their difference, not
   * on their size.
   */
  difference: (copy: string, id: string, other: string) => Promise<number>;
  /**
   * Returns the paths of the subvolumes that an app has created in `live`, parents first. Snapshots of `live` lack
   * their contents.
   */
  nested: (copy: string, live: string) => Promise<readonly string[]>;
  /**
   * Makes `target` a copy of `live` in which the `nested` subvolumes are plain folders. `target` may be `live` itself,
   * while nothing writes to it.
   */
  flatten: (copy: string, live: string, nested: readonly string[], target: string) => Promise<void>;
  /** Makes the snapshot that `unreadable` reads and then deletes. */
  prepareCheck: (copy: string, subvolume: string) => Promise<void>;
  /** Reads these files, or all if none is given, and returns the unreadable ones. Paths begin with `./`. */
  unreadable: (copy: string, files: readonly string[]) => Promise<readonly string[]>;
  removeCopy: (copy: string) => Promise<void>;
}

/**
 * Operations on the folder of one volume, replicated or local. They preserve owners, modes, links, holes and extended
 * attributes.
 */
export interface FolderCalls {
  hasVolume: (path: string) => Promise<boolean>;
  /**
   * Creates a volume's folder unless it exists, as a copy of `seed` if that exists. Returns whether `seed` was copied.
   */
  createVolume: (path: string, seed: string) => Promise<boolean>;
  /**
   * Renames `path` to `aside`, and returns whether there was a folder to rename. Durable only with a `replacement`,
   * which takes the folder's place and may be a subvolume.
   */
  setAside: (path: string, aside: string, replacement?: string) => Promise<boolean>;
  /** Deletes a folder. A power cut may bring it back. */
  deleteFolder: (path: string) => Promise<void>;
  /** Deletes the file `entry` in a volume. Throws unless it is a plain file with no symbolic link in its path. */
  deleteFile: (path: string, entry: string) => Promise<void>;
  /** Replaces the folder's contents. Throws unless the untrusted tar archive is complete. */
  unpack: (path: string, archive: AsyncIterable<Uint8Array>) => Promise<void>;
  /** Whether the volume contains `entry`. False if the entry's path passes through a symbolic link. */
  hasEntry: (path: string, entry: string) => Promise<boolean>;
  pack: (path: string, entry?: string) => AsyncIterable<Uint8Array>;
  /**
   * Lists `entry`, or the volume's top, and `depth` levels below it. This call and the next three follow no symbolic link,
   * even while the app changes the volume. They throw with one of `FILE_FAILURES` where that applies.
   */
  listFiles: (path: string, entry: string | undefined, depth: number) => AsyncIterable<FileEntry>;
  readFile: (path: string, entry: string, after?: FileStart) => AsyncIterable<Uint8Array>;
  /** Yields a tar archive of the named entries of one folder. Throws if one is missing, or changes while it is read. */
  readFiles: (path: string, folder: string | undefined, names: readonly string[]) => AsyncIterable<Uint8Array>;
  deleteCopied: (path: string, entry: string, sha256: string) => Promise<void>;
  /** Stores `content` beside the volume under a new `id`, durably. Throws unless it has exactly `bytes`. */
  stageFile: (path: string, id: string, bytes: number, content: AsyncIterable<Uint8Array>) => Promise<void>;
  /**
   * Makes a staged file the `entry` of the volume, durably, and follows no symbolic link. `expected` is `absent`, `any`,
   * or the SHA-256 of the present file. A replaced file keeps its owner and mode, and a new one gets its folder's.
   */
  placeFile: (path: string, id: string, entry: string, expected: string) => Promise<void>;
  discardFile: (path: string, id: string) => Promise<void>;
  /** Reads all files below the folder, and returns the unreadable ones. Paths begin with `./`. */
  unreadableIn: (folder: string) => Promise<readonly string[]>;
  /**
   * Replaces a damaged file below a folder of volumes, to which nothing may write. Takes the file from the untrusted
   * tar archive, and returns false unless that file has the same size, time and readable bytes. If `archive` is null,
   * the bad blocks become zeros.
   */
  mend: (folder: string, entry: string, archive: AsyncIterable<Uint8Array> | null) => Promise<boolean>;
  /** Returns a value that changes with any file in the folder, without reading file contents. */
  fingerprint: (path: string) => Promise<string>;
  /** Returns the folder's size in bytes, or null if it could not be measured in time. */
  size: (path: string) => Promise<number | null>;
}

/** Operations on a standby's log of streams, which is a plain file in the node's folder for volumes. */
export interface LogCalls {
  /** Returns the log's bytes, or an empty buffer if there is no log. */
  readLog: (path: string) => Promise<Buffer>;
  /** Writes bytes at an offset, durably. Offset 0 begins a new file; any other offset fails if the file is shorter. */
  writeLog: (path: string, offset: number, bytes: Uint8Array) => Promise<void>;
  /** Deletes the log. A power cut may bring it back. */
  deleteLog: (path: string) => Promise<void>;
}

export interface VolumeDisk extends PoolCalls, CopyCalls, FolderCalls, LogCalls {}

/** The messages of shell/file-functions.sh and the scripts that use it. */
export const FILE_FAILURES = {
  missing: 'it is not there',
  differs: 'it differs from its copy',
  open: 'a program has it open',
  exists: 'it exists already',
} as const;
