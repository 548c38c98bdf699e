import { expect, test } from 'vitest';
import { parseRecoveryFile, recoveryLines } from '#agent/features/storage/objects/public/recovery-file.ts';
import { inheritedPlan, mergeProgress, progressOf } from './restore-failover.ts';

const plan = { grants: { 'secret token': [], 'service wiki': [] } };
const storeKey = 'ab'.repeat(32);
const key = recoveryLines({ storeKey, secretsKeys: [], targets: { 's3://bucket/mesh': '{}' } }).join('\n');
const inherit = () => inheritedPlan({ plan: '1', node: 'a' }, { key, plan, nodes: ['a', 'b'] });

test("a standby does not use the credentials in another node's plan", () => {
  expect(parseRecoveryFile(key, '').targets).not.toEqual({});
  expect(parseRecoveryFile(inherit().key, '').targets).toEqual({});
});

test('a standby learns what was restored, and no later progress takes that back', () => {
  const done = { applied: ['stored files', 'service wiki'], before: { lastImport: 7 } };
  const stored = inherit();
  mergeProgress(stored, progressOf({ plan, ...done }));
  mergeProgress(stored, { applied: '000', lastImport: 8 });
  expect(stored).toMatchObject(done);
});
