import { expect, test } from 'vitest';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { shareOutput } from './shared-output.ts';

test("after its node has failed, a command gets the other nodes' output once, and an unknown outcome for that node", async () => {
  const [kept, lost] = ['attic', 'desk'].map((id) => ({ id, node: { name: id }, attempt: 1, state: 'running' }));
  const itemOf = (task, text) => ({ id: task.id, item: { task, output: btoa(text) } });
  const client = {
    reconnect: () => true,
    async call(_, { task }) {
      if (task === lost.id) throw new Fault(ERROR_CODE.taskNotFound, 'no node has it');
    },
    async *stream(_, { tasks }) {
      if (tasks.includes(lost.id)) {
        yield* [itemOf(kept, 'before '), itemOf(lost, 'begun')];
        throw new Fault(ERROR_CODE.agentNotRunning, 'the connection was lost');
      }
      yield* [itemOf({ ...kept, state: 'done' }, 'before after'), { id: kept.id, item: null }];
    },
  };
  const outputOf = shareOutput(client, [kept, lost], { signal: new AbortController().signal });
  const results = await Promise.all([kept, lost].map(({ id }) => Array.fromAsync(outputOf(id))));
  expect(results.map((items) => [items.map(({ output }) => atob(output)).join(''), items.at(-1).task.state])).toEqual([
    ['before after', 'done'],
    ['begun', 'unknown'],
  ]);
});
