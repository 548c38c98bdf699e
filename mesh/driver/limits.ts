/** Bounds of the driver: files, periods and budgets. */
import { MINUTE, SECOND } from '#core/time/time.ts';

export const DRIVER_LIMITS = {
  /** `events.jsonl` is rotated to `events.1.jsonl` at this size; older lines are gone. */
  eventFileBytesMax: 1024 * 1024,
  /** Events kept in memory for `recentEvents`. */
  eventsRecentMax: 1_000,
  /** Peer records are flushed this often at the latest; an idle node stretches it. */
  flushMs: MINUTE,
  flushIdleMs: 5 * MINUTE,
  /** A journal is rewritten at this size. */
  journalBytesMax: 4 * 1024 * 1024,
  /** Evidence files altogether. */
  evidenceBytesMax: 16 * 1024 * 1024,
  /** One piece of evidence; larger files are not ours. */
  evidenceFileBytesMax: 65_536,
  /** The event loop's own lateness from which on it is reported to the membership. */
  lagMsMin: 200,
  /** How long a stop waits for farewells to be written. */
  stopMsMax: 1_000,
  /** How long a member is waited for that is asked what it did in a split. */
  accountMsMax: 3 * SECOND,
  /** A TCP connection attempt is given up after so long. */
  dialMsMax: 4 * SECOND,
  /** Connections of other meshes that one machine leads to the gateway; more are closed. */
  ledMax: 32,
  /** Arrivals that wait at a gateway for its lease; whoever knocks then is turned away, and dials again. */
  heldMax: 128,
  /** What the machines of the mesh can do in all is summed again after so long. */
  summaryMs: 30 * SECOND,
  /** A voter was away or behind when those who speak for the mesh had to change: it is tried again, after a time that doubles from the first to the second. */
  siteKeyRetryMsMin: SECOND,
  siteKeyRetryMsMax: 30 * SECOND,
  /** The room on the disk is looked at this often. */
  diskLookMs: 30 * SECOND,
  /** Kept free for the last writes of a full disk, and for the next start on it; of a small disk a 128th part. */
  diskReserveBytes: 256 * 1_024,
  /** Share of one core that strangers' handshakes may cost, in percent. */
  handshakeCpuPercent: 10,
} as const;
