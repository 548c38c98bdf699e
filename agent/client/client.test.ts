import { execFile } from 'node:child_process';
import { createReadStream, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { Readable } from 'node:stream';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { updateContexts } from '#mesh/driver/operator/contexts.ts';
import { packClient } from '#scripts/packages/npm-client.ts';
import { eventually } from '#test/kit/agents.ts';
import { followApiGuide, startOperatedAgent } from '#test/kit/api-guide.ts';
import { runRobonet } from '#test/kit/command-line.ts';
import { IS_FULL_RUN } from '#test/kit/effort.ts';
import { connect } from './index.ts';

const root = resolve(import.meta.dirname, '../..');
const NEWER_THAN_NODE_20 =
  /\b(?:Map|Object)\.groupBy|Promise\.(?:withResolvers|try)|Array\.fromAsync|Iterator\.from|\.(?:keys|values|entries)\(\)\.\w+(?<!next)\(/g;
let agent;

beforeAll(async () => {
  agent = await startOperatedAgent();
});
afterAll(() => agent.remove());

// test/bin/npm-install.long.test.ts does the same with the package `robonet`.
test.runIf(IS_FULL_RUN)('the examples of the guide work outside the checkout', { timeout: 240_000 }, async () => {
  const project = mkdtempSync(join(tmpdir(), 'api-guide-'));
  onTestFinished(() => rmSync(project, { recursive: true }));
  const installed = join(project, 'node_modules/robonet-client');
  writeFileSync(join(project, 'package.json'), '{}');
  await promisify(execFile)('npm', ['install', '--offline', '--no-audit', await packClient(root, project)], {
    cwd: project,
  });
  await followApiGuide(project, agent, 'robonet-client');
  expect(readFileSync(join(installed, 'client.js'), 'utf8').match(NEWER_THAN_NODE_20)).toBeNull();
  const upload =
    "await (await import('robonet-client')).connect().call('objects.put', { name: 'large' }, { body: Buffer.alloc(100_000) })";
  writeFileSync(join(project, 'node-20.mjs'), `delete ArrayBuffer.prototype.transfer; console.log((${upload}).size)`);
  expect(
    (await promisify(execFile)(process.execPath, ['node-20.mjs'], { cwd: project, env: agent.operator })).stdout,
  ).toBe('100000\n');
});

test('an operator uploads, downloads and makes calls in parallel', async () => {
  const mesh = connect({ env: agent.operator });
  await mesh.call('objects.put', { name: 'a' }, { body: 'grüß' });
  expect(Buffer.concat(await Array.fromAsync(mesh.stream('objects.get', { name: 'a' }))).toString()).toBe('grüß');
  await expect(mesh.call('objects.get', { name: 'a' })).rejects.toThrow('objects.get is a streaming method');
  expect(await Promise.all([1, 2, 3].map(async () => (await mesh.call('status')).self.name))).toEqual([
    'attic',
    'attic',
    'attic',
  ]);
  await expect(mesh.call('leave')).rejects.toMatchObject({ code: 'RN-MESH-131' });
});

test("an operator sees the terminal's plan of a change, and makes the change", async () => {
  const mesh = connect({ env: agent.operator });
  const asked = { change: 'kv.put', input: { key: 'planned', value: 'yes' } };
  const { id, lines } = await mesh.call('changes.plan', asked);
  const printed = await runRobonet(agent.local.ROBONET_SOCKET, ['kv', 'put', 'planned', 'yes', '--dry-run']);
  expect(`${lines.join('\n')}\n`).toBe(printed.out);
  expect((await mesh.call('kv.list', { prefix: 'planned' })).entries).toEqual([]);
  expect(await mesh.call('changes.apply', { ...asked, plan: id })).toMatchObject({ state: 'done' });
  expect((await mesh.call('kv.list', { prefix: 'planned' })).entries).toMatchObject([{ value: 'yes' }]);
});

test('a change with a high-risk request returns when that is done', async () => {
  const mesh = connect({ env: agent.operator });
  const asked = { change: 'sentinel.mode', input: { mode: 'observe' } };
  const { id } = await mesh.call('changes.plan', asked);
  const outcome = await mesh.call('changes.apply', { ...asked, plan: id });
  expect(outcome).toMatchObject({ state: 'done', result: { mode: 'observe' } });
  expect((await mesh.call('sentinel.status')).mode).toBe('observe');
});

test('an operator makes more calls at once than a member has connections, and each keeps its time limit', async () => {
  const mesh = connect({ env: agent.operator });
  const many = (call) => Promise.allSettled(Array.from({ length: 200 }, call));
  expect(new Set((await many(() => mesh.call('kv.list'))).map(({ status }) => status))).toEqual(new Set(['fulfilled']));
  const { task } = await mesh.call('run', { command: ['sleep', '600'] });
  const waits = await many(() => mesh.call('tasks.result', { task: task.id }, { timeoutMs: 100 }));
  expect(new Set(waits.map(({ reason }) => reason?.code))).toEqual(new Set(['RN-AGENT-002']));
  await mesh.call('task-cancel', { task: task.id });
});

test('a refused input changes nothing, and does not block the next call', async () => {
  const mesh = connect({ env: agent.operator });
  const [stream, hashed] = [1, 2].map(() => Readable.from([Buffer.from('content')]));
  await hashed.toArray();
  await mesh.call('objects.put', { name: 'kept' }, { body: stream, timeoutMs: Infinity });
  for (const [method, input, body, cause] of [
    ['kv.put', { key: 'a', value: 'x'.repeat(2e6) }, undefined, 'larger than'],
    ['kv.put', { key: 'a', value: '\ud83d' }, undefined, 'Unicode'],
    ['objects.put', { name: 'kept', unknown: 1 }, Buffer.alloc(2e6), 'unknown'],
    ['objects.put', { name: 'kept' }, undefined, 'would empty'],
    ['objects.put', { name: 'kept' }, stream, 'already read'],
    ['objects.put', { name: 'kept' }, hashed, 'already read'],
    ['objects.put', { name: 'kept' }, new Blob(['a']), 'must be a string'],
  ]) {
    await expect(mesh.call(method, input, { body })).rejects.toThrow(cause);
    expect(Buffer.concat(await Array.fromAsync(mesh.stream('objects.get', { name: 'kept' }))).toString()).toBe(
      'content',
    );
  }
  const input = `robonet-input: ${Buffer.from('{"name":"kept"}').toString('base64url')}`;
  const curl = ['-X', 'POST', '--unix-socket', agent.local.ROBONET_SOCKET, '-H', input, 'http://agent/v1/objects.put'];
  expect((await promisify(execFile)('curl', curl)).stdout).toContain('would empty');
  expect(await mesh.call('objects.put', { name: 'kept' }, { body: '' })).toMatchObject({ size: 0 });
});

test.each(['local', 'operator'])(
  'a first call from a %s client uploads all of a stream that is already flowing',
  async (who) => {
    const put = (body) => connect({ env: agent[who] }).call('objects.put', { name: who }, { body });
    const stored = async () =>
      Buffer.concat(await Array.fromAsync(connect({ env: agent[who] }).stream('objects.get', { name: who })));
    await put(Readable.from([Buffer.from('first'), Buffer.from(' second')]).on('data', () => undefined));
    expect(String(await stored())).toBe('first second');
    await expect(put(createReadStream('/nowhere'))).rejects.toMatchObject({ code: 'ENOENT' });
    expect(String(await stored())).toBe('first second');
    const buffer = Buffer.alloc(1_000);
    async function* refilled() {
      for (const letter of 'abc') yield buffer.fill(letter);
    }
    await put(refilled());
    expect(String(await stored())).toMatch(/^a{1000}b{1000}c{1000}$/);
  },
);

test('unknown options are refused instead of ignored', async () => {
  for (const options of ['home', { contex: 'home' }])
    expect(() => connect(options)).toThrow('only context, socket, env');
  await expect(
    connect({ env: agent.local }).call('kv.put', { key: 'a', value: 'b' }, { dryRun: true }),
  ).rejects.toThrow('only signal, timeoutMs, body');
});

test('tasks.result separates the two streams, and waits no longer than asked', async () => {
  const mesh = connect({ env: agent.local });
  const start = async (script) => ({ task: (await mesh.call('run', { command: ['sh', '-c', script] })).task.id });
  const failed = await mesh.call('tasks.result', await start('echo a; echo b >&2; echo c; exit 3'));
  expect(failed).toMatchObject({
    task: { state: 'done', exitCode: 3 },
    stdout: 'a\nc\n',
    stderr: 'b\n',
    truncated: false,
  });
  const slow = await start('sleep 600');
  await expect(mesh.call('tasks.result', slow, { timeoutMs: 50 })).rejects.toMatchObject({ code: 'RN-AGENT-002' });
  await expect(mesh.call('task-cancel', slow, { signal: AbortSignal.abort() })).rejects.toMatchObject({
    code: 'RN-CLI-003',
  });
  await mesh.call('task-cancel', slow);
  expect((await mesh.call('tasks.result', slow)).task.state).toBe('cancelled');
});

test('everyday methods need no input', async () => {
  const mesh = connect({ env: agent.local });
  expect(await mesh.call('invite')).toMatchObject({ role: 'member', uses: 1 });
  expect(await mesh.call('ask', { question: 'memory' })).toMatchObject([{ kind: 'answered', name: 'attic' }]);
  expect((await mesh.call('events')).length).toBeGreaterThan(0);
  await expect(mesh.call('act', { action: 'shutdown', dryRun: true })).rejects.toMatchObject({ code: 'RN-AGENT-008' });
});

test('a client stays with its mesh, and reconnects after the member was down', async () => {
  const mesh = connect({ env: { HOME: agent.operator.HOME } });
  updateContexts(agent.operator, () => ({ current: 'home' }));
  await mesh.call('status');
  updateContexts(agent.operator, () => ({ current: 'local' }));
  await mesh.call('objects.put', { name: 'seen' }, { body: 'a' });
  const watching = mesh.stream('objects.watch', { since: 0 });
  await watching.next();
  const lost = expect(Array.fromAsync(watching)).rejects.toMatchObject({ code: 'RN-AGENT-001' });
  await agent.stop();
  await lost;
  for (const _attempt of [1, 2]) await expect(mesh.call('status')).rejects.toMatchObject({ code: 'RN-AGENT-001' });
  await agent.start();
  expect((await eventually(() => mesh.call('status'))).self.name).toBe('attic');
});
