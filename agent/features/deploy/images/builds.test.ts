import { afterAll, beforeAll, expect, test } from 'vitest';
import { startAgents } from '#test/kit/agents.ts';
import { chooseBuilders } from './builds.ts';

let mesh;
beforeAll(async () => {
  mesh = await startAgents(['a']);
});
afterAll(() => mesh.stop());

test('each architecture of the app is built by the largest node that is verified or may run it', async () => {
  const { self } = await mesh.agents[0].client.call('status', {});
  const node = (name, arch, gibibytes, admission = 'verified', liveness = 'up') => ({
    ...self,
    self: false,
    name,
    liveness,
    conditions: [],
    access: { ...self.access, admission },
    capabilities: { ...self.capabilities, arch, memoryBytes: gibibytes * 2 ** 30, skills: ['containers'] },
  });
  const members = [
    node('zero', 'arm64', 1),
    node('five', 'arm64', 8),
    node('off', 'x64', 8, 'verified', 'down'),
    node('guest', 'x64', 64, 'invited'),
  ];
  const buildersFor = (...hosts) =>
    Array.from(chooseBuilders(members, ({ name }) => hosts.includes(name)).values(), (each) => each?.name);
  expect(buildersFor('zero')).toEqual(['five']);
  expect(buildersFor('zero', 'guest')).toEqual(['five', 'guest']);
  expect(buildersFor('off')).toEqual([undefined]);
});

test('a manager may not build, even on the node that serves them', async () => {
  const platform = mesh.agents[0].platform('images');
  const { streams } = platform.as({ ...platform.authority.ofClient(), isManager: true });
  const order = { dockerfile: 'FROM scratch', images: {}, args: {}, noCache: false };
  await expect(Array.fromAsync(streams.open('a', 'images.run-build', order))).rejects.toThrow('only an admin');
});
