import { expect, onTestFinished, test, vi } from 'vitest';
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

test('leave names the services whose data stays behind', async () => {
  const mesh = await startAgents(['founder', 'holder'], { join: 'token' });
  onTestFinished(() => mesh.stop());
  const [, holder] = mesh.agents;
  const volume = { kind: 'volume', name: 'notes', text: 'the volumes of notes have not moved yet', blocks: true };
  vi.spyOn(holder.platform('members').workloads, 'holdings').mockResolvedValue([volume]);
  for (const flags of [['--dry-run'], ['--yes']])
    expect(await holder.robonet(['leave', ...flags])).toMatchObject({
      code: 0,
      err: expect.stringMatching(/holds the data of notes[^]*robonet node drain holder/),
    });
});

test('a node that is promoted while it leaves gives up its vote first', async () => {
  const mesh = await startAgents(['founder', 'learner']);
  onTestFinished(() => mesh.stop());
  const [founder, learner] = mesh.agents;
  const leave = learner.node.leave.bind(learner.node);
  vi.spyOn(learner.node, 'leave').mockImplementationOnce(async (votersLost) => {
    await founder.robonet(['voters', 'add', 'learner']);
    await eventually(() => expect(learner.node.status().self.voter).toBe(true));
    return leave(votersLost);
  });
  expect(await learner.robonet(['leave'])).toMatchObject({ code: 0, err: 'Removing the vote of learner.\n' });
  await eventually(() => expect(founder.node.status().nodes).toHaveLength(1));
});
