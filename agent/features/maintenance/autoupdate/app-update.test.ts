import { expect, test, vi } from 'vitest';
import { DAY } from '#core/time/time.ts';
import { reportLateFailures, updateApp } from './app-update.ts';
import { Schedules } from './schedules.ts';

const NOW = Date.UTC(2026, 0);

function setUp({
  createdAt = NOW - 4 * DAY,
  wasInterrupted = false,
  state = 'failed',
  phase = 'undone',
  container = 'web',
}) {
  const containers = { web: { image: 'web:1', pin: { digest: 'old' } } };
  const responses = {
    'services.list': [{ name: 'shop', state: 'healthy', updatedBy: 'a', spec: { replicas: 1, containers } }],
    'services.catalog-updates': [],
    'images.inspect': { digest: 'new', createdAt },
    'services.versions': [
      { version: '2', state, wasInterrupted, snapshot: null, images: [{ container, digest: 'new' }] },
    ],
    'workflows.list': { runs: [], workflows: [{ name: 'auto-update-app-shop', triggers: ['daily'], nextAt: NOW }] },
    'services.deploy': { id: '1' },
    'services.deployment': { phase, progress: [], request: null, version: '2', error: { message: 'it exited' } },
  };
  const call = vi.fn(async (method) => responses[method]);
  const members = { self: () => ({ name: 'a', aid: 'a' }), online: () => [{ name: 'a', aid: 'a' }] };
  const use = () => ({ delegations: { moveHere: vi.fn(), delegateOf: () => responses['services.list'][0].updatedBy } });
  const platform = { api: { call }, use, members, clock: { agreedWall: () => NOW, wall: () => NOW, sleep: vi.fn() } };
  const stored = new Map();
  const apps = {
    as: () => apps,
    get: (key) => stored.get(key),
    put: (key, value) => stored.set(key, { key, value }),
    delete: (key) => stored.delete(key),
    local: { get: (key) => stored.get(key), list: () => ({ entries: [...stored.values()] }) },
  };
  const run = () => updateApp(platform, { apps }, { name: 'shop', minAgeMs: 3 * DAY });
  const count = (method) => call.mock.calls.filter(([each]) => each === method).length;
  const schedules = new Schedules(platform, { apps, nodePolicy: { local: new Map() } });
  return { responses, run, schedules, call, count, review: () => reportLateFailures(platform, { apps }) };
}

/** Two scheduled runs, while the tag stands for an image that is undone. Returns the number of deployments. */
async function attempts(given) {
  const { run, count } = setUp(given);
  await run();
  await run();
  expect(count('alerts.notify')).toBe(count('services.deploy'));
  return count('services.deploy');
}

test.each([
  ['that fails is tried once', {}, 1],
  ['whose update was interrupted is tried again', { wasInterrupted: true }, 2],
  ['that is too young waits', { createdAt: NOW - DAY }, 0],
  ['that is dated 1970 waits from when it was first seen', { createdAt: 1_000 }, 0],
  ['that the owner rolled back is not installed again', { state: 'replaced' }, 0],
  ['that only another container has run is tried', { state: 'replaced', container: 'db' }, 2],
])('an image %s', async (_, given, count) => {
  expect(await attempts(given)).toBe(count);
});

test('an app with a pushed image is not simply called up to date', async () => {
  const { responses, run } = setUp({});
  responses['images.inspect'] = { digest: 'old', createdAt: null };
  expect((await run()).text).toBe('shop is up to date');
  responses['images.inspect'].isPushed = true;
  expect((await run()).text).toContain('no registry is asked until you run `robonet image pull web:1`');
});

test('an update that fails later is reported once, and not tried again', async () => {
  const { responses, run, review, count } = setUp({ phase: 'done', state: 'current' });
  await run();
  for (const outcome of ['healthy', 'failed', 'failed']) {
    responses['services.history'] = [{ version: '2', outcome }];
    await review();
  }
  await run();
  expect(['services.deploy', 'alerts.notify'].map(count)).toEqual([1, 2]);
});

test("the catalogue's tags are installed, and a version that needs the owner is reported once", async () => {
  const { responses, run, call, count } = setUp({});
  responses['services.catalog-updates'] = [{ images: { web: 'web:2' }, isDelegated: true }];
  expect((await run()).text).toContain('web to web:2');
  expect(call.mock.calls.find(([method]) => method === 'services.deploy')[1].target.withCatalog).toBe(true);
  responses['services.catalog-updates'][0].isDelegated = false;
  responses['images.inspect'].digest = 'old';
  await run();
  expect((await run()).text).toContain('robonet app update shop');
  expect(['services.deploy', 'alerts.notify'].map(count)).toEqual([1, 2]);
});

test('a schedule does nothing without its approval, and ends with its app', async () => {
  const { responses, run, count } = setUp({});
  delete responses['services.list'][0].updatedBy;
  await expect(run()).rejects.toThrow('not approved');
  responses['services.list'] = [];
  await run();
  expect(['services.deploy', 'workflows.remove'].map(count)).toEqual([0, 1]);
});

test('an unhealthy or stopped app is not updated', async () => {
  const { responses, run, count } = setUp({});
  const [view] = responses['services.list'];
  view.state = 'degraded';
  await expect(run()).rejects.toThrow('not healthy');
  view.spec.replicas = 0;
  expect([await run(), count('services.deploy')]).toEqual([{ text: 'shop is not running' }, 0]);
});

test('a schedule that is tied to an offline node shows no next run, and a node without the approval does not run it', async () => {
  const { responses, run, schedules } = setUp({});
  expect((await schedules.list()).apps).toMatchObject([{ schedule: 'daily', nextAt: NOW }]);
  responses['services.list'][0].updatedBy = 'b';
  responses['workflows.list'].workflows[0].tiedTo = 'b';
  expect((await schedules.list()).apps).toMatchObject([
    { schedule: expect.stringContaining('b is offline'), nextAt: null },
  ]);
  await expect(run()).rejects.toThrow('not approved for a');
});

test('the list shows a failed run in place of an earlier success', async () => {
  const { responses, run, schedules } = setUp({ phase: 'done' });
  await run();
  responses['workflows.list'].runs = [{ state: 'failed', startedAt: NOW + DAY }];
  responses['workflows.show'] = { steps: [{ note: 'the registry is unavailable' }] };
  expect((await schedules.list()).apps[0].last.text).toBe('the run failed: the registry is unavailable');
});

test('setting a schedule cancels the run that waits for an offline node', async () => {
  const { responses, schedules, call } = setUp({});
  responses['workflows.list'].runs = ['a', 'b'].map((origin) => ({ id: origin, origin, state: 'running' }));
  Object.assign(responses, { 'workflows.apply': {}, 'services.delegate-updates': {} });
  for (const dryRun of [true, false]) await schedules.ofApp({ name: 'shop', dryRun });
  expect(call.mock.calls.filter(([method]) => method === 'workflows.cancel')).toEqual([
    ['workflows.cancel', { run: 'b' }],
  ]);
});
