/** Limits of the task queue. */
import { DAY, MINUTE, SECOND } from '#core/time/time.ts';

export const QUEUE_LIMITS = {
  /** Queued tasks on one node; more are refused with a retry-after. */
  waitingMax: 2_000,
  /** Total size of a node's queued tasks; more are refused with a retry-after. */
  waitingBytesMax: 16 * 1024 * 1024,
  /** Queued tasks per user. */
  waitingPerOwnerMax: 1_000,
  /** Running tasks per user across the mesh, unless `tasks_per_user` is set; further ones queue. */
  runningPerOwnerMax: 64,
  /** Tasks being placed at the same time. */
  beginningMax: 4,
  /** When all nodes are busy, placement is retried after this time, or as soon as a task ends. */
  retryMs: SECOND,
  /** Shortest retry-after for a full queue. */
  retryAfterMsMin: SECOND,
  /** Longest retry-after for a full queue. */
  retryAfterMsMax: MINUTE,
  /** Interval for checking which nodes are online while that affects a task. */
  lookMs: SECOND / 2,
  /** Repeatable tasks restart elsewhere when their node has been offline for this long. */
  goneMsMax: 2 * SECOND,
  /** The same right after this node starts, while it is still finding the others. */
  goneMsMaxAtStart: 10 * SECOND,
  /** Attempts per task, so that a command that crashes nodes cannot crash all of them. */
  attemptsMax: 5,
  /** Interval for telling a node that its task was reassigned, until it confirms. */
  dismissAgainMs: 5 * SECOND,
  /** Total time for telling a node that its task was reassigned. */
  dismissMsMax: DAY,
} as const;
