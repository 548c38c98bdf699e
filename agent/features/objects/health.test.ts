import { expect, test } from 'vitest';
import { emptyStatus, problemsOf } from './health.ts';

test.each([
  [200, 30_000, '--unreferenced'],
  [200, 0, '--old-versions'],
  [0, 0, 'delete objects'],
])('a full node with %i bytes of old versions and %i unreferenced ones advises %s', (bytes, unreferencedBytes, advice) => {
  const status = { ...emptyStatus(1), oldVersions: { versions: 1, bytes }, nodes: [{ name: 'a', state: 'full', damagedAt: null, unreferencedBytes }] };
  expect(problemsOf(status, 0, () => status)).toMatchObject([{ next: expect.stringContaining(advice) }]);
});
