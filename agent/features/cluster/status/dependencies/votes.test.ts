import { expect, test } from 'vitest';
import { voteConsequences } from './votes.ts';

test('voters that go off together are counted together, and give one answer', () => {
  const members = ['a', 'b', 'c'].map((name) => ({ aid: name, name, voter: true, liveness: 'up' }));
  const answer = voteConsequences(members, members[0], 'stop', ['b']);
  expect(answer).toMatchObject([{ impact: 'stops', text: expect.stringMatching(/^while a\W+(and )?b are off/) }]);
  expect(voteConsequences(members, members[1], 'stop', ['a'])).toEqual(answer);
});

/** Each word is a member: `v` votes, and `-` is offline. The first is taken out. */
test.each([
  ['m v v v', 'stop', undefined],
  ['v v v', 'readdress', undefined],
  ['v', 'stop', undefined],
  ['v m', 'stop', 'stops'],
  ['v m', 'remove', 'moves'],
  ['v m', 'drain', 'moves'],
  ['v m-', 'drain', 'stops'],
  ['v v', 'drain', 'degrades'],
  ['v v', 'stop', 'stops'],
  ['v v', 'remove', 'degrades'],
  ['v v v', 'stop', 'degrades'],
  ['v v v- m', 'stop', 'stops'],
  ['v v v-', 'ban', 'stops'],
  ['v v v v v', 'stop', undefined],
  ['v v v v v-', 'drain', 'degrades'],
])('%s, after the change %s: %s', (words, change, impact) => {
  const members = words.split(' ').map((word, aid) => ({
    aid,
    name: 'shed',
    voter: word.includes('v'),
    liveness: word.includes('-') ? 'down' : 'up',
  }));
  expect(voteConsequences(members, members[0], change)[0]?.impact).toBe(impact);
});
