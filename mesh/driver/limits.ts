/** Limits of the driver: files, intervals and budgets. */
import { SECOND } from '#core/time/time.ts';

export const DRIVER_LIMITS = {
  /** `events.jsonl` is rotated to `events.1.jsonl` at this size; older lines are deleted. */
  eventFileBytesMax: 1024 * 1024,
  /** Events kept in memory for `recentEvents`. */
  eventsRecentMax: 1_000,
  /** A journal is rewritten at this size. */
  journalBytesMax: 4 * 1024 * 1024,
  /** Total size of evidence files. */
  evidenceBytesMax: 16 * 1024 * 1024,
  /** One evidence file; a larger one is ignored. */
  evidenceFileBytesMax: 65_536,
  /** Event loop lag that is reported to the failure detector. */
  lagMsMin: 200,
  /** How long a shutdown waits for its BYE messages to be written. */
  stopMsMax: 1_000,
  /** Timeout for a member's report of what it did during a partition. */
  accountMsMax: 3 * SECOND,
  /** Timeout of a TCP connection attempt. */
  dialMsMax: 4 * SECOND,
  /** Federation connections that one node forwards to the gateway; more are closed. */
  ledMax: 32,
  /** Inputs that a gateway holds while it waits for its lease; further callers are refused and redial. */
  heldMax: 128,
  /** Interval for recomputing the summary of the mesh's capabilities. */
  summaryMs: 30 * SECOND,
  /** First delay before a change of site signing keys is retried because a voter was offline or behind; it doubles each time. */
  siteKeyRetryMsMin: SECOND,
  /** Longest delay before a change of site signing keys is retried. */
  siteKeyRetryMsMax: 30 * SECOND,
  /** Percent of one core that handshakes with unknown peers may use. */
  handshakeCpuPercent: 10,
} as const;
