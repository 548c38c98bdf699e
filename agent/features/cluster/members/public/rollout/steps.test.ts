import { expect, test } from 'vitest';
import { rolloutSteps } from './steps.ts';

const POLICY = { nodesAtOnce: 8, lostAfterMs: Infinity, lostCanariesMax: 0, waitsForHolds: true };

/** The voters a, b and c, and the member m, are done unless `states` says otherwise. `lock.holder` has the voters' lock. */
async function next(states, { lock = {}, held = [], batchOf } = {}) {
  const participants = ['a', 'b', 'c', 'm'].map((name) => ({
    node: { aid: name, name, voter: name !== 'm', liveness: 'up', capabilities: null },
    state: states[name] ?? 'done',
    group: 'arm64',
  }));
  const features = {
    holds: { check: async (aid) => (held.includes(aid) ? { text: 'a survey', retryMs: 1_000 } : null) },
    operations: {
      list: () => [{ id: 'other', title: 'rebooting c' }],
      stepLocks: {
        async acquire(_name, id) {
          lock.holder ??= id;
          return lock.holder;
        },
        release: async (_name, id) => lock.holder === id && delete lock.holder,
      },
    },
  };
  const platform = { clock: { mono: () => 0, wall: () => 0 }, use: async (name) => features[name] };
  const steps = rolloutSteps({ policy: POLICY, verb: 'updating', read: () => ({ participants, batchOf }) });
  const { kind, text } = steps.nextStep({}, await steps.observe({ id: 'own', platform, signal: AbortSignal.any([]) }));
  return `${kind}: ${text}`;
}

const wholeBatch = (ready) => ready;

test('a held node is passed over, also in a batch', async () => {
  expect(await next({ a: 'due', m: 'due' }, { held: ['m'] })).toBe('step: updating a');
  expect(await next({ a: 'due', m: 'due' }, { held: ['a'], batchOf: wholeBatch })).toBe('step: updating m');
  expect(await next({ m: 'due' }, { held: ['m'] })).toBe('wait: a survey on m');
});

test('while another rollout has a voter in a step, only a node without a vote begins', async () => {
  const lock = { holder: 'other' };
  expect(await next({ a: 'due' }, { lock })).toMatch(/^wait: another rollout \(rebooting c\)/);
  expect(await next({ a: 'due', m: 'due' }, { lock, batchOf: wholeBatch })).toMatch(/^wait: another rollout/);
  expect(await next({ a: 'due', m: 'due' }, { lock })).toBe('step: updating m');
});

test.each([
  ['begins a voter', { a: 'due' }, [], 'own'],
  ['has a voter that prepares', { a: 'preparing' }, [], 'own'],
  ['has a voter that changes', { a: 'changing' }, [], 'own'],
  ['has only another node in a step', { m: 'changing' }, [], undefined],
  ['waits for the hold of a voter', { a: 'due' }, ['a'], undefined],
])("the voters' lock, in a rollout that %s", async (_name, states, held, holder) => {
  for (const lock of [{}, { holder: 'own' }]) {
    await next(states, { lock, held });
    expect(lock.holder).toBe(holder);
  }
});
