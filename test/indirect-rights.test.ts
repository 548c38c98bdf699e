/**
 * Everything that a protected app depends on, against each lesser principal. Real agents run the real handlers. The app has no replicas,
 * so no container starts; ingress/rights.test.ts covers its name.
 */
import { generateKeyPairSync, hash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { Readable } from 'node:stream';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { features } from '#agent/features.ts';
import { objectOf } from '#agent/features/deploy/images/library.ts';
import { digestOf, plainManifest } from '#agent/features/deploy/images/public/manifests.ts';
import { Permissions } from '#agent/features/deploy/services/cluster/permissions.ts';
import { Records } from '#agent/features/deploy/services/records/records.ts';
import { DEVICE_METHODS } from '#agent/features/interfaces/ui/device-roles.ts';
import { Scheduler } from '#agent/features/maintenance/backups/operations/scheduler.ts';
import { seal } from '#agent/lib/secrets/envelope.ts';
import { SERVICE_LIMITS } from '#agent/features/deploy/services/public/limits.ts';
import { pack } from '#agent/platform/codec/payload.ts';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import { contractOf } from '#agent/runtime/declarations.ts';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { addOperator } from '#test/kit/operators.ts';
import { hideFromAgents } from '#test/kit/builtins.ts';

// Volumes are then plain folders.
hideFromAgents('btrfs');

const blobs = new Map();
function imageOf(content) {
  const add = (text) => {
    const bytes = Buffer.from(text);
    blobs.set(digestOf(bytes), bytes);
    return { digest: digestOf(bytes), size: bytes.length, mediaType: '' };
  };
  const config = add(JSON.stringify({ os: 'linux', architecture: process.arch }));
  return add(plainManifest({ config, layers: [add(content)] })).digest;
}
const [original, pulled, newer, foreign] = ['original', 'pulled', 'newer', 'foreign'].map(imageOf);
let served = pulled;
const registry = createServer(({ url }, response) =>
  response.end(blobs.get(url.split('/').at(-1)) ?? blobs.get(served)),
);
await once(registry.listen(0, '127.0.0.1'), 'listening');
const host = `127.0.0.1:${registry.address().port}`;

const name = 'vault';
const volume = 'vault/data';
const image = `${host}/vault:1`;
const scheduled = '/mnt/usb/scheduled';
const byHand = { path: '/mnt/usb/by-hand', computer: 'laptop' };
const good = { mountPoint: '/mnt/usb', generation: 1, objects: 0, bytes: 0, apps: [name] };
const other = (spec) => ({ name: 'other', spec: { command: ['true'], replicas: 0, ...spec } });
const services = {
  web: { image, ports: ['8081:80'], environment: { KEY: '$KEY' }, volumes: ['./site:/www:ro'] },
  db: { image: `${host}/db:1` },
  built: { image: 'built:1' },
};
const compose = (page) => ({
  kind: 'compose',
  source: {
    files: {
      'compose.yaml': JSON.stringify({ services, 'x-robonet': { replicas: 0, publish: false } }),
      '.env': 'KEY=hunter2\n',
      'site/index.html': page,
    },
  },
});
const sealed = (secret) => ({ name: secret, envelope: seal(secret, 'value', readers) });

/** `a` is the only voter, and `b` a member without a key. */
let mesh, a, b, admin, spec, source, bundle, readers;
const callers = {};

/** The method, its input, and the outcome for a member. An operator below admin is always refused. */
const ROUTES = {
  definition: [
    ['services.apply', () => ({ name, spec: { ...spec, env: { A: '1' } } }), 'waits'],
    ['services.restart', { name }, 'waits'],
    ['services.rollback', { name }, 'waits'],
    ['services.scale', { name, replicas: 1 }, 'waits'],
    ['services.request-stop', { name }, 'waits'],
    ['services.stop', { name }, 'refused'],
    ['services.exec', { name, command: ['id'] }, 'refused'],
    ['services.run-schedule', { name, schedule: 'dump' }, 'refused'],
    ['services.restart-container', { name }, 'refused'],
    ['services.set-on-node', { name, node: 'a', isStopped: true }, 'refused'],
  ],
  'images and tags': [
    ['images.tag', { image, digest: foreign }, 'refused'],
    ['images.tag', { image, digest: newer, isPulled: true }, 'refused'],
    ['images.tag', { image: 'docker.io/library/built:1', digest: foreign }, 'refused'],
    ['images.pull', { image, replace: true }, 'refused'],
    ['images.pull', { image: services.db.image, refresh: true }, 'refused'],
    ['images.prune', { image }, 'refused'],
    ['images.put-blob', { digest: original }, /does not match its digest/],
  ],
  'bundles and source': [
    ['services.deploy', { name, target: compose('defaced') }, 'waits'],
    ['services.deploy', { name, target: { kind: 'edit', variables: { KEY: 'x' } } }, 'refused'],
    ['services.source', { name, withPrivate: true }, 'refused'],
    ['images.get-blob', () => ({ digest: source }), 'refused'],
    ['images.prune', () => ({ image: `any@${source}` }), /is in use/],
    ['images.prune', () => ({ image: `any@${bundle}` }), /is in use/],
  ],
  'private values': [
    ['services.confirm-node', { node: 'b' }, 'waits'],
    ['secrets.set', () => sealed(Object.values(spec.secrets)[0]), 'waits'],
    ['secrets.revoke', () => ({ name: Object.values(spec.secrets)[0] }), 'waits'],
  ],
  'volumes and snapshots': [
    ['volumes.export', { volume }, 'refused'],
    ['volumes.files', { volume }, 'refused'],
    ['volumes.read-file', { volume, path: 'a' }, 'refused'],
    ['volumes.read-files', { volume, names: ['a'] }, 'refused'],
    ['volumes.delete-copied', { volume, path: 'a', sha256: '0'.repeat(64) }, 'refused'],
    ['volumes.write-file', { volume, path: 'a', bytes: 0 }, 'refused'],
    ['volumes.checkpoint', { volume }, 'refused'],
    ['volumes.import', { volume }, 'refused'],
    ['volumes.import-all', { service: name, volumes: [{ name: 'data' }] }, 'refused'],
    ['volumes.fingerprint', { volume }, 'refused'],
    ['volumes.claim-folders', { service: name, folders: [], proof: '0'.repeat(64), isComplete: true }, 'refused'],
    ['volumes.restore', { volume, at: 0 }, 'refused'],
    ['volumes.take-snapshot', { volume }, 'refused'],
    ['volumes.move', { volume, to: 'b' }, 'refused'],
    ['volumes.dismiss', { volume }, 'refused'],
    ['volumes.recover', { on: 'a', service: name }, 'refused'],
    ['volumes.take-over-from', { node: 'a' }, /not known to be offline/],
    ['volumes.set-retention', { volume: name, daily: 1 }, 'waits'],
    ['volumes.set-limit', { volume, bytes: 2 ** 20 }, 'waits'],
    ['volumes.delete-file', { volume, path: 'a' }, 'refused'],
    ['volumes.remove', { volume }, 'waits'],
    ['services.dismiss', { name, node: 'a' }, 'refused'],
    ['services.fill-host-path', { name, node: 'a', path: '/srv/vault' }, 'refused'],
  ],
  'ports and names': [
    ['services.apply', other({ port: 80 }), 'refused'],
    ['services.apply', other({ port: 8081 }), 'refused'],
    ['services.apply', other({ port: 9001, publish: { http: 8081 } }), 'refused'],
    ['ingress.add', { name, port: 9001, on: [] }, 'refused'],
  ],
  certificates: [
    ['secrets.set', () => sealed('https-vault'), 'waits'],
    ['ingress.set-https', { domain: null }, 'waits'],
  ],
  updates: [
    [
      'services.deploy',
      { name, target: { kind: 'update', pins: { web: { digest: newer, architectures: [] } } } },
      'waits',
    ],
    ['services.delegate-updates', { name }, 'waits'],
    ['autoupdate.schedule-app', { name }, 'waits'],
    ['autoupdate.schedule-nodes', {}, 'waits'],
  ],
  backups: [
    ['backups.run', { node: 'b', path: scheduled }, 'refused'],
    ['backups.run', { node: 'b', path: scheduled, dryRun: true }, 'refused'],
    ['backups.lock', { path: scheduled }, 'refused'],
    ['backups.record', { path: scheduled, outcome: { good } }, 'refused'],
    ['backups.record', { ...byHand, outcome: { good } }, 'refused'],
    // As with a failed run, any member may report damage: the report only adds a warning.
    ['backups.record-damage', { path: scheduled, text: 'a file is missing' }, 'done'],
    ['backups.record-drill', { name, ok: true, text: '', target: scheduled }, 'refused'],
    ['backups.forget', byHand, 'refused'],
    ['backups.forget', { path: scheduled }, 'waits'],
    ['backups.schedule', { node: 'b', path: scheduled, everyMs: 60_000, keep: 1, systemDisk: false }, 'waits'],
    ['backups.set-recovery-key', () => ({ key: readers[0].key }), 'waits'],
    ['backups.inherit', { key: '0'.repeat(64), recoveryKey: null, formerMeshes: [] }, 'waits'],
    ['backups.plan-restore', { node: 'b', request: { from: scheduled, app: name } }, 'refused'],
    ['backups.start-restore', { node: 'b', id: 'id' }, 'refused'],
    ['backups.follow-restore', { node: 'b', id: 'id' }, 'refused'],
    ['backups.cancel-restore', { id: 'id' }, 'refused'],
    ...[volume, `other/../${volume}`, '/srv/vault', 'removed/data'].flatMap((path) =>
      ['backups.files', 'backups.fetch', 'backups.may-browse'].map((method) => [method, { path }, 'refused']),
    ),
    ['backups.credentials', { path: scheduled }, 'refused'],
    ['backups.restore-app', { name }, 'refused'],
    ['services.drill', { name, bytes: 0 }, 'refused'],
  ],
  'its node': [
    ['state.dismiss', { node: 'a' }, 'refused'],
    ['forge.add', { node: 'a', config: { name: 'relay', url: 'http://127.0.0.1:0/v1' } }, 'refused'],
    ['forge.remove', { node: 'a', name: 'relay' }, 'refused'],
  ],
  'web page': [
    ['ui.enable', { name: 'page' }, 'waits'],
    ['ui.disable', {}, 'waits'],
    ['ui.reserve', { name, isOff: true }, 'waits'],
    [
      'ui.add-device',
      { key: `rnop1.${generateKeyPairSync('ed25519').publicKey.export({ format: 'jwk' }).x}`, role: 'manager' },
      'waits',
    ],
  ],
};

/** The other methods of those features that change something. */
const WITHOUT_ROUTE = {
  'autoupdate.run-app': "it calls services.deploy with its caller's rights",
  'autoupdate.run-nodes': 'each node checks the approved schedule',
  'backups.record-restore': 'backups/state.test.ts covers it',
  'backups.restore-bucket': 'no app depends on a bucket',
  'backups.set-up': "it calls backups.schedule and secrets.set with its caller's rights",
  'images.build': 'only images.tag names the result',
  'images.put-files': 'a bundle is named by its content',
  'ingress.remove': 'it removes no name of a service',
  'services.cancel': 'deployment.test.ts covers it',
  'services.spread': 'it needs a running app; services/place.test.ts checks its refusal',
  'ui.await-pairing': 'only ui.add-device gives rights',
  'ui.open-pairing': 'only ui.add-device gives rights',
  'ui.withdraw': 'test/device-rights.test.ts covers it',
  'volumes.prune': 'it needs btrfs; its key is among the approved ones below',
  'volumes.remove-snapshot': 'it needs btrfs; its key is among the approved ones below',
};

const specs = Object.assign({}, ...(await Promise.all(features.map(async (each) => (await contractOf(each)).api))));
const routes = Object.entries(ROUTES).flatMap(([dependency, rows]) =>
  rows.map(([method, input, expected]) => ({ dependency, method, input, expected })),
);

const call = async (api, method, input, body = Buffer.alloc(0)) => {
  const options = specs[method].upload ? { body: Readable.from([body]) } : {};
  return specs[method].streams ? Array.fromAsync(api.stream(method, input, options)) : api.call(method, input, options);
};
const phaseOf = (api, { id }, phase) =>
  eventually(async () => {
    const view = await api.call('services.deployment', { name, id });
    expect(view.phase, view.error?.message).toBe(phase);
    return view;
  });
const approved = async ({ request }) =>
  expect((await a.platform('apps').approvals.settled(request)).phase).toBe('done');
const caughtUp = () => b.node.store.get('store/');

/** What the approver reads. Cancels the request. */
async function shown({ request }) {
  const view = await eventually(() => a.client.call('request', { request }));
  expect(view).toMatchObject({ phase: 'open', operation: 'store-write' });
  await b.client.call('approvals.cancel', { request });
  return view.what;
}

async function outcomeOf(api, method, input) {
  try {
    const result = await call(api, method, input);
    const pending = method === 'services.deploy' ? await phaseOf(api, result, 'approval') : result;
    if (pending?.request == null) return 'done';
    const text = await shown(pending);
    return /CANNOT EXPLAIN|approved\/|trusted\//.test(text) ? text : 'waits';
  } catch (error) {
    return ['RN-MESH-131', 'RN-SERVICE-004'].includes(error.code) ? 'refused' : error.message;
  }
}

beforeAll(async () => {
  // No backup is written, and no port of this machine is opened.
  vi.spyOn(Scheduler.prototype, 'check').mockReturnValue();
  mesh = await startAgents(['a', 'b']);
  [a, b] = mesh.agents;
  expect((await a.robonet(['config', 'set', 'ingress.proxy', 'false', '--yes'])).code).toBe(0);
  const platform = a.platform('apps');
  platform.announce({ skills: [CONTAINERS_SKILL] });
  admin = a.client;
  callers.member = b.client;
  for (const role of ['viewer', 'user'])
    callers[role] = platform.as(await (await addOperator(mesh, role, role)).signedOn(0)).api;
  callers.workflow = platform.as(platform.authority.ofAuthor(undefined, '', 'workflow')).api;

  for (const [digest, bytes] of blobs) await call(admin, 'images.put-blob', { digest }, bytes);
  for (const each of [image, 'localhost/built:1']) await admin.call('images.tag', { image: each, digest: original });
  for (const page of ['first', 'second'])
    await phaseOf(admin, await admin.call('services.deploy', { name, target: compose(page) }), 'done');
  await admin.call('images.tag', { image, digest: newer });
  served = foreign;
  [{ spec }] = await admin.call('services.list', { name });
  const records = new Records(a.platform('services').store);
  source = records.sourceOf(name).digest;
  [bundle] = records.storedBundlesOf(name, spec);
  readers = await admin.call('secrets.readers', { name: 'any', nodes: ['a'] });

  const flags = { isPinned: true, isPaused: false, isDegraded: false };
  const set = {
    ...flags,
    id: 'a'.repeat(12),
    epoch: 1,
    holder: 'offline',
    base: null,
    standbys: [],
    waitMs: 0,
    loss: null,
  };
  await a.platform('volumes').store.put('trusted/sets/vault', { ...set, volumes: { data: 'replicated' } });
  await approved(
    await admin.call('backups.schedule', { node: 'b', path: scheduled, everyMs: 864e5, keep: 7, systemDisk: false }),
  );
  await admin.call('backups.record', { ...byHand, outcome: { good } });
  await approved(await admin.call('ui.enable', { name: 'home' }));
  await caughtUp();
}, 120_000);
afterAll(async () => {
  registry.close().closeAllConnections();
  await mesh.stop();
});

test('every method that changes what an app depends on has a route', () => {
  const changing = Object.keys(specs)
    .filter((method) =>
      /^(?:services|images|volumes|ingress|secrets|backups|autoupdate|ui)\.(?!revert-node)/.test(method),
    )
    .filter((method) => specs[method].risk !== 'read' && !routes.some((route) => route.method === method));
  expect(changing.sort()).toEqual(Object.keys(WITHOUT_ROUTE));
});

test.each(routes)('$dependency: $method, $expected', async ({ method, input, expected }) => {
  const given = typeof input === 'function' ? input() : input;
  for (const [caller, api] of Object.entries(callers))
    expect(await outcomeOf(api, method, given), caller).toMatch(caller === 'member' ? expected : 'refused');
});

test("a paired manager has a user's rights to images, secrets, certificates and the page", () => {
  expect(DEVICE_METHODS.manager.filter((method) => /^(?:images|secrets|ingress|ui)\./.test(method))).toEqual([]);
});

test("a member cannot end or replace another's schedule of updates", async () => {
  const cron = '0 4 29 2 *';
  await shown(await b.client.call('autoupdate.schedule-app', { name, cron }));
  const { workflow, request } = await admin.call('autoupdate.schedule-app', { name, cron });
  await approved({ request });
  await caughtUp();
  for (const [method, input] of [
    ['autoupdate.schedule-app', { name, isOff: true }],
    ['autoupdate.schedule-app', { name, cron: '0 5 29 2 *' }],
    ['workflows.apply', { definition: { name: workflow, steps: { wait: { sleep: 1 } } } }],
    ['workflows.adopt', { name: workflow }],
    ['workflows.remove', { name: workflow }],
  ])
    for (const api of Object.values(callers)) expect(await outcomeOf(api, method, input), method).toBe('refused');
});

test("a member's undo of the owner's node leaves the app as it is", async () => {
  const definition = () => a.node.store.get('services/trusted/definitions/vault');
  const before = await definition();
  await b.client.call('services.revert-node', { node: a.node.status().self.aid, since: 0 });
  expect(await definition()).toEqual(before);
});

test("a member's own backup does not count as one of the app", async () => {
  await b.client.call('backups.record', { path: '/mnt/own', outcome: { good } });
  expect(await b.client.call('backups.apps', {})).toMatchObject([
    { name, target: expect.stringContaining(byHand.path) },
  ]);
});

test("a member's second tag does not end the updates from the registry", async () => {
  await b.client.call('images.tag', { image: 'localhost/copy:1', digest: pulled });
  expect((await b.client.call('images.resolve', { image: services.db.image, refresh: true })).digest).toBe(foreign);
});

test('a tag that a user replaced before its first use is refused for an admin, and named to an approver', async () => {
  const next = `${host}/vault:2`;
  await admin.call('images.tag', { image: next, digest: newer });
  const { pin } = (await call(callers.user, 'images.pull', { image: next, replace: true })).at(-1);
  const request = (as) => ({ name, reason: 'routine', spec: { ...spec, containers: { web: { image: as, pin } } } });
  await expect(admin.call('services.apply', request(next))).rejects.toThrow('user pushed the image');
  expect(await shown(await b.client.call('services.apply', request(next)))).toContain('an image that user pushed');
  expect(await shown(await b.client.call('services.apply', request(image)))).toContain(`is stored as ${next}`);
});

test('a node writes no files but those that the approvers were shown', async () => {
  const file = { path: '/nonexistent/hidden', digest: hash('sha256', ''), content: '', newMode: '0644', restart: [] };
  const bytes = Buffer.from(JSON.stringify({ salt: randomBytes(8).toString('hex'), packages: [], files: [file] }));
  const digest = hash('sha256', bytes);
  const launcher = vi.spyOn(b.platform('apply').workloads, 'launcher').mockRejectedValue(new Error('it would write'));
  await call(admin, 'files.upload', { node: 'b', digest, size: bytes.length, offset: 0 }, bytes);
  const { approvals } = a.platform('apply');
  const request = await approvals.request({
    name: 'apply.provide',
    input: { what: 'install htop', manifest: digest },
    nodes: ['b'],
  });
  expect((await approvals.settled(request)).outcomes[0].why).toContain('not what the approvers were shown');
  launcher.mockRestore();
});

test("the API reaches neither the app's objects nor its keys", async () => {
  const key = 'services/trusted/protected/vault';
  const before = await a.node.store.get(key);
  for (const api of [callers.user, callers.member]) {
    for (const method of ['objects.put', 'objects.remove', 'objects.get'])
      await expect(call(api, method, { name: objectOf(source) })).rejects.toThrow('control character');
    await api.call('kv.put', { key, value: 'x' });
  }
  expect(await a.node.store.get(key)).toEqual(before);
});

describe('a member that writes to the stores itself', () => {
  test.each([
    'services/approved/vault/version',
    'services/approved/_updaters/vault/b',
    'secrets/approved/https-vault',
    'volumes/approved/removed/id',
    'volumes/approved/removed-ranges/vault',
    'volumes/approved/removed-snapshots/vault',
    'volumes/approved/retention/vault',
    'ingress/approved/https/local',
    'backups/approved/schedules/id',
    'backups/approved/recovery-key',
    'config/approved/changes/00000009',
    'ui/approved/devices/key',
  ])('cannot write %s', (key) => expect(b.node.store.put(key, pack(true))).rejects.toThrow('only an approved'));

  test('cannot make a node use other content under a digest', async () => {
    await (await (await b.platform('images').use('objects')).open()).put(objectOf(newer), [blobs.get(foreign)]);
    await expect(admin.call('images.inspect', { image })).rejects.toThrow('does not match its digest');
  });

  test('cannot give the private values to another image, or keep the protection off', async () => {
    const { store } = b.platform('services');
    const key = 'trusted/definitions/vault';
    const { value } = await store.get(key);
    const forged = { ...spec, containers: { web: { image, pin: { digest: foreign, architectures: [] } } } };
    await store.put(key, { spec: forged, previous: null });
    await store.delete('trusted/protected/vault');
    const platform = a.platform('services');
    const permissions = new Permissions(platform, new Records(platform.store));
    expect(permissions.refusal(name, forged, undefined, 0)).toContain('not approved');
    await store.put(key, value);
    await eventually(async () => expect(await outcomeOf(b.client, 'volumes.export', { volume })).toBe('refused'));
  });
});

test("an admin's undo restores a plain app with a member's image, and leaves it plain", async () => {
  const plain = { name: 'notes' };
  const containers = { web: { image: 'localhost/notes:1' } };
  await b.client.call('images.tag', { image: containers.web.image, digest: original });
  await b.client.call('services.apply', {
    ...plain,
    spec: { ...spec, secrets: {}, containers, volumes: { data: {} } },
  });
  const { api } = a.platform('apps').as(await (await addOperator(mesh, 'ada', 'admin')).signedOn(0));
  const since = Date.now();
  await b.client.call('services.stop', plain);
  const report = await api.call('services.revert-node', { node: b.node.status().self.aid, since });
  expect([report.changes, report.failures]).toMatchObject([[plain], undefined]);
  expect(await admin.call('services.list', plain)).toMatchObject([{ isProtected: false }]);
});

test("a member's stopped services do not push out the source of the stopped app", async () => {
  await admin.call('services.stop', { name });
  const { store } = a.platform('services');
  await Promise.all(
    Array.from({ length: SERVICE_LIMITS.stoppedMax }, (_, index) => store.put(`trusted/histories/s${index}`, [])),
  );
  await b.client.call('services.apply', other({}));
  await b.client.call('services.stop', { name: 'other' });
  expect(await admin.call('services.source', { name })).not.toBeNull();
  expect(await outcomeOf(b.client, 'images.tag', { image, digest: foreign })).toBe('refused');
});
