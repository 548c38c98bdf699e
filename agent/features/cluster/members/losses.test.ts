import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { addOperator } from '#test/kit/operators.ts';

const volume = { kind: 'volume', name: 'photos', text: 'the volumes of photos stay on c', blocks: false };
let mesh, a, b, lost, losses;

beforeAll(async () => {
  mesh = await startAgents(['a', 'b', 'c'], { join: 'token' });
  [a, b] = mesh.agents;
  lost = mesh.agents[2].node.status().self;
  losses = [{ id: `volume:photos@${lost.aid}`, text: volume.text }];
  for (const agent of mesh.agents)
    vi.spyOn(agent.platform('members').workloads, 'holdings').mockImplementation(async (node) =>
      node === lost.aid ? [volume, { kind: 'task', name: 'job', text: 'a task', blocks: true }] : [],
    );
}, 120_000);
afterAll(() => mesh.stop());

const removalsOf = (node) => [
  ['forget', { node }],
  ['close', { node }],
  ['approve', { fingerprint: 'AAAA-AAAA-AAAA-AAAA', replaces: node }],
];

test('a node does not leave with an only copy, unless the call accepts that', async () => {
  const c = mesh.agents[2];
  await expect(c.client.call('leave', {})).rejects.toMatchObject({ code: 'RN-MEMBER-001', losses });
  await expect(c.client.call('leave', { votersLost: true })).rejects.toMatchObject({ losses });
  expect(c.node.status().state).toBe('member');
});

test('each method that removes a node refuses with the same list, however the node is spelled', async () => {
  const { aid, fingerprint } = lost;
  for (const node of ['c', ' C ', aid, fingerprint, fingerprint.replaceAll('-', '').toLowerCase()])
    for (const [method, input] of [...removalsOf(node), ['bar', { node, reason: 'stolen' }]]) {
      expect(await a.client.call('approvals.losses', { method, input })).toEqual({ losses });
      await expect(a.client.call(method, input)).rejects.toMatchObject({ code: 'RN-MEMBER-001', losses });
    }
});

test('a script needs --yes, and reads the list in the error', async () => {
  const { code, out } = await a.robonet(['node', 'forget', 'c', '--json']);
  expect([code, JSON.parse(out).error.losses]).toEqual([1, losses]);
});

test('a viewer cannot list the losses of a call that they may not make', async () => {
  const { api } = a.platform('members').as((await addOperator(mesh, 'vic', 'viewer')).principalOn(0));
  await expect(api.call('approvals.losses', { method: 'forget', input: { node: 'c' } })).rejects.toThrow('role admin');
});

test("only an admin can accept the loss of an offline node's data", async () => {
  await mesh.agents[2].stop();
  await eventually(() => expect(b.platform('members').members.find('c').liveness).not.toBe('up'));
  const acceptLosses = losses.map(({ id }) => id);
  for (const [method, input] of removalsOf('c'))
    await expect(b.client.call(method, { ...input, acceptLosses })).rejects.toMatchObject({
      code: 'RN-MESH-131',
      losses,
    });
  expect(await a.robonet(['node', 'forget', 'c', '--yes'])).toMatchObject({ code: 0 });
  expect(a.node.status().nodes).toHaveLength(2);
});
