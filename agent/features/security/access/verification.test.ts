import { expect, test } from 'vitest';
import { start } from './service.ts';

test.each([
  ['a node that it has invited', 'invited', [{ aid: 'b' }], false],
  ['a node that is verified already', 'verified', [], false],
  ['any other node', 'invited', [], true],
])('whether a member needs an admin to verify %s', (_, admission, invited, needsAdmin) => {
  const platform = {
    node: { credentials: { admittedThrough: () => ({ members: invited }) } },
    members: { find: () => ({ aid: 'b', name: 'attic', access: { admission } }) },
  };
  const touches = start(platform).touches['access.verify']({ node: 'attic' }, { principal: { node: 'a' } });
  expect(touches.map(({ kind }) => kind)).toEqual(needsAdmin ? ['admin'] : []);
});
