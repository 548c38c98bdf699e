import type { Party, TaskOrder, TaskView } from './task.ts';

/** A request to run one command on all selected nodes. */
export type RunAllRequest = Omit<TaskOrder, 'id' | 'attempt'> & {
  readonly needs: string;
  readonly on: readonly string[];
  /** The AIDs of one batch, to which the selection is restricted; null selects all. */
  readonly among: readonly string[] | null;
};

/** The started tasks, and the nodes that refused. */
export interface RunAllAnswer {
  readonly tasks: readonly TaskView[];
  readonly refused: readonly (Party & { readonly why: string; readonly isSilent: boolean })[];
}
