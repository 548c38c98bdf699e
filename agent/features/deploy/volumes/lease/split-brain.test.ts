import { expect, test } from 'vitest';
import { describeLoss, lossesOf } from '../model/describe.ts';
import { handedOver, takenOver, withLoss } from './lease.ts';
import { changeBy } from '../sets/record-writes.ts';
import { withFork } from '../public/records.ts';
import { divergenceOf, lossOfEpoch, pastUndoneTakeover, withCorrection, withDivergence } from './split-brain.ts';

const pinned = {
  id: '1',
  epoch: 1,
  holder: 'a',
  standbys: ['b'],
  waitMs: 0,
  isPinned: true,
  volumes: { data: 'replicated' },
  loss: null,
};
const estimate = { node: 'a', since: 100_000, maxMs: 13_000, until: null };
const taken = withLoss(takenOver(pinned, 'b', '1-5-100'), estimate);
const ON_A = ['1-4-90', '1-5-100', '1-6-200', '1-90-4000'];
const actual = { node: 'a', since: 100_000, until: 4_003_000, maxMs: 3_903_000 };

test('the loss of a pinned holder has no bound until that holder states it, also after a dismissal', () => {
  expect(describeLoss(estimate)).not.toContain('seconds');
  for (const record of [taken, { ...withFork(taken), waitMs: 0, loss: null }]) {
    expect(divergenceOf(record, 'a', 1, ON_A)).toEqual(actual);
    expect(lossesOf(withDivergence(withDivergence(record, actual), actual))).toEqual([actual]);
  }
});

test('a holder that wrote nothing more, handed over or had a lease reports nothing', () => {
  expect(divergenceOf(taken, 'a', 1, ON_A.slice(0, 2))).toBeUndefined();
  expect(divergenceOf(handedOver(pinned, 'b', '1-90-4000'), 'a', 1, ON_A)).toBeUndefined();
  expect(divergenceOf(takenOver({ ...pinned, isPinned: false }, 'b', '1-5-100'), 'a', 1, ON_A)).toBeUndefined();
});

test('epochs that the cut-off holder began itself are left behind too', () => {
  expect(divergenceOf(taken, 'a', 3, ['1-5-100', '2-1-300', '3-1-4000'])).toEqual(actual);
});

test('if the takeover is undone, the changes on the standby are the lost ones', () => {
  const undone = pastUndoneTakeover(pinned, '1-90-4000');
  const onB = ['1-5-100', '1-90-4000', `${taken.epoch}-1-150`, `${taken.epoch}-9-4000`];
  expect(divergenceOf(undone, 'b', taken.epoch, onB)).toEqual({ ...actual, node: 'b' });
  expect(divergenceOf(undone, 'a', 1, ON_A)).toBeUndefined();
});

test('an invited standby may report its own loss, and change nothing else with it', () => {
  const reported = withDivergence(taken, actual);
  expect(changeBy('a', taken, reported)).toBe('loss');
  expect(changeBy('a', taken, { ...reported, holder: 'a' })).toBeUndefined();
  for (const node of ['a', 'c'])
    expect(changeBy(node, taken, withDivergence(taken, { ...actual, node: 'c' }))).toBeUndefined();
});

test('a former holder corrects only its own loss, of the epoch that it retires', () => {
  const own = { node: 'a', since: 1, maxMs: 15_000, snapshot: '1-5-100' };
  const other = { node: 'c', since: 2, maxMs: 15_000, snapshot: '3-1-200' };
  const record = { ...taken, earlierLosses: [own], loss: other };
  expect([1, 3].map((epoch) => lossOfEpoch(record, 'a', epoch))).toEqual([own, undefined]);
  expect(lossesOf(withCorrection(record, own, 0))).toEqual([other]);
  for (const maxMs of [0, 2_000]) {
    expect(changeBy('a', record, withCorrection(record, own, maxMs))).toBe('loss');
    expect(changeBy('a', record, withCorrection(record, other, maxMs))).toBeUndefined();
  }
});
