/** The real sync gate passes the cases that its fake does, with and without containers. */
import { expect, test } from 'vitest';
import { runGateCases, writeGateCases } from '#test/conformance/sync-gates-setup.ts';
import { useLan } from '../stage/lan.ts';

const lan = useLan(() => [{ name: 'a', kind: 'full', programs: { node: process.execPath } }]);

test('the sync gate conforms', async () => {
  await writeGateCases(lan.host('a').path('/root/gate'));
  const output = await lan.host('a').check(['sh', '-ec', runGateCases('node', 60_000)], { timeoutMs: 400_000 });
  expect(output.endsWith('passed\n'), output).toBe(true);
}, 500_000);
