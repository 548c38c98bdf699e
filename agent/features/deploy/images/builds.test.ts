import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { startAgents } from '#test/kit/agents.ts';
import { chooseBuilders } from './builds.ts';
import { mapImages, privilegedFlagOf } from './dockerfile.ts';
import { LocalBuilder } from './local-builder.ts';

test.each([
  ['\uFEFF# syntax=x\r\nfrom \\\r\n# why\r\n  alpine  \r\n', 'from   <alpine>'],
  ['ARG V=3 GIVEN=no\nFROM a:$V-${GIVEN}${X:-.1}${V:+b}', 'ARG V=3 GIVEN=no\nFROM <a:3-yes.1b>'],
  ['FROM --platform=x go AS Go\nFROM go\nFROM scratch', 'FROM --platform=x <go> AS Go\nFROM go\nFROM scratch'],
  ['COPY --from=0 a b\nCOPY --link --from=uv:1 a b', 'COPY --from=0 a b\nCOPY --link --from=<uv:1> a b'],
  ['RUN --mount=from=uv,target=/u mail --from=me', 'RUN --mount=from=<uv>,target=/u mail --from=me'],
  ['COPY <<"END" /q\n# kept \\\n\nFROM users\nEND\nFROM a', 'COPY <<"END" /q\n# kept \\\n\nFROM users\nEND\nFROM <a>'],
])('finds the images of %j', (dockerfile, expected) => {
  expect(mapImages(dockerfile, { GIVEN: 'yes' }, (image) => `<${image}>`).trimEnd()).toBe(expected);
});

test.each([
  ['RUN --mount=type=cache,target="/c" --network=none make --network=host', undefined],
  ['RUN --security=insecure x', '--security=insecure'],
  ['onbuild run --network=$N x', '--network=$N'],
  ['RUN --mount="a b" --network=host x', '--mount="a'],
  ['RUN cat <<END\nRUN --network=host x\nEND', '--network=host'],
])('the privileged option of %j is %s', (dockerfile, flag) => {
  expect(privilegedFlagOf(dockerfile)).toBe(flag);
});

test('a continued line hides no option', () => {
  const line = 'RUN --network=host x';
  const breaks = fc.constantFrom('\\\n', '\\ \r\n', '\\\n\n # note\n');
  const isFound = (at, text) => privilegedFlagOf(line.slice(0, at) + text + line.slice(at)) === '--network=host';
  expect(fc.check(fc.property(fc.nat(line.length), breaks, isFound), { seed: 1 }).counterexample).toBeNull();
});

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

test.each([
  ["the host's network", { dockerfile: 'RUN --network=host x' }, "a container's rights"],
  ["a base image that asks for the host's network", { onBuild: ['RUN --network=host x'] }, "a container's rights"],
  ['filling the disk', {}, 'left for the apps'],
])('a node stops a build for %s', async (_title, given, text) => {
  const { dockerfile = '', onBuild = [] } = given;
  const directory = mkdtempSync(join(tmpdir(), 'robonet-build-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const containers = {
    freeBytes: async () => 1_000,
    build: async ({ signal }) => signal.throwIfAborted(),
    clearBuildCache: async () => undefined,
  };
  const platform = {
    directory,
    dataDisk: { folder: () => undefined },
    clock: { every: (_ms, work) => work() },
    workloads: {
      containers,
      refusal: () => null,
      track: (_identity, work) => work,
      imageStorage: { use: (call) => call() },
    },
  };
  const builder = new LocalBuilder(platform, {}, { variantOf: () => ({ onBuild }), load: () => [] });
  const context = { from: 'b', principal: {}, upload: [], signal: new AbortController().signal };
  await expect(Array.fromAsync(builder.run({ dockerfile, bases: ['base'], args: {} }, context))).rejects.toThrow(text);
});

test('a manager may not build, even on the node that serves them', async () => {
  const platform = mesh.agents[0].platform('images');
  const { streams } = platform.as({ ...platform.authority.ofClient(), isManager: true });
  const order = { dockerfile: 'FROM scratch', bases: [], args: {}, noCache: false };
  await expect(Array.fromAsync(streams.open('a', 'images.build-here', order))).rejects.toThrow('only an admin');
});
