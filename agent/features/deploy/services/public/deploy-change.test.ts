import { expect, test } from 'vitest';
import { useVirtualTime } from '#test/kit/virtual-time.ts';
import { deployService } from './deploy-change.ts';

useVirtualTime();

test('a start fails if a container exits just after the leader has found the app healthy', async () => {
  const spec = { replicas: 1, containers: { web: {} } };
  const states = ['starting', 'starting', 'failing'];
  const replica = () => ({ node: 'pi', version: '1', state: states.shift(), detail: 'container web has exited' });
  const responses = {
    'services.deploy': () => ({ name: 'shop', id: '1' }),
    'services.deployment': () => ({ name: 'shop', version: '1', phase: 'done', progress: [], request: null, error: null }),
    'services.list': () => [{ name: 'shop', version: '1', spec, replicas: [replica()], unplaced: null }],
  };
  const context = {
    input: { name: 'shop', target: { kind: 'start' } },
    api: { call: async (method) => responses[method]() },
    signal: new AbortController().signal,
  };
  await expect(deployService.run({ spec, effects: [], lines: [] }, context)).rejects.toThrow('shop is failing on pi');
});
