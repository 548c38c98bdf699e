/** Stand-ins for `platform.streams` and the streaming task API. */
import { mergeOutputs } from '#agent/features/work/tasks/attach.ts';
import { isOver } from '#agent/features/work/tasks/public/task.ts';
import type { TaskReading } from '#agent/features/work/tasks/tasks.ts';
import type { StreamClient } from '#agent/platform/calls/streams.ts';

/** A mesh whose other members run version 1 agents. */
export const NO_STREAMS: StreamClient = {
  isSupportedBy: () => false,
  open: () => {
    throw new Error('a stream was opened to a version 1 agent');
  },
};

/** A `tasks.output` handler that calls `read` until the task is over. */
export function outputFrom(read: (request: { task: string; offset: number }) => TaskReading | Promise<TaskReading>) {
  return async function* ({ task }: { readonly task: string }): AsyncGenerator<TaskReading> {
    for (let offset = 0, attempt = 1; ;) {
      const item = await read({ task, offset });
      yield item;
      offset = item.task.attempt === attempt ? offset + Buffer.byteLength(item.output, 'base64') : 0;
      attempt = item.task.attempt;
      if (isOver(item.task) && offset >= item.task.outputBytes) return;
    }
  };
}

/** The same for `tasks.outputs`. */
export function outputsFrom(read: Parameters<typeof outputFrom>[0]) {
  return ({ tasks }: { readonly tasks: readonly string[] }) =>
    mergeOutputs(tasks, (task) => outputFrom(read)({ task }));
}
