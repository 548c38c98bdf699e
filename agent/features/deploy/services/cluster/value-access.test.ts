/** Who learns the values of an app, on real agents. The apps have no replicas, so that no container starts. */
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { digestOf, plainManifest } from '#agent/features/deploy/images/public/manifests.ts';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import { textsIn } from '#test/effects/facts.ts';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { hideFromAgents } from '#test/kit/builtins.ts';
import { runRobonet } from '#test/kit/command-line.ts';
import { addOperator } from '#test/kit/operators.ts';
import { bundlesOf } from '../public/containers.ts';
import { SavedLogs } from '../replicas/saved-logs.ts';
import { blobId } from '../records/saved-service.ts';

hideFromAgents('btrfs');

const IMAGE = 'localhost/web:1';
/** Every generated value starts with this, and looks like no password. */
const MARK = 'quince';
const ONLY_ADMINS = 'only an admin';

/** `a` is the only voter, and so acts as an admin. `b` is a member without a key. */
let mesh, a, b, user, viewer;
beforeAll(async () => {
  mesh = await startAgents(['a', 'b']);
  [a, b] = mesh.agents;
  a.platform('apps').announce({ skills: [CONTAINERS_SKILL] });
  await push(a, IMAGE, 'first');
  await eventually(() => expect(b.platform('apps').members.find('a').capabilities.skills).toContain(CONTAINERS_SKILL));
  const apiOf = async (role) => a.platform('services').as((await addOperator(mesh, role, role)).principalOn(0)).api;
  user = await apiOf('user');
  viewer = await apiOf('viewer');
});
afterAll(() => mesh.stop());

async function push({ client }, image, content) {
  const put = async (text) => {
    const bytes = Buffer.from(text);
    await client.call('images.put-blob', { digest: digestOf(bytes) }, { body: [bytes] });
    return { digest: digestOf(bytes), size: bytes.length, mediaType: '' };
  };
  const config = await put(JSON.stringify({ os: 'linux', architecture: process.arch }));
  const { digest } = await put(plainManifest({ config, layers: [await put(content)] }));
  return client.call('images.tag', { image, digest });
}

const composeFile = (web, more = {}) =>
  JSON.stringify({ services: { web: { image: IMAGE, ...web } }, 'x-robonet': { replicas: 0 }, ...more });
const compose = (web, files = {}, more = {}) => ({
  kind: 'compose',
  source: { files: { 'compose.yaml': composeFile(web, more), ...files } },
});
const viewOf = async ({ client }, name) => (await client.call('services.list', { name }))[0];

async function deploy(agent, name, target) {
  const { id, version } = await agent.client.call('services.deploy', { name, target });
  await eventually(async () => {
    const { phase, error } = await agent.client.call('services.deployment', { name, id });
    expect(phase, error?.message).toBe('done');
    for (const each of [a, b]) expect((await viewOf(each, name)).version).toBe(version);
  });
}

/** Returns a project with a value in each place that a Compose file has for one. */
function generated(words) {
  const [name, ...values] = words;
  const next = () => MARK + values.pop();
  const web = {
    environment: { [name.toUpperCase()]: next() },
    entrypoint: ['serve', next()],
    command: `--for ${next()}`,
    healthcheck: { test: ['CMD', 'probe', next()] },
    labels: { note: next() },
    volumes: ['./app.conf:/app.conf:ro', './site:/site:ro'],
    configs: ['inline'],
  };
  const files = { 'app.conf': `${name}: ${next()}\n`, 'site/index.html': next() };
  return compose(web, files, { configs: { inline: { content: next() } } });
}

/** Returns everything that the calls about an app return to a caller, or the errors that refuse them. */
async function everythingFor(api, name) {
  const { spec } = await viewOf(a, name);
  const own = compose({ command: ['other'] });
  const calls = [
    ...['services.list', 'services.history', 'services.versions', 'services.source'].map((each) => [each, { name }]),
    ['services.definitions', {}],
    ['services.source', { name, withPrivate: true }],
    ['services.dependants', { node: a.node.status().self.aid }],
    ...['restart', 'rollback', 'start', 'stop', 'update', 'edit'].map((kind) => [
      'services.plan',
      { name, target: { kind } },
    ]),
    ['services.plan', { name, target: own }],
    ['services.check', { name, target: { kind: 'edit' } }],
    ['services.apply', { name, spec: { replicas: 0, containers: { web: { image: IMAGE } } }, dryRun: true }],
  ];
  const streams = [
    ['backups.state', {}],
    ...bundlesOf(spec).flatMap((digest) => [
      ['backups.blob', { kind: 'service', id: blobId('files', name, digest) }],
      ['images.get-blob', { digest }],
    ]),
  ];
  const textOf = (item) => (item instanceof Uint8Array ? JSON.parse(Buffer.from(item).toString()) : item);
  const results = await Promise.all([
    ...calls.map(async ([method, input]) => [method, await api.call(method, input).catch(String)]),
    ...streams.map(async ([method, input]) => [
      method,
      await Promise.try(async () => Array.fromAsync(await api.stream(method, input), textOf)).catch(String),
    ]),
  ]);
  return results.flatMap(([method, result]) => (textsIn(result).join().includes(MARK) ? [method] : []));
}

test('no value of a generated project reaches a member without a key, a user or a viewer', async () => {
  const words = fc.uniqueArray(fc.stringMatching(/^[b-h]{4,8}$/), { minLength: 9, maxLength: 9 });
  // The second version gives the app a history and a version to roll back to.
  for (const each of await fc.sample(words, { seed: 1, numRuns: 2 })) await deploy(a, 'shares', generated(each));
  expect(await everythingFor(a.client, 'shares')).toEqual(
    expect.arrayContaining(['services.list', 'services.source', 'services.plan', 'backups.state', 'backups.blob']),
  );
  for (const api of [b.client, user, viewer]) expect(await everythingFor(api, 'shares')).toEqual([]);

  const folder = join(mesh.folder, 'exported');
  mkdirSync(folder);
  const command = ['app', 'export', 'shares', folder, '--public'];
  const { code, err } = await runRobonet(b.client.path, command, undefined, { HOME: folder });
  expect([code === 0, readdirSync(folder)], err).toEqual([false, []]);
  expect(err).toContain('all its files are private');
});

test('a member changes the settings of an app without learning or losing its values', async () => {
  const environment = { LOGIN: `${MARK}-1` };
  await deploy(a, 'tuned', compose({ environment }));
  await deploy(b, 'tuned', { kind: 'restart' });
  const { spec } = await viewOf(b, 'tuned');
  await deploy(b, 'tuned', { kind: 'spec', spec: { ...spec, stopTimeoutMs: 5_000 } });
  expect((await viewOf(a, 'tuned')).spec).toMatchObject({ stopTimeoutMs: 5_000, containers: { web: { environment } } });
  expect(await everythingFor(b.client, 'tuned')).toEqual([]);
});

test("a member cannot hand an app's values or files to a program of its choice", async () => {
  const name = 'entered';
  await push(a, 'localhost/own:1', 'own');
  const web = { image: 'localhost/own:1', environment: { LOGIN: `${MARK}-2` }, volumes: ['./app.conf:/app.conf:ro'] };
  await deploy(a, name, compose(web, { 'app.conf': `${MARK}-3` }));
  const { spec } = await viewOf(b, name);
  const plan = (target, app = name) => b.client.call('services.plan', { name: app, target });
  const withWeb = (container) => ({ kind: 'spec', spec: { ...spec, containers: { web: container } } });
  const { environment, mounts } = spec.containers.web;
  const exec = async (input) => Array.fromAsync(await b.client.stream('services.exec', { command: ['env'], ...input }));

  const expectApproval = async (target) => {
    const planned = await plan(target);
    expect(planned.needsApproval).toBe(true);
    expect(JSON.stringify(planned)).not.toContain(MARK);
  };

  await expectApproval(withWeb({ image: IMAGE, environment }));
  await expectApproval(withWeb({ image: IMAGE, mounts }));
  await expect(plan(withWeb({ image: IMAGE, mounts }), 'other')).rejects.toThrow(ONLY_ADMINS);
  await expect(plan({ kind: 'edit' })).rejects.toThrow(ONLY_ADMINS);
  await expect(exec({ name })).rejects.toThrow(ONLY_ADMINS);

  await eventually(() => push(b, 'localhost/own:1', 'forged'));
  await expectApproval({ kind: 'update' });

  await deploy(a, name, { kind: 'spec', spec: { ...(await viewOf(a, name)).spec, env: { SET: `${MARK}-4` } } });
  await expectApproval(compose({ command: ['env'] }));
});

test('a member learns no value from its own request, or after its approval', async () => {
  const name = 'asked';
  await deploy(a, name, compose({ environment: { LOGIN: `${MARK}-5` }, command: [`${MARK}-6`] }));
  const { spec } = await viewOf(b, name);
  const { request } = await b.client.call('services.apply', { name, spec: { ...spec, env: { MORE: 'mine' } } });
  const requestsOn = async ({ client }) => JSON.stringify((await client.call('status', {})).approvals);
  await eventually(async () => expect(await requestsOn(a)).toContain(MARK));
  await eventually(async () => expect(await requestsOn(b)).toContain('LOGIN'));
  expect(await requestsOn(b)).not.toContain(MARK);

  expect(await a.robonet(['approve', request])).toMatchObject({ code: 0 });
  await eventually(async () => expect((await viewOf(b, name)).spec.env).toHaveProperty('MORE'));
  expect(await everythingFor(b.client, name)).toEqual([]);
});

test('a member reads the values that it has deployed, also after an admin has restarted the app', async () => {
  const target = compose({ environment: { LOGIN: 'mine' } });
  await deploy(b, 'own', target);
  await deploy(a, 'own', { kind: 'restart' });
  expect((await viewOf(b, 'own')).spec.containers.web.environment).toEqual({ LOGIN: 'mine' });
  expect((await b.client.call('services.source', { name: 'own' })).source.files).toEqual(target.source.files);
  const exec = async () => Array.fromAsync(await b.client.stream('services.exec', { name: 'own', command: ['env'] }));
  await expect(exec()).rejects.toThrow('runs on no reachable node');
});

test("an admin reads an app's log unchanged, and others read it without the app's values", async () => {
  const web = { env_file: '.env', environment: { LOGIN: 'kim;plum' }, volumes: ['./app.conf:/app.conf:ro'] };
  const files = { '.env': 'HOST=nas2.fritz.box\nZONE=Europe/Berlin', 'app.conf': 'greeting: "pear tree"' };
  await deploy(a, 'chatty', compose(web, files));
  const text = 'at nas2.fritz.box in Europe/Berlin, kim;plum says pear tree, login plum';
  const read = vi.spyOn(SavedLogs.prototype, 'read').mockResolvedValue([{ at: 1, text, cursor: '1' }]);
  onTestFinished(() => read.mockRestore());
  const logOf = async (api) =>
    Array.fromAsync(await api.stream('services.logs', { name: 'chatty', node: 'a' }), (line) => line.text);
  const admin = b.platform('services').as(await (await addOperator(mesh, 'owner', 'admin')).signedOn(1)).api;
  for (const api of [a.client, admin]) expect(await logOf(api)).toEqual([text]);
  for (const api of [b.client, user]) expect(await logOf(api)).toEqual(['at *** in ***, *** says ***, login ***']);
});

test('an edit of an app with .env, a host path and an outside file asks only for a new grant', async () => {
  const folder = join(mesh.folder, 'projects', 'clock');
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, '../shared.env'), 'ZONE=UTC');
  const up = (value, paths, ...options) => {
    const volumes = paths.map((path) => `${path}:${path}:ro`);
    writeFileSync(join(folder, '.env'), `KEY=${value}`);
    writeFileSync(
      join(folder, 'compose.yaml'),
      composeFile({ environment: ['KEY'], env_file: '../shared.env', volumes }),
    );
    return a.robonet(['app', 'up', folder, ...options]);
  };
  expect(await up('first', ['/etc/localtime'], '--yes')).toMatchObject({ code: 0 });
  expect(await up('second', ['/etc/localtime'])).toMatchObject({ code: 0 });
  expect((await up('second', ['/etc/localtime', '/etc/timezone'])).err).toContain('needs confirmation');
});
