/** What a viewer reads of the commands that others run. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { addOperator } from '#test/kit/operators.ts';

let mesh, attic, viewer;
beforeAll(async () => {
  mesh = await startAgents(['attic']);
  [attic] = mesh.agents;
  viewer = attic.platform('kv').as((await addOperator(mesh, 'kim', 'viewer')).principalOn(0)).api;
}, 60_000);
afterAll(() => mesh.stop());

test('no argument of a task, a worker or a step, and no input or output of a run', async () => {
  for (const line of ['run --no-input -- true quince1', 'worker start jam --all -- true quince1', 'worker stop jam'])
    expect(await attic.robonet(line.split(' ')), line).toMatchObject({ code: 0 });
  const workflow = { name: 'jam', inputs: { word: {} }, steps: { say: { run: ['echo', '${{ inputs.word }}'] } } };
  const { id: run } = await attic.client.call('workflows.run', { workflow, inputs: { word: 'quince1' } });
  await eventually(async () => expect((await viewer.call('workflows.show', { run })).state).toBe('succeeded'));
  expect((await attic.client.call('workflows.show', { run })).steps[0].output).toContain('quince1');

  const events = await viewer.call('events', { limit: 200 });
  expect(JSON.stringify(events)).toContain('started a task on this node: true');
  const answers = [
    events,
    await viewer.call('tasks', {}),
    await viewer.call('workflows.list', {}),
    await viewer.call('workflows.show', { run }),
    await Array.fromAsync(viewer.stream('workflows.watch', { run })),
  ];
  expect(JSON.stringify(answers)).not.toContain('quince1');
}, 60_000);
