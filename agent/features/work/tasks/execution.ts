/** A started task, whether it is a process in the task sandbox or a call to a skill that another feature provides. */
import type { Execution } from '#agent/platform/sandbox/execution.ts';
import type { TaskOrder } from './public/task.ts';

/** Starts the skill that the order names, or returns undefined if this provider has no such skill. */
export type SkillProvider = (order: TaskOrder) => Execution | undefined;

/**
 * Connects a task to the object store: stored objects reach it through standard input, and result files from its
 * standard output are stored.
 */
export interface StoreAttachment {
  /** The task's order, with the stored inputs added as its first files. */
  readonly order: TaskOrder;
  connect(child: Execution): Execution;
}

export type StoreAttacher = (order: TaskOrder) => Promise<StoreAttachment>;

export function usesStore({ fromStore, toStore }: Pick<TaskOrder, 'fromStore' | 'toStore'>): boolean {
  return fromStore !== undefined || toStore !== undefined;
}
