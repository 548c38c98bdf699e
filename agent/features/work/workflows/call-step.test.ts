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
