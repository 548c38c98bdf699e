import { afterAll, beforeAll, expect, test } from 'vitest';
import { startAgents } from '#test/kit/agents.ts';

let mesh;
beforeAll(async () => {
  mesh = await startAgents(['a', 'b']);
});
afterAll(() => mesh.stop());

const run = (line) => mesh.agents[0].robonet(line.split(' '));
const history = () => mesh.agents[0].client.call('config.history', {});
const everywhere = (key) => mesh.agents.map((agent) => agent.platform('config').settings[key]);

test.each([
  ['config set tasks_per_user many', 'is not allowed'],
  ['node rename b A', 'is taken'],
])('`%s` is refused, and changes nothing', async (line, message) => {
  const before = await history();
  expect(await run(line)).toMatchObject({ code: 65, err: expect.stringContaining(message) });
  expect(await history()).toEqual(before);
});

test('a change is recorded with its author, and a rollback undoes it on every node', async () => {
  const before = everywhere('tasks_per_user');
  const [admin] = await mesh.agents[0].client.call('approvals.operators', {});
  await run('config set tasks_per_user 9');
  expect(everywhere('tasks_per_user')).toEqual([9, 9]);
  expect((await history())[0].by).toBe(`${admin.name} via a`);
  await run('config rollback');
  expect(everywhere('tasks_per_user')).toEqual(before);
});

test('an invalid value that needs no parsing is refused too', async () => {
  const request = { edits: [{ key: 'port', value: 70_000 }], by: 'test', dryRun: true };
  await expect(mesh.agents[0].client.call('config.change', request)).rejects.toThrow('70000 is not allowed');
});
