/** Bounds of files that go from node to node. */
import { DAY, MINUTE } from '#core/time/time.ts';

export const FILE_LIMITS = {
  /** Bytes of one piece between members that trust each other; of what one sends that is known a little (T1), and one that is new. */
  pieceBytesMax: 192 * 1024,
  pieceBytesKnown: 60_000,
  pieceBytesNewcomer: 3_000,
  /** The largest file; a larger one is refused before anything is sent. */
  fileBytesMax: 4 * 1024 * 1024 * 1024,
  /** Files that wait on a node for the approval of the mesh, together; more are refused. */
  waitingBytesMax: 4 * 1024 * 1024 * 1024,
  /** How many they may be; more are refused. */
  waitingFilesMax: 64,
  /** What is left free of a disk, whatever is brought. */
  freeShareMin: 0.1,
  /** One that nobody has approved by then is deleted. */
  waitingMsMax: DAY,
  /** A link that breaks is waited for so long; then what was begun is given up. */
  patienceMs: MINUTE,
  /** What it may take to read a whole file for its checksum. */
  digestMsMax: 10 * MINUTE,
  /** Files of a named folder that are looked at; where there are more, the others are not copied, and that is said. */
  listedFilesMax: 20_000,
  /** Files and folders in one `file put`; more are refused before anything is sent. */
  putEntriesMax: 2_000,
  /** What a file takes in a list beside its name. */
  listedBytes: 24,
  /** How long one copy of a folder may take; what is left then comes with the next one. */
  copyMsMax: 45 * MINUTE,
  /** Files that are told of by name. */
  copiesNamedMax: 20,
  /** Characters of a path. */
  pathCharactersMax: 300,
} as const;
