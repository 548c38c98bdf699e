/** Limits of the stored log. */
import { DAY, MINUTE, SECOND } from '#core/time/time.ts';

export const LOG_LIMITS = {
  /** Size of the log on one node, copies included. */
  databaseBytesMax: 8 * 1024 * 1024,
  /** How long lines are kept. */
  keptMs: 30 * DAY,
  /** How long a line waits in memory before it is written. */
  flushMs: MINUTE,
  /** Lines that wait in memory while the disk cannot be written. */
  pendingMax: 2_000,
  /** Longer lines are cut. */
  lineCharactersMax: 1_000,
  /** How long a line waits before it is copied to the peers. */
  copyMs: 500,
  /** The newest lines that are copied in that time. */
  copiedMax: 40,
  /** Lines in one answer. */
  linesMax: 1_000,
  /** Nodes that are searched at one time. */
  parallelNodes: 16,
  /** How long a node may take to answer. */
  peerTimeoutMs: 3 * SECOND,
} as const;
