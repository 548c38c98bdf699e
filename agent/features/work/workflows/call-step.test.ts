import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { runCall } from './call-step.ts';

const stderr = { stream: 'stderr', data: btoa('no such role\n') };

function run(call, api) {
  const { signal } = new AbortController();
  const features = [{ name: 'services', contract: async () => ({ contract: { api: { [call]: {} } } }) }];
  return runCall({ api, as: () => ({ api }), signal, features }, { activity: { call } }, {}, signal);
}
const exec = (...items) => run('services.exec', { stream: () => Readable.from(items) });

test('a step that calls a command ends as that command does', async () => {
  expect(await exec(stderr, { code: 0 })).toEqual({ output: { code: 0 } });
  await expect(exec(stderr, { code: 1 })).rejects.toThrow('the command exited with code 1: no such role');
  await expect(exec(stderr)).rejects.toThrow('without an exit code');
});

test('a step that starts a deployment fails with it', async () => {
  const view = { name: 'wiki', id: '1', phase: 'preparing', progress: [], request: null, error: null };
  const failed = { ...view, phase: 'failed', error: { message: 'wiki is failing' } };
  const call = async (method) => (method === 'services.deploy' ? view : failed);
  expect(await run('services.deploy', { call })).toEqual({ error: 'wiki is failing' });
});

const answering = (answer, ...items) => ({ call: async () => answer, stream: () => Readable.from(items) });
const ended = (exitCode) => ({ task: { state: 'done', exitCode }, output: '' });

test('a step that starts commands waits for them, and fails with any', async () => {
  const task = { id: '1', node: { name: 'pi' } };
  expect(await run('run', answering({ task }, ended(0)))).toEqual({ output: { task } });
  expect(await run('run', answering({ task }, ended(4)))).toEqual({ error: 'exit code 4' });
  const all = { tasks: [task, task], refused: [{ name: 'nas', why: 'offline' }] };
  const { error } = await run('run-all', answering(all, ended(4)));
  expect(error).toBe('pi: exit code 4; pi: exit code 4; nas: offline');
  const job = { id: '1', state: 'done', to: { name: 'farm' }, command: { exitCode: 4 } };
  expect(await run('federation-run', answering(job))).toEqual({ error: 'exit code 4 in farm' });
});

test.each([
  ['operations.start', { id: '1' }],
  ['operations.resume', { id: '1' }],
  ['network.change', { operation: '1' }],
  ['time.set', { operation: '1' }],
  ['backups.run', { operation: { id: '1' } }],
])('a step that calls %s ends as its operation does', async (method, answer) => {
  const endingAs = (state) => answering(answer, { kind: 'state', operation: { state, title: 'it' } });
  expect(await run(method, endingAs('done'))).toEqual({ output: answer });
  await expect(run(method, endingAs('cancelled'))).rejects.toThrow('it was cancelled');
});

test('a step fails with a change that is incomplete, and with a workflow that it has started', async () => {
  const incomplete = { state: 'incomplete', message: 'updated pi', skipped: ['nas is offline'] };
  expect(await run('changes.apply', answering(incomplete))).toEqual({ error: 'updated pi; nas is offline' });
  async function* stream(_method, { mustSucceed }) {
    yield { state: 'failed' };
    if (mustSucceed) throw new Error('dump failed');
  }
  await expect(run('workflows.run', { call: async () => ({ id: '1' }), stream })).rejects.toThrow('dump failed');
});
