import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { buffer } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { startAgents } from '#test/kit/agents.ts';
import { Builds, chooseBuilders } from './builds.ts';
import { digestOf, plainManifest } from './public/manifests.ts';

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

/** Two builders, whose caches hold one step for each scope. Each step that runs gets the next number. */
async function twoBuilders(gibibytesOfA, hasKey = true) {
  const { self } = await mesh.agents[0].client.call('status', {});
  const directory = mkdtempSync(`${tmpdir()}/robonet-builds-`);
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const documents = new Map();
  const put = (bytes) => (documents.set(digestOf(bytes), bytes), digestOf(bytes));
  const tags = new Map();
  const steps = [];
  let down = '';
  const nodeOf = ([name, gibibytes]) => ({
    ...self,
    self: false,
    aid: name,
    name,
    liveness: name === down ? 'down' : 'up',
    conditions: [],
    capabilities: { ...self.capabilities, arch: 'arm64', memoryBytes: gibibytes * 2 ** 30, skills: ['containers'] },
  });
  async function* open(aid, _method, { cacheScope }, { upload }) {
    await buffer(upload);
    const key = `${aid} ${cacheScope}`;
    if (!steps.includes(key)) steps.push(key);
    const step = steps.indexOf(key) + 1;
    const config = { digest: put(Buffer.from(JSON.stringify({ os: 'linux', architecture: 'arm64', step }))), size: 0 };
    yield { text: `${aid}${step}` };
    yield { text: '', digest: put(plainManifest({ config, layers: [] })) };
  }
  const platform = {
    directory,
    dataDisk: { folder: () => undefined },
    members: { list: () => Object.entries({ a: gibibytesOfA, b: 1 }).map(nodeOf), self: () => ({ aid: 'b' }) },
    authority: { isLoneMember: () => !hasKey },
    as: () => ({ streams: { open } }),
  };
  const library = {
    records: { list: async () => ({ entries: tags }) },
    // The local copy of the records is behind.
    find: (image, entries = new Map()) => entries.get(image),
    objects: async () => documents,
    document: async (_objects, digest) => documents.get(digest),
    putDocument: async (bytes) => put(bytes),
  };
  const options = {
    dockerfile: 'FROM scratch',
    args: {},
    target: '',
    secrets: {},
    imageContexts: {},
    on: [],
    needs: '',
  };
  /** Builds and tags these images while one node is down, and returns the builder and the step of each. */
  return async (downNode, images = ['web']) => {
    down = downNode;
    const results = await Array.fromAsync(images, (image) => {
      const siblings = Object.fromEntries(images.filter((each) => each !== image).map((each) => [each, null]));
      return Array.fromAsync(new Builds(platform, library).run({ ...options, image, siblings }, { body: [] }));
    });
    for (const [index, image] of images.entries()) tags.set(image, { key: results[index].at(-1).digest });
    return results.map(([{ text }]) => text).join(' ');
  };
}

test.each([
  ['a larger builder that returns repeats its steps once', 8, 'a1 b2 a3 a3 b4 a5'],
  ['of equal builders, the one that made the latest build continues', 1, 'a1 b2 b2 b2 b2 b2'],
])('%s', async (_title, gibibytesOfA, expected) => {
  const build = await twoBuilders(gibibytesOfA);
  expect((await Array.fromAsync(['', 'a', '', '', 'a', ''], (down) => build(down))).join(' ')).toBe(expected);
});

test("a caller without an admin's key builds on its own node, although another is larger", async () => {
  const build = await twoBuilders(8, false);
  expect(await build('')).toBe('b1');
});

test("after a change of builder, an app's images still share steps, and other apps keep theirs", async () => {
  const build = await twoBuilders(8);
  await build('', ['other']);
  await build('a', ['web']);
  await build('a', ['web', 'worker']);
  expect([await build('', ['web', 'worker']), await build('', ['other'])]).toEqual(['a3 a3', 'a1']);
});

test('a manager may not build, even on the node that serves them', async () => {
  const platform = mesh.agents[0].platform('images');
  const { streams } = platform.as({ ...platform.authority.ofClient(), isManager: true });
  const order = { dockerfile: 'FROM scratch', images: {}, args: {}, noCache: false };
  await expect(Array.fromAsync(streams.open('a', 'images.run-build', order))).rejects.toThrow('only an admin');
});
