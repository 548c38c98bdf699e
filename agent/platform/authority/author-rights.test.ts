import { expect, test, vi } from 'vitest';
import { Authority } from './authority.ts';
import { endOfHolders } from './key-holders.ts';

const NODE = { kind: 'node', name: 'attic', node: 'b', at: 0, index: 1 };
const KIM = { ...NODE, kind: 'operator', name: 'kim', key: 'key' };

function authorityWith({ isSigned = true, removal, work = true, role = 'user' } = {}) {
  const credentials = {
    removal: () => removal,
    operator: () => (role === null ? undefined : { name: 'kim', role }),
    commitIndex: () => 1,
  };
  const members = { self: () => ({ aid: 'a' }), get: () => ({ name: 'attic', access: { rights: { work } } }) };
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
