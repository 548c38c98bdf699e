/** A job as the queue sees it: its owner, priority and progress, but not what it runs. */

/** The first goes first. */
export const PRIORITIES = ['urgent', 'normal', 'low'] as const;
export type Priority = (typeof PRIORITIES)[number];

/** What the queue needs to know about any job. */
export interface QueuedJob {
  readonly id: string;
  /** Owners take turns. */
  readonly owner: string;
  readonly priority: Priority;
  /** Its stored size. */
  readonly bytes: number;
}

/** A task. */
export interface Job extends QueuedJob {
  /** Jobs with the same wish fit the same nodes: where one finds no room, the others need not look. */
  readonly wish: string;
  /** It may be begun again where its outcome is not known. */
  readonly repeatable: boolean;
}

/** A node that was given up, as far as this attempt goes. */
export interface Dismissal {
  readonly node: string;
  readonly attempt: number;
  /** It is to stop, too: nobody wants the task any more, or it runs elsewhere. */
  readonly ends: boolean;
}

/** A job's place in the queue. */
export interface Ticket<Item extends QueuedJob = QueuedJob> {
  readonly job: Item;
  /** Order of arrival. */
  readonly number: number;
  /** Place among those of equal priority: owners take turns. */
  readonly turn: number;
  /** From 1 on; the results of former ones are refused. */
  readonly attempt: number;
  readonly phase: 'waiting' | 'running' | 'over';
  /** The node or worker that runs it, or may run it. */
  readonly node: string | null;
}

/** What has to survive a restart about a task. */
export interface Entry extends Ticket<Job> {
  /** Those that have not heard it yet. */
  readonly dismissals: readonly Dismissal[];
}

/** Who goes first. */
export function compareEntries(a: Ticket, b: Ticket): number {
  return PRIORITIES.indexOf(a.job.priority) - PRIORITIES.indexOf(b.job.priority) || a.turn - b.turn || a.number - b.number;
}
