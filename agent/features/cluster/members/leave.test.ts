import { expect, onTestFinished, test } from 'vitest';
import { eventually, startAgents } from '#test/kit/agents.ts';

test('leave warns only if no voter could record the departure', async () => {
  const mesh = await startAgents(['founder', 'early', 'late']);
  onTestFinished(() => mesh.stop());
  const [founder, early, late] = mesh.agents;
  expect(await early.robonet(['leave'])).toMatchObject({ code: 0, err: expect.not.stringContaining('node forget') });
  await founder.stop();
  await eventually(() => expect(late.node.status().nodes.find(({ voter }) => voter).liveness).not.toBe('up'));
  expect(await late.robonet(['leave'])).toMatchObject({ code: 0, err: expect.stringContaining('robonet node forget') });
});
