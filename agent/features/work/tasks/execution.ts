/** A started task, whether it is a process in the task sandbox or a call to a skill that another feature provides. */
import type { Execution } from '#agent/platform/sandbox/execution.ts';
import type { TaskOrder } from './public/task.ts';

/** Starts the skill that the order names, or returns undefined if it has no such skill. */
export type SkillProvider = (order: TaskOrder) => Execution | undefined;

/** Puts the object store between a task and its standard input and output. */
export interface StoreAttachment {
  /** With the stored inputs as its first files. */
  readonly order: TaskOrder;
  connect(child: Execution): Execution;
}

export type StoreAttacher = (order: TaskOrder) => Promise<StoreAttachment>;

export function usesStore({ fromStore, toStore }: Pick<TaskOrder, 'fromStore' | 'toStore'>): boolean {
  return fromStore !== undefined || toStore !== undefined;
}
