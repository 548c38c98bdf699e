import { expect, onTestFinished, test } from 'vitest';
import { eventually, startAgents } from '#test/kit/agents.ts';

test('leave warns only if no voter could record the departure', async () => {
  const mesh = await startAgents(['founder', 'early', 'late', 'last'], { join: 'token' });
  onTestFinished(() => mesh.stop());
  const [founder, early, late, last] = mesh.agents;
  expect(await early.robonet(['leave'])).toMatchObject({ code: 0, err: expect.not.stringContaining('node forget') });
  await founder.stop();
  for (const { node } of [late, last])
    await eventually(() => expect(node.status().nodes.find(({ voter }) => voter).liveness).not.toBe('up'));
  expect(await late.robonet(['leave'])).toMatchObject({ code: 0, err: expect.stringContaining('robonet node forget') });
  expect(JSON.parse((await last.robonet(['leave', '--json'])).out).unrecorded).toContain('robonet node forget');
});
