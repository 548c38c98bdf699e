import { expect, test } from 'vitest';
import { nextHolderStep } from '../holder/holder-step.ts';
import { nextFolderStep } from './next-step.ts';

const SHOWN = { state: 'live', isUnwanted: false, isDeleted: false, isUsed: true, hasNewEpoch: false, lease: 'valid' };

test.each([
  ['a holder with a lease shows the volume', {}, 'show'],
  ['the folder is read-only once the lease has ended', { lease: 'ended' }, 'protect'],
  ['the folder is closed while the data is elsewhere', { lease: 'none' }, 'close'],
  ['a restart of the agent leaves the folder open', { lease: 'unknown' }, 'none'],
  ['a claimed folder stays untouched until the volume is here', { state: 'claimed', lease: 'none' }, 'none'],
  ['a claimed folder is adopted once the volume is here', { state: 'claimed' }, 'adopt'],
  ["a claimed folder stays Docker's until the app has moved in", { state: 'claimed', isMovingIn: true }, 'none'],
  ['a claimed folder stays untouched until the app is known', { state: 'claimed', isUsed: undefined }, 'none'],
  ['an interrupted adoption is repeated', { state: 'adopting' }, 'adopt'],
  ['a removed app gives its files back', { isUsed: false }, 'give-back'],
  ['only the holder gives files back', { isUsed: false, lease: 'none' }, 'close'],
  ['nothing is given back before a quorum confirms the removal', { isUsed: undefined }, 'show'],
  ['returned files count as the newest', { state: 'returned', isUsed: false }, 'none'],
  ['returned files are outdated once the app runs again', { state: 'returned' }, 'forget'],
  ['returned files are outdated after a restore', { state: 'returned', isUsed: false, hasNewEpoch: true }, 'forget'],
])('%s', (_, facts, step) => {
  expect(nextFolderStep({ ...SHOWN, ...facts })).toBe(step);
});

test.each([
  ['a single file is never mounted', {}, 'note-copy'],
  ['a single file stays as it is while the data is elsewhere', { lease: 'none' }, 'none'],
  ['a removed app gives its single file back', { isUsed: false }, 'give-back'],
  ['only the holder gives a single file back', { isUsed: false, lease: 'ended' }, 'none'],
  ["a single file stays Docker's until the app has moved in", { state: 'claimed', isMovingIn: true }, 'none'],
  ['a failed move from Docker gives no single file back', { state: 'claimed', isUsed: false }, 'forget'],
  ['a file that the project no longer mounts stays as it is', { isUnwanted: true }, 'forget'],
])('%s', (_, facts, step) => {
  expect(nextFolderStep({ ...SHOWN, state: 'copied', isFile: true, ...facts })).toBe(step);
});

test('a new holder does not return the volumes to a node that may be shutting down', () => {
  const facts = { self: 'b', standbys: ['a'], layout: { holder: 'a', nextHolder: 'a', isReturn: true } };
  expect(nextHolderStep({ ...facts, isNew: true })).toEqual({ kind: 'none' });
  expect(nextHolderStep({ ...facts, isNew: false })).toEqual({ kind: 'hand-over', to: 'a' });
});

test('a holder that the owner has just chosen ignores an earlier plan to return the volumes', () => {
  const layout = { holder: 'a', nextHolder: 'a', isReturn: true };
  expect(nextHolderStep({ self: 'b', standbys: ['a'], layout, isChosen: true })).toEqual({ kind: 'none' });
});
