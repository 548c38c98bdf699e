import { expect, test } from 'vitest';
import { Fault } from '#core/errors/fault.ts';
import { withDockerVolumes } from './docker.ts';
import { nodesFor } from './placement.ts';
import { readSource } from '../public/compose/read-source.ts';

const COMPOSE = 'services: {web: {image: shop, volumes: [/data, /mnt/films:/films]}}';
const source = { files: { 'compose.yaml': COMPOSE } };
const { app, tree } = readSource('shop', source, []);
const { spec } = app;
const draftWith = (more, history = []) => ({
  imports: [],
  effects: [],
  parts: { records: { historyOf: () => history } },
  ...more,
});

test("an image's volume is imported, and stays through later deployments and a removal", () => {
  const draft = draftWith({
    fromDocker: ['/data', '/state'].map((target) => ({ container: 'web', target, path: `/docker${target}` })),
  });
  const moved = withDockerVolumes(draft, spec, []);
  expect(draft.imports).toEqual([
    { volume: 'anon.web.data', path: '/docker/data', isRequired: true },
    { volume: 'anon._web.state', path: '/docker/state', isRequired: true },
  ]);
  expect(Object.keys(moved.volumes)).toEqual(['anon.web.data', 'anon._web.state']);
  for (const later of [draftWith({ current: moved }), draftWith({}, [{ spec: moved }, { spec: null }])])
    expect(withDockerVolumes(later, spec, [])).toEqual(moved);
});

/** Places the app from node a. Each node `has` or `lacks` the path, `refuses` to look, or is `offline`. */
function place(states, on = []) {
  const nodes = Object.entries(states).map(([name, state]) => ({
    name,
    aid: name,
    fingerprint: name,
    self: name === 'a',
    liveness: state === 'offline' ? 'down' : 'up',
    capabilities: { skills: ['containers'] },
  }));
  const call = async (node) => {
    if (states[node] === 'refuses') throw new Fault('RN-MESH-131', 'refused');
    return states[node] === 'has' ? [] : ['/mnt/films'];
  };
  const acting = { members: { list: () => nodes }, rpc: { call } };
  return nodesFor(draftWith({ name: 'shop', acting }), { ...spec, on }, undefined, { source, tree });
}

test.each([
  [{ a: 'lacks', b: 'refuses' }, 'b did not answer'],
  [{ b: 'refuses', c: 'refuses' }, 'b did not answer and c did not answer'],
  [{ a: 'lacks', b: 'lacks', c: 'offline' }, 'c is offline'],
])('an app is refused if its host path may be on an unchecked node: %j', async (states, reason) => {
  await expect(place(states)).rejects.toMatchObject({
    message: `cannot tell which node has /mnt/films for shop: ${reason}`,
    next: expect.stringContaining('--on NODE'),
  });
  expect(await place(states, ['b'])).toEqual(['b']);
});

test.each([
  [{ a: 'has', b: 'refuses' }, ['a']],
  [{ a: 'lacks', b: 'has', c: 'offline' }, ['b']],
  [{ a: 'lacks', b: 'has', c: 'has' }, ['b']],
  [{ c: 'lacks', b: 'has', a: 'has' }, ['a']],
])('an app is pinned to a node that is known to have its host path: %j', async (states, on) => {
  expect(await place(states)).toEqual(on);
});

test.each([{ a: 'lacks', b: 'lacks' }, { a: 'has', b: 'has', c: 'offline' }, { b: 'refuses' }])(
  'any node may take an app if none is a better place for its host path: %j',
  async (states) => expect(await place(states)).toEqual([]),
);

test('an app does not move to a node that lacks its host path', async () => {
  const node = { name: 'a', liveness: 'up', capabilities: { skills: ['containers'] } };
  const acting = { members: { list: () => [node] }, rpc: { call: () => ['/mnt/films'] } };
  await expect(nodesFor(draftWith({ acting, fromDocker: [] }), spec, undefined, { source, tree })).rejects.toThrow(
    'without /mnt/films',
  );
});

test.each([
  ['laptop', 'confirm'],
  ['a', 'notice'],
])('a path under ~ on %s that the node lacks starts empty after a plan item of the level %s', async (host, level) => {
  const node = { name: 'a', aid: 'a', liveness: 'up', capabilities: { skills: ['containers'] } };
  const draft = draftWith({ acting: { members: { list: () => [node] }, rpc: { call: () => ['/mnt/films'] } } });
  const typed = { ...source, host, home: '/mnt' };
  await nodesFor(draft, spec, undefined, { source: typed, tree: readSource('shop', typed, []).tree });
  expect(draft.effects[0].level).toBe(level);
});
