import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import * as z from 'zod';
import { Tasks } from '#agent/features/work/tasks/tasks.ts';
import { decodeMessage, encodeMessage } from '#agent/platform/peers/messages.ts';
import { eventually, startAgents } from '#test/kit/agents.ts';

let hill, valley, desk, barn;

async function ok(agent, ...words) {
  const { code, out, err } = await agent.robonet(words);
  expect(code, err).toBe(0);
  return out;
}
const allow = (rights) => ok(barn, 'federation', 'allow', 'hill', rights);
const run = (...words) => desk.robonet(['run', '--no-input', ...words]);
const submit = async (...command) => (await desk.client.call('run', { on: 'valley', command })).task.id;
const viewOf = async (task) => (await desk.client.call('task-read', { task })).task;
async function call(request) {
  const { federation } = desk.node;
  const result = await federation.call(federation.sites()[0].aid, encodeMessage(request));
  return typeof result === 'string' ? result : decodeMessage(z.any(), result);
}

beforeAll(async () => {
  hill = await startAgents(['gate', 'desk']);
  valley = await startAgents(['barn'], { beside: hill, settings: () => ({ labels: { ai: 'true' } }) });
  [, desk] = hill.agents;
  [barn] = valley.agents;
  const card = async (agent, ...words) => (await ok(agent, 'federation', 'card', ...words)).trim();
  await ok(barn, 'federation', 'add', await card(hill.agents[0]), '--name', 'hill');
  await ok(hill.agents[0], 'federation', 'add', await card(barn, '--door', barn.host), '--name', 'valley');
  await eventually(async () => expect((await desk.node.federation.view()).sites[0].live.up).toBe(true));
}, 90_000);
afterAll(() => Promise.all([hill.stop(), valley.stop()]));

test('F-14 a task needs the right to run commands, and its needs the right to see capabilities', async () => {
  expect((await run('--on', 'valley', '--', 'true')).err).toContain('does not allow commands');
  await allow('command');
  expect((await run('--on', 'valley', '--needs', 'ai=true', '--', 'true')).err).toContain('does not share');
  await allow('command,capability,tasks=1,minutes=2');
});

test('a task takes files, and returns output, files and its exit code without naming a node', async () => {
  const text = 'line\n'.repeat(40_000);
  writeFileSync(join(hill.folder, 'in'), text);
  const files = ['--file', join(hill.folder, 'in'), '--output', 'out', '--output-dir', hill.folder];
  expect(await run('--on', 'valley', ...files, '--', 'cp', 'in', 'out')).toMatchObject({ code: 0 });
  expect(readFileSync(join(hill.folder, 'out'), 'utf8')).toBe(text);
  const { code, out } = await run('--on', 'valley', '--json', '--', 'sh', '-c', 'uname -n; echo b >&2; exit 7');
  expect([code, JSON.parse(out)]).toMatchObject([
    7,
    { stdout: 'localhost\n', stderr: 'b\n', node: { name: 'valley' } },
  ]);
  expect(out).not.toContain('barn');
  expect(JSON.stringify(await barn.client.call('tasks', {}))).not.toContain('desk');
});

test('another node can follow a task that it did not submit', async () => {
  const task = await submit('sh', '-c', 'echo one; sleep 1; echo two; exit 3');
  const { aid } = (await viewOf(task)).node;
  const items = await Array.fromAsync(hill.agents[0].client.stream('tasks.output', { task, runsOn: aid }));
  expect(items.at(-1).task).toMatchObject({ state: 'done', exitCode: 3, by: { name: 'gate' } });
  expect(items.map(({ output }) => atob(output)).join('')).toMatch(/one\n[^]*two\n/);
});

test("the owner's limits hold, and cancelling frees the slot", async () => {
  expect((await run('--on', 'valley', '--memory', '1G', '--', 'true')).err).toContain('that much memory');
  const first = await submit('sleep', '600');
  await eventually(async () => expect((await viewOf(first)).state).toBe('running'));
  const second = await submit('echo', 'next');
  await eventually(async () => expect((await viewOf(second)).position).toBe(1));
  await desk.client.call('task-cancel', { task: first });
  expect((await desk.client.call('tasks.result', { task: second })).stdout).toBe('next\n');
});

test('routing leaves the mesh only if the task or the mesh allows it, and --all and grants never do', async () => {
  const words = ['--needs', 'ai-inference', '--', 'true'];
  expect((await run(...words)).code).toBe(69);
  expect((await run('--federated', ...words)).err).toContain('valley: exit code 0');
  await ok(hill.agents[0], 'federation', 'allow', 'valley', 'offload');
  await eventually(async () => expect((await run(...words)).code).toBe(0));
  expect((await run('--all', ...words)).code).toBe(69);
  await expect(desk.client.call('run', { on: 'valley', command: ['true'], grantToken: 'a' })).rejects.toThrow('grants');
});

test('F-15 a repeated start runs once, and none runs for the offer of another gateway', async () => {
  const { epoch, timeoutMs } = await call({ kind: 'offer', needs: '', memoryBytes: null });
  expect(timeoutMs).toBe(120_000);
  const runs = vi.spyOn(Tasks.prototype, 'runFor');
  const order = { command: ['echo', 'once'], environment: {}, timeoutMs: 900_000, memoryBytes: null, input: false };
  const start = { kind: 'start', id: 'a'.repeat(16), needs: '', order, epoch };
  expect(await call({ ...start, epoch: 'other' })).toEqual({ result: 'unknown' });
  expect(await call({ ...start, order: { ...order, isSkill: true } })).toBe('unreachable');
  expect(await Promise.all([call(start), call(start)])).toEqual([{ result: 'started' }, { result: 'started' }]);
  expect((await barn.client.call('tasks', {})).filter(({ command }) => command[1] === 'once')).toHaveLength(1);
  expect(runs.mock.calls).toMatchObject([[{ timeoutMs }, '']]);
});

test("F-16 another mesh cannot read this one's tasks", async () => {
  const { task } = await barn.client.call('run', { command: ['echo', 'private'] });
  expect((await call({ kind: 'read', id: task.id, offset: 0 })).task).toBeNull();
});

test('a workflow step runs there', async () => {
  const path = join(hill.folder, 'far.yaml');
  writeFileSync(path, 'name: far\nsteps:\n  say: { run: echo from-workflow, on: valley }\n');
  await ok(desk, 'workflow', 'apply', path);
  await ok(desk, 'workflow', 'run', 'far');
  expect(JSON.stringify(await barn.client.call('tasks', {}))).toContain('from-workflow');
}, 60_000);

test('it is listed beside the nodes, and sentences know it', async () => {
  await eventually(async () => expect(await ok(desk, 'nodes')).toMatch(/valley +online +\d+ cores.*ai-inference/));
  expect((await desk.robonet(['status'])).out).toMatch(/valley +online/);
  expect((await desk.robonet(['node', 'valley'])).err).toContain('is a federated mesh');
  expect(await ok(desk, 'do', 'is valley up')).toContain('valley is online');
  expect(await ok(desk, 'do', '--plan', 'run ./check.sh on valley')).toContain('run --on valley --script ./check.sh');
  expect(await ok(desk, 'do', '--plan', 'run "uname -m" on valley')).toContain('uname -m');
}, 60_000);

test('a federation ends only without --dry-run', async () => {
  expect(await ok(barn, 'federation', 'remove', 'hill', '--dry-run')).toContain('would end the federation with "hill"');
  expect(await ok(barn, 'federation', 'remove', 'hill')).toContain('The federation with "hill" has ended');
  expect((await barn.client.call('federation', {})).sites).toEqual([]);
});
