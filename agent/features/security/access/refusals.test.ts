import { expect, test } from 'vitest';
import { allowNode, setRightsPolicy, verifyNode } from './changes.ts';

/** Plans a change on a voter. It fails the test at any call that could change something. */
function plan(change, input, { version = 2, rights = 'admission', access = {} } = {}) {
  const nodes = [{ aid: 'b', name: 'attic', fingerprint: 'AAAA', access }];
  const answers = { status: { mesh: { version }, self: { voter: true }, nodes }, policy: { rights } };
  const call = async (method, { dryRun }) =>
    dryRun ? {} : (answers[method] ?? expect.unreachable(`${method} was called`));
  return change.plan(input, { api: { call } });
}

test.each([
  ['verifying a member', verifyNode, { node: 'attic' }],
  ['granting secrets', allowNode, { node: 'attic', grants: ['secrets'] }],
  ['setting the policy', setRightsPolicy, { rights: 'strict' }],
])('%s needs mesh version 2', async (_, change, input) => {
  await expect(plan(change, input, { version: 1 })).rejects.toMatchObject({ code: 'RN-MESH-110' });
  expect((await plan(change, input, { version: 2 })).steps).toHaveLength(1);
});

test('a suspended member is not verified', async () => {
  const access = { suspended: 'it is quarantined', remedy: null };
  await expect(plan(verifyNode, { node: 'attic' }, { access })).rejects.toThrow(
    'attic cannot be verified: it is quarantined',
  );
});

test('under the strict policy, grants can only be withdrawn', async () => {
  const allow = (grants) => plan(allowNode, { node: 'attic', grants }, { rights: 'strict' });
  await expect(allow(['secrets'])).rejects.toThrow('the strict policy ties all rights to trust');
  expect((await allow([])).steps).toEqual([expect.stringContaining('only by earned trust')]);
});
