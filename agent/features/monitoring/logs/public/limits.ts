/** Limits of the stored log. */
import { DAY, MINUTE, SECOND } from '#core/time/time.ts';

export const LOG_LIMITS = {
  /** The largest size of the stored log on one node, including the copies of peers' lines. */
  databaseBytesMax: 8 * 1024 * 1024,
  /** How long lines are kept. */
  keptMs: 30 * DAY,
  /** How long a line waits in memory before it is written. */
  flushMs: MINUTE,
  /** The most lines that wait in memory while the disk cannot be written. */
  pendingMax: 2_000,
  /** The longest log line; longer lines are cut. */
  lineCharactersMax: 1_000,
  /** How long a line waits before it is copied to the peers. */
  copyMs: 500,
  /** The most lines in one batch that is copied to the peers; the newest are kept. */
  copiedMax: 40,
  /** The most lines in one response. */
  linesMax: 1_000,
  /** The most nodes that are searched at one time. */
  parallelNodes: 16,
  /** How long a node may take to respond. */
  peerTimeoutMs: 3 * SECOND,
} as const;
