/** Moves from Docker and later edits of a project, on real agents. The apps have no replicas, so no container starts. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest';
import { rememberFetched } from '#agent/features/deploy/volumes/public/fetched-files.ts';
import { connect } from '#agent/client/index.ts';
import { ImageSource } from '#agent/features/deploy/images/image-source.ts';
import { LocalImages } from '#agent/features/deploy/images/local-images.ts';
import { digestOf, plainManifest } from '#agent/features/deploy/images/public/manifests.ts';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { hideFromAgents } from '#test/kit/builtins.ts';
import { runRobonet } from '#test/kit/command-line.ts';
import { mergeFiles } from '../data/owner-files.ts';
import { VOLUME_EDITOR } from '../data/volume-editor.ts';
import { SourceTree } from '../public/compose/source-tree.ts';

// Volumes are then plain folders.
hideFromAgents('btrfs');

/** `admin` has a key, and calls the only voter. `member` calls another node, without a key. */
let mesh, a, b, admin, member, env;
beforeAll(async () => {
  mesh = await startAgents(['a', 'b']);
  [a, b] = mesh.agents;
  a.platform('apps').announce({ skills: [CONTAINERS_SKILL] });
  env = { HOME: join(mesh.folder, 'home') };
  admin = connect({ socket: a.client.path, env });
  member = connect({ socket: b.client.path, env: { HOME: join(mesh.folder, 'nobody') } });
  await admin.call('images.tag', { image: 'localhost/web:1', digest: await upload('web') });
  await eventually(() => expect(b.platform('apps').members.find('a').capabilities.skills).toContain(CONTAINERS_SKILL));
});
afterEach(() => vi.restoreAllMocks());
afterAll(() => mesh.stop());

/** Stores an image without a name, and returns its digest. */
async function upload(content, client = admin) {
  const put = async (text) => {
    const bytes = Buffer.from(text);
    await client.call('images.put-blob', { digest: digestOf(bytes) }, { body: bytes });
    return { digest: digestOf(bytes), size: bytes.length, mediaType: '' };
  };
  const config = await put(JSON.stringify({ os: 'linux', architecture: process.arch }));
  return (await put(plainManifest({ config, layers: [await put(content)] }))).digest;
}

const composeFile = (web) =>
  JSON.stringify({ services: { web: { image: 'localhost/web:1', ...web } }, 'x-robonet': { replicas: 0 } });
const compose = (web, files = {}) => ({
  kind: 'compose',
  source: { files: { 'compose.yaml': composeFile(web), ...files } },
});
const plan = (name, target) => admin.call('services.plan', { name, target });
const plannedImage = async (name, target) => (await plan(name, target)).spec.containers.web.pin.digest;

async function deploy(client, name, target) {
  const { id } = await client.call('services.deploy', { name, target });
  await eventually(async () => {
    for (const each of [client, admin]) {
      const { phase, error } = await each.call('services.deployment', { name, id });
      expect(phase, error?.message).toBe('done');
    }
  });
}

/** Moves an app in as the member. Returns the digest of the image that Docker ran. */
async function moveIn(name, web, fromDocker = 'registry') {
  const digest = await upload(name, member);
  await member.call('images.tag', { image: web.image, digest, fromDocker });
  const node = b.platform('apps').members.self().aid;
  for (const isPreparation of [true, false])
    await deploy(member, name, { ...compose(web), moveIn: { node, images: { [web.image]: digest }, isPreparation } });
  return digest;
}

function project(name, files) {
  const folder = join(mesh.folder, 'projects', name);
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
  return folder;
}

async function run(...words) {
  const { out, err } = await runRobonet(a.client.path, words, undefined, env);
  return out + err;
}

const volumeOf = async (name, volume) => (await a.platform('services').use('volumes')).folderOf(name, volume);

describe('an image from Docker', () => {
  test('leaves its tag to a protected app, and stays until that tag changes', async () => {
    const image = 'localhost/db:1';
    const original = await upload('original');
    await admin.call('images.tag', { image, digest: original });
    const vault = compose({ image, cap_add: ['NET_ADMIN'] });
    await deploy(admin, 'vault', vault);
    const copied = await moveIn('shop', { image }, 'local');
    expect(await plannedImage('vault', vault)).toBe(original);
    expect(await plannedImage('shop', compose({ image, hostname: 'edited' }))).toBe(copied);

    const newer = await upload('newer');
    await admin.call('images.tag', { image, digest: newer });
    expect(await plannedImage('shop', compose({ image }))).toBe(newer);
    await eventually(async () => expect((await member.call('images.resolve', { image })).digest).toBe(newer));
    await member.call('images.tag', { image, digest: original, fromDocker: 'local' });
    expect(await plannedImage('vault', vault)).toBe(newer);
  });

  test('stays through an edit and a removal, while an update and other apps ask the registry', async () => {
    vi.spyOn(ImageSource.prototype, 'resolve').mockRejectedValue(new Error('the registry was asked'));
    const image = 'registry.invalid/site:latest';
    const copied = await moveIn('site', { image });
    expect(await plannedImage('site', compose({ image, hostname: 'edited' }))).toBe(copied);
    await expect(plan('site', { kind: 'update' })).rejects.toThrow('the registry was asked');
    await expect(plan('other', compose({ image }))).rejects.toThrow('the registry was asked');
    await run('app', 'down', 'site');
    expect(await plannedImage('site', compose({ image }))).toBe(copied);
  });

  test('stays with its app if a protected app runs the same image under another name', async () => {
    await admin.call('images.tag', { image: 'localhost/twin:1', digest: await upload('twin') });
    await deploy(admin, 'safe', compose({ image: 'localhost/twin:1', cap_add: ['NET_ADMIN'] }));
    vi.spyOn(ImageSource.prototype, 'resolve').mockRejectedValue(new Error('the registry was asked'));
    const web = { image: 'registry.invalid/twin:1' };
    const copied = await moveIn('twin', web);
    expect(await plannedImage('twin', compose(web))).toBe(copied);
  });

  test("gets an admin's private values only after a confirmation, and only in the app that it came with", async () => {
    const web = { image: 'localhost/own:1' };
    await moveIn('notes', web, 'local');
    const edited = compose({ ...web, environment: ['KEY'] }, { '.env': 'KEY=hunter1' });
    expect((await plan('notes', edited)).effects).toContainEqual(
      expect.objectContaining({ level: 'confirm', text: expect.stringContaining("without an admin's key") }),
    );
    await deploy(member, 'planted', compose(web));
    await expect(plan('planted', edited)).rejects.toThrow("without an admin's key");
  });
});

test('a move is not prepared unless its node can load the images', async () => {
  const load = vi.spyOn(LocalImages.prototype, 'load').mockRejectedValue(new Error('the disk is full'));
  const source = { files: { 'compose.yaml': JSON.stringify({ services: { web: { image: 'localhost/web:1' } } }) } };
  const target = { kind: 'compose', source, moveIn: { isPreparation: true } };
  const { id } = await admin.call('services.deploy', { name: 'large', target });
  const stateOf = () => admin.call('services.deployment', { name: 'large', id });
  await eventually(async () => expect(['failed', 'done']).toContain((await stateOf()).phase));
  expect((await stateOf()).phase).toBe('failed');
  expect(load).toHaveBeenCalledWith([await plannedImage('large', target)]);
});

test('a repeated move plans to fill each volume again, whatever the first attempt has copied', async () => {
  const web = { volumes: ['./config:/c', 'data:/d'] };
  const file = composeFile(web).replace(/}$/, ',"volumes":{"data":{}}}');
  const target = (settings, isPreparation) => ({
    kind: 'compose',
    source: { files: { 'compose.yaml': file, 'config/settings': settings } },
    fromDocker: [{ container: 'web', target: '/d', path: '/docker/data' }],
    moveIn: { isPreparation },
  });
  await deploy(admin, 'album', target('first', true));
  const folder = project('album', { settings: 'first' });
  for (const volume of ['dir.config', 'data']) await run('volume', 'import', `album/${volume}`, folder, '--yes');
  const { imports } = await plan('album', target('second', true));
  expect(imports.map(({ volume }) => volume)).toEqual(['data', 'dir.config']);
  expect((await plan('album', target('first', false))).imports).toEqual([]);
});

describe('from another computer', () => {
  /** Deploys a project with ./config/settings, which the app then changes. */
  async function changedByApp(name, files = {}) {
    const compose = { 'compose.yaml': composeFile({ volumes: ['./config:/c'] }) };
    const folder = project(name, { ...compose, 'config/settings': 'first', ...files });
    await run('app', 'up', folder, '--yes');
    const volume = await volumeOf(name, 'dir.config');
    writeFileSync(join(volume, 'settings'), 'by the app');
    const own = join(folder, 'config/settings');
    const up = (...flags) => run('app', 'up', folder, '--yes', ...flags);
    /** Merges the folder as the node does when the app starts, and returns the app's file. */
    const deliver = async () => {
      const tree = new SourceTree({ files: { settings: readFileSync(own, 'utf8') } });
      await mergeFiles(VOLUME_EDITOR.linux(), volume, 'next', tree, '.');
      return readFileSync(join(volume, 'settings'), 'utf8');
    };
    return { folder, volume, own, up, deliver };
  }

  test('a file that was fetched and then edited reaches the app, and its hash is not stored', async () => {
    const { own, up, deliver } = await changedByApp('hub');
    // A copy in another place does not make the project's file newer.
    writeFileSync(`${mesh.folder}/settings`, 'by the app');
    rememberFetched(env, [`${mesh.folder}/settings`]);
    writeFileSync(own, 'edited');
    expect(await up()).toContain('both you and hub have changed');

    writeFileSync(own, 'by the app');
    rememberFetched(env, [own]);
    writeFileSync(own, 'edited');
    expect(await up()).toContain('send ./config/settings');
    expect(await deliver()).toBe('edited');
    expect((await admin.call('services.source', { name: 'hub' })).source.fetched).toBeUndefined();
  });

  test('a change of the app after the fetch stays, and conflicts only with an edit', async () => {
    const { volume, own, up, deliver } = await changedByApp('lamp');
    writeFileSync(own, 'by the app');
    rememberFetched(env, [own]);
    writeFileSync(join(volume, 'settings'), 'by the app, later');
    writeFileSync(own, 'edited');
    expect(await up()).toContain('both you and lamp have changed');
    writeFileSync(own, 'by the app');
    expect(await up()).not.toMatch(/both you|send \.\//);
    expect(await deliver()).toBe('by the app, later');
  });

  test('an edit of an exported project leaves the mounts of live folders alone, and raises no false alarm', async () => {
    const file = (hostname) => composeFile({ hostname, volumes: ['./consume:/consume'] });
    const files = { 'compose.yaml': file('one'), consume: { content: null } };
    const onNode = { host: 'attic', directory: '/home/pi/paper', folderUses: { consume: { kind: 'live' } } };
    await deploy(admin, 'paper', { kind: 'compose', source: { files, ...onNode } });
    await run('volume', 'import', 'paper/dir.consume', project('scans', { scan: 'letter' }), '--yes');
    const mounts = async () =>
      (await admin.call('services.list', {})).find(({ name }) => name === 'paper').spec.containers.web.mounts;
    const before = await mounts();
    expect(before).toMatchObject([{ noCopy: true }]);

    const up = (folder, ...flags) => run('app', 'up', folder, '--name', 'paper', ...flags);
    expect(await up(project('namesake', { 'compose.yaml': file('two') }), '--dry-run')).toContain('This replaces');
    const folder = join(mesh.folder, 'exported');
    const exported = await a.robonet(['app', 'export', 'paper', folder]);
    expect(exported).toMatchObject({
      code: 2,
      err: expect.stringMatching(/consume is as it was last deployed/),
    });
    writeFileSync(join(folder, 'compose.yaml'), file('two'));
    const printed = await up(folder, '--yes');
    expect(printed).toContain('hostname: one -> two');
    expect(printed).not.toMatch(/This replaces|becomes a volume/);
    expect(await mounts()).toEqual(before);
  });

  test('no import is advised for a file that is too large to compare', async () => {
    const { up } = await changedByApp('meter', { 'config/history.db': Buffer.alloc(2 << 20) });
    const printed = await up('--dry-run');
    expect(printed).toContain('meter keeps its own ./config/history.db');
    expect(printed).not.toContain('import');
  });

  test("a restart in the project's folder names the edits that were not sent", async () => {
    const web = { volumes: ['./config:/c', './site:/www:ro'] };
    const folder = project('door', { 'compose.yaml': composeFile(web), 'config/settings': '1', 'site/page': '1' });
    await run('app', 'up', folder, '--yes');
    vi.spyOn(process, 'cwd').mockReturnValue(folder);
    const restart = async () => {
      const variables = { ...env, COMPOSE_FILE: join(folder, 'compose.yaml') };
      return (await runRobonet(a.client.path, ['app', 'restart'], undefined, variables)).err;
    };
    expect(await restart()).not.toContain('app up');
    project('door', { 'site/page': '2' });
    expect(await restart()).toContain('door lacks your edits of what is mounted at /www');
    project('door', { 'config/settings': '2' });
    expect(await restart()).toContain('door lacks your edits of ./config/settings');
  });
});
