import { expect, test } from 'vitest';
import { outlookOf } from '#agent/platform/inventory/outlook.ts';
import { Members } from '#agent/platform/peers/members.ts';
import { forecastVoters } from '#mesh/node/voters/voter-forecast.ts';
import { voteConsequences } from './votes.ts';

const INPUTS = { coming: [], quorum: null, scoreMin: 0, ageMs: 0, grownMs: 0, dayMs: 86_400_000 };

/** Each word is a member, named a, b, c and so on: `v` votes, and `-` is offline. */
function consequences(words, ...edits) {
  const nodes = words.split(' ').map((word, index) => ({
    aid: 'abcde'[index],
    name: 'abcde'[index],
    fingerprint: '',
    voter: word.includes('v'),
    liveness: word.includes('-') ? 'down' : 'up',
    capabilities: { skills: [] },
  }));
  const candidates = nodes.map(({ aid, liveness }) => ({
    id: aid,
    mayVote: true,
    isSound: true,
    isVerified: liveness === 'up',
    awayMs: Number(liveness !== 'up'),
    place: null,
  }));
  const voters = nodes.flatMap(({ aid, voter }) => (voter ? [aid] : []));
  const own = { self: nodes[0], mesh: { quorum: Math.floor(voters.length / 2) + 1 } };
  const node = {
    ownStatus: () => own,
    forecastVoters: (supposed) => forecastVoters(candidates, { ...INPUTS, voters }, supposed),
  };
  return voteConsequences(nodes, outlookOf({ node, members: Members.supposing(own, nodes) }, edits));
}

test('voters that go off together are counted together, and give one answer', () => {
  const answer = consequences('v v v', { node: 'a', change: 'stop' }, { node: 'b', change: 'stop' });
  expect(answer).toMatchObject([{ impact: 'stops', text: expect.stringMatching(/^while a and b are off/) }]);
});

test.each([
  ['m v v v', 'stop', undefined],
  ['v v v', 'readdress', undefined],
  ['v', 'stop', undefined],
  ['v m', 'stop', 'stops'],
  ['v m-', 'drain', 'stops'],
  ['v v', 'drain', 'degrades'],
  ['v v', 'stop', 'stops'],
  ['v v', 'remove', 'degrades'],
  ['v v v', 'stop', 'degrades'],
  ['v v v- m', 'stop', 'stops'],
  ['v v v-', 'ban', 'stops'],
  ['v v v v v', 'stop', undefined],
  ['v v v v v-', 'drain', 'degrades'],
])('%s, after the change %s of the first: %s', (words, change, impact) => {
  expect(consequences(words, { node: 'a', change })[0]?.impact).toBe(impact);
});

test.each([
  ['v m', { change: 'remove' }, /the vote of a goes to b/],
  ['v m', { change: 'drain' }, /the vote of a goes to b/],
  ['v v v m', { change: 'remove' }, /^the vote of a goes to d$/],
  ['v v v m', { settings: { class: 'edge' } }, /^the vote of a goes to d$/],
  ['v v v', { settings: { class: 'edge' } }, /^without the vote of a, the failure of one more voter/],
  ['v v v-', { settings: { class: 'edge' } }, /^once c is back, without the vote of a, the failure of one more/],
  ['v v v-', { settings: { name: 'shed' } }, /^$/],
  ['v v v m-', { settings: { class: 'edge' } }, /^without the vote of a, the failure[^,]*,no other node[^,]*$/],
  ['v v v', { voter: false }, /^without the vote of a/],
  ['v v v m', { settings: { name: 'shed', 'labels.room': 'attic' } }, /^$/],
])('%s, after %j for the first', (words, edit, text) => {
  const texts = consequences(words, { node: 'a', ...edit }).map((each) => each.text);
  expect(texts.join()).toMatch(text);
});
