import { generateKeyPairSync, sign } from 'node:crypto';
import { expect, test, vi } from 'vitest';
import { pack } from '#agent/platform/codec/payload.ts';
import { signOperation } from '#agent/platform/operations/signature.ts';
import { formatPublicKey } from '#mesh/driver/operator-key.ts';
import { messageOf } from './public/rejoin.ts';
import { Rejoins } from './rejoining.ts';

function newKey() {
  const { privateKey, publicKey } = generateKeyPairSync('ed25519');
  const bytes = Buffer.from(publicKey.export({ format: 'jwk' }).x, 'base64url');
  return { publicKey: bytes, hex: bytes.toString('hex'), sign: (message) => sign(null, message, privateKey) };
}

const phone = newKey();
const tablet = newKey();
const laptop = newKey();

async function returnedNode({ role = 'admin', admins = 1, known = phone, revoked = [] } = {}) {
  const follow = vi.fn(async () => ({ id: 'plan', from: 'shed' }));
  const node = {
    follow,
    ownStatus: () => ({ mesh: { repairs: [{ kind: 'offered', nodes: ['shed'] }] } }),
    credentials: { meshId: () => 'home', operator: (key) => (key === known.hex ? { name: 'kim', role } : undefined) },
    policy: () => ({ admins }),
  };
  const members = { self: () => ({ aid: 'attic' }), find: (name) => ({ name }) };
  const wasPaired = (key) => revoked.some(({ publicKey }) => key.endsWith(formatPublicKey(publicKey)));
  const store = { at() {}, raw: { local: { get: (key) => (wasPaired(key) ? { value: pack({}) } : undefined) } } };
  const rejoins = new Rejoins({ node, store, members, authority: { record: vi.fn() } });
  const { challenge } = await rejoins.planHere('shed');
  follow.mockClear();
  const terms = { leader: 'shed', followers: [{ aid: 'attic', plan: 'plan', challenge }] };
  const signature = phone.sign(messageOf(terms)).toString('base64url');
  return { rejoins, follow, signed: { ...terms, key: phone.hex, signature } };
}

test('C-82: a node follows once for the signature of an admin', async () => {
  const { rejoins, follow, signed } = await returnedNode();
  await rejoins.followHere(signed, []);
  await expect(rejoins.followHere(signed, [])).rejects.toThrow('not for its present plan');
  expect(follow.mock.calls).toEqual([['shed', 'plan']]);
});

test.each([
  ['another leader', {}, { leader: 'thief' }, 'not what was signed'],
  ['a key that its own log lacks', { known: laptop }, {}, 'only the admins from before'],
  ["a user's key", { role: 'user' }, {}, 'only the admins from before'],
  ['one admin of two', { admins: 2 }, {}, 'more than one admin'],
])('C-82: a node does not follow for %s', async (_, mesh, change, text) => {
  const { rejoins, follow, signed } = await returnedNode(mesh);
  await expect(rejoins.followHere({ ...signed, ...change }, [])).rejects.toThrow(text);
  expect(follow).not.toHaveBeenCalled();
});

async function pairing(device, by, { kind = 'ui.pair', mesh = 'home', role = 'admin' } = {}) {
  const ticket = { id: '1', mesh, created: 1 };
  const request = { kind, input: { name: 'new', role, key: formatPublicKey(device.publicKey) }, acceptLosses: [] };
  return { ticket, request, signature: await signOperation(by, ticket, request) };
}

const chain = [await pairing(phone, tablet), await pairing(tablet, laptop)];

test('C-82: a node follows for a device whose pairings lead to one of its admins', async () => {
  const { rejoins, follow, signed } = await returnedNode({ known: laptop });
  await rejoins.followHere(signed, chain);
  expect(follow).toHaveBeenCalledOnce();
});

test.each([
  ['that it has seen revoked', { revoked: [phone] }, chain],
  ['that a revoked one has paired', { revoked: [tablet] }, chain],
  ['that a user has paired', { role: 'user' }, chain],
  ['that an unknown key has paired', {}, chain.slice(0, 1)],
  ["with another device's pairing", {}, chain.slice(1)],
  ['that was paired as a manager', {}, [await pairing(phone, laptop, { role: 'manager' })]],
  ['of another mesh', {}, [await pairing(phone, laptop, { mesh: 'office' })]],
  ['that another kind of operation names', {}, [await pairing(phone, laptop, { kind: 'operations.revoke' })]],
  ['whose pairing has the wrong signature', {}, [{ ...chain[0], signature: chain[1].signature }]],
])('C-82: a node does not follow for a device %s', async (_, mesh, pairings) => {
  const { rejoins, follow, signed } = await returnedNode({ known: laptop, ...mesh });
  await expect(rejoins.followHere(signed, pairings)).rejects.toThrow('only the admins from before');
  expect(follow).not.toHaveBeenCalled();
});
