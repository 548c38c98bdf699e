import { expect, test } from 'vitest';
import { stub } from '#test/kit/stub.ts';
import { recordOutcome } from '../deployment/outcomes.ts';
import { deployments, statusOf } from './records.ts';
import { replacesStatus } from './rollout-status.ts';

const last = { id: '1', kind: 'compose', at: 0, version: 'new', isComplete: false };
const undo = { version: 'old', reason: 'it exited' };

test.each([
  ['rolling-out', last],
  ['done', { ...last, isComplete: true }],
  ['undoing', { ...last, undo }],
  ['undone', { ...last, undo, isComplete: true }],
  ['done', { ...last, isComplete: true, status: { phase: 'of a later release' } }],
])('a record without a known status reads as %s', (phase, stored) => {
  expect(statusOf(deployments.parse({ last: stored, sources: [] }).last)).toEqual({ phase });
});

test('a replica that keeps restarting causes no further writes, and its recovery causes one', () => {
  const failed = { phase: 'failed', reason: 'failing', detail: 'restart 1' };
  expect(replacesStatus(failed, { phase: 'rolling-out' })).toBe(true);
  expect(replacesStatus({ phase: 'rolling-out' }, failed)).toBe(false);
  expect(replacesStatus({ ...failed, detail: 'restart 2' }, failed)).toBe(false);
  expect(replacesStatus({ phase: 'failed', reason: 'data-kept' }, failed)).toBe(true);
  expect(replacesStatus({ phase: 'done' }, failed)).toBe(true);
});

test('the leader does not judge a deployment by reports from before its commit', async () => {
  const records = stub({ deployments: { local: { get: () => ({ revision: 2 }) } } });
  const entry = { key: 'web', revision: 1, value: { last, sources: [] } };
  expect(await recordOutcome(stub({ records }), stub(), entry, stub())).toBe(true);
});
