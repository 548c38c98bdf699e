import { expect, test } from 'vitest';
import { stub } from '#test/kit/stub.ts';
import { inviteRemote, setRemote } from './remote-devices.ts';

const platformWith = (node) => ({
  members: { find: () => node, list: () => [node] },
  node: { invite: () => ({ tokenId: 'token' }) },
  store: stub({ as: () => ({ requestApproval: () => ({ request: 'id' }) }) }),
});

test.each([
  ['a voter', { voter: true }, 'is a voter'],
  ['a node with an older agent', { capabilities: { skills: [] } }, 'too old'],
])('%s is not marked', async (_name, node, message) => {
  await expect(setRemote(platformWith(node), { node: 'van', remote: true }, {})).rejects.toThrow(message);
});

test('a remote device is invited only as a member', async () => {
  await expect(inviteRemote(platformWith({}), { role: 'voter' }, {})).rejects.toThrow('cannot have the role');
});
