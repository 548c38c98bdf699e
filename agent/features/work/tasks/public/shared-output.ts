/** Reads the output of many tasks over one connection. From a laptop, each further connection would cost a login. */
import { Readable } from 'node:stream';
import type { AgentClient } from '#agent/api/client.ts';
import { type FollowContext, reconnecting } from '#agent/api/reconnecting.ts';
import type { JsonOf } from '#agent/platform/documents/shared.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { OutputPosition } from './output-position.ts';
import type { sharedOutput } from './outputs.ts';
import type { TaskOutput } from './task-output.ts';
import type { TaskView } from './task.ts';

/**
 * Returns a function that gives each task's stored output as it grows, also across lost connections. There is no backpressure, so start reading all
 * tasks at once.
 */
export function shareOutput(
  client: AgentClient,
  tasks: readonly TaskView[],
  context: FollowContext,
): (id: string) => AsyncIterable<TaskOutput> {
  const { signal } = context;
  const all = new Map(
    tasks.map((task) => {
      const queue = new Readable({ objectMode: true, read: () => undefined });
      return [task.id, { task, queue, position: new OutputPosition(task) }];
    }),
  );
  const unfinished = new Map(all);
  /** Ends the tasks that no reachable node has, because one of them would fail the stream of all. */
  const endLostTasks = async (): Promise<void> => {
    for (const [id, { task, queue }] of unfinished) {
      try {
        await client.call('task-read', { task: id }, { signal });
      } catch (error) {
        if (!isFault(error, ERROR_CODE.taskNotFound)) throw error;
        const reason = `${task.node.name} is unreachable: the outcome is unknown`;
        queue.push({ task: { ...task, state: 'unknown', reason }, output: '' } satisfies TaskOutput);
        queue.push(null);
        unfinished.delete(id);
      }
    }
  };
  async function* open(isResumed: boolean): AsyncGenerator<JsonOf<typeof sharedOutput>> {
    if (isResumed) {
      await endLostTasks();
      for (const { position } of unfinished.values()) position.resume();
    }
    if (unfinished.size > 0) yield* client.stream('tasks.outputs', { tasks: [...unfinished.keys()] }, { signal });
  }
  const distribute = async (): Promise<void> => {
    for await (const { id, item } of reconnecting(client, open, context)) {
      const reader = unfinished.get(id);
      reader?.queue.push(item && reader.position.advance(item));
      if (item === null) unfinished.delete(id);
    }
    if (unfinished.size > 0)
      throw new Fault(ERROR_CODE.agentResponseUnreadable, "the agent's response ended before all tasks did");
  };
  distribute().catch((error: unknown) => unfinished.forEach(({ queue }) => queue.destroy(error as Error)));
  return async function* (id) {
    yield* all.get(id)?.queue ?? [];
  };
}
