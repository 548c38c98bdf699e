import { expect, test, vi } from 'vitest';
import { hex } from '#core/bytes/bytes.ts';
import { crypto, identityOf } from '#test/kit/identities.ts';
import { Authority } from './authority.ts';
import { delegationMessage } from './delegation.ts';
import { endOfHolders } from './key-holders.ts';

const NODE = { kind: 'node', name: 'attic', node: 'b', at: 0, index: 1 };
const KIM = { ...NODE, kind: 'operator', name: 'kim', key: 'key' };

function authorityWith({ isSigned = true, removal, work = true, role = 'user', voter = false, mesh = 'home' } = {}) {
  const credentials = {
    removal: () => removal,
    operator: () => (role === null ? undefined : { name: 'kim', role }),
    meshId: () => mesh,
    commitIndex: () => 1,
  };
  const members = { self: () => ({ aid: 'a' }), get: () => ({ name: 'attic', voter, access: { rights: { work } } }) };
  const authority = new Authority({ credentials }, members, {});
  vi.spyOn(authority, 'isSigned').mockReturnValue(isSigned);
  return authority;
}

test.each([
  ['a member', NODE, {}, null],
  ['an operator whose node has left', KIM, { removal: 'leave' }, null],
  ['a forged author', NODE, { isSigned: false }, 'its signature by attic is invalid'],
  ['a banned member', NODE, { removal: 'bar' }, expect.stringMatching(/^attic .*banned/)],
  ['a restricted member', NODE, { work: false }, 'attic may not start work'],
  ['an operator on a banned node', KIM, { removal: 'bar' }, 'kim saved it through a node that is banned'],
  ['a revoked operator', KIM, { role: null }, 'kim is no longer an operator'],
])('the rights of a definition by %s', (_, author, situation, ended) => {
  expect(authorityWith(situation).rightsOf(author, 'subject')).toMatchObject({
    role: ended === null ? 'user' : null,
    ended,
  });
});

test.each([
  ['user', null],
  ['viewer', 'kim is now a viewer'],
  [null, 'kim is no longer an operator'],
])('a shared credential ends with the rights of any holder: %s', (role, reason) => {
  expect(endOfHolders(authorityWith({ role }), [NODE, KIM], 'subject')).toBe(reason);
});

test('work that outlasts its request ends once its operator is revoked', () => {
  vi.useFakeTimers();
  const onEnd = vi.fn();
  const stop = authorityWith({ role: null }).watch(KIM, onEnd);
  vi.advanceTimersByTime(60_000);
  stop();
  vi.useRealTimers();
  expect(onEnd.mock.calls).toEqual([['kim is no longer an operator']]);
});

test.each([
  ['on a node that it names', 'b', {}, {}, 'admin'],
  ['on a later voter', 'c', {}, { voter: true }, 'admin'],
  ['on another member', 'c', {}, {}, 'user'],
  ['on a member that has added itself', 'c', { nodes: ['b', 'c'] }, {}, 'user'],
  ['in another mesh', 'b', {}, { mesh: 'other' }, 'user'],
  ['once its admin is a viewer', 'b', {}, { role: 'viewer' }, 'viewer'],
  ['once its admin is revoked', 'b', {}, { role: null }, null],
])("the role that an operation's signature gives to a definition %s", (_, node, change, situation, role) => {
  const { signKey } = identityOf('kim');
  const signed = { id: '1', created: 1, digest: 'aa', nodes: ['b'] };
  const value = Buffer.from(crypto.sign(signKey, delegationMessage('home', signed))).toString('base64url');
  const author = { ...KIM, node, key: hex(signKey.publicKey), delegation: { ...signed, value, ...change } };
  expect(authorityWith({ role: 'admin', ...situation }).rightsOf(author, 'subject').role).toBe(role);
});
