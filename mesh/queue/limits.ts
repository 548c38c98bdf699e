/** Limits of the task queue. */
import { DAY, MINUTE, SECOND } from '#core/time/time.ts';

export const QUEUE_LIMITS = {
  /** The most queued tasks on one node; more are refused with a retry-after. */
  waitingMax: 2_000,
  /** Total size of a node's queued tasks; more are refused with a retry-after. */
  waitingBytesMax: 16 * 1024 * 1024,
  /** The most queued tasks per user. */
  waitingPerOwnerMax: 1_000,
  /**
   * The most running tasks per user across the mesh, unless `tasks_per_user` is set; further tasks wait in the queue.
   */
  runningPerOwnerMax: 64,
  /** The most tasks that are being placed at the same time. */
  beginningMax: 4,
  /** The delay before placement is retried when all nodes are busy. It is retried sooner if a task ends. */
  retryMs: SECOND,
  /** Shortest retry-after for a full queue. */
  retryAfterMsMin: SECOND,
  /** Longest retry-after for a full queue. */
  retryAfterMsMax: MINUTE,
  /** Interval for checking which nodes are online while that affects a task. */
  lookMs: SECOND / 2,
  /** The time for which a node may be offline before its repeatable tasks restart elsewhere. */
  goneMsMax: 2 * SECOND,
  /**
   * The time for which a node may be offline before its repeatable tasks restart elsewhere, right after this node
   * starts and while it is still finding the other members.
   */
  goneMsMaxAtStart: 10 * SECOND,
  /** The most attempts per task, so that a command that crashes nodes cannot crash all of them. */
  attemptsMax: 5,
  /** The interval for notifying a node that its task was reassigned, until it confirms. */
  dismissAgainMs: 5 * SECOND,
  /** The longest time for which a node is repeatedly notified that its task was reassigned. */
  dismissMsMax: DAY,
} as const;
