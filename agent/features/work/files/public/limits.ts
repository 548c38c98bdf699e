/** Limits of file transfers between nodes. */
import { DAY, MINUTE } from '#core/time/time.ts';

export const FILE_LIMITS = {
  /** The size of one chunk of a file transfer between members with trust level T2 or higher. */
  pieceBytesMax: 192 * 1024,
  /** The size of one chunk of a file transfer for members with trust level T1. */
  pieceBytesKnown: 60_000,
  /** The size of one chunk of a file transfer for members that have not earned trust yet. */
  pieceBytesNewcomer: 3_000,
  /** The largest file; a larger one is refused before anything is sent. */
  fileBytesMax: 4 * 1024 * 1024 * 1024,
  /** The total size of uploads awaiting approval on one node; more are refused. */
  waitingBytesMax: 4 * 1024 * 1024 * 1024,
  /** The number of uploads awaiting approval; more are refused. */
  waitingFilesMax: 64,
  /** The share of the disk that uploads always leave free. */
  freeShareMin: 0.1,
  /** How long an upload is kept while it awaits approval; then it is deleted. */
  waitingMsMax: DAY,
  /** How long a transfer waits for a broken link before giving up. */
  patienceMs: MINUTE,
  /** How long computing a file's checksum may take. */
  digestMsMax: 10 * MINUTE,
  /** The most entries in one listing of a named folder, or of a path for `file get`; a copy with more fails. */
  listedFilesMax: 20_000,
  /** The most files and folders in one `file put`; more are refused before anything is sent. */
  putEntriesMax: 2_000,
  /** The bytes counted for each entry of a folder listing, in addition to the entry's name. */
  listedBytes: 24,
  /** How long one folder copy may take; the next copy transfers the rest. */
  copyMsMax: 45 * MINUTE,
  /** The most copied files that the result of a folder copy lists by name. */
  copiesNamedMax: 20,
  /** The longest path of a transferred file, in characters. */
  pathCharactersMax: 300,
} as const;
