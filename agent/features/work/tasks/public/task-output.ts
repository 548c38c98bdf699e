import type { TaskView } from './task.ts';

export interface TaskOutput {
  readonly task: TaskView;
  /** The next bytes of the transcript, in base64. The transcript starts again when `task.attempt` changes. */
  readonly output: string;
  /** Set on the last item if the task wrote more than is stored and this client did not receive the rest. */
  readonly truncated?: boolean;
}
