/** What the disks of real agents hold of an app. The apps have no replicas, so that no container starts. */
import { globSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest';
import { digestOf, plainManifest } from '#agent/features/deploy/images/public/manifests.ts';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import { textsIn } from '#test/effects/facts.ts';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { hideFromAgents } from '#test/kit/builtins.ts';
import { addOperator } from '#test/kit/operators.ts';
import { bundlesOf } from '../public/containers.ts';
import { decryptSpec, openSpec } from '../public/sealed-spec.ts';
import { Records } from '../records/records.ts';
import { filesOf } from '../records/sealed-files.ts';
import { Encryption } from './encryption.ts';

hideFromAgents('btrfs');

const IMAGE = 'localhost/web:1';

/** `a` is the only voter, and the only node that can run apps. `another` keeps the second copy of each key. */
let mesh, a, b;
beforeAll(async () => {
  mesh = await startAgents(['a', 'b', 'another']);
  [a, b] = mesh.agents;
  a.platform('apps').announce({ skills: [CONTAINERS_SKILL] });
  const put = async (text) => {
    const bytes = Buffer.from(text);
    await a.client.call('images.put-blob', { digest: digestOf(bytes) }, { body: [bytes] });
    return { digest: digestOf(bytes), size: bytes.length, mediaType: '' };
  };
  const config = await put(JSON.stringify({ os: 'linux', architecture: process.arch }));
  const { digest } = await put(plainManifest({ config, layers: [await put('layer')] }));
  await a.client.call('images.tag', { image: IMAGE, digest });
  await eventually(() => expect(b.platform('apps').members.find('a').capabilities.skills).toContain(CONTAINERS_SKILL));
});
afterEach(() => vi.restoreAllMocks());
afterAll(() => mesh.stop());

/** Returns a project with a value in each place that a Compose file has for one. Every value starts with `mark`. */
async function generated(mark, seed) {
  const [words] = await fc.sample(fc.array(fc.stringMatching(/^[b-h]{4,8}$/), { minLength: 9, maxLength: 9 }), {
    seed,
    numRuns: 1,
  });
  const next = () => mark + words.pop();
  const web = {
    image: IMAGE,
    environment: { ZONE: next() },
    entrypoint: ['serve', next()],
    command: `--for ${next()}`,
    healthcheck: { test: ['CMD', 'probe', next()] },
    labels: { note: next() },
    volumes: ['./app.conf:/app.conf:ro', './site:/site:ro'],
    configs: ['inline'],
  };
  const file = { services: { web }, configs: { inline: { content: next() } }, 'x-robonet': { replicas: 0 } };
  return {
    kind: 'compose',
    source: { files: { 'compose.yaml': JSON.stringify(file), 'app.conf': next(), 'site/index.html': next() } },
  };
}

const stored = (agent) => new Records(agent.platform('services').store);
const keysOn = async (agent) => (await agent.platform('services').use('secrets')).dataKeys;
const viewOf = async (name) => (await a.client.call('services.list', { name }))[0];

async function deploy(name, target, api = a.client) {
  const { id } = await api.call('services.deploy', { name, target });
  await eventually(async () => {
    const { phase, error } = await api.call('services.deployment', { name, id });
    expect(phase, error?.message).toBe('done');
    for (const each of [a, b]) expect(stored(each).deploymentsOf(name).last.id).toBe(id);
  });
}

/** Returns the app's records and stored files that show `mark`. Every node has the keys of both stores. */
async function inStores(name, mark) {
  const records = stored(b);
  const images = await b.platform('services').use('images');
  const { spec } = records.find(name).value;
  const digests = [
    ...records.storedBundlesOf(name, spec),
    ...records.deploymentsOf(name).sources.map(({ digest }) => digest),
  ];
  const bundles = await Array.fromAsync(digests, (digest) => images.files(digest));
  const places = {
    definitions: [records.find(name), records.historyOf(name), records.placementOf(name)],
    files: bundles.flat().map(({ content }) => Buffer.from(content ?? '', 'base64').toString()),
  };
  return Object.keys(places).filter((place) => textsIn(places[place]).join().includes(mark));
}

function onDisk(agent, mark) {
  const folder = dirname(agent.platform('services').directory);
  const files = globSync('**', { cwd: folder }).filter((path) =>
    statSync(join(folder, path), { throwIfNoEntry: false })?.isFile(),
  );
  expect(files.join()).toContain('services');
  return files.filter((path) => readFileSync(join(folder, path)).includes(mark));
}

test('no value of a generated project is on the disk of a node that cannot run its app', async () => {
  for (const seed of [1, 2]) await deploy('shares', await generated('quince', seed));
  await deploy('shares', { kind: 'restart' });
  expect(await inStores('shares', 'quince')).toEqual([]);
  expect(onDisk(b, 'quince')).toEqual([]);
  expect((await keysOn(b)).get(stored(b).sealingOf('shares').keys[0])).toBeUndefined();
  expect(JSON.stringify(await viewOf('shares'))).toContain('quince');
  expect(await a.client.call('services.plan', { name: 'shares', target: await generated('quince', 2) })).toMatchObject({
    change: 'unchanged',
    needsApproval: false,
  });
});

test('an admin reads and changes an app through a node that keeps no key, and leaves no value there', async () => {
  await deploy('remote', await generated('medlar', 3));
  const admin = b.platform('services').as(await (await addOperator(mesh, 'owner', 'admin')).signedOn(1)).api;
  expect(JSON.stringify(await admin.call('services.list', { name: 'remote' }))).toContain('medlar');
  await deploy('remote', await generated('medlar', 4), admin);
  expect((await a.client.call('services.source', { name: 'remote' })).source.files).toMatchObject({
    'compose.yaml': (await generated('medlar', 4)).source.files['compose.yaml'],
  });
  expect([await inStores('remote', 'medlar'), onDisk(b, 'medlar')]).toEqual([[], []]);
});

test('an app from before the encryption is encrypted with the same version', async () => {
  const isEnabled = vi.spyOn(Encryption.prototype, 'isEnabled', 'get').mockReturnValue(false);
  await deploy('older', await generated('damson', 5));
  const { version, spec } = await viewOf('older');
  expect(await inStores('older', 'damson')).toEqual(['definitions', 'files']);
  isEnabled.mockRestore();
  await eventually(async () => expect(await inStores('older', 'damson')).toEqual([]));
  expect(await viewOf('older')).toMatchObject({ version, spec });
  const [file] = await filesOf(a.platform('services'), stored(a), 'older', bundlesOf(spec)[0]);
  expect(Buffer.from(file.content, 'base64').toString()).toContain('damson');
});

test('a definition is not decrypted for another app, or under the version of another definition', async () => {
  await deploy('bound', await generated('sloe', 6));
  const { spec } = stored(a).find('bound').value;
  const keys = await keysOn(a);
  expect(openSpec('bound', spec, keys).sealed).toBeUndefined();
  expect(openSpec('other', spec, keys).sealed).toBeDefined();
  expect(openSpec('bound', { ...spec, grant: { write: ['/'] } }, keys).sealed).toBeDefined();
});

test('values are not decrypted for a definition with other places', async () => {
  await deploy('places', await generated('rowan', 8));
  const { spec } = stored(a).find('places').value;
  const keys = await keysOn(a);
  expect(JSON.stringify(decryptSpec('places', { ...spec, on: [] }, keys))).toContain('rowan');
  expect(
    decryptSpec('places', { ...spec, containers: { web: { ...spec.containers.web, command: [] } } }, keys),
  ).toBeUndefined();
});

test('a node gets the key once it can run the app', async () => {
  await deploy('spread', await generated('loquat', 7));
  b.platform('apps').announce({ skills: [CONTAINERS_SKILL] });
  const keys = await keysOn(b);
  await eventually(() =>
    expect(JSON.stringify(openSpec('spread', stored(b).find('spread').value.spec, keys))).toContain('loquat'),
  );
});
