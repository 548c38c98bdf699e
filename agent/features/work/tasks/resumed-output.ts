/** Streams a task's output to a command, across lost connections. */
import type { AgentClient } from '#agent/api/client.ts';
import { type FollowContext, reconnecting } from '#agent/api/reconnecting.ts';
import { isUnsupportedByPeer } from '#agent/platform/calls/older-agents.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { TASK_LIMITS as LIMITS } from './public/limits.ts';
import type { TaskOutput } from './public/task-output.ts';
import type { TaskView } from './public/task.ts';

/** Yields each byte of the output once. A resumed stream begins at the start, so the bytes already yielded are skipped. */
export async function* outputOf(
  client: AgentClient,
  first: TaskView,
  isLive: boolean,
  context: FollowContext,
): AsyncGenerator<TaskOutput> {
  const { id, command, startedAt } = first;
  const { signal } = context;
  let { attempt } = first;
  let yieldedBytes = 0;
  async function* open(isResumed: boolean): AsyncGenerator<TaskOutput> {
    // Output beyond the stored limit is not kept, so a stream cannot resume there without a gap.
    const live = isLive && yieldedBytes < LIMITS.outputBytesMax;
    let offset = 0;
    for await (const item of client.stream(
      'tasks.output',
      { task: id, live, ...(isResumed && { runsOn: first.node.aid }) },
      { signal },
    )) {
      if (item.task.attempt !== attempt) {
        attempt = item.task.attempt;
        yieldedBytes = 0;
        offset = 0;
      }
      const skipped = yieldedBytes - offset;
      offset += Buffer.byteLength(item.output, 'base64');
      yieldedBytes = Math.max(yieldedBytes, offset);
      const output =
        skipped === 0 ? item.output : Buffer.from(item.output, 'base64').subarray(skipped).toString('base64');
      yield { ...item, output, ...(isResumed && { task: { ...item.task, command, startedAt } }) };
    }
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
