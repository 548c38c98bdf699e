import { afterAll, beforeAll, expect, it } from 'vitest';
import { eventually, startAgents, type TestAgents } from '#test/kit/agents.ts';
import { WORKFLOW_LIMITS as LIMITS } from './public/limits.ts';

let mesh: TestAgents;
beforeAll(async () => {
  mesh = await startAgents(['attic', 'shed', 'cellar']);
  await eventually(() => expect(mesh.agents.map(({ node }) => node.status().mesh.voters)).toEqual([3, 3, 3]));
}, 90_000);
afterAll(() => mesh.stop());

const named = (name: string) => mesh.agents.find((agent) => agent.name === name);

async function ended({ client }, run: string) {
  for await (const view of client.stream('workflows.watch', { run, endOnly: true })) return view;
}

async function running(workflow) {
  const [{ client }] = mesh.agents;
  const { id } = await client.call('workflows.run', { workflow });
  return eventually(async () => {
    const run = await client.call('workflows.show', { run: id });
    expect(run.steps[0].attempts[0].task).toBeDefined();
    return run;
  });
}

it('starts a repeatable step elsewhere when its node is gone', async () => {
  const run = await running({
    name: 'moves',
    steps: { a: { run: '[ $ROBONET_ATTEMPT = 2 ] || sleep 600', repeatable: true } },
  });
  const lost = named(run.steps[0].attempts[0].node);
  await lost.stop();
  const { state, steps } = await ended(
    mesh.agents.find((agent) => agent !== lost),
    run.id,
  );
  expect([state, steps[0].attempts.map(({ node, lost: isLost }) => [node === lost.name, isLost])]).toEqual([
    'succeeded',
    [
      [true, true],
      [false, undefined],
    ],
  ]);
  await lost.start();
}, 120_000);

it('waits for the node of any other step, and never starts it twice', async () => {
  const run = await running({ name: 'stays', steps: { a: { run: 'sleep 600', on: 'shed' } } });
  await named('shed').stop();
  await eventually(async () =>
    expect((await named('attic').client.call('workflows.show', { run: run.id })).steps[0]).toMatchObject({
      state: 'waiting',
      note: expect.stringContaining('shed is unreachable'),
    }),
  );
  await named('shed').start();
  expect((await ended(named('attic'), run.id)).steps[0]).toMatchObject({
    state: 'failed',
    attempts: [{ error: 'shed restarted while the step ran' }],
  });
}, 120_000);

it('deletes old runs with their steps and definitions', async () => {
  const [attic] = mesh.agents;
  for (let round = 0; round < 5; round += 1) {
    const start = (index: number) =>
      attic.client.call('workflows.run', {
        workflow: { name: 'many', description: `${round} ${index}`, steps: { a: { sleep: '1ms' } } },
      });
    await Promise.all(Array.from({ length: 50 }, async (_, index) => ended(attic, (await start(index)).id)));
  }
  const count = (table: string) => attic.platform('workflows').store.local.list(`trusted/${table}/`).entries.length;
  await eventually(() =>
    expect(['runs', 'steps', 'definitions'].map(count)).toEqual(Array(3).fill(LIMITS.historyRunsMax)),
  );
}, 120_000);
