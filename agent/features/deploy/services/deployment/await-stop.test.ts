import { EventEmitter } from 'node:events';
import { expect, test } from 'vitest';
import { useVirtualTime } from '#test/kit/virtual-time.ts';
import { Registry } from './registry.ts';

useVirtualTime();

test.each([
  [45, []],
  [Infinity, ['pi']],
])('a node that needs %d s to remove two containers leaves %j unconfirmed', async (seconds, unconfirmed) => {
  const removedAt = performance.now() + 1_000 * seconds;
  const report = async () => ({ replicas: performance.now() < removedAt ? [{ name: 'photos' }] : [] });
  const registry = new Registry({
    records: {
      historyOf: () => [{ spec: { containers: { web: {}, db: {} } } }, { spec: null }],
      deploymentsOf: () => ({}),
    },
    progress: new EventEmitter(),
    nodes: { isOnline: () => true, reports: () => report, nameOf: (node) => node, find: () => undefined },
  });
  expect(await registry.awaitStop('photos', ['pi'], new AbortController().signal)).toEqual(unconfirmed);
});
