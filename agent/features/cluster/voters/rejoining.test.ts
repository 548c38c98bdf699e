import { generateKeyPairSync, sign } from 'node:crypto';
import { expect, test, vi } from 'vitest';
import { messageOf } from './public/rejoin.ts';
import { Rejoins } from './rejoining.ts';

const { privateKey, publicKey } = generateKeyPairSync('ed25519');
const key = Buffer.from(publicKey.export({ format: 'jwk' }).x, 'base64url').toString('hex');

async function returnedNode({ role = 'admin', admins = 1 } = {}) {
  const follow = vi.fn(async () => ({ id: 'plan', from: 'shed' }));
  const node = {
    follow,
    ownStatus: () => ({ mesh: { repairs: [{ kind: 'offered', nodes: ['shed'] }] } }),
    credentials: { operator: () => role && { name: 'kim', role } },
    policy: () => ({ admins }),
  };
  const members = { self: () => ({ aid: 'attic' }), find: (name) => ({ name }) };
  const rejoins = new Rejoins({ node, members, authority: { record: vi.fn() } });
  const { challenge } = await rejoins.planHere('shed');
  follow.mockClear();
  const terms = { leader: 'shed', followers: [{ aid: 'attic', plan: 'plan', challenge }] };
  const signature = sign(null, messageOf(terms), privateKey).toString('base64url');
  return { rejoins, follow, signed: { ...terms, key, signature } };
}

test('C-82: a node follows once for the signature of an admin', async () => {
  const { rejoins, follow, signed } = await returnedNode();
  await rejoins.followHere(signed);
  await expect(rejoins.followHere(signed)).rejects.toThrow('not for its present plan');
  expect(follow.mock.calls).toEqual([['shed', 'plan']]);
});

test.each([
  ['another leader', {}, { leader: 'thief' }, 'not what was signed'],
  ['a key that its own log lacks', { role: null }, {}, 'only the admins from before'],
  ["a user's key", { role: 'user' }, {}, 'only the admins from before'],
  ['one admin of two', { admins: 2 }, {}, 'more than one admin'],
])('C-82: a node does not follow for %s', async (_, mesh, change, text) => {
  const { rejoins, follow, signed } = await returnedNode(mesh);
  await expect(rejoins.followHere({ ...signed, ...change })).rejects.toThrow(text);
  expect(follow).not.toHaveBeenCalled();
});
