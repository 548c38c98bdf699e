import { expect, test, vi } from 'vitest';
import { Nodes } from './nodes.ts';

vi.mock('#agent/platform/workloads/eligibility.ts', () => ({
  eligibility: ({ obstacles = [], conditions }) => ({
    obstacles: [...obstacles, ...conditions.map(({ kind }) => kind)],
  }),
}));

test.each([
  ['runs there with data', ['a'], ['db'], ['out of service']],
  ['runs there without data', ['a'], [], ['out of service', 'storage-filling']],
  ['only has old data there', ['b'], ['db'], ['out of service', 'storage-filling']],
])('a full, drained node for a service that %s', (_title, placed, folders, expected) => {
  const records = {
    placementOf: () => ({ replicas: placed.map((node) => ({ node })) }),
    hasFolder: (_, name) => folders.includes(name),
  };
  const nodes = new Nodes({}, records, {}, { holderOf: () => undefined });
  expect(
    nodes.obstacles({ aid: 'a', obstacles: ['out of service'], conditions: [{ kind: 'storage-filling' }] }, 'db', {
      on: [],
      needs: '',
      secrets: {},
    }),
  ).toEqual(expected);
});

test('a node that is low on memory keeps its services and their volumes, and gets no others', () => {
  const online = ['placed', 'holder', 'other'].map((aid) => ({ aid, conditions: [{ kind: 'memory-low' }] }));
  const spec = { on: [], needs: '', secrets: {}, volumes: { data: {} } };
  const records = {
    definitions: { local: new Map([['db', { value: { spec } }]]) },
    placementOf: () => ({ replicas: [{ node: 'placed' }] }),
    hasFolder: () => false,
  };
  const nodes = new Nodes({ members: { online: () => online } }, records, {}, { holderOf: () => ({ node: 'holder' }) });
  expect(online.map((node) => nodes.obstacles(node, 'db', spec))).toEqual([[], [], ['memory-low']]);
});

test('a node ignores a placement whose name is a path, or whose version has no definition', () => {
  const versionByName = { web: '1', '../web': '1', wiki: 'constructor' };
  const placementOf = (name) => ({
    replicas: [{ node: 'a', version: versionByName[name] }],
    versions: { 1: {} },
    authors: {},
  });
  const entries = Object.keys(versionByName).map((key) => ({ key, value: placementOf(key) }));
  const records = { placementOf, placements: { local: { list: () => ({ entries }) } } };
  const nodes = new Nodes({ members: new Map([['a', { liveness: 'up' }]]) }, records);
  expect(nodes.assignedTo('a').map(({ name }) => name)).toEqual(['web']);
});
