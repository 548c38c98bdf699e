/** A job as the queue sees it: its owner, priority and progress, but not what it runs. */

/** Highest first. */
export const PRIORITIES = ['urgent', 'normal', 'low'] as const;
export type Priority = (typeof PRIORITIES)[number];

/** What the queue needs to know about any job. */
export interface QueuedJob {
  readonly id: string;
  /** Owners are served round-robin. */
  readonly owner: string;
  readonly priority: Priority;
  /** Its stored size. */
  readonly bytes: number;
}

/** A task. */
export interface Job extends QueuedJob {
  /** The placement constraints. Jobs with equal ones fit the same nodes, so if one finds no room the others are skipped. */
  readonly wish: string;
  /** It may be restarted if its outcome is unknown. */
  readonly repeatable: boolean;
}

/** A node whose attempt was abandoned. */
export interface Dismissal {
  readonly node: string;
  readonly attempt: number;
  /** The node must also stop the task, which was cancelled or runs elsewhere. */
  readonly ends: boolean;
}

/** A job's place in the queue. */
export interface Ticket<Item extends QueuedJob = QueuedJob> {
  readonly job: Item;
  /** Order of arrival. */
  readonly number: number;
  /** Its position among jobs of equal priority, round-robin by owner. */
  readonly turn: number;
  /** Starts at 1. Results of earlier attempts are refused. */
  readonly attempt: number;
  readonly phase: 'waiting' | 'running' | 'over';
  /** The node or worker that runs it, or may run it. */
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
