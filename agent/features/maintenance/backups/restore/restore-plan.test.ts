import { expect, test } from 'vitest';
import { contract } from '#agent/features/deploy/volumes/contract.ts';
import { Fault } from '#core/errors/fault.ts';
import { applySteps } from './restore-plan.ts';

test('an app whose volumes are refused fails with the next step', async () => {
  const refusal = new Fault(contract.errors.volumeChangeRefused, 'the folder exists', { next: 'Rename it.' });
  const item = { kind: 'service', name: 'wiki', needs: [] };
  const steps = [{ item, isLast: false, step: { apply: () => Promise.reject(refusal) } }];
  const failed = [];
  await applySteps(steps, failed, { beforeLast: async () => {} }, { signal: new AbortController().signal });
  expect(failed).toEqual([{ name: 'service wiki', error: 'the folder exists. Rename it.' }]);
});
