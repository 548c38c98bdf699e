import { expect, test, vi } from 'vitest';
import { Nodes } from './nodes.ts';

vi.mock('#agent/platform/workloads/eligibility.ts', () => ({
  eligibility: () => ({ obstacles: ['out of service', 'storage-filling'], prohibitions: [] }),
}));

test.each([
  ['runs there with data', ['a'], ['db'], ['out of service']],
  ['runs there without data', ['a'], [], ['out of service', 'storage-filling']],
  ['only has old data there', ['b'], ['db'], ['out of service', 'storage-filling']],
])('a full, drained node for a service that %s', (_title, placed, folders, expected) => {
  const records = {
    placementOf: () => ({ replicas: placed.map((node) => ({ node })) }),
    foldersOn: () => folders.map((name) => ({ name })),
  };
  const nodes = new Nodes({}, records, {}, { holderOf: () => undefined });
  expect(
    nodes.obstacles({ aid: 'a', conditions: [{ kind: 'storage-filling' }] }, 'db', { on: [], needs: '', secrets: {} }),
  ).toEqual(expected);
});
