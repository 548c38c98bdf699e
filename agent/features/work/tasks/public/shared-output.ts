/** Reads the output of many tasks over one connection. From a laptop, each further connection would cost a login. */
import { Readable } from 'node:stream';
import type { AgentClient } from '#agent/api/client.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { TaskOutput } from './task-output.ts';

/**
 * Returns a function that gives each task's stored output as it grows. There is no backpressure, so start reading all
 * tasks at once.
 */
export function shareOutput(
  client: AgentClient,
  ids: readonly string[],
  signal: AbortSignal,
): (id: string) => AsyncIterable<TaskOutput> {
  const queues = new Map(ids.map((id) => [id, new Readable({ objectMode: true, read: () => undefined })]));
  const open = new Map(queues);
  const distribute = async (): Promise<void> => {
    for await (const { id, item } of client.stream('tasks.outputs', { tasks: [...ids] }, { signal })) {
      open.get(id)?.push(item);
      if (item === null) open.delete(id);
    }
    if (open.size > 0)
      throw new Fault(ERROR_CODE.agentResponseUnreadable, "the agent's response ended before all tasks did");
  };
  if (ids.length > 0) distribute().catch((error: unknown) => open.forEach((queue) => queue.destroy(error as Error)));
  return async function* (id) {
    yield* queues.get(id) ?? [];
  };
}
