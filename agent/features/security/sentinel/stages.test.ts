import { expect, onTestFinished, test } from 'vitest';
import { eventually, startAgents } from '#test/kit/agents.ts';

test('a node whose tasks are refused again and again gets an alert, a quarantine and a disconnect by quorum', async () => {
  const mesh = await startAgents(['laptop', 'attic', 'shed'], { join: 'token' });
  onTestFinished(mesh.stop);
  const [laptop, attic, shed] = mesh.agents;
  // An invited node may not start work.
  const asking = setInterval(() => {
    for (const node of ['laptop', 'attic'])
      shed.node.request(node, 'task.start', new Uint8Array(0), 1_000).catch(() => undefined);
  }, 500);
  onTestFinished(() => clearInterval(asking));
  for (const stage of ['alert', 'quarantine', 'disconnect'])
    await eventually(async () => {
      for (const { client } of [laptop, attic])
        expect(await client.call('sentinel.explain', { node: 'shed' })).toMatchObject({
          stage,
          finding: { measure: 'sweep' },
        });
    });
  await eventually(() => expect(shed.node.ping('laptop')).rejects.toThrow());
}, 120_000);
