import { expect, test } from 'vitest';
import { withValidList } from './completeness.ts';
import { handedOver, Lease, takenOver } from './lease.ts';

const record = { epoch: 1, holder: 'a', standbys: ['b', 'c'], waitMs: 0, isPinned: false };
const listing = (...completeStandbys) => ({ ...record, completeStandbys });

test('a new epoch begins without complete standbys', () => {
  expect(handedOver(listing('b', 'c'), 'a', '1-1-0')).not.toHaveProperty('completeStandbys');
  expect(takenOver(listing('b', 'c'), 'b', '1-1-0')).not.toHaveProperty('completeStandbys');
});

test.each([
  ['changes something else', {}, { version: 'v2' }, ['b', 'c']],
  ['drops a standby', {}, { standbys: ['c'] }, ['c']],
  ['pins the record', {}, { isPinned: true }, undefined],
  ['ends a trial', { trial: {} }, {}, undefined],
])('the list after a write that %s', (_, before, change, expected) => {
  const next = withValidList({ ...listing('b', 'c'), ...before }, { ...listing('b', 'c'), ...change });
  expect(next.completeStandbys).toEqual(expected);
});

test('a standby counts as listed from before the write that adds it, until after the write that removes it', () => {
  const lease = new Lease('a', false);
  lease.observe({ value: record, revision: 1 }, () => 0);
  lease.beforeWrite(record, listing('b'), 0);
  expect(lease.completeStandbys).toBeUndefined();
  lease.onWritten({ value: listing('b'), revision: 2 }, 0);
  lease.beforeWrite(listing('b'), listing('c'), 0);
  lease.beforeWrite(listing('b'), record, 0);
  expect(lease.completeStandbys).toEqual(['b', 'c']);
  lease.onWritten({ value: record, revision: 3 }, 0);
  expect(lease.completeStandbys).toEqual([]);
  expect(new Lease('a', true).completeStandbys).toEqual([]);
});
