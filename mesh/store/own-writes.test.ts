import { expect, test } from 'vitest';
import { encodeMutation } from './codec.ts';
import { StoreLeader } from './leader.ts';
import { StoreState } from './state.ts';

const put = (key, bytes = 1) => ({ kind: 'transaction', writes: [{ kind: 'put', key, value: new Uint8Array(bytes) }] });
const clear = (prefix) => ({ kind: 'transaction', writes: [{ kind: 'delete-prefix', prefix }] });

test.each([
  ['its own key', [put('services/nodes/van/folders'), put('ingress/nodes/van')], 'appended'],
  ['a new value within its quota', [put('config/nodes/van/1', 41_000)], 'appended'],
  ['the deletion of its own keys', [clear('config/nodes/van/')], 'appended'],
  ['a key that any other member may write', [put('config/nodes/van/2'), put('kv/door')], 'own keys'],
  ['a key that only contains its prefix', [put('kv/a/nodes/van/b')], 'own keys'],
  ['a wider deletion', [clear('config/nodes/van')], 'own keys'],
  ['more than its quota', [put('other/nodes/van/1', 40_000)], 'bytes'],
  ['too many leases', Array.from({ length: 17 }, () => ({ kind: 'grant', ttlMs: 60_000 })), 'leases'],
])('the leader judges a remote device that sends %s', (_, mutations, expected) => {
  const state = new StoreState();
  state.apply(encodeMutation(put('config/nodes/van/1', 40_000)), { id: 'van' });
  const outcomes = [];
  const leader = new StoreLeader({
    self: 'home',
    clockRate: 1,
    rightsOf: () => 'own',
    send: (_to, { reason }) => outcomes.push(reason),
    append: () => outcomes.push('appended'),
  });
  leader.onWrite('van', { sequence: 1, nonce: 1, mutations: mutations.map((each) => encodeMutation(each)) });
  leader.advance({ state, leads: true, leader: 'home', term: 1, now: 0, electionMs: 1_000, logBytes: 0 });
  expect(outcomes).toEqual([expect.stringContaining(expected)]);
});
