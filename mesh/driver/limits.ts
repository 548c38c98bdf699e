/** Limits of the driver: files, intervals and budgets. */
import { SECOND } from '#core/time/time.ts';

export const DRIVER_LIMITS = {
  /** The size at which `events.jsonl` is rotated to `events.1.jsonl`; older lines are deleted. */
  eventFileBytesMax: 1024 * 1024,
  /** The number of recent events that are kept in memory. */
  eventsRecentMax: 1_000,
  /** The size at which the journal of peer records is compacted. */
  journalBytesMax: 4 * 1024 * 1024,
  /** The largest total size of the evidence files. */
  evidenceBytesMax: 16 * 1024 * 1024,
  /** The largest evidence file; a larger file is ignored. */
  evidenceFileBytesMax: 65_536,
  /** The event loop lag above which a stall is reported to the failure detector. */
  lagMsMin: 200,
  /** How long a shutdown waits for its BYE messages to be written. */
  stopMsMax: 1_000,
  /** Timeout for a member's report of what it did during a partition. */
  accountMsMax: 3 * SECOND,
  /** Timeout of a TCP connection attempt. */
  dialMsMax: 4 * SECOND,
  /** The most federation connections that one node forwards to the gateway; more are closed. */
  ledMax: 32,
  /** The most inputs that a gateway queues while it waits for its lease; further callers are refused and redial. */
  heldMax: 128,
  /** Interval for recomputing the summary of the mesh's capabilities. */
  summaryMs: 30 * SECOND,
  /** First delay before a change of site signing keys is retried because a voter was offline or behind; it doubles each time. */
  siteKeyRetryMsMin: SECOND,
  /** Longest delay before a change of site signing keys is retried. */
  siteKeyRetryMsMax: 30 * SECOND,
  /** The percentage of one core that handshakes with unknown peers may use. */
  handshakeCpuPercent: 10,
} as const;
