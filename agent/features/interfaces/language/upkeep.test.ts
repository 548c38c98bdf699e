import { expect, test } from 'vitest';
import { features } from '#agent/features.ts';
import { contractOf } from '#agent/runtime/declarations.ts';
import { namedLexicon, namesApi, NOW, readOnNamedMesh } from '#test/kit/sentence-mesh.ts';
import { interpret } from './planner.ts';
import { planId, withoutTerminal } from './reading.ts';

const methods = Object.assign({}, ...(await Promise.all(features.map(contractOf))).map(({ api }) => api));

test.each([
  ['update roboNet', 'update.start', {}],
  ['update roboNet on all nodes', 'update.start', {}],
  ['stop updating roboNet automatically', 'update.follow', { isOff: true }],
  ['keep the wiki up to date', 'autoupdate.schedule-app', { name: 'wiki', isOff: false }],
  ['turn off automatic updates', 'autoupdate.schedule-nodes', { isOff: true }],
  ['give nas a fixed address', 'network.change', { nodes: ['nas'], change: { address: 'current' } }],
  ['switch nas to dhcp', 'network.change', { nodes: ['nas'], change: { address: 'dhcp' } }],
])('without a terminal, "%s" is a valid call with the same plan id', async (sentence, method, input) => {
  const typed = await readOnNamedMesh(sentence);
  const spoken = withoutTerminal(typed);
  expect(spoken).toMatchObject({ graph: [{ method, input }], intent: { command: undefined, isReadOnly: false } });
  expect(methods[method].input.safeParse(spoken.graph[0].input).error).toBeUndefined();
  expect(planId(spoken)).toBe(planId(typed));
});

test('every catalogue with a URL is refreshed, and no sentence gives one a new source', async () => {
  const catalogs = [
    { name: 'casaos-appstore', source: 'https://example.org/Some/CasaOS-AppStore/archive/refs/heads/main.zip' },
    { name: 'store', source: 'http://10.0.0.5:8000/store.zip' },
    { name: 'own', source: '/srv/apps' },
  ];
  const api = { ...namesApi, call: async (method) => (method === 'catalog.list' ? catalogs : namesApi.call(method)) };
  const read = (sentence) => interpret(sentence, { lexicon: namedLexicon, now: NOW }, features, api);
  expect(await read('refresh the catalogues')).toMatchObject({
    graph: catalogs.slice(0, 2).map((input) => ({ input })),
  });
  expect((await read('refresh the catalogue store from https://example.com/other.zip')).kind).not.toBe('graph');
});
