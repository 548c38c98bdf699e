import { expect, onTestFinished, test } from 'vitest';
import { eventually, startAgents } from '#test/kit/agents.ts';

test('a banned node does not return its outdated copy as current', async () => {
  const mesh = await startAgents(['a', 'b']);
  onTestFinished(() => mesh.stop());
  const [a, b] = mesh.agents;
  await a.client.call('objects.put', { name: 'note' }, { body: 'old' });
  expect(await b.robonet(['store', 'get', 'note', '-'])).toMatchObject({ code: 0, out: 'old' });

  expect(await a.robonet(['node', 'bar', 'b', '--reason', 'stolen', '--yes'])).toMatchObject({ code: 0 });
  await eventually(() => expect(b.node.status().state).toBe('refused'));
  for (const words of [
    ['store', 'get', 'note', '-'],
    ['store', 'ls'],
    ['file', 'get', 'a:/etc/passwd', '-'],
  ])
    await eventually(async () =>
      expect(await b.robonet(words)).toMatchObject({
        code: 77,
        err: expect.stringContaining('the mesh refuses this node'),
      }),
    );
});
