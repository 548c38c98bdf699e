/** What a drain asks of the tasks on its node. */
import type { TaskView } from './task.ts';

export interface HandOver {
  /**
   * Copies results that exist only here to other nodes, and returns the unfinished tasks and the results that are still
   * not copied.
   */
  left(): Promise<{ readonly running: readonly TaskView[]; readonly results: readonly TaskView[] }>;
  /** Returns the tasks whose result no reachable node holds. */
  lost<Task extends { readonly id: string }>(tasks: readonly Task[]): Promise<readonly Task[]>;
}
