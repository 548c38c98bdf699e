import { expect, test } from 'vitest';
import { useVirtualTime } from '#test/kit/virtual-time.ts';
import { deployService } from './deploy-change.ts';

useVirtualTime();

/** Runs a deployment that the leader has found complete. Each view of its replica has the next of `states`. */
function deploy(states, { plan, problems } = {}) {
  const spec = { replicas: 1, containers: { web: {} }, publish: {} };
  const app = { name: 'shop', version: '1' };
  const responses = {
    'services.deploy': () => ({ name: 'shop', id: '1' }),
    'services.deployment': () => ({ ...app, phase: 'done', progress: [], request: null, error: null }),
    'services.list': () => {
      const replica = { node: 'pi', version: '1', state: states.shift(), detail: 'container web has exited' };
      return [{ ...app, spec, state: replica.state, replicas: [replica], unplaced: null }];
    },
    status: () => ({ problems }),
  };
  return deployService.run(
    { name: 'shop', spec, effects: [], fields: [], lines: [], ...plan },
    {
      input: { name: 'shop', target: { kind: 'start' } },
      api: { call: async (method) => responses[method]() },
      signal: new AbortController().signal,
    },
  );
}

test('a start fails if a container exits just after the leader has found the app healthy', async () => {
  await expect(deploy(['starting', 'starting', 'failing'])).rejects.toThrow('shop is failing on pi');
});

test.each([
  ['shop', [expect.stringContaining('shop.local is taken by the device at 10.0.0.9')]],
  ['my-shop', undefined],
])('the first deployment of shop reports a late conflict only for its own name: %s', async (name, expected) => {
  const problems = [{ code: 'NAME_CONFLICT', text: `${name}.local is taken by the device at 10.0.0.9`, next: '' }];
  expect((await deploy(['healthy'], { plan: { change: 'created' }, problems })).skipped).toEqual(expected);
});
