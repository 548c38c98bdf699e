import { expect, test } from 'vitest';
import { holderOf, READY_SKILL } from '../public/assignment.ts';
import { MeshRole } from './mesh-role.ts';

const role = { node: 'shed', origin: 'attic', options: [], publicKey: 'public' };
const node = (aid, more) => ({ aid, liveness: 'up', capabilities: { skills: [READY_SKILL] }, ...more });
const others = [
  node('a-guest'),
  node('a-suspect', { voter: true, access: { suspended: 'quarantine' } }),
  node('attic', { voter: true }),
];

test('the named node holds the role, and a voter while it is down', () => {
  expect(holderOf(role, [...others, node('shed')]).aid).toBe('shed');
  expect(holderOf(role, [...others, node('shed', { liveness: 'down' })]).aid).toBe('attic');
});

test('only the named node and voters in good standing get the private key', () => {
  const key = { public: role.publicKey, private: 'private' };
  const members = [...others, node('shed')];
  const mesh = new MeshRole({
    stateDirectory: '',
    state: { file: () => ({ readJson: () => ({ value: { key } }) }) },
    store: { local: { get: () => ({ value: role }) } },
    members: { list: () => members },
    loop: () => undefined,
  });
  expect(members.map(({ aid }) => mesh.keyFor(aid))).toEqual([null, null, key, key]);
});
