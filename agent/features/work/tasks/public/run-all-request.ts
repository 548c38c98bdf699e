import type { TaskOrder } from './task.ts';
import type { JsonOf } from '#agent/platform/documents/shared.ts';
import type { runAllAnswer } from './outputs.ts';

/** A request to run one command on all selected nodes. */
export type RunAllRequest = Omit<TaskOrder, 'id' | 'attempt'> & {
  readonly needs: string;
  readonly on: readonly string[];
  /** The AIDs of one batch, to which the selection is restricted; null selects all. */
  readonly among: readonly string[] | null;
};

/** The started tasks, and the nodes that refused. */
export type RunAllAnswer = JsonOf<typeof runAllAnswer>;
