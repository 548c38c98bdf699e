import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { eventually, featuresWith, startAgents } from '#test/kit/agents.ts';
import { runRobonet } from '#test/kit/command-line.ts';
import { Authorizations } from './authorizations.ts';
import { MeshPermits } from './mesh-permits.ts';
import { Repository } from './repository.ts';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });

let mesh, laptop, attic;
/** The calls of an admin method, by the image that each workflow names. */
const calls = [];
const features = featuresWith('images', ({ api }) => ({
  api: {
    ...api,
    'images.prune': (input, context) => {
      calls.push({ name: input.image, node: context.principal.node, role: context.principal.role });
      if (input.image === 'stuck:1' && callsOf('stuck').length === 1) return once(context.signal, 'abort');
      return api['images.prune']({ dryRun: true }, context);
    },
  },
}));
const callsOf = (name) => calls.filter((call) => call.name === `${name}:1`);
const saved = async (name) => (await attic.client.call('workflows.list', { name })).workflows[0];
const repositoryOf = (agent) => new Repository(agent.platform('workflows').store);
const permitsOf = (agent) => new MeshPermits(agent.platform('workflows'), repositoryOf(agent));

async function apply(
  name,
  { step = { call: 'images.prune', with: { image: `${name}:1` } }, hasKey = true, every = '1d' } = {},
) {
  const file = join(mesh.folder, `${name}.yaml`);
  writeFileSync(file, JSON.stringify({ name, triggers: [{ every }], steps: { step } }));
  const words = ['workflow', 'apply', file];
  const { code, err } = await (hasKey
    ? laptop.robonet(words)
    : runRobonet(laptop.client.path, words, undefined, { HOME: laptop.directory }));
  expect(code, err).toBe(0);
}

beforeAll(async () => {
  const settings = (name) => ({ class: name === 'laptop' ? 'laptop' : 'server' });
  mesh = await startAgents(['laptop', 'attic', 'shed'], { features, settings });
  [laptop, attic] = mesh.agents;
  await eventually(() => expect(mesh.agents.map(({ node }) => node.status().mesh.voters)).toEqual([3, 3, 3]));
});
afterAll(() => mesh.stop());

test('a schedule stays tied to its node if it was saved without a key, or changes that node', async () => {
  await apply('keyless', { hasKey: false });
  await apply('local', { step: { call: 's3.disable' } });
  expect([(await saved('keyless')).tiedTo, (await saved('local')).tiedTo]).toEqual(['laptop', 'laptop']);
  await eventually(async () =>
    expect((await attic.robonet(['status'])).out).toContain('workflow keyless runs only while laptop is on'),
  );
  expect(await attic.client.call('workflows.dependants', { node: laptop.node.status().self.aid })).toMatchObject([
    { what: 'workflow keyless', ends: true },
    { what: 'workflow local', ends: true },
  ]);
  await laptop.robonet(['workflow', 'adopt', 'keyless', '--yes']);
  await eventually(async () => expect((await saved('keyless')).tiedTo).toBeUndefined());
});

test.each([
  [
    'definition',
    ({ definitions }, record) =>
      definitions.put(record.version, {
        ...definitions.get(record.version),
        steps: { step: { call: 'catalog.remove' } },
      }),
  ],
  ['record', ({ saved: records }, record) => records.put('record', record)],
])("a permit ends when a member rewrites the workflow's %s", async (name, rewrite) => {
  await apply(name);
  await eventually(() => expect(permitsOf(attic).has(name)).toBe(true));
  const repository = repositoryOf(attic);
  await repository.commit([rewrite(repository, repository.saved.get(name))]);
  await eventually(() => expect(permitsOf(attic).has(name)).toBe(false));
});

test("a voter approves only the permit itself, from the node that holds the admin's valid session", async () => {
  await apply('checked');
  const { store, authority } = attic.platform('workflows');
  const value = await eventually(() => store.local.get('approved/permits/checked').value);
  const put = { kind: 'put', key: 'workflows/approved/permits/checked', value };
  const mayWrite = (writes, by = laptop) => permitsOf(attic).mayWrite(writes, by.node.status().self.aid);
  expect(mayWrite([put])).toBe(true);
  expect(mayWrite([put], attic)).toBe(false);
  expect(mayWrite([{ ...put, value: { ...value, digest: 'other' } }])).toBe(false);
  expect(mayWrite([put, { kind: 'put', key: 'sentinel/approved/mode', value: 'observe' }])).toBe(false);
  expect(mayWrite([put, { kind: 'delete', key: 'workflows/approved/permits/keyless' }])).toBe(false);
  const { ofPeer } = Object.getPrototypeOf(authority);
  const later = vi
    .spyOn(authority, 'ofPeer')
    .mockImplementation((from, proof) => ofPeer.call(authority, from, proof, Date.now() + 3_600_000));
  expect(mayWrite([put])).toBe(false);
  later.mockRestore();
});

test('a run that a node starts without a key gets no rights from the permit', async () => {
  const { id } = await attic.client.call('workflows.run', { workflow: 'checked' });
  await eventually(() => expect(repositoryOf(attic).runs.get(id)).toBeDefined());
  expect(permitsOf(attic).ofRun(id)).toBeUndefined();
});

test("a permit lasts while its author is an admin, also if the signing node's keys are unknown", async () => {
  const platform = attic.platform('workflows');
  const { version, author } = repositoryOf(attic).saved.get('checked');
  const workflow = repositoryOf(attic).definitions.get(version);
  const request = { run: 'r', version, step: 'step', role: 'main', activity: workflow.steps.step };
  const adminOf = (isAuthorVerified) =>
    new Authorizations(platform, undefined, []).adminOf(request, {
      workflow,
      version,
      inputs: {},
      author,
      isAuthorVerified,
    });
  const unknown = vi.spyOn(platform.authority, 'isSigned').mockReturnValue(undefined);
  await expect(adminOf(false)).rejects.toThrow('needs the role admin');
  expect(await adminOf(true)).toMatchObject({ role: 'admin', key: author.key });
  const admin = platform.node.credentials.operator(author.key);
  const operator = vi.spyOn(platform.node.credentials, 'operator').mockReturnValue({ ...admin, role: 'user' });
  await expect(adminOf(true)).rejects.toThrow('needs the role admin');
  operator.mockReturnValue(undefined);
  await expect(adminOf(true)).rejects.toThrow('no longer an operator');
  for (const spy of [unknown, operator]) spy.mockRestore();
});

test('a step whose node has failed gives way to the next scheduled run', async () => {
  await apply('stuck', { every: '1m' });
  while (callsOf('stuck').length === 0) await sleep(1_000);
  const failed = mesh.agents.find(({ node }) => node.status().self.aid === callsOf('stuck')[0].node);
  const other = mesh.agents.find((agent) => agent !== failed && agent !== laptop);
  const list = () => other.client.call('workflows.list', { name: 'stuck' });
  await failed.stop();
  await sleep(35_000);
  expect((await list()).runs).toMatchObject([{ state: 'running' }]);
  await sleep(25_000);
  await eventually(async () =>
    expect((await list()).runs).toMatchObject([{ state: 'succeeded' }, { state: 'failed' }]),
  );
  await failed.start();
  await laptop.robonet(['workflow', 'remove', 'stuck', '--yes']);
});

test("an admin's schedule from a laptop runs once each time on a node that stays on, also while the laptop is off", async () => {
  await apply('nightly', { every: '1m' });
  const { aid } = laptop.node.status().self;
  const next = async (count) => {
    await sleep(40_000);
    await eventually(() => expect(callsOf('nightly')).toHaveLength(count));
  };
  await next(1);
  await laptop.stop();
  await next(2);
  const { runs } = await attic.client.call('workflows.list', { name: 'nightly' });
  expect(runs).toHaveLength(2);
  expect(callsOf('nightly')).toMatchObject([{ role: 'admin' }, { role: 'admin' }]);
  expect(callsOf('nightly').map(({ node }) => node)).not.toContain(aid);
});
