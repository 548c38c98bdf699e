import { expect, test } from 'vitest';
import { stub } from '#test/kit/stub.ts';
import { inviteRemote, setRemote } from './remote-devices.ts';

const platformWith = (node) => ({
  members: { find: () => node, list: () => [node] },
  node: { invite: () => ({ tokenId: 'token' }) },
  store: stub({ as: () => ({ requestApproval: () => ({ request: 'id' }) }) }),
});

test('a voter is not marked as a remote device', async () => {
  const marking = setRemote(platformWith({ voter: true }), { node: 'van', remote: true }, {});
  await expect(marking).rejects.toThrow('is a voter');
});

test('a remote device is invited only as a member', async () => {
  await expect(inviteRemote(platformWith({}), { role: 'voter' }, {})).rejects.toThrow('cannot have the role');
});
