import { hash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, readlinkSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { hasRegistry } from './docker-images.ts';
import { conclude, requireUnused, stopForCopy } from './move-in-command.ts';
import { signForNode } from './move-in-on-node.ts';

test.each([
  [[{ name: 'shop' }], [], 'in the mesh already'],
  [[], [{ service: 'shop' }], 'has volumes of shop'],
])("Docker's data never replaces the mesh's", async (services, volumes, text) => {
  const client = { call: (method) => (method === 'services.list' ? services : { volumes }) };
  await expect(requireUnused(client, 'shop')).rejects.toThrow(text);
  await requireUnused(client, 'wiki');
});

test('an interrupted move can be repeated over the volumes that it has filled', async () => {
  const call = (method) =>
    method === 'services.list' ? [{ name: 'shop', isMovingIn: true }] : { volumes: [{ service: 'shop' }] };
  await expect(requireUnused({ call }, 'shop')).resolves.toBeUndefined();
});

test.each([
  ['another node has made', { by: { aid: 'b' }, operation: 'store-write' }],
  ['changes something else than the store', { by: { aid: 'a' }, operation: 'member-remove' }],
])("the admin's command signs no request that %s", async (_, view) => {
  const call = vi.fn(async () => view);
  await expect(signForNode({ call }, { aid: 'a', name: 'attic' }, 'ab12', {})).rejects.toThrow('not part of the move');
  expect(call).toHaveBeenCalledOnce();
});

test.each([
  ['that Docker has pulled', 'nginx:1', true, {}, true],
  ['whose name has a registry', 'nas:5000/site', false, {}, true],
  ['that only Docker has', 'site', false, {}, false],
  ['under localhost', 'localhost/site', true, {}, false],
  ['that the project builds', 'ghcr.io/me/site', true, { builds: [{ image: 'ghcr.io/me/site' }] }, false],
  ['that must never be pulled', 'nginx:1', true, { neverPulled: ['web'] }, false],
])('whether an image %s gets its updates from a registry', (_, image, isPulled, given, expected) => {
  const app = { builds: [], neverPulled: [], replicas: new Map(), ...given };
  expect(hasRegistry(app, { container: 'web', image }, isPulled)).toBe(expected);
});

/** A container that mounts /app/app.db and has these files in its own layer. `onStop` runs in that layer. */
function containerWith(files, { onStop = ':', RW = true } = {}) {
  const folder = mkdtempSync(`${tmpdir()}/docker-`);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true });
  });
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(`${folder}/layer/app/${path}`), { recursive: true });
    writeFileSync(`${folder}/layer/app/${path}`, text);
  }
  const script = `#!/bin/sh
cd ${folder}/layer
case $1 in
  stop) ${onStop} ;;
  diff) find . -mindepth 1 -printf 'A /%P\\n' ;;
  cp) if [ "$2" = --archive ]; then cp "$3" ".\${4#*:}"; elif [ "$3" != - ]; then cp ".\${2#*:}" "$3"; elif [ ! -e ../broken ]; then exec tar -c ".\${2#*:}"; fi ;;
esac`;
  writeFileSync(`${folder}/docker`, script, { mode: 0o755 });
  writeFileSync(`${folder}/app.db`, 'pages');
  vi.stubEnv('PATH', `${folder}:${process.env.PATH}`);
  const Mounts = [{ Type: 'bind', Source: `${folder}/app.db`, Destination: '/app/app.db', RW }];
  const container = {
    Id: '1',
    Name: '/shop-db-1',
    container: 'db',
    State: {},
    HostConfig: { RestartPolicy: {} },
    Mounts,
  };
  return { folder, containers: [container] };
}

function stopWith(files, { isImported = true, ...options } = {}) {
  const { folder, containers } = containerWith(files, options);
  return stopForCopy(containers, isImported ? [`${folder}/app.db`] : [], folder);
}

test("a finished move takes a write-ahead log out of Docker's container, and keeps it beside the database", async () => {
  const { folder, containers } = containerWith({ 'app.db-wal': 'rows', 'app.db.bak': 'other' });
  await conclude({ call: async () => [{ name: 'shop', spec: {} }] }, 'shop', { containers, stopped: containers });
  const paths = ['app.db-wal', 'layer/app/app.db-wal', 'layer/app/app.db.bak'];
  expect(paths.map((path) => readFileSync(`${folder}/${path}`, 'utf8'))).toEqual(['rows', '', 'other']);
});

test('puts the write-ahead log of a container into the volume of its mounted file', async () => {
  const [[, volume]] = await stopWith({ 'app.db-wal': 'rows', 'app.db-shm': 'index' });
  const store = `${volume}/.robonet-beside/db/app.db.companions`;
  expect(readdirSync(store).sort()).toEqual(['stamp', 'stored.app.db-wal']);
  expect(readFileSync(`${store}/stored.app.db-wal`, 'utf8')).toBe('rows');
  expect(readlinkSync(`${store}/stamp`)).toBe(`5 ${hash('md5', 'pages')}`);
  expect(readFileSync(`${volume}/app.db`, 'utf8')).toBe('pages');
});

test('refuses a write-ahead log beside a mounted file that gets no volume of its own', async () => {
  await expect(stopWith({ 'app.db-wal': 'row'.repeat(100_000) }, { isImported: false })).rejects.toThrow(
    'db has /app/app.db-wal beside the mounted file /app/app.db',
  );
});

test('refuses a file beside a mounted file that Docker cannot read', async () => {
  await expect(stopWith({ 'app.db-wal': 'row' }, { onStop: ': >../broken' })).rejects.toThrow('cannot read');
});

test.each([
  ['a log that its stop removes', { 'app.db-wal': 'row' }, { onStop: 'rm app/app.db-wal' }],
  ['an empty log and its index', { 'app.db-wal': '', 'app.db-shm': 'index' }, {}],
  ['only other files', { 'app.db': 'mount point', 'other.log': 'line', 'app.db.d/file': 'text' }, {}],
  ['a file beside a read-only mount', { 'app.db.bak': 'text' }, { RW: false }],
])('accepts a container with %s', async (_, files, options) => {
  await expect(stopWith(files, options)).resolves.toEqual(new Map());
});

test.each([
  ['restarts Docker if the app was not started', [{ name: 'shop', isMovingIn: true }], true, true],
  ['restarts Docker if the mesh is silent, and was never asked to start the app', null, false, true],
  ['leaves Docker stopped if the mesh is silent, and may run the app', null, true, false],
  ['leaves Docker stopped if the mesh runs the app', [{ name: 'shop', spec: {} }], true, false],
])('a move that ends %s', async (_, services, mayHaveStarted, restarts) => {
  const folder = mkdtempSync(`${tmpdir()}/docker-`);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true });
  });
  writeFileSync(`${folder}/calls`, '');
  writeFileSync(`${folder}/docker`, `#!/bin/sh\necho "$*" >>${folder}/calls`, { mode: 0o755 });
  vi.stubEnv('PATH', `${folder}:${process.env.PATH}`);
  const call = async (method) => {
    if (services === null) throw new Error('the agent does not answer');
    return method === 'services.list' ? services : { volumes: [{ service: 'shop' }] };
  };
  const containers = [
    { Id: '1', Mounts: [], State: { Running: true }, HostConfig: { RestartPolicy: { Name: 'always' } } },
  ];
  await conclude({ call }, 'shop', { containers, stopped: containers, mayHaveStarted });
  expect(readFileSync(`${folder}/calls`, 'utf8')).toBe(restarts ? 'update --restart=always 1\nrestart 1\n' : '');
});
