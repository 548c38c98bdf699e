import { expect, test } from 'vitest';
import { hasVotersForFailover } from './placement.ts';

test.each([
  ['no voter is', undefined, true],
  ['a voter that is no standby is', 'c', false],
])('whether three voters allow a failover while %s shutting down', (_case, leaving, expected) => {
  const voters = ['a', 'b', 'c'].map((aid) => ({ aid, voter: true, liveness: 'up' }));
  const members = { list: () => voters, get: (aid) => voters.find((each) => each.aid === aid), hasFailed: () => false };
  const parts = {
    platform: { members, node: { ownStatus: () => ({ mesh: { quorum: 2 } }) } },
    departures: { isLeaving: (aid) => aid === leaving },
  };
  expect(hasVotersForFailover(parts, { holder: 'a', standbys: ['b'] })).toBe(expected);
});
