import { expect, test, vi } from 'vitest';
import { stub } from '#test/kit/stub.ts';
import { approveSteps } from './approver.ts';
import { findOperation, resultOf } from './public/client.ts';
import { touchesOf } from './rights.ts';

test.each([
  ['an open request of a trusted member', {}, true],
  ['nothing as a member without a vote', { voter: false }, false],
  ['nothing if two admins must sign', { admins: 2 }, false],
  ['no request that has ended', { phase: 'vetoed' }, false],
  ['no request of a member that may not start work', { work: false }, false],
])(
  'a voter looks at the signature for %s',
  async (_, { voter = true, admins = 1, phase = 'open', work = true }, looks) => {
    const view = { id: '1', phase, decisions: [], by: { aid: 'b' } };
    const platform = {
      node: { policy: () => ({ admins }), highRiskRequest: () => view },
      members: { self: () => ({ aid: 'a', voter }), get: () => ({ access: { rights: { work } } }) },
    };
    const records = { list: () => [{ id: '1', progress: { state: 'running', request: { id: '1' } } }] };
    const mandates = stub({ signed: vi.fn() });
    await approveSteps({ platform, records, mandates });
    expect(mandates.signed).toHaveBeenCalledTimes(looks ? 1 : 0);
  },
);

test.each([
  ['cancelled', 'the backup was cancelled'],
  ['running', 'the backup has not finished'],
  ['stopped', 'the disk is full'],
])('an operation that is %s has no result', (state, message) => {
  const error = { code: 'RN-OPERATION-002', message: 'the disk is full' };
  expect(() => resultOf({ id: '1', title: 'the backup', state, error })).toThrow(message);
});

test.each([
  [0, /^Nothing was changed/],
  [1, /^The earlier steps/],
])('a refusal after %i finished steps says what stays', (steps, effect) => {
  const error = { code: 'RN-MESH-131', message: 'refused', effect: 'Nothing was changed.', changedNothing: true };
  expect(() => resultOf({ state: 'stopped', steps, error })).toThrow(
    expect.objectContaining({ effect: expect.stringMatching(effect) }),
  );
});

test('the beginning of an id selects an operation only if no other id begins with it', async () => {
  const api = { call: async () => [{ id: 'ab12' }, { id: 'ab34' }] };
  await expect(findOperation(api, 'ab')).rejects.toThrow('several ids begin with ab');
  expect(await findOperation(api, 'ab3')).toEqual({ id: 'ab34' });
});

test.each([
  ['a user of the node that accepted it', 'a', { node: 'a', role: 'user' }, []],
  ['a viewer of that node', 'a', { node: 'a', role: 'viewer' }, ['admin']],
  ['a user of another node', 'a', { node: 'b', role: 'user' }, ['admin']],
  ['a user, if it was started with a key', null, { node: 'a', role: 'user' }, ['admin']],
])('whether cancelling an operation needs an admin for %s', async (_, byNode, principal, needs) => {
  const find = () => ({ progress: { title: 'the backup', author: 'kim', byNode } });
  const touchesOfCancel = touchesOf({ records: { get: find }, control: { find } })['operations.cancel'];
  const touches = await touchesOfCancel({ id: '1' }, { principal });
  expect(touches.map(({ kind }) => kind)).toEqual(needs);
});
