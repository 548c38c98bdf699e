import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { parse } from 'yaml';
import { readApp } from '#agent/features/deploy/services/public/compose/load.ts';
import { systemName } from '#agent/features/storage/objects/public/store-types.ts';
import { DAY } from '#core/time/time.ts';
import { startAgents } from '#test/kit/agents.ts';
import { readEntry } from './casaos.ts';
import { iconAt } from './icons.ts';
import { Library } from './library.ts';
import { nameFor, originOfSource } from './naming.ts';
import { Template } from './template.ts';

const WIKI = `services:
  web:
    image: localhost/wiki:1
    network_mode: bridge
    environment: [TZ=$TZ, 'DATABASE_URL=postgres://postgres:postgres@db/wiki', TITLE=Wiki]
    ports: [{target: 3000, published: "80"}]
    volumes:
      - {type: bind, source: /DATA/AppData/$AppID/config, target: /config}
      - /DATA/Media:/media:ro
      - /etc/localtime:/etc/localtime:ro
  db:
    image: localhost/db:1
    environment: {POSTGRES_USER: postgres, POSTGRES_PASSWORD: postgres, UMASK: 022}
    volumes: ['/DATA/AppData/$AppID:/var/lib/db']
x-casaos:
  architectures: [amd64, arm64]
  title: {de_DE: Das Wiki, en_US: Wiki}
  tagline: {en_US: "Family \\e[31mnotes"}
  port_map: "80"
`;
const render = (values, source = WIKI) =>
  new Template(readEntry('Wiki', source), { name: 'wiki', timeZone: 'Europe/Oslo', values, on: [] }).render();
let mesh, attic, store;

beforeAll(async () => {
  mesh = await startAgents(['attic']);
  [attic] = mesh.agents;
  store = join(mesh.folder, 'store');
  const apps = {
    Wiki: `\ufeff${WIKI.replaceAll('\n', '\r\n')}`,
    Mainframe: WIKI.replace('amd64, arm64', 's390x'),
    Broken: 'a: [',
  };
  for (const [name, text] of Object.entries(apps)) {
    mkdirSync(join(store, 'Apps', name), { recursive: true });
    writeFileSync(join(store, 'Apps', name, 'docker-compose.yml'), text);
  }
}, 60_000);

afterAll(() => mesh.stop());

test('paths under /DATA become volumes, port 80 moves, and a kept default password is pointed out', () => {
  const { compose, env, warnings } = render({ POSTGRES_PASSWORD: 'postgres' });
  expect(parse(compose)).toMatchObject({
    services: {
      web: { environment: { TZ: 'Europe/Oslo' }, ports: ['8080:3000'], volumes: ['config:/config', 'media:/media:ro'] },
      db: { environment: { UMASK: '022' }, volumes: ['data:/var/lib/db'] },
    },
    'x-robonet': { publish: { http: 8080 } },
  });
  expect([env, warnings]).toEqual(['', [expect.stringContaining('POSTGRES_PASSWORD keeps')]]);
  expect(render({ MEDIA_FOLDER: '/mnt/usb' }).compose).toContain('/mnt/usb:/media:ro');
});

test('generated passwords replace every use of a default, and keys keep their format', () => {
  const more = `TITLE=Bearer the-default-token, TOKEN="the-default-token", APP_KEY=base64:abc, MAPS_API_KEY=<yours>]
    command: redis-server --requirepass cache`;
  const { compose, generated, warnings } = render({}, WIKI.replace('TITLE=Wiki]', more));
  expect(compose).not.toMatch(/the-default|:postgres@|cache|yours/);
  expect(compose).toContain('POSTGRES_USER: postgres');
  expect(Object.keys(generated)).toEqual(['TOKEN', 'APP_KEY', 'POSTGRES_PASSWORD', 'REDIS_PASSWORD']);
  expect(generated.APP_KEY).toMatch(/^base64:.{43}=$/);
  expect(generated.POSTGRES_PASSWORD).not.toBe(render({}).generated.POSTGRES_PASSWORD);
  expect(warnings).toEqual([]);
});

test.each(['PASSWORD=', 'PASSWORD', "'PASSWORD=${PASSWORD:-}'"])(
  'the login %s gets a password or a warning',
  (typed) => {
    const source = WIKI.replace('TITLE=Wiki', `${typed}, SUDO_PASSWORD=, HASHED_PASSWORD=, SMTP_PASS=, VNC_PASS=`);
    const { generated, warnings } = render({}, source);
    expect(Object.keys(generated)).toEqual(['PASSWORD', 'POSTGRES_PASSWORD']);
    expect(warnings).toEqual([expect.stringMatching(/^VNC_PASS is empty/)]);
    expect(render({ PASSWORD: '', VNC_PASS: 'x' }, source).warnings).toEqual([
      expect.stringMatching(/^PASSWORD is empty/),
    ]);
  },
);

test.each(['[YOUR_IP]', '[change to your IP]', 'localhost'])("%s becomes the app's name, with its port", (host) => {
  const source = WIKI.replace('TITLE=Wiki', `'APP_URL=http://${host}:80/a'`);
  expect(render({ PORT_80: '9000' }, source).compose).toContain('http://wiki.local:9000/a');
});

test('a folder named with one letter does not become a Windows drive', () => {
  expect(render({}, WIKI.replace('$AppID/config', '$AppID/w')).compose).toContain('w-data:/config');
});

test('any typed value reaches the containers unchanged, and a password stays out of the Compose file', async () => {
  await fc.assert(
    fc.property(fc.string({ unit: fc.constantFrom(...'a $"\'\\#{}:@\nü'.split('')) }), (typed) => {
      const password = `chosen${typed}`;
      const { compose, env } = render({ POSTGRES_PASSWORD: password, TITLE: typed });
      writeFileSync(join(mesh.folder, 'compose.yaml'), compose);
      writeFileSync(join(mesh.folder, '.env'), env);
      const { app } = readApp({
        workingDirectory: mesh.folder,
        files: [],
        environment: {},
        profiles: [],
        envFiles: [],
      });
      expect(compose).not.toContain('chosen');
      expect(new Set(app.privateValues.values())).toEqual(
        new Set([password, `postgres://postgres:${encodeURIComponent(password)}@db/wiki`]),
      );
      expect(JSON.stringify(app.spec.containers.web)).toContain(`"TITLE":${JSON.stringify(typed)}`);
    }),
    { seed: 1, numRuns: 40 },
  );
});

test('a damaged file is read or skipped with a reason', async () => {
  await fc.assert(
    fc.property(fc.nat(WIKI.length), fc.nat(30), fc.string(), (at, length, text) => {
      const entry = readEntry('Wiki', WIKI.slice(0, at) + text + WIKI.slice(at + length));
      expect(entry.id ?? entry).toMatch(/^wiki$|YAML|invalid/);
    }),
    { seed: 1 },
  );
});

test.each([
  [{ TITEL: 'x' }, 'has no variable TITEL'],
  [{ PORT_80: 'http' }, 'must be a port'],
  [{ MEDIA_FOLDER: 'media' }, 'must be an absolute path'],
])('%j is refused', (values, message) => expect(() => render(values)).toThrow(message));

test('a folder is added, and a search lists as text only what fits the nodes', async () => {
  expect(await attic.robonet(['app', 'catalog', 'add', join(store, 'none')])).toMatchObject({ code: 65 });
  expect(await attic.robonet(['app', 'catalog', 'add', store])).toMatchObject({
    code: 2,
    err: expect.stringContaining('Skipped Broken'),
  });
  const { out, err } = await attic.robonet(['app', 'search', 'FAMILY']);
  expect(out).toMatch(/^APP.*\nwiki .*\n$/);
  expect(out).not.toContain('\u001b');
  expect(err).toContain('Left out: 1');
});

test('an archive is downloaded through a redirect, and its credentials are not stored', async () => {
  execFileSync('python3', ['-m', 'zipfile', '-c', `${store}.zip`, store]);
  const server = createServer(({ url }, response) => {
    if (url.startsWith('/third.zip')) response.writeHead(302, { location: '/file' }).end();
    else response.end(url === '/file' ? readFileSync(`${store}.zip`) : '<html>');
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  const origin = `http://127.0.0.1:${server.address().port}`;
  await expect(attic.client.call('catalog.add', { source: origin })).rejects.toThrow('not a complete ZIP');
  await expect(attic.client.call('catalog.add', { source: store })).rejects.toThrow('not an http');
  expect(await attic.client.call('catalog.add', { source: `${origin}/third.zip?token=x` })).toMatchObject({
    source: `${origin}/third.zip`,
    apps: 2,
  });
  expect((await attic.client.call('catalog.search', {})).apps.map(({ id }) => id)).toEqual(['third/wiki', 'wiki']);
  const { addedAt } = await attic.client.call('catalog.add', { source: `${origin}/file` });
  const read = vi.fn(() => [{ folder: 'Wiki', text: WIKI }]);
  for (const days of [1, 8, 9]) await new Library(attic.platform('catalog')).renew(read, addedAt + days * DAY);
  expect(read.mock.calls).toEqual([[`${origin}/file`]]);
  expect(await attic.client.call('catalog.list', {})).toMatchObject([{ apps: 1 }, { apps: 2 }, { apps: 2 }]);
  expect(await attic.robonet(['app', 'catalog', 'remove', 'third', '--json'])).toMatchObject({ code: 0 });
});

test("a later catalogue does not take over the name of an earlier one's app, also after a refresh", async () => {
  for (const name of ['older', 'another', 'older']) {
    mkdirSync(join(mesh.folder, name, 'Apps/twin'), { recursive: true });
    writeFileSync(join(mesh.folder, name, 'Apps/twin/docker-compose.yml'), WIKI);
    expect(await attic.robonet(['app', 'catalog', 'add', join(mesh.folder, name)])).toMatchObject({ code: 0 });
  }
  const offered = await new Library(attic.platform('catalog')).entries();
  expect(offered.filter(({ origin }) => origin.endsWith('/twin'))).toMatchObject([
    { id: 'twin', origin: 'older/twin' },
    { id: 'another/twin' },
  ]);
  for (const name of ['older', 'another']) await attic.client.call('catalog.remove', { name });
});

test('a stored catalogue that was changed is refused', async () => {
  const platform = attic.platform('catalog');
  const { digest } = platform.store.local.get('trusted/store').value;
  const objects = await (await platform.use('objects')).open();
  await objects.put(systemName(`catalogs/store/${digest}`), [Buffer.from('[]')]);
  await expect(new Library(platform).entries()).rejects.toThrow('its stored copy was changed');
});

test('an icon is downloaded once, and only a small image is passed on', async () => {
  const serve = vi.fn(({ url }, response) =>
    response
      .setHeader('content-type', url === '/page' ? 'text/html' : 'image/png')
      .end(url === '/large' ? Buffer.alloc(2 ** 20) : 'abc'),
  );
  const server = createServer(serve).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  const icon = (path) => iconAt(attic.platform('catalog'), `http://127.0.0.1:${server.address().port}/${path}`);
  expect([await icon('a'), await icon('a')]).toEqual(Array(2).fill('data:image/png;base64,YWJj'));
  expect([await icon('page'), await icon('large')]).toEqual([null, null]);
  expect(serve).toHaveBeenCalledTimes(3);
});

test('a second catalogue with the same last name keeps the first, and replaces it only after a confirmation', async () => {
  const [ours, theirs] = ['ours', 'theirs'].map((owner) => {
    mkdirSync(join(mesh.folder, owner, 'fork/Apps', owner), { recursive: true });
    writeFileSync(join(mesh.folder, owner, 'fork/Apps', owner, 'docker-compose.yml'), WIKI);
    return join(mesh.folder, owner, 'fork');
  });
  const add = (...words) => attic.robonet(['app', 'catalog', 'add', ...words]);
  const forks = async () =>
    (await attic.client.call('catalog.list', {})).flatMap(({ name, source }) =>
      name.startsWith('fork') ? [[name, source]] : [],
    );
  for (const source of [ours, theirs, theirs]) expect(await add(source)).toMatchObject({ code: 0 });
  const both = [
    ['fork', ours],
    ['fork-2', theirs],
  ];
  expect(await forks()).toEqual(both);

  expect((await add(theirs, '--name', 'fork')).err).toContain(`replaces the catalogue fork from ${ours}`);
  expect(await forks()).toEqual(both);
  expect(await add(theirs, '--name', 'fork', '--yes')).toMatchObject({ code: 0 });
  expect((await forks())[0]).toEqual(['fork', theirs]);
});

test('URLs that differ only in their query are different catalogues, but another login is not', () => {
  const known = [{ name: 'get', ...originOfSource('https://me:a@example.org/get?id=1') }];
  expect(nameFor(originOfSource('https://example.org/get?id=2'), known)).toBe('get-2');
  expect(nameFor(originOfSource('https://me:b@example.org/get?id=1'), known)).toBe('get');
});
