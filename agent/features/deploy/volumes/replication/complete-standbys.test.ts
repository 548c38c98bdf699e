import { expect, test } from 'vitest';
import { VOLUME_LIMITS } from '../public/limits.ts';
import { CompleteStandbys } from './complete-standbys.ts';

/** The holder `a`, whose standbys `b` and `c` are up to date. */
function holderWith({ listed = [], gap, lagMs = 0 } = {}) {
  const nodes = [{ aid: 'b' }, { aid: 'c' }];
  const record = { standbys: ['b', 'c'], isPinned: listed.length === 0, completeStandbys: listed };
  const members = { list: () => nodes, online: () => nodes, hasFailed: () => false };
  const parts = { platform: { members }, leases: {}, gates: { state: () => ({ gap }) } };
  const lease = { completeStandbys: listed };
  const replicator = {
    statusOf: () => ({ ageMs: lagMs, lagMs, windowMs: 2_000 }),
    hasDiskFailed: () => false,
  };
  const standbys = new CompleteStandbys({ record, parts, lease }, replicator);
  standbys.review({ syncs: 0 }, true);
  return { standbys, lease, wanted: () => standbys.wanted(record, record.standbys) };
}

test('a standby is listed only after a round that began once syncs waited for it', () => {
  const { standbys, wanted } = holderWith();
  standbys.endRound();
  expect([standbys.awaited, wanted()]).toEqual([['b', 'c'], []]);
  standbys.beginRound();
  standbys.drop('c');
  standbys.endRound();
  expect([standbys.awaited, wanted()]).toEqual([['b'], ['b']]);
});

test('no standby is complete if the app bypasses the gate', () => {
  const { standbys, wanted } = holderWith({ gap: { cause: 'io-uring' }, listed: ['b'] });
  standbys.beginRound();
  standbys.endRound();
  expect(wanted()).toEqual([]);
});

test('a record that went back to an earlier list makes no standby complete', () => {
  const { lease, wanted } = holderWith({ listed: ['b', 'c'] });
  lease.completeStandbys = ['c'];
  expect(wanted()).toEqual(['c']);
});

test('a standby leaves the list once the rounds for it have used up its budget', () => {
  const { standbys, wanted } = holderWith({ listed: ['b', 'c'] });
  standbys.charge('b');
  for (let round = 0; round < 10 * VOLUME_LIMITS.syncBurst; round++) standbys.charge('c');
  expect(wanted()).toEqual(['b']);
});

test.each([
  ['of an unchanged volume joins although the rounds are late', 2 * (VOLUME_LIMITS.roundMs + 100), ['b', 'c']],
  ['that is far behind does not join', 10 * VOLUME_LIMITS.roundMs, []],
])('a standby %s', (_case, lagMs, awaited) => {
  expect(holderWith({ lagMs }).standbys.awaited).toEqual(awaited);
});
