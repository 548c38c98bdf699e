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
      err: expect.stringMatching(/nowhere else: the volumes of notes[^]*robonet node drain holder/),
    });
});

test('each command that removes a node names its only copies, and a sentence refuses', async () => {
  const mesh = await startAgents(['founder', 'attic'], { join: 'token' });
  onTestFinished(() => mesh.stop());
  const [founder, attic] = mesh.agents;
  const volume = { kind: 'volume', name: 'notes', text: 'the volumes of notes have not moved yet', blocks: true };
  for (const agent of mesh.agents)
    vi.spyOn(agent.platform('members').workloads, 'holdings').mockResolvedValue([volume]);
  for (const command of ['forget', 'close', 'bar'])
    expect((await founder.robonet(['node', command, 'attic', '--dry-run'])).err).toContain(volume.text);
  const { code, err } = await founder.robonet(['do', 'remove attic from the mesh', '--yes']);
  expect([code, err, attic.node.status().state]).toEqual([1, expect.stringContaining(volume.text), 'member']);

  // A ban is urgent, so both accept what they have named.
  const bar = vi.spyOn(founder.node, 'bar').mockResolvedValue({ request: null, value: attic.node.status().self });
  for (const line of [
    ['node', 'bar', 'attic'],
    ['do', 'ban attic', '--yes'],
  ])
    expect((await founder.robonet(line)).err).toContain(volume.text);
  expect(bar).toHaveBeenCalledTimes(2);
});

test('stored files count only while no other node has them', async () => {
  const mesh = await startAgents(['founder', 'attic']);
  onTestFinished(() => mesh.stop());
  const [founder, attic] = mesh.agents;
  const holdings = async (node) => (await founder.client.call('members.holdings', { node })).holdings;
  await founder.client.call('objects.put', { name: 'photo' }, { body: [Buffer.alloc(50_000, 'photo')] });
  await eventually(async () => expect(await holdings('founder')).toEqual([]));
  await attic.stop();
  await eventually(async () => expect(await holdings('founder')).toMatchObject([{ kind: 'objects' }]));
  await eventually(async () => expect(await holdings('attic')).toEqual([]));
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

test('leave --yes keeps the node and its vote after a refused move, and --accept-loss goes on', async () => {
  const mesh = await startAgents(['founder', 'attic']);
  onTestFinished(() => mesh.stop());
  const [founder] = mesh.agents;
  const volume = { kind: 'volume', name: 'notes', text: 'it has not moved', blocks: true, movesTo: ['attic'] };
  vi.spyOn(founder.platform('members').workloads, 'holdings').mockResolvedValue([volume]);
  expect(await founder.robonet(['leave', '--yes'])).toMatchObject({
    code: 1,
    err: expect.stringMatching(/notes did not move[^]*--accept-loss/),
  });
  expect(founder.node.status()).toMatchObject({ state: 'member', mesh: { voters: 1 }, self: { voter: true } });
  expect(await founder.client.call('operations.list', {})).toMatchObject([{ state: 'cancelled' }]);
  expect(await founder.robonet(['leave', '--yes', '--accept-loss'])).toMatchObject({ code: 0 });
  expect(founder.node.status().state).toBe('unjoined');
});
