import * as z from 'zod';
import { defineChange } from '#agent/platform/changes/change.ts';

export const cancelTask = defineChange({
  name: 'tasks.cancel',
  summary: 'Stop a task on any node. Its output so far is kept.',
  method: 'task-cancel',
  input: z.strictObject({ task: z.string().describe('its ID, or the beginning of it') }),
  async plan(input, { api }) {
    const { task } = await api.call('task-read', { task: input.task, offset: 0, waitMs: 0 });
    const what = `${task.command.join(' ')} on ${task.node.name}`;
    return { steps: [`stop ${what} and its child processes`], resolved: { id: task.id, what } };
  },
  async run({ id, what }, { api }) {
    const { task, unreached } = await api.call('task-cancel', { task: id });
    const pending = `unreachable: ${unreached.map(({ name }) => name).join(', ')}; a task still running there is stopped on reconnect, and its result is discarded`;
    return {
      message: task.state === 'cancelled' ? `cancelled: ${what}` : `already ended (${task.state}): ${what}`,
      skipped: unreached.length === 0 ? [] : [pending],
      result: { ...task, unreached },
    };
  },
});
