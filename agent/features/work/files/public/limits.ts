/** Limits of file transfers between nodes. */
import { DAY, MINUTE } from '#core/time/time.ts';

export const FILE_LIMITS = {
  /** Chunk size for trusted members. */
  pieceBytesMax: 192 * 1024,
  /** Chunk size for T1 members. */
  pieceBytesKnown: 60_000,
  /** Chunk size for newcomers. */
  pieceBytesNewcomer: 3_000,
  /** The largest file; a larger one is refused before anything is sent. */
  fileBytesMax: 4 * 1024 * 1024 * 1024,
  /** The total size of uploads awaiting approval on one node; more are refused. */
  waitingBytesMax: 4 * 1024 * 1024 * 1024,
  /** The number of uploads awaiting approval; more are refused. */
  waitingFilesMax: 64,
  /** The share of the disk that uploads always leave free. */
  freeShareMin: 0.1,
  /** An upload that is not approved within this time is deleted. */
  waitingMsMax: DAY,
  /** How long a transfer waits for a broken link before giving up. */
  patienceMs: MINUTE,
  /** How long computing a file's checksum may take. */
  digestMsMax: 10 * MINUTE,
  /** Files listed from one named folder; the rest are not copied, and the result says so. */
  listedFilesMax: 20_000,
  /** Files and folders in one `file put`; more are refused before anything is sent. */
  putEntriesMax: 2_000,
  /** The bytes that a listing entry takes besides its name. */
  listedBytes: 24,
  /** How long one folder copy may take; the next copy transfers the rest. */
  copyMsMax: 45 * MINUTE,
  /** Copied files that the result lists by name. */
  copiesNamedMax: 20,
  /** Characters of a path. */
  pathCharactersMax: 300,
} as const;
