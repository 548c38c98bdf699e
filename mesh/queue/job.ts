/** A job as the queue sees it: its owner, priority and progress, but not what it runs. */

/** The job priorities, highest first. */
export const PRIORITIES = ['urgent', 'normal', 'low'] as const;
export type Priority = (typeof PRIORITIES)[number];

/** The fields that the queue needs from any job. */
export interface QueuedJob {
  readonly id: string;
  /** Who submitted the job. Owners are served round-robin. */
  readonly owner: string;
  readonly priority: Priority;
  /** The job's stored size, in bytes. */
  readonly bytes: number;
}

/** A task in the queue, with its placement constraints. */
export interface Job extends QueuedJob {
  /**
   * A key for the job's placement constraints. Jobs with equal keys fit the same nodes, so if no node accepts one such
   * job, the rest are skipped.
   */
  readonly wish: string;
  /** Whether the job may be restarted if its outcome is unknown. */
  readonly repeatable: boolean;
}

/** A notice to a node that its attempt at a task was abandoned, so that its result will be refused. */
export interface Dismissal {
  readonly node: string;
  readonly attempt: number;
  /** Whether the node must also stop the task, because the task was cancelled or runs elsewhere. */
  readonly ends: boolean;
}

/** A job's place in the queue. */
export interface Ticket<Item extends QueuedJob = QueuedJob> {
  readonly job: Item;
  /** The job's sequence number, in order of arrival. */
  readonly number: number;
  /** The job's position among jobs of equal priority, assigned round-robin by owner. */
  readonly turn: number;
  /** The number of the current attempt, starting at 1. Results of earlier attempts are refused. */
  readonly attempt: number;
  readonly phase: 'waiting' | 'running' | 'over';
  /** The node or worker that runs the job or has been offered it; null if there is none. */
  readonly node: string | null;
}

/** The persistent state of a task. */
export interface Entry extends Ticket<Job> {
  /** The dismissals that their nodes have not acknowledged. */
  readonly dismissals: readonly Dismissal[];
}

/** Orders tickets by priority, turn and arrival. */
export function compareEntries(a: Ticket, b: Ticket): number {
  return (
    PRIORITIES.indexOf(a.job.priority) - PRIORITIES.indexOf(b.job.priority) || a.turn - b.turn || a.number - b.number
  );
}
