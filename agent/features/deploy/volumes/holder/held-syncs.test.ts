import { expect, test } from 'vitest';
import { HeldSyncs } from './held-syncs.ts';

/** Whether a gate that holds still does after the holder `a` of epoch 2 has applied its list to it. */
function holdsAfter({ listed, change = {} }) {
  const gate = { isHolding: true };
  const gates = {
    state: () => gate,
    open: () => {
      gate.isHolding = false;
    },
  };
  const set = { self: 'a', record: { holder: 'a', epoch: 2 }, lease: { completeStandbys: listed }, parts: { gates } };
  const syncs = new HeldSyncs(set, {}, {});
  Object.assign(set.record, change);
  syncs.applyGate();
  return gate.isHolding;
}

test('the gate opens only if no standby is awaited', () => {
  expect([holdsAfter({ listed: [] }), holdsAfter({ listed: ['b'] })]).toEqual([false, true]);
});

test.each([
  ['the list is not known yet', { listed: undefined }],
  ['another node has taken over', { listed: [], change: { holder: 'b' } }],
  ['a later epoch has begun', { listed: [], change: { epoch: 3 } }],
])('no held sync returns if %s', (_, facts) => {
  expect(holdsAfter(facts)).toBe(true);
});
