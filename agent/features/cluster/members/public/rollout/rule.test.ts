import { expect, test } from 'vitest';
import { HOUR, MINUTE } from '#core/time/time.ts';
import { nextMove } from './rule.ts';

const POLICY = { nodesAtOnce: 8, lostAfterMs: 5 * MINUTE, lostCanariesMax: 1, waitsForHolds: false };
const STATES = { n: 'done', p: 'preparing', c: 'changing', f: 'failed', k: 'excluded' };

/**
 * Each word is a node, named by its position: `v` votes, `L` leads, `e` is an edge node, `x` has a second processor type,
 * `-` has been offline since time 0, `h` is held, `s` is stalled, `d` is demoted and `b` has failed before. See STATES for the rest.
 */
function move(words, now = 0, policy = {}) {
  const participants = words.split(' ').map((word, index) => ({
    node: {
      aid: String(index),
      name: String(index),
      voter: /[vL]/.test(word),
      leader: word.includes('L'),
      liveness: word.includes('-') ? 'down' : 'up',
      lastSeen: 0,
      capabilities: { class: word.includes('e') ? 'edge' : 'server' },
    },
    state: STATES[/[npcfk]/.exec(word)?.[0]] ?? 'due',
    since: 0,
    group: word.includes('x') ? 'x64' : 'arm64',
    mayBeAway: word.includes('e'),
    hold: word.includes('h') ? 'a hold' : undefined,
    isStalled: word.includes('s'),
    isDemoted: word.includes('d'),
    hasFailedBefore: word.includes('b'),
  }));
  const { kind, ready, from, at, left, isBlocked } = nextMove(participants, { ...POLICY, ...policy }, now);
  const nodes = ready?.slice(0, 1) ?? at ?? left ?? [from ?? []].flat();
  return [isBlocked ? 'blocked' : kind, ...nodes.map(({ node }) => node.name)].join(' ');
}

test.each([
  ['a lone node updates itself', 'L', 'begin 0'],
  ['the canary has no vote', 'L v v m', 'begin 3'],
  ['an edge node is not the canary', 'e L', 'begin 1'],
  ['a node that has failed before goes first', 'Lb m', 'begin 0'],
  ['a canary on trial goes alone', 'L mc m mx', 'wait'],
  ['each processor type has its canary', 'Ln mxp mx', 'wait'],
  ['later nodes go together', 'Ln mc m', 'begin 2'],
  ['a failure stops the rest', 'Ln mf m', 'stop 1'],
  ['a failure lets a trial finish', 'Ln mf mc', 'wait'],
  ['an excluded node stops nobody', 'L mk', 'begin 0'],
  ['voters go one at a time', 'L vp v mn', 'wait'],
  ['a voter that the quorum needs waits', 'L v v-', 'wait'],
  ['two of four voters are no majority', 'L v v v-', 'wait'],
  ['three of five voters are a majority', 'L v v v v-', 'begin 1'],
  ['a node without a vote is no part of the majority', 'L v v- mn mn', 'wait'],
  ['a mesh of two voters pauses for each', 'L v', 'begin 1'],
  ['a node without a vote begins beside a voter', 'Ln vc vn m', 'begin 3'],
  ['an offline node delays nobody', 'L m-', 'begin 0'],
  ['a server that has just gone offline is waited for', 'Ln m-', 'wait'],
  ['an edge node that is away is left for later', 'Ln e-', 'done 1'],
  ['an edge node that leaves while it prepares delays nobody', 'exp- ex', 'begin 1'],
  ['an edge node that leaves while it changes is waited for', 'ec- e', 'wait'],
  ['a held node delays nobody', 'L mh', 'begin 0'],
  ['a held node is left for later', 'Ln mh', 'done 1'],
  ['a node that is held after its download gives way', 'L mpsh', 'withdraw 1'],
  ['a canary that has just gone offline is waited for', 'L mc- m', 'wait'],
  ['a canary that has just stalled is waited for', 'L mps', 'wait'],
])('%s', (_name, words, expected) => expect(move(words)).toBe(expected));

test.each([
  ['a lost canary is replaced', 'L mc- m', 'begin 2'],
  ['a second lost canary stops the rollout', 'L mc- mc-', 'stop 1 2'],
  ['lost nodes do not count once a canary has succeeded', 'Ln mc- mc-', 'done 1 2'],
  ['a lost voter still counts against the quorum', 'L v vc-', 'blocked'],
  ['an offline voter that the quorum needs blocks the rollout', 'L v v-', 'blocked'],
  ['an offline server is left for later', 'Ln m-', 'done 1'],
  ['a stalled canary gives way', 'L mps', 'withdraw 1'],
  ['a stalled canary does not give way to one that has stalled before', 'Ld mps', 'wait'],
  ['a node that has stalled comes last', 'L md', 'begin 0'],
])('after an hour, %s', (_name, words, expected) => expect(move(words, HOUR)).toBe(expected));

test('no more nodes change at once than the policy allows', () => {
  expect(move('Ln mc mc m', 0, { nodesAtOnce: 2 })).toBe('wait');
  expect(move('Ln mc mc m', 0, { nodesAtOnce: 3 })).toBe('begin 3');
});

test('a policy may stop at the first lost node, and wait for holds', () => {
  expect(move('L mc-', HOUR, { lostCanariesMax: 0 })).toBe('stop 1');
  expect(move('Ln mh', 0, { waitsForHolds: true })).toBe('wait');
});
