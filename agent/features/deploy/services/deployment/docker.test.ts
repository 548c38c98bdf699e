import { expect, test } from 'vitest';
import { Fault } from '#core/errors/fault.ts';
import { withDockerVolumes } from './docker.ts';
import { nodesFor } from './placement.ts';
import { readSource } from '../public/compose/read-source.ts';

const COMPOSE = 'services: {web: {image: shop, volumes: [/data, /mnt/films:/films]}}';
const { spec } = readSource('shop', { files: { 'compose.yaml': COMPOSE } }, []).app;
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

test('the plan names the nodes that refused to look for a host path which this node lacks', async () => {
  const nodes = ['a', 'b'].map((name) => ({
    name,
    aid: name,
    liveness: 'up',
    capabilities: { skills: ['containers'] },
  }));
  const call = async (node) => (node === 'a' ? ['/mnt/films'] : Promise.reject(new Fault('RN-MESH-131', 'refused')));
  const draft = draftWith({ acting: { members: { list: () => nodes }, rpc: { call } } });
  await nodesFor(draft, spec);
  expect(draft.effects.map(({ text }) => text)).toContainEqual(expect.stringMatching(/^Not checked on b:.*--on NODE/));
});

test('an app does not move to a node that lacks its host path', async () => {
  const node = { name: 'a', liveness: 'up', capabilities: { skills: ['containers'] } };
  const acting = { members: { list: () => [node] }, rpc: { call: () => ['/mnt/films'] } };
  await expect(nodesFor(draftWith({ acting, fromDocker: [] }), spec)).rejects.toThrow('without /mnt/films');
});
