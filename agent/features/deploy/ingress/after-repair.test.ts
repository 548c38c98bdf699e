import { expect, test } from 'vitest';
import { isBehind, leavesToRepaired } from './after-repair.ts';

const offered = [{ kind: 'offered', nodes: ['shed'] }];

test('the repaired side leaves no name to a node that has not followed', () => {
  const repairs = [...offered, { kind: 'unfollowed', nodes: ['attic'] }];
  expect(['attic', 'shed'].map((peer) => isBehind(repairs, peer))).toEqual([true, false]);
});

test.each([
  [offered, 'failing', true],
  [offered, 'healthy', false],
  [[], 'failing', false],
])('with %j and a %s backend, a node gives up the name: %s', (repairs, state, expected) => {
  expect(leavesToRepaired(repairs, { backends: [{ state }] })).toBe(expected);
});
