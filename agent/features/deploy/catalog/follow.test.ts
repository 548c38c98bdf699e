import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { digestOf, plainManifest } from '#agent/features/deploy/images/public/manifests.ts';
import { Permissions } from '#agent/features/deploy/services/cluster/permissions.ts';
import { Records } from '#agent/features/deploy/services/records/records.ts';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import { eventually, featuresWith, startAgents } from '#test/kit/agents.ts';
import { hideFromAgents } from '#test/kit/builtins.ts';
import { readEntry } from './casaos.ts';
import { followCatalog, originSection } from './follow.ts';
import { Template } from './template.ts';

// Volumes are then plain folders.
hideFromAgents('btrfs');
let stagedInventory;
const features = featuresWith('volumes', ({ api }) => ({
  api: { ...api, 'volumes.inventory': (...input) => stagedInventory ?? api['volumes.inventory'](...input) },
}));

const WIKI = `services:
  web:
    image: localhost/wiki:1
    environment: {TITLE: Wiki, MODE: old, DB_PASS: casaos, DB: 'postgres://wiki:casaos@db', SMTP_PASS: ''}
    ports: ['8080:80']
  db:
    image: localhost/db:1
    environment: {POSTGRES_PASSWORD: casaos}
    volumes: ['/DATA/AppData/$AppID/db:/db']
x-casaos: {port_map: '8080'}
`;
const NEWER = WIKI.replace('wiki:1', 'wiki:2');

function installed(values = {}) {
  const entry = readEntry('wiki', WIKI);
  const choices = { name: 'wiki', timeZone: 'UTC', values, on: ['a'], takenPorts: [8080] };
  return new Template(entry, choices).render().compose + originSection('store/wiki', entry, choices);
}
const follow = (compose, text) => followCatalog(compose, { name: 'wiki' }, async () => readEntry('wiki', text));

test.each([{}, { DB_PASS: 'casaos' }, { DB_PASS: 'a b@', SMTP_PASS: 'x', TITLE: 'Ours', PORT_8080: '90' }])(
  'with the values %j, only what the catalogue changes is offered, and once',
  async (values) => {
    expect(await follow(installed(values), WIKI)).toBeUndefined();
    const update = await follow(installed(values), NEWER);
    expect(update).toMatchObject({ images: { web: 'localhost/wiki:2' }, changesSettings: false, kept: [] });
    expect(await follow(update.compose, NEWER)).toBeUndefined();
  },
);

test('values, edits, comments, passwords and volumes stay when the catalogue changes them', async () => {
  const own = installed({ TITLE: 'Ours' }).replace('db:1', 'db:9 # mine');
  const next = NEWER.replace('Wiki, MODE: old, DB_PASS', 'Other, MODE: new, JWT_SECRET: x, PGPASS')
    .replaceAll(/(?<!-)casaos/g, 'other')
    .replace('db:1', 'db:2')
    .replace("/db:/db'", "/pg:/db', '/DATA/AppData/$AppID/log:/log'");
  const { compose, variables, kept } = await follow(own, next);
  expect(parse(compose).services).toMatchObject({
    web: { environment: { TITLE: 'Ours', MODE: 'new', PGPASS: '${DB_PASS}' }, ports: ['8081:80'] },
    db: { environment: { POSTGRES_PASSWORD: '${DB_PASS}' }, volumes: ['db:/db', 'log:/log'] },
  });
  expect(compose).toContain('db:9 # mine');
  expect(Object.keys(variables)).toEqual(['JWT_SECRET']);
  expect(kept).toContain('services.db.image');
});

test('an edited container does not run beside its renamed copy', async () => {
  const own = installed().replace('db:1', 'db:9');
  await expect(follow(own, WIKI.replace('  db:', '  pg:'))).rejects.toThrow('dropped the container db');
});

test('a file without a base takes only the images', async () => {
  const own = installed().replace(/ {2}base: .*/, '');
  const update = await follow(own, NEWER.replace('old', 'new'));
  expect(update).toMatchObject({ images: { web: 'localhost/wiki:2' }, changesSettings: false });
});

describe('on agents', () => {
  const name = 'wiki';
  let mesh, a, b;
  const call = (...input) => a.client.call(...input);
  const offer = (text) =>
    call('catalog.add', { source: '/store' }, { body: [Buffer.from(JSON.stringify({ folder: name, text }))] });
  const render = (agent) => agent.client.call('catalog.render', { app: name, name });
  const specOf = async () => (await call('services.list', { name }))[0].spec;
  const envOf = async () => (await call('services.source', { name, withPrivate: true })).source.files['.env'];
  async function deploy(target) {
    const { id } = await call('services.deploy', { name, target });
    await eventually(async () =>
      expect(await call('services.deployment', { name, id })).toMatchObject({ phase: 'done', error: null }),
    );
  }
  async function put(text) {
    const bytes = Buffer.from(text);
    await call('images.put-blob', { digest: digestOf(bytes) }, { body: [bytes] });
    return { digest: digestOf(bytes), size: bytes.length, mediaType: '' };
  }

  beforeAll(async () => {
    mesh = await startAgents(['a', 'b'], { features });
    [a, b] = mesh.agents;
    a.platform('apps').announce({ skills: [CONTAINERS_SKILL] });
    const config = await put(JSON.stringify({ os: 'linux', architecture: process.arch }));
    for (const tag of ['wiki:1', 'wiki:2', 'db:1']) {
      const { digest } = await put(plainManifest({ config, layers: [await put(tag)] }));
      await call('images.tag', { image: `localhost/${tag}`, digest });
    }
    await offer(WIKI);
    const { compose, env } = await render(a);
    // Without replicas and without a name, nothing listens.
    const files = { 'compose.yaml': compose.replace(/publish:\n.*/, 'publish: false\n  replicas: 0'), '.env': env };
    await deploy({ kind: 'compose', source: { files } });
  }, 120_000);
  afterAll(() => mesh.stop());

  test('a second copy gets a free port, and its password is not printed', async () => {
    const { code, out, err } = await a.robonet(['app', 'install', name, '--name', 'second', '--dry-run']);
    expect(code, err).toBe(0);
    expect(out).toContain('8081');
    expect(out + err).not.toContain('Pw7-');
  });

  test('a standing approval covers newer tags, and other changes need the owner', async () => {
    const env = await envOf();
    await offer(NEWER);
    expect((await a.robonet(['app', 'update', name, '--dry-run'])).out).toContain('wiki:2');
    await call('services.delegate-updates', { name });
    await eventually(async () =>
      expect(await call('services.catalog-updates', {})).toMatchObject([{ isDelegated: true }]),
    );
    const target = { kind: 'update', pins: {}, withCatalog: true };
    expect((await call('services.plan', { name, target })).needsApproval).toBe(false);
    await deploy(target);
    const platform = a.platform('services');
    const { dataKeys } = await platform.use('secrets');
    expect(
      new Permissions(platform, new Records(platform.store, dataKeys)).refusal(name, await specOf(), undefined, 0),
    ).toBeNull();
    expect(await call('services.catalog-updates', {})).toEqual([]);

    await offer(NEWER.replace('old', 'new'));
    await expect(deploy(target)).rejects.toThrow('more than the images');
    await deploy({ kind: 'update' });
    expect((await specOf()).containers.web).toMatchObject({ image: 'localhost/wiki:2', environment: { MODE: 'new' } });
    expect(await envOf()).toBe(env);
  });

  test('an update says that the catalogue is gone', async () => {
    await call('catalog.remove', { name: 'store' });
    expect((await a.robonet(['app', 'update', name, '--dry-run'])).out).toContain('there is no catalogue store');
    await offer(WIKI);
  });

  test("a removed app's data gets its passwords back, and only an admin sees them", async () => {
    const env = await envOf();
    stagedInventory = {
      volumes: [{ service: name, name: 'db', kind: 'local', isInUse: false, isOrphaned: false }],
      removed: [],
    };
    await call('services.stop', { name });
    expect(await render(a)).toMatchObject({ env, compose: expect.stringContaining(':${DB_PASS}@') });
    await eventually(() => expect(render(b)).rejects.toThrow('only an admin'));
  });
});
