/** Streams a task's output to a command, across lost connections. */
import type { AgentClient } from '#agent/api/client.ts';
import { type FollowContext, reconnecting } from '#agent/api/reconnecting.ts';
import { isUnsupportedByPeer } from '#agent/platform/calls/older-agents.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { TASK_LIMITS as LIMITS } from './public/limits.ts';
import { OutputPosition } from './public/output-position.ts';
import type { TaskOutput } from './public/task-output.ts';
import type { TaskView } from './public/task.ts';

/** Yields each byte of the output once. */
export async function* outputOf(
  client: AgentClient,
  first: TaskView,
  isLive: boolean,
  context: FollowContext,
): AsyncGenerator<TaskOutput> {
  const { id } = first;
  const { signal } = context;
  const position = new OutputPosition(first);
  async function* open(isResumed: boolean): AsyncGenerator<TaskOutput> {
    // Output beyond the stored limit is not kept, so a stream cannot resume there without a gap.
    const live = isLive && position.receivedBytes < LIMITS.outputBytesMax;
    if (isResumed) position.resume();
    for await (const item of client.stream(
      'tasks.output',
      { task: id, live, ...(isResumed && { runsOn: first.node.aid }) },
      { signal },
    ))
      yield position.advance(item);
  }
  try {
    yield* reconnecting(client, open, context);
  } catch (error) {
    const isUnknownElsewhere = isFault(error, ERROR_CODE.taskNotFound) || isUnsupportedByPeer(error);
    if (!isUnknownElsewhere || !client.reconnect()) throw error;
    throw new Fault(ERROR_CODE.agentNotRunning, 'the connection was lost, and no other node can follow the task', {
      cause: error,
    });
  }
}
