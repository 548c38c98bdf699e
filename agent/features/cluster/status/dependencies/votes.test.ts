import { expect, test } from 'vitest';
import { voteConsequences } from './votes.ts';

/** Each word is a member: `v` votes, and `-` is offline. The first is taken out. */
test.each([
  ['m v v v', 'stop', undefined],
  ['v v v', 'readdress', undefined],
  ['v', 'stop', undefined],
  ['v m', 'stop', 'stops'],
  ['v m', 'remove', 'moves'],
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
