import { expect, test } from 'vitest';
import { withGroups } from './address-groups.ts';
import { spread } from './capacity.ts';
import { place } from './place.ts';

const hostsOf = (ids) => [...ids].map((id) => ({ id, memoryBytes: 1_000, canReplicate: true, sleeps: false }));
const plain = (name, node, more = {}) => ({
  name,
  address: '10.0.0.50',
  memoryBytes: 100,
  ports: [],
  runsOn: [...node],
  candidates: ['a', 'b', 'c'],
  dataOn: [],
  wantsVolumes: false,
  ...more,
});
const stateful = (name, holder, volumes = {}, more = {}) => {
  const all = ['a', 'b', 'c'];
  const standbys = all.filter((node) => node !== holder);
  const state = { holder, standbys, standbysWanted: 2, canMove: true, copies: {}, unfitMs: {} };
  return plain(name, holder, {
    wantsVolumes: true,
    volumes: { ...state, allowed: all, receivers: all, ...volumes },
    ...more,
  });
};
const layoutsOf = (apps, online = 'abc') => {
  const able = apps.map((app) => ({ ...app, candidates: app.candidates.filter((node) => online.includes(node)) }));
  return [...place(withGroups({ hosts: hostsOf(online), apps: able })).values()];
};
/** The node to which each app goes now. */
const nodesOf = (apps) =>
  layoutsOf(apps)
    .map(({ volumes, replicas }) => volumes?.holder ?? replicas[0])
    .join('');

test.each([
  ['a new app starts beside the others', [plain('x', 'b'), plain('y', '')], 'bb'],
  ['the oldest app stays', [plain('x', 'a', { created: 2 }), plain('y', 'b', { created: 1 })], 'bb'],
  ['an app with volumes stays', [plain('x', 'a'), stateful('y', 'b'), stateful('z', 'c')], 'bbb'],
  ['an app with live folders stays', [stateful('x', 'a'), stateful('y', 'b', {}, { folderNode: 'b' })], 'bb'],
  ['the others join an app that is tied', [stateful('x', 'a'), plain('y', 'c', { candidates: ['c'] })], 'cc'],
  ['data outside a volume is not left behind', [stateful('x', 'a'), plain('y', 'c', { dataOn: ['c'] })], 'cc'],
  ['a local volume is not left behind', [stateful('x', 'a'), stateful('y', 'c', { canMove: false })], 'cc'],
  ['an update on trial is not interrupted', [stateful('x', 'a'), stateful('y', 'c', { isUpdating: true })], 'ac'],
  [
    'volumes do not return at once to a node that has passed them on',
    [stateful('x', 'a'), stateful('y', 'b', { arrivedFrom: 'a' })],
    'ab',
  ],
  ['an app that crashes stays with the others', [stateful('x', 'a', {}, { crashedOn: ['a'] }), plain('y', 'a')], 'aa'],
  [
    'no app returns to a node that cannot run the others',
    [stateful('x', 'a', { returnsTo: 'b' }), plain('y', 'a', { candidates: ['a'] })],
    'aa',
  ],
  [
    'apps with different addresses stay apart',
    [stateful('x', 'a'), stateful('y', 'b', {}, { address: '10.0.0.51' })],
    'ab',
  ],
])('%s', (_title, apps, expected) => {
  expect(nodesOf(apps)).toBe(expected);
});

test('the apps of a failed node prefer one successor, which has the most copies', () => {
  const successorsOf = (apps) =>
    layoutsOf(apps, 'bc')
      .map(({ volumes, replicas }) => (volumes?.successors ?? replicas)[0])
      .join('');
  expect(successorsOf([stateful('x', 'a'), stateful('y', 'a'), plain('z', 'a')])).toBe('bbb');
  expect(successorsOf([stateful('x', 'a'), stateful('y', 'a', { standbys: ['c'] }), plain('z', 'a')])).toBe('ccc');
  expect(successorsOf([stateful('x', 'a'), plain('z', 'c')])).toBe('cc');
});

test('a spread does not separate apps that share an address', () => {
  expect(spread(withGroups({ hosts: hostsOf('abc'), apps: [plain('x', 'a'), plain('y', 'a')] }))).toEqual([]);
});
