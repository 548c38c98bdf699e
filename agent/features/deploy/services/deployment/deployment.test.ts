/** Deployments on real agents. The apps have no replicas, so that no container starts. */
import { createNodeCrypto } from '#core/node/crypto.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { auditLog } from '#mesh/ledger/audit.ts';
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { connect } from '#agent/client/index.ts';
import { Library } from '#agent/features/deploy/images/library.ts';
import { digestOf, plainManifest } from '#agent/features/deploy/images/public/manifests.ts';
import { conflict } from '#agent/features/deploy/services/deployment/registry.ts';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { runRobonet } from '#test/kit/command-line.ts';
import { addOperator } from '#test/kit/operators.ts';
import { methods } from '#test/effects/methods.ts';
import { hideFromAgents } from '#test/kit/builtins.ts';
import { Nodes } from '../cluster/nodes.ts';
import { Permissions } from '../cluster/permissions.ts';
import { Records } from '../records/records.ts';
import { Registry } from './registry.ts';
import { privateText, readSource } from '../public/compose/read-source.ts';
import { slowHash } from './slow-hash.ts';
import { loadSource, unsealHere } from '../records/stored-source.ts';

// Volumes are then plain folders.
hideFromAgents('btrfs');

/** `a` is the only voter, and so acts as an admin. `b` is a member without a key. */
let mesh, a, b, client;
beforeAll(async () => {
  mesh = await startAgents(['a', 'b']);
  [a, b] = mesh.agents;
  a.platform('apps').announce({ skills: [CONTAINERS_SKILL] });
  client = connect({ socket: a.client.path, env: { HOME: mesh.folder } });
  await push('localhost/web:1', 'first');
  await eventually(() => expect(b.platform('apps').members.find('a').capabilities.skills).toContain(CONTAINERS_SKILL));
});
afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});
afterAll(() => mesh.stop());

async function push(image, content) {
  const put = async (text) => {
    const bytes = Buffer.from(text);
    await client.call('images.put-blob', { digest: digestOf(bytes) }, { body: bytes });
    return { digest: digestOf(bytes), size: bytes.length, mediaType: '' };
  };
  const config = await put(JSON.stringify({ os: 'linux', architecture: process.arch }));
  const { digest } = await put(plainManifest({ config, layers: [await put(content)] }));
  return client.call('images.tag', { image, digest });
}

const composeFile = (web = {}) =>
  JSON.stringify({ services: { web: { image: 'localhost/web:1', ...web } }, 'x-robonet': { replicas: 0 } });
const compose = (web?, files?) => ({
  kind: 'compose',
  source: { files: { 'compose.yaml': composeFile(web), ...files } },
});
const viewOf = async (name) => (await client.call('services.list', { name }))[0];
const filesOf = async (name) => (await client.call('services.source', { name, withPrivate: true })).source.files;
const mountedFiles = async (name, digest) => (await a.platform('apps').use('services')).filesOf(name, digest);
const reaches = ({ name, id }, ...phases) =>
  eventually(async () => {
    const state = await client.call('services.deployment', { name, id });
    expect(phases, state.error?.message).toContain(state.phase);
    return state;
  });
const deploy = async (name, target) => reaches(await client.call('services.deploy', { name, target }), 'done');

function project(name, files) {
  const folder = join(mesh.folder, 'projects', name);
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
  return folder;
}

async function run(...words) {
  const { code, out, err } = await a.robonet(words);
  expect(code, out + err).toBe(0);
  return out + err;
}

test("an app on the host's network that is named like a node gets no name, unless it asks for one", async () => {
  const plan = (files?) =>
    client.call('services.plan', { name: 'b', target: compose({ network_mode: 'host' }, files) });
  const { spec, effects } = await plan();
  expect(spec.publish).toBeUndefined();
  expect(effects.map(({ text }) => text).join()).toContain('b.local is taken by the node b');
  await expect(plan({ 'compose.override.yaml': 'x-robonet: {publish: true}' })).rejects.toThrow('taken by the node');
});

/** Pulls wait until the returned function is called. */
function holdPulls() {
  const { promise, resolve } = Promise.withResolvers();
  const original = Reflect.get(Library.prototype, 'pull');
  vi.spyOn(Library.prototype, 'pull').mockImplementation(async function* (...input) {
    await promise;
    yield* original.apply(this, input);
  });
  return resolve;
}

test('a plan is data and stores nothing; an edit and a rollback change definition and source together', async () => {
  const target = compose({ environment: { KEY: '$KEY' } }, { '.env': '# mine\nKEY=hunter1\n' });
  const plan = await client.call('services.plan', { name: 'wiki', target });
  expect(plan.fields).toContainEqual({
    container: 'web',
    field: 'environment',
    key: 'KEY',
    before: null,
    after: '(private)',
  });
  expect(JSON.stringify(plan)).not.toContain('hunter');
  expect([await client.call('services.list'), await client.call('secrets.list')]).toEqual([[], []]);
  expect((await deploy('wiki', target)).version).toBe(plan.version);
  expect((await client.call('services.plan', { name: 'wiki', target })).lines).toEqual([]);

  await deploy('wiki', { kind: 'edit', variables: { KEY: 'hunter2' } });
  expect((await filesOf('wiki'))['.env']).toBe('# mine\nKEY=hunter2\n');
  expect((await deploy('wiki', { kind: 'rollback' })).version).toBe(plan.version);
  expect(await filesOf('wiki')).toEqual(target.source.files);
});

test('an existing app, or one that a folder fills, does not become global', async () => {
  const plan = (name, web?, files?) =>
    client.call('services.plan', { name, target: compose({ deploy: { mode: 'global' }, ...web }, files) });
  expect((await plan('single')).spec.mode).toBe('global');
  const filled = await plan('single', { volumes: ['./data:/data'] }, { 'data/file': 'x' });
  await deploy('single', compose());
  for (const { spec, effects } of [filled, await plan('single')]) {
    expect(spec.mode).toBeUndefined();
    expect(effects.map(({ text }) => text).join()).toContain('global` is not applied');
  }
});

describe('a definition that release 0.2 stored', () => {
  const planOf = (name, target) => client.call('services.plan', { name, target });
  test('raised ulimits are reported until the same file is deployed again', async () => {
    const { spec } = await planOf('search', compose({ ulimits: { memlock: -1 } }));
    delete spec.containers.web.hasGrantedUlimits;
    await new Records(a.platform('services').store).definitions.put('search', { spec, previous: null });
    const status = async () => (await a.robonet(['status', '--json'])).out;
    await eventually(async () => expect(await status()).toContain('without its raised ulimits (memlock)'));
    await deploy('search', compose({ ulimits: { memlock: -1 } }));
    expect((await viewOf('search')).spec.containers.web.hasGrantedUlimits).toBe(true);
    await eventually(async () => expect(await status()).not.toContain('raised ulimits'));
  });
});

test('private files are stored encrypted, and a member without a key gets them in no way', async () => {
  const name = 'vault';
  const target = compose({ env_file: 'web.env' }, { '.env': 'UNUSED=hunter1', 'web.env': 'KEY=hunter2' });
  await deploy(name, { ...target, source: { ...target.source, variables: { OTHER: 'hunter3' } } });
  const platform = b.platform('services');
  const records = new Records(platform.store);
  const { digest } = (await records.deployments.get(name)).value.sources[0];
  const stored = await eventually(() => loadSource(platform, digest));
  expect(Object.keys(stored.source.files)).toEqual(['compose.yaml']);
  expect(JSON.stringify([stored, await b.client.call('services.source', { name })])).not.toContain('hunter');

  await expect(b.client.call('services.source', { name, withPrivate: true })).rejects.toThrow('only an admin');
  await expect(b.client.call('services.plan', { name, target: { kind: 'edit' } })).rejects.toThrow('only an admin');
  await expect(
    Array.fromAsync(platform.streams.open('a', 'services.private-source', { name, digest })),
  ).rejects.toThrow('only an admin');
  const query = { name, volume: 'dir.config', adopt: false };
  await expect(
    Array.fromAsync(
      platform.streams.open('a', 'services.compare-files', query, { upload: [{ hashes: [], origin: '', unread: [] }] }),
    ),
  ).rejects.toThrow('is protected');

  const { spec } = await viewOf(name);
  await reaches(
    await b.client.call('services.deploy', {
      name,
      target: { kind: 'spec', spec, source: compose({ privileged: true }).source },
    }),
    'done',
  );
  expect(await filesOf(name)).toEqual(target.source.files);
});

test("a member's comment in a protected app is refused, not dropped", async () => {
  const name = 'commented';
  // The member may read the files of an app that it has deployed.
  await reaches(await b.client.call('services.deploy', { name, target: compose() }), 'done');
  await deploy(name, compose({ privileged: true }));
  await eventually(async () => expect(await b.client.call('services.source', { name })).not.toBeNull());
  const target = { kind: 'edit', files: { 'compose.yaml': `${composeFile({ privileged: true })}\n# mine` } };
  await expect(b.client.call('services.deploy', { name, target })).rejects.toThrow('only an admin may save');
});

test("an app on a protected app's network needs an admin, because it reaches the unpublished ports", async () => {
  const onNetwork = (name, web = {}) => {
    const file = { ...JSON.parse(composeFile(web)), networks: { default: { name, external: true } } };
    return { kind: 'compose', source: { files: { 'compose.yaml': JSON.stringify(file) } } };
  };
  await deploy('safe', onNetwork('strongroom', { privileged: true }));
  await deploy('door', onNetwork('strongroom'));
  await eventually(async () => expect(await b.client.call('services.source', { name: 'door' })).not.toBeNull());
  const planOf = (name, target) => b.client.call('services.plan', { name, target });
  expect((await planOf('guest', onNetwork('lobby'))).needsApproval).toBe(false);
  const joining = await planOf('guest', onNetwork('strongroom'));
  expect(joining.needsApproval).toBe(true);
  expect(joining.effects.map(({ text }) => text).join()).toContain(
    'guest shares the network strongroom with door, safe',
  );
  expect((await planOf('door', onNetwork('strongroom', { command: ['scan'] }))).needsApproval).toBe(true);
  const exec = async () => Array.fromAsync(await b.client.stream('services.exec', { name: 'door', command: ['sh'] }));
  await expect(exec()).rejects.toThrow('safe is protected');
});

test('a manager edits an app, but sees no private value', async () => {
  const name = 'journal';
  await deploy(name, compose({ environment: { KEY: '${KEY}' } }, { '.env': 'KEY=hunter1' }));
  const { api } = a
    .platform('ui')
    .as({ kind: 'operator', name: 'phone', node: a.node.status().self.aid, role: 'admin', isManager: true });
  const edit = (web) => ({ name, target: { kind: 'edit', files: { 'compose.yaml': composeFile(web) } } });
  for (const method of ['services.plan', 'services.deploy'])
    await expect(api.call(method, edit({ working_dir: '/${KEY}' }))).rejects.toThrow('could show a private value');
  expect(JSON.stringify(await api.call('services.check', edit({ restart: '${KEY}' })))).not.toContain('hunter');
  expect(JSON.stringify(await api.call('services.plan', edit({ environment: { B: '${KEY}' } })))).not.toContain(
    'hunter',
  );
  await expect(api.call('services.source', { name, withPrivate: true })).rejects.toThrow('only an admin');
  const injected = { kind: 'edit', variables: { 'TAG=${KEY}\nA': '' } };
  await expect(api.call('services.plan', { name, target: injected })).rejects.toThrow('variables');
});

test("the agent's parser reads neither its node's files nor its environment", async () => {
  const directory = project('node', { 'node.env': 'A=1', '.env': 'NAME=file' });
  vi.stubEnv('NAME', 'environment');
  const source = { ...compose({ env_file: join(directory, 'node.env'), hostname: 'a$NAME' }).source, directory };
  expect(await client.call('services.check', { name: 'nosy', target: { kind: 'compose', source } })).toMatchObject({
    errors: [{ file: 'compose.yaml', line: 1, text: expect.stringContaining('there is no such file') }],
    warnings: [{ text: expect.stringContaining('NAME is not set') }],
  });
});

test('a prepared node can decrypt the source', async () => {
  const name = 'shared';
  await deploy(name, compose({ environment: ['KEY'] }, { '.env': 'KEY=hunter1' }));
  const platform = b.platform('services');
  const readOnB = async () =>
    unsealHere(platform, name, await loadSource(platform, new Records(platform.store).sourceOf(name).digest));
  expect(await eventually(readOnB)).toBeUndefined();
  const input = {
    node: platform.members.self().aid,
    name: 'b',
    packages: false,
    secrets: Object.values((await viewOf(name)).spec.secrets),
  };
  await client.call('approvals.request', { name: 'services.prepare-node', input });
  await eventually(async () => expect(await readOnB()).toContain('hunter1'));
});

test("an approver reads a member's whole deployment, and is warned of an approval for another version", async () => {
  const target = compose({
    privileged: true,
    ports: ['8123:80'],
    command: ['serve'],
    volumes: ['/etc/localtime:/t:ro'],
  });
  const started = await b.client.call('services.deploy', { name: 'helper', target, reason: 'harmless' });
  const read = async ({ request }) => {
    const { what } = await eventually(() => client.call('request', { request }));
    await b.client.call('approvals.cancel', { request });
    return what;
  };
  const text = await read(await reaches(started, 'approval'));
  for (const part of ['privileged mode', '/etc/localtime', 'localhost/web:1', 'serve', '8123:80'])
    expect(text).toContain(part);
  expect(text).not.toContain('CANNOT EXPLAIN');
  await reaches(started, 'failed');
  const writes = [
    { kind: 'put', key: 'trusted/definitions/helper', value: { spec: { command: ['true'] }, previous: null } },
    { kind: 'put', key: `trusted/active-approvals/helper/${started.version}`, value: true },
  ];
  expect(await read(await b.platform('services').store.requestApproval({ writes }, ''))).toContain('CANNOT EXPLAIN');
});

test('an approver reads the version that may return, and is warned of an edited delegation', async () => {
  const read = async (values) => {
    const writes = Object.entries(values).map(([key, value]) => ({ kind: 'put', key, value }));
    const { request } = await b.platform('services').store.requestApproval({ writes }, '');
    const { what } = await eventually(() => client.call('request', { request }));
    await b.client.call('approvals.cancel', { request });
    return what;
  };
  const text = await read({
    'trusted/definitions/again': { spec: { command: ['newer'] }, previous: null },
    'trusted/placements/again': { replicas: [], versions: { 1: { command: ['older'] } } },
  });
  expect(text).toMatch(/if that fails.*older/);
  const ended = { node: 'b', witnesses: [], pushed: [], isActive: false };
  expect(await read({ 'approved/_updaters/again/0': ended })).toContain('CANNOT EXPLAIN');
});

test('a dry run refuses what the deployment refuses', async () => {
  const spec = { command: ['httpd'], health: '/' };
  for (const method of ['services.plan', 'services.deploy'])
    await expect(client.call(method, { name: 'bad', target: { kind: 'spec', spec } })).rejects.toThrow('needs a port');
});

test('a definition of 60 KiB is deployed, changed with approval and rolled back', async () => {
  const environment = Object.fromEntries(
    Array.from({ length: 1_200 }, (_, index) => [`SETTING_NUMBER_${index}`, `https://example.test/path/${index}`]),
  );
  const first = await deploy('large', compose({ environment, cap_add: ['NET_ADMIN'] }));
  await deploy('large', compose({ environment, cap_add: ['NET_ADMIN'], hostname: 'second' }));
  expect((await deploy('large', { kind: 'rollback' })).version).toBe(first.version);
  expect((await viewOf('large')).spec.containers.web.environment).toEqual(environment);
});

test('the leader undoes a failed update; `update` does not retry it, and a rollback goes no further back', async () => {
  const name = 'notes';
  const web = { image: 'localhost/notes:1' };
  await push(web.image, 'good');
  await deploy(name, compose({ ...web, hostname: 'oldest' }));
  await deploy(name, compose(web));
  const good = await viewOf(name);
  await push(web.image, 'bad');
  const bad = await deploy(name, { kind: 'update' });
  const records = new Records(a.platform('services').store);
  await records.placements.put(name, {
    ...records.placementOf(name),
    versions: { [good.version]: good.spec },
    proven: [good.version],
    failed: [bad.version],
  });
  await reaches(bad, 'undone');
  const problems = () => JSON.stringify(a.platform('services').problems('services'));
  expect(problems()).toContain('was undone');
  await expect(deploy(name, { kind: 'update' })).rejects.toThrow('no newer images');
  expect(await run('app', 'rollback', name)).toContain('undone already');
  expect((await viewOf(name)).version).toBe(good.version);
  expect(problems()).not.toContain('was undone');
});

test("a standing approval does not cover an image that was pushed without an admin's key", async () => {
  const image = 'localhost/followed:1';
  await push(image, 'old');
  await deploy('followed', compose({ image }));
  const { digest, architectures } = await push(image, 'new');
  vi.spyOn(Permissions.prototype, 'isProtected').mockReturnValue(true);
  vi.spyOn(Permissions.prototype, 'delegatedUpdate').mockReturnValue([]);
  vi.spyOn(Library.prototype, 'pusherOf').mockReturnValue('b');
  const request = { name: 'followed', target: { kind: 'update', pins: { web: { digest, architectures } } } };
  await expect(b.client.call('services.plan', request)).rejects.toThrow("was pushed without an admin's key");
});

test('a rollback names the version whose data can return, and a change after `app down` that none returns', async () => {
  const folderFor = (hostname) =>
    project('diary', { 'compose.yaml': composeFile({ hostname, volumes: ['./data:/d'] }), 'data/file': '' });
  await run('app', 'up', folderFor('first'), '--yes');
  const first = (await viewOf('diary')).version.slice(0, 7);
  await run('app', 'up', folderFor('second'), '--yes');
  expect(await run('app', 'rollback', 'diary', '--dry-run')).toContain(`rollback diary ${first} --with-data`);
  const volumes = await a.platform('services').use('volumes');
  const trial = vi.spyOn(volumes, 'versionsOf').mockReturnValue({ onTrial: 'second' });
  expect(await run('app', 'rollback', 'diary', '--dry-run')).toContain('the data returns');
  trial.mockRestore();
  await run('app', 'down', 'diary');
  expect(await run('app', 'up', folderFor('second'), '--dry-run')).not.toContain('not undone');
  expect(await run('app', 'up', folderFor('third'), '--dry-run')).toContain('not undone');
});

test('a renamed folder can keep its data, and a mistake in `renamed` is named', async () => {
  const up = (folder, renamed, ...flags) => {
    const files = {
      'compose.yaml': composeFile({ volumes: [`./${folder}:/d`] }),
      'compose.override.yaml': `x-robonet: {renamed: {${renamed}}}`,
      [`${folder}/file`]: '',
    };
    return run('app', 'up', project('moved', files), ...flags);
  };
  await up('old', '', '--yes');
  expect(await up('new', 'dir.new: dir.old', '--dry-run')).not.toContain('no longer used');
  expect(await up('new', 'dir.new: dir.olt', '--dry-run')).toContain('to `dir.new: dir.old`');
  expect(await up('new', 'dir.old: dir.new', '--dry-run')).toContain('NEW_NAME: OLD_NAME');
});

test('`app stop` reports a stop only when the nodes have confirmed it', async () => {
  await deploy('slow', compose());
  vi.spyOn(Registry.prototype, 'awaitStop').mockResolvedValueOnce(['b']);
  const { code, out, err } = await a.robonet(['app', 'stop', 'slow']);
  expect([code, err]).toEqual([75, expect.stringContaining('may still run on b')]);
  expect(out).not.toContain('is stopped');
  expect(await run('app', 'stop', 'slow')).toContain('is stopped');
});

test('a deployment fails if the app is stopped before it is healthy, and a repeated stop does not', async () => {
  const target = { kind: 'compose', source: { files: { 'compose.yaml': composeFile().replace('"replicas":0', '') } } };
  const started = await client.call('services.deploy', { name: 'halted', target });
  await reaches(started, 'rolling-out', 'failed');
  const repeated = await client.call('services.deploy', { name: 'halted', target });
  await deploy('halted', { kind: 'stop' });
  for (const each of [started, repeated])
    expect((await reaches(each, 'failed')).error.message).toBe('another command stopped halted');
  await deploy('halted', { kind: 'stop' });
});

describe('`app up`', () => {
  test('deploys an export without a change', async () => {
    const files = {
      'compose.yaml': composeFile({ volumes: ['./site:/www:ro'], environment: ['KEY'] }),
      '.env': 'KEY=hunter1',
      'site/a/b': 'page',
    };
    await run('app', 'up', project('blog', files), '--yes');
    const copy = join(mesh.folder, 'copy');
    const { command } = JSON.parse(await run('app', 'export', 'blog', copy, '--json'));
    for (const [path, text] of Object.entries(files)) expect(readFileSync(join(copy, path), 'utf8')).toBe(text);
    expect(statSync(join(copy, '.env')).mode & 0o777).toBe(0o600);
    expect(await run(...command.slice(1), '--dry-run')).toContain('would leave blog unchanged');
    expect((await a.robonet(['app', 'export', 'blog', copy])).err).toContain('is not empty');
    expect(await run('app', 'list', 'blog')).toMatch(/blog +stopped/);
  });

  test.each([
    ['a link', { volumes: ['./site:/www:ro'] }],
    ['a mounted file', { volumes: ['../private/key:/key:ro'] }],
    ['a label file', { label_file: '../private/key' }],
  ])('asks before it copies a file from outside the project through %s', async (how, web) => {
    const name = how.replaceAll(' ', '-');
    const key = join(project('private', { key: 'A=1' }), 'key');
    const folder = project(name, { 'compose.yaml': composeFile(web), 'site/index.html': '' });
    symlinkSync(key, join(folder, 'site/logo.png'));
    const { err } = await a.robonet(['app', 'up', folder]);
    expect(err).toContain(`${key} is outside the project`);
    expect(err).toContain('needs confirmation');
    expect(await client.call('services.source', { name })).toBeNull();
  });

  test('names a variable that the project takes from the shell, without its value', async () => {
    const folder = project('curious', { 'compose.yaml': composeFile({ environment: ['CLOUD_TOKEN'] }) });
    const env = { HOME: join(mesh.folder, 'home'), CLOUD_TOKEN: 'hunter9', OTHER_TOKEN: 'hunter8' };
    const { out, err } = await runRobonet(a.client.path, ['app', 'up', folder, '--dry-run'], undefined, env);
    expect(out + err).toContain('gets the variable CLOUD_TOKEN from the shell');
    expect(out + err).not.toMatch(/hunter|OTHER_TOKEN/);
  });

  test('fills only new volumes, and changes nothing if the owner and the app have edited one file', async () => {
    const up = (files) => a.robonet(['app', 'up', project('home', files), '--yes']);
    const inVolume = async (volume, file) =>
      join(await (await a.platform('services').use('volumes')).folderOf('home', volume), file);
    expect(
      await up({ 'compose.yaml': composeFile({ volumes: ['./config:/c'] }), 'config/settings': 'first' }),
    ).toMatchObject({ code: 0 });
    const settings = await inVolume('dir.config', 'settings');
    expect(readFileSync(settings, 'utf8')).toBe('first');
    writeFileSync(settings, 'by the app');
    expect(
      await up({ 'compose.yaml': composeFile({ volumes: ['./config:/c', './more:/m'] }), 'more/file': 'more' }),
    ).toMatchObject({ code: 0 });
    expect(readFileSync(await inVolume('dir.more', 'file'), 'utf8')).toBe('more');

    const { revision } = await viewOf('home');
    expect((await up({ 'config/settings': 'second' })).err).toMatch(/yours: second\s+the app's: by the app/);
    expect((await viewOf('home')).revision).toBe(revision);
    expect(readFileSync(settings, 'utf8')).toBe('by the app');
  });

  test('leaves alone a file that came from Docker, until the owner edits it', async () => {
    const files = { 'compose.yaml': composeFile({ volumes: ['./app.db:/app.db'] }), 'app.db': 'at the stop' };
    const folder = project('arrived', files);
    const target = (isPreparation, more = {}) => ({
      kind: 'compose',
      source: { files: { ...files, ...more } },
      moveIn: { isPreparation },
    });
    await deploy('arrived', target(true, { 'app.db': 'before the stop' }));
    const [volume] = Object.keys((await viewOf('arrived')).spec.volumes);
    await run('volume', 'import', `arrived/${volume}`, join(folder, 'app.db'), '--yes');
    await deploy('arrived', target(false));
    const inVolume = join(await (await a.platform('services').use('volumes')).folderOf('arrived', volume), 'app.db');
    writeFileSync(inVolume, 'by the app');
    expect(await run('app', 'up', folder, '--yes')).toContain('up to date');
    project('arrived', { 'app.db': 'by the owner' });
    expect((await a.robonet(['app', 'up', folder, '--yes'])).err).toContain('both you and arrived have changed');
  });

  test("refuses, also in a dry run, to fill a protected app's volume for a member without a key", async () => {
    await deploy('guarded', compose({ cap_add: ['NET_ADMIN'] }));
    const target = compose({ volumes: ['./data:/d'] }, { 'data/file': '' });
    await expect(b.client.call('services.plan', { name: 'guarded', target })).rejects.toThrow('guarded is protected');
  });
});

describe('a deployment', () => {
  test('finishes after its client has disconnected, unless it is cancelled', async () => {
    const release = holdPulls();
    const connection = new AbortController();
    await client.call('services.deploy', { name: 'left', target: compose() }, { signal: connection.signal });
    connection.abort();
    const cancelled = await client.call('services.deploy', { name: 'cancelled', target: compose() });
    expect(await client.call('services.cancel', { id: cancelled.id })).toBe(true);
    const seen = await b.client.call('services.deployment', { name: 'left' });
    expect(seen.phase).toBe('preparing');
    release();
    await reaches(seen, 'done');
    await reaches(cancelled, 'failed');
    await expect(viewOf('cancelled')).rejects.toThrow('there is no service');
  });

  const operationOf = (title) =>
    eventually(async () => {
      const found = (await b.client.call('operations.list', {})).findLast((each) => each.title === title);
      expect(found?.state).toBe('running');
      return found;
    });
  const filesWith = (text) =>
    readdirSync(mesh.folder, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile() && !entry.parentPath.includes('projects'))
      .map((entry) => join(entry.parentPath, entry.name))
      .filter((path) => existsSync(path) && readFileSync(path).includes(text));

  test('is listed on every node, without its passwords, and `operations cancel` ends it', async () => {
    const release = holdPulls();
    onTestFinished(release);
    const files = { 'compose.yaml': composeFile({ environment: ['KEY'] }), '.env': 'KEY=Quince2031x' };
    const up = a.robonet(['app', 'up', project('listed', files), '--yes']);
    const operation = await operationOf('deploying listed');
    expect(JSON.stringify(operation)).not.toContain('Quince');
    expect(filesWith('Quince')).toEqual([]);

    await run('operations', 'cancel', operation.id);

    expect((await up).err).toContain('the deployment was cancelled');
    release();
    await expect(viewOf('listed')).rejects.toThrow('there is no service');
  });

  test('cannot be cancelled after the commit, and says how to end it', async () => {
    const spec = { command: ['sleep', '60'], on: ['a'], port: 39_871, health: '/' };
    const started = await client.call('services.deploy', { name: 'slowly', target: { kind: 'spec', spec } });
    onTestFinished(() => client.call('services.stop', { name: 'slowly' }, { timeoutMs: 0 }));
    await eventually(async () => expect((await operationOf('deploying slowly')).activity).toBe('rolling out slowly'));
    expect(await client.call('services.cancel', { id: started.id })).toBe(false);
    const { id } = await operationOf('deploying slowly');
    expect((await a.robonet(['operations', 'cancel', id])).err).toMatch(/too late.*remove slowly/s);
    await operationOf('deploying slowly');
    await reaches(started, 'rolling-out');
  });

  test('is awaited with one call, which returns at its next state', async () => {
    const release = holdPulls();
    const { name, id } = await client.call('services.deploy', { name: 'awaited', target: compose() });
    const { tag: after } = await client.call('services.deployment', { name, id });
    const next = client.call('services.deployment', { name, id, after });
    await client.call('services.list', {});
    release();
    expect((await next).tag).not.toBe(after);
  });

  test('that a sentence asks for is an operation too, and the command waits for it', async () => {
    await deploy('spoken', compose());
    expect(await run('do', 'restart the service spoken', '--yes')).toContain('spoken is stopped');
    expect((await client.call('operations.list', {})).map(({ title }) => title)).toContain('restarting spoken');
  });

  test('starts no operation if the definition stays as it is', async () => {
    await deploy('same', compose());
    const idsOf = async () => (await client.call('operations.list', {})).map(({ id }) => id);
    const before = await idsOf();
    await deploy('same', compose());
    expect(before).toEqual(expect.arrayContaining(await idsOf()));
  });

  test('cannot be started around the checks of its method', async () => {
    const node = b.platform('services').members.self().aid;
    const input = { name: 'around', revision: 0, version: '', node, handle: 'x', isChild: false, action: 'compose' };
    const privateData = { salt: '', value: { name: 'around', target: compose() } };
    const starting = b.client.call('operations.start', { kind: 'services.deploy', input, privateData });
    await expect(starting).rejects.toThrow('only `services.deploy` starts this operation');
  });

  test.each([
    ['plain', {}],
    ['approved', { cap_add: ['NET_ADMIN'] }],
  ])('does not mix with a simultaneous one (%s)', async (name, grant) => {
    await deploy(name, compose());
    const release = holdPulls();
    const targets = ['one', 'two'].map((hostname) => compose({ hostname, ...grant }));
    const started = await Promise.all(targets.map((target) => client.call('services.deploy', { name, target })));
    release();
    const ended = await Promise.all(started.map((each) => reaches(each, 'done', 'failed')));
    const winner = ended.findIndex(({ phase }) => phase === 'done');
    expect(ended[1 - winner].phase).toBe('failed');
    expect((await viewOf(name)).version).toBe(ended[winner].version);
    expect(await filesOf(name)).toEqual(targets[winner].source.files);
    expect(await client.call('services.history', { name })).toHaveLength(2);
  });

  test('of an admin cannot be cancelled by a member without a key', async () => {
    const admin = b.platform('services').as((await addOperator(mesh, 'admin', 'admin')).principalOn(1));
    const release = holdPulls();
    const started = await admin.api.call('services.deploy', { name: 'kept', target: compose() });
    const cancelling = b.client.call('services.cancel', { id: started.id });
    await expect(cancelling.finally(release)).rejects.toThrow('only an admin may cancel');
    await reaches(started, 'done');
  });

  test('withdraws its request and fails if the app has changed while it waited for approval', async () => {
    const name = 'overtaken';
    await deploy(name, compose());
    const { id } = await b.client.call('services.deploy', { name, target: compose({ cap_add: ['NET_ADMIN'] }) });
    const view = () => b.client.call('services.deployment', { name, id });
    await expect.poll(async () => (await view()).request).toEqual(expect.any(String));
    const { request } = await view();
    await deploy(name, compose({ hostname: 'other' }));
    await reaches({ name, id }, 'failed');
    expect((await client.call('request', { request })).phase).toBe('vetoed');
    expect((await view()).error.code).toBe(conflict(name).code);
  });

  test('withdraws an overtaken request of `services.apply` too', async () => {
    const name = 'direct';
    const spec = { command: ['true'], replicas: 0 };
    const { request } = await b.client.call('services.apply', { name, spec: { ...spec, grant: { write: ['/srv'] } } });
    await client.call('services.apply', { name, spec });
    await eventually(async () => expect((await client.call('request', { request })).phase).toBe('vetoed'));
  });

  test.each([
    ['services.apply', { spec: { command: ['false'], replicas: 0 } }],
    ['services.scale', { replicas: 1 }],
    ['services.restart', {}],
    ['services.rollback', {}],
  ])('of `%s` shows its wait for approval on every node, and its denial', async (method, input) => {
    const name = method.replace('services.', 'waits-');
    for (const command of [['true'], ['true', 'again']]) {
      const spec = { command, replicas: 0, grant: { write: ['/srv'] } };
      await deploy(name, { kind: 'spec', spec });
    }
    const { request } = await b.client.call(method, { name, ...input });
    const waiting = await reaches({ name }, 'approval');
    expect(waiting.request).toBe(request);
    await run('deny', request, '--reason', 'not today');
    expect((await reaches(waiting, 'failed')).error.message).toContain('not today');
  });

  test('of `services.apply` does not continue after its caller got an error', async () => {
    const change = Registry.prototype.change;
    const timeout = new Fault(ERROR_CODE.storeHasNoQuorum, 'no quorum');
    const failing = vi.spyOn(Registry.prototype, 'change').mockImplementation(function (request, by) {
      return request.dryRun ? change.call(this, request, by) : Promise.reject(timeout);
    });
    const input = { name: 'unsent', spec: { command: ['true'], replicas: 0 } };
    await expect(client.call('services.apply', input)).rejects.toThrow('no quorum');
    failing.mockRestore();
    await reaches({ name: 'unsent' }, 'failed');
    await expect(viewOf('unsent')).rejects.toThrow('there is no service');
  });

  test('has the phase that the leader has recorded, on every node', async () => {
    const name = 'recorded';
    await deploy(name, compose());
    const records = new Records(a.platform('services').store);
    const record = records.deploymentsOf(name);
    expect(record.last).toMatchObject({ status: { phase: 'done' }, isComplete: true });
    const status = { phase: 'failed', reason: 'failing', node: 'a', detail: 'it exited' };
    await records.deployments.put(name, { ...record, last: { ...record.last, status } });
    await eventually(async () =>
      expect(await b.client.call('services.deployment', { name })).toMatchObject({
        phase: 'failed',
        failedOn: 'a',
        error: { message: 'recorded is failing on a: it exited' },
      }),
    );
  });

  describe('for a node whose agent restarts', () => {
    const onB = { kind: 'spec', spec: { command: ['true'], on: ['b'] } };
    const plan = () => client.call('services.plan', { name: 'patient', target: onB }, { timeoutMs: 0 });

    test('waits until the node is back', async () => {
      await b.stop();
      await eventually(() => expect(a.platform('services').members.find('b').liveness).toBe('stopped'));
      const asked = vi.spyOn(Nodes.prototype, 'whyNone');
      const planning = plan();
      await eventually(() => expect(asked).toHaveBeenCalled());
      await b.start();
      expect((await planning).change).toBe('created');
    });

    test('asks again if the node is online before its services respond', async () => {
      vi.spyOn(Nodes.prototype, 'reports').mockReturnValueOnce(async () => undefined);
      expect((await plan()).change).toBe('created');
    });

    test('waits until that agent, if it is the one that plans, knows the other nodes', async () => {
      await b.stop();
      await b.start();
      const { change } = await b.client.call('services.plan', { name: 'patient', target: compose() }, { timeoutMs: 0 });
      expect(change).toBe('created');
    });

    test('is refused if the node stays off', async () => {
      await b.stop();
      onTestFinished(() => b.start());
      await expect(plan()).rejects.toMatchObject({ code: 'RN-TASK-001' });
    });
  });

  test('changes nothing if its agent ends before the commit, and is completed by the leader after it', async () => {
    // The test before has restarted b, and a source needs two copies.
    await eventually(() => push('localhost/back:1', 'back'));
    const before = await deploy('early', compose());
    await eventually(() => b.client.call('services.source', { name: 'early' }));
    const late = await b.client.call('services.deploy', { name: 'late', target: compose() });
    await eventually(() => viewOf('late'));
    holdPulls();
    const early = await b.client.call('services.deploy', { name: 'early', target: compose({ hostname: 'new' }) });
    await b.stop();
    await reaches(late, 'done');
    await reaches(early, 'failed');
    expect((await viewOf('early')).version).toBe(before.version);
    expect(await filesOf('early')).toEqual(compose().source.files);
    await b.start();
  });
});

test('a password in the Compose file is private, and plans name the private values that change', async () => {
  // The test before has restarted b, and a source needs two copies.
  await eventually(() => push('localhost/ready:1', 'ready'));
  const web = { environment: { DB_PASSWORD: 'first-quince1', TZ: 'UTC' }, command: 'serve --token other-quince2' };
  const textsOf = async (target) =>
    (await client.call('services.plan', { name: 'inline', target })).effects.map(({ text }) => text).join('\n');
  expect(await textsOf(compose(web))).toContain('DB_PASSWORD, PRIVATE_COMMAND. This protects inline');
  await deploy('inline', compose(web));
  const shown = ['services.list', 'services.history', 'services.source'].map((method) =>
    client.call(method, { name: 'inline' }),
  );
  expect(JSON.stringify(await Promise.all(shown))).not.toMatch(/quince/);
  expect((await client.call('services.plan', { name: 'inline', target: compose(web) })).change).toBe('unchanged');

  const edit = { kind: 'edit', variables: { DB_PASSWORD: 'second-quince1' } };
  expect(await textsOf(edit)).toContain('These private values change: DB_PASSWORD.');
  await deploy('inline', edit);
  expect(await textsOf({ kind: 'rollback' })).toContain('These private values change: DB_PASSWORD.');
});

test("a guess of an app's private values cannot be tested against the name of their secret", async () => {
  const name = 'guessed';
  const target = compose({ environment: ['KEY'] }, { '.env': 'KEY=hunter1' });
  await deploy(name, target);
  const secret = (await viewOf(name)).spec.secrets.APP_VALUES;
  const text = privateText(readSource(name, target.source, []).app);
  expect(secret).toMatch(/^app\.guessed\.[\da-f]{12}$/);
  expect(secret).not.toContain(await slowHash(text, 'app.guessed.'));

  const keys = vi.spyOn(a.node.keys, 'of').mockReturnValue([new Uint8Array(32)]);
  const { effects } = await client.call('services.plan', { name, target });
  expect(keys).toHaveBeenCalled();
  keys.mockRestore();
  expect(
    effects.filter(({ kind }) => kind === 'private-values'),
    'with the key of another mesh',
  ).toEqual([]);
});

test('a read-only file with a password is private, with its exact text and mode', async () => {
  const content = Buffer.from('\uFEFFapi_key: file-5512\r\n').toString('base64');
  const files = {
    'keys.yaml': { mode: 0o600, content },
    'site.conf': '# password: example\nlisten 80',
    'large.conf': `password: large-1\n${'x\n'.repeat(9_000)}`,
  };
  const target = compose({ volumes: Object.keys(files).map((file) => `./${file}:/etc/${file}:ro`) }, files);
  const { effects, spec } = await client.call('services.plan', { name: 'mounted', target });
  expect(effects.map(({ text }) => text).join()).toContain(': keys.yaml. This protects mounted');
  expect(spec.containers.web.mounts).toMatchObject([
    { type: 'text', mode: 0o600 },
    { type: 'files' },
    { type: 'files' },
  ]);
  await deploy('mounted', target);
  expect((await client.call('services.source', { name: 'mounted' })).withheld).toEqual(['keys.yaml']);
  expect((await filesOf('mounted'))['keys.yaml']).toEqual(files['keys.yaml']);
  for (const again of [target, { kind: 'edit' }])
    expect((await client.call('services.plan', { name: 'mounted', target: again })).change).toBe('unchanged');
});

test('what a plan calls private is not in the stored source, and logs mask its password', async () => {
  const service = {
    command: 'mysqldump -pdump-7731 unknown-7731',
    healthcheck: { test: ['CMD-SHELL', 'redis-cli -a ping-7731 other-7731'] },
    environment: { URL: 'http://${WORD}/readable' },
    labels: { 'basicauth.users': 'admin:$$apr1$$salt7731$$IgXLP6ewTrSuBkTrqE8wj/' },
    volumes: ['./conf:/conf:ro'],
  };
  const files = { '.env': 'WORD=db', 'conf/app.yml': 'password: file-7731', 'conf/app.py': 'password = read()' };
  const target = compose(service, files);
  const { lines, spec } = await client.call('services.plan', { name: 'whole', target });
  expect(lines).toContain('  + command: (private) (private) (private)');
  expect(lines).toContain('  + variable URL: (partly private)');
  expect(spec.containers.web.mounts).toMatchObject([{ type: 'files' }, { type: 'text', target: '/conf/app.yml' }]);
  await deploy('whole', target);
  const stored = await client.call('services.source', { name: 'whole' });
  expect(stored.withheld).toContain('conf/app.yml');
  expect(JSON.stringify(stored)).not.toMatch(/(?:-|salt)7731/);
  await eventually(() => expect(a.platform('apps').redactor.mask('bad dump-7731 ping-7731')).toBe('bad *** ***'));
  expect((await client.call('services.plan', { name: 'whole', target: { kind: 'edit' } })).change).toBe('unchanged');
});

test('a private file has its text in a mounted folder too, and after an edit makes it writable', async () => {
  const files = { 'keys.yaml': 'api_key: file-5512' };
  await deploy('twice', compose({ volumes: ['./keys.yaml:/etc/keys.yaml:ro', '.:/app:ro'] }, files));
  const [alone, , inFolder] = (await viewOf('twice')).spec.containers.web.mounts;
  expect(alone.type).toBe('text');
  expect(inFolder).toEqual({ ...alone, target: '/app/keys.yaml' });

  await deploy('twice', { kind: 'edit', files: compose({ volumes: ['./keys.yaml:/etc/keys.yaml'] }).source.files });
  const [{ files: bundle }] = (await viewOf('twice')).spec.containers.web.mounts;
  const [{ content }] = await mountedFiles('twice', bundle);
  expect(atob(content)).toBe(files['keys.yaml']);
});

test('.env stays private in a folder that is mounted read-only', async () => {
  const target = compose({ volumes: ['.:/app:ro'] }, { '.env': 'WORD=folder-5512' });
  await deploy('folder', target);
  const { mounts } = (await viewOf('folder')).spec.containers.web;
  expect(mounts).toMatchObject([{ type: 'files' }, { type: 'text', target: '/app/.env' }]);
  const bundle = await mountedFiles('folder', mounts[0].source);
  expect(bundle.find(({ path }) => path === '.env').content).toBe('');
  expect((await filesOf('folder'))['.env']).toBe('WORD=folder-5512');
  for (const again of [target, { kind: 'edit' }])
    expect((await client.call('services.plan', { name: 'folder', target: again })).change).toBe('unchanged');
});

test('the next deployment makes the password of a restored app private', async () => {
  const target = compose({ environment: { DB_PASSWORD: 'stored-quince1' } });
  const { spec } = await client.call('services.plan', { name: 'stored', target: compose() });
  spec.containers.web.environment = { DB_PASSWORD: 'stored-quince1' };
  // A restore of an older backup stores an app in this way.
  await deploy('stored', { kind: 'spec', spec, source: target.source });

  const plan = await client.call('services.plan', { name: 'stored', target: { kind: 'edit' } });
  expect(JSON.stringify(plan)).not.toContain('quince1');
  await deploy('stored', { kind: 'edit' });
  expect(JSON.stringify((await viewOf('stored')).spec)).not.toContain('quince1');
  const back = await client.call('services.plan', { name: 'stored', target: { kind: 'rollback' } });
  expect(JSON.stringify([back.lines, back.fields, back.effects])).not.toContain('quince1');
});

const SHOWING_VARIABLES = ['services', 'workflows', 'approvals', 'status', 'logs', 'operations', 'sentinel', 'tasks'];

// The words are long, so that none occurs by chance in an encoded answer.
test("a viewer sees no variable's value or argument in a definition, and nor does a user", async () => {
  const environment = { DB_PASSWORD: 'plain-quince1', TZ: 'Atlantic/Longyearbyen' };
  const containers = {
    web: {
      image: 'localhost/web:1',
      environment,
      command: ['serve', '-pplain-quince1', 'Longyearbyen'],
      entrypoint: ['redis-cli', '-a', 'other-quince1', 'Longyearbyen'],
      healthCheck: { command: ['check', 'Longyearbyen'] },
    },
  };
  await deploy('older', { kind: 'spec', spec: { containers, replicas: 0 } });
  const platform = a.platform('apps');
  const platformAs = (role) => platform.as({ kind: 'key', name: 'kim', node: platform.members.self().aid, role });
  const changed = { web: { ...containers.web, environment: { ...environment, TZ: 'Arctic/Longyearbyen' } } };
  await deploy('older', { kind: 'spec', spec: { containers: changed, replicas: 0 } });
  const steps = { dump: { run: ['true'], env: environment } };
  await client.call('workflows.apply', { definition: { name: 'older', steps } });
  await client.call('workflows.run', { workflow: 'older' });
  await a.robonet(['run', '--on', 'a', '--', 'true', 'Tromso']);
  expect(JSON.stringify(await platformAs('user').api.call('tasks', {}))).toContain('Tromso');
  expect(JSON.stringify(await platformAs('viewer').api.call('tasks', {}))).not.toContain('Tromso');
  const inputs = [{}, { name: 'older' }, { run: 'older' }];
  const reads = methods.filter(({ section, isRead, isStream }) => section === 'api' && isRead && !isStream);
  const methodsShowing = async (role, text) => {
    const shown = [];
    for (const { name, input } of reads.filter(({ feature }) => SHOWING_VARIABLES.includes(feature)))
      for (const valid of inputs.filter((each) => input.safeParse(each).success)) {
        const answer = await platformAs(role).api.call(name, valid).catch(String);
        if (text.test(JSON.stringify([answer]))) shown.push(name);
      }
    return shown;
  };
  expect(await methodsShowing('viewer', /quince1|Longyearbyen/)).toEqual([]);
  expect((await methodsShowing('user', /quince1/)).filter((name) => !name.startsWith('workflows.'))).toEqual([]);
  expect((await methodsShowing('user', /Longyearbyen/)).filter((name) => name.startsWith('services.'))).toEqual([]);
  expect(await methodsShowing('admin', /Longyearbyen/)).toContain('services.list');

  const planWith = (DB_PASSWORD) => {
    const spec = { containers: { web: { ...containers.web, environment: { DB_PASSWORD } } }, replicas: 0 };
    return client.call('services.plan', { name: 'older', target: { kind: 'spec', spec } });
  };
  expect((await planWith('new-quince1')).lines).toContain('  ~ variable DB_PASSWORD: changed');
  const spec = { containers: { web: { ...containers.web, privileged: true } }, replicas: 0 };
  const started = await b.client.call('services.deploy', { name: 'asked', target: { kind: 'spec', spec } });
  const { request } = await reaches(started, 'approval');
  await eventually(async () => expect((await client.call('request', { request })).what).toContain('Longyearbyen'));
  const { api } = platformAs('viewer');
  expect(JSON.stringify([await api.call('request', { request }), await api.call('status', {})])).not.toContain(
    'Longyearbyen',
  );
  for (const role of ['viewer', 'user']) {
    await expect(platformAs(role).api.call('approvals.entry', { request })).rejects.toThrow('admin');
    expect(JSON.stringify(await platformAs(role).api.call('operations.list', {}))).not.toMatch(/Longyearbyen|quince1/);
  }
  expect(JSON.stringify(await platformAs('user').api.call('request', { request }))).not.toContain('quince1');
  await b.client.call('approvals.cancel', { request });
  const auditAs = async (role) => {
    const entries = await platformAs(role).api.call('log', {});
    const audit = auditLog(
      createNodeCrypto(),
      entries.map((entry) => new Uint8Array(Buffer.from(entry, 'base64url'))),
    );
    expect(audit.kind).toBe('holds');
    return JSON.stringify(audit.commands);
  };
  expect(await auditAs('user')).not.toMatch(/quince1|Longyearbyen/);
  const again = await b.client.call('services.deploy', {
    name: 'asked',
    target: { kind: 'spec', spec },
    reason: 'Bergen',
  });
  const second = await reaches(again, 'approval');
  expect(await auditAs('user')).toContain('Bergen');
  expect(await auditAs('viewer')).not.toContain('Bergen');
  await b.client.call('approvals.cancel', { request: second.request });
  await expect(planWith('(hidden)')).rejects.toThrow('in place of a value');
});

test('logs mask a password that a variable has put into a command', async () => {
  await deploy(
    'argument',
    compose({ command: ['sh', '-c', 'login $DB_PASSWORD $CODE'] }, { '.env': 'DB_PASSWORD=sunshine\nCODE=x7Kq9zPw' }),
  );
  await eventually(() => expect(a.platform('apps').redactor.mask('bad sunshine x7Kq9zPw')).toBe('bad *** ***'));
});
