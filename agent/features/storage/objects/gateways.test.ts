import { randomBytes } from 'node:crypto';
import { globSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { eventually, startAgents } from '#test/kit/agents.ts';

test('a gateway writes and reads large objects side by side, keeps no chunk, and is told of its quarantine', async () => {
  const mesh = await startAgents(['a', 'b', 'c', 'd']);
  onTestFinished(() => mesh.stop());
  const [first] = mesh.agents;
  expect(await first.robonet(['config', 'set', 'objects.nodes', '3', '--yes'])).toMatchObject({ code: 0 });
  const contents = mesh.agents.map(() => randomBytes(6_000_000));
  const written = await Promise.all(
    mesh.agents.map(({ client }, index) =>
      client.call('objects.put', { name: `${index}` }, { body: [contents[index]] }),
    ),
  );
  expect(written.map(({ copies }) => copies)).toEqual([3, 3, 3, 3]);

  for (const { client } of mesh.agents) {
    const read = await Promise.all(
      contents.map((_, index) => buffer(client.stream('objects.get', { name: `${index}` }))),
    );
    expect(Buffer.concat(read).equals(Buffer.concat(contents))).toBe(true);
  }
  const chunksOn = (agent) => globSync('*/chunks/*', { cwd: agent.platform('objects').directory }).length;
  await eventually(() => expect(mesh.agents.map(chunksOn).sort((a, b) => a - b)).toEqual([0, 24, 24, 24]));

  const gateway = mesh.agents.find((agent) => chunksOn(agent) === 0);
  const quarantine = new Map([[gateway.node.status().self.aid, 'quarantine']]);
  for (const { node } of mesh.agents.filter((agent) => agent !== gateway)) node.restrict(quarantine);
  for (const words of [['get', '0', '-'], ['status']])
    expect(await gateway.robonet(['store', ...words])).toMatchObject({
      code: 77,
      err: expect.stringContaining('robonet sentinel release'),
    });
});
