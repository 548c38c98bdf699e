const ENDS = ['done', 'cancelled', 'timeout', 'overflow', 'unknown'] as const;

/**
 * The states of a task. `unknown` means that the node that ran it stopped responding, which alone never allows a rerun.
 */
export const TASK_STATES = ['waiting', 'running', ...ENDS] as const;
export type TaskState = (typeof TASK_STATES)[number];
export type TaskEnd = (typeof ENDS)[number];
