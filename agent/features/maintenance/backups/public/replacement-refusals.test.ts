import { expect, onTestFinished, test, vi } from 'vitest';
import { returnApp } from './replacement-apps.ts';
import { until } from './replacement-parts.ts';
import { replace } from './replacement.ts';

const board = { aid: 'new', formerAid: 'old', name: 'attic', fingerprint: 'AAAA' };
const NEEDS = { secrets: [], packages: false };
const READY = { aid: 'new', name: 'attic', liveness: 'up', access: { admission: 'verified' } };

/** `changes` has the requests that it makes for approval, and its restores. */
function performerWith(answers) {
  const changes = [];
  const responses = {
    ...{ 'volumes.recover': [], 'volumes.inventory': { volumes: [] }, 'services.definitions': [] },
    ...{ 'config.reflashed': [{ aid: 'new', formerAid: 'old', former: {} }], 'services.node-needs': NEEDS },
    ...{ status: { nodes: [READY], approvals: [] }, 'backups.locate': { from: '/backup' } },
    ...answers,
  };
  const performer = {
    api: {
      call: async (method) => (typeof responses[method] === 'function' ? responses[method]() : responses[method]),
    },
    callApproved: async (method) => changes.push(method),
    restore: async () => changes.push('restore'),
    ...{ restoreSettings: vi.fn(), progress: vi.fn(), signal: new AbortController().signal },
  };
  return { performer, changes };
}

function withFakeTime(work) {
  vi.useFakeTimers();
  onTestFinished(() => vi.useRealTimers());
  const result = work().catch(String);
  return vi.advanceTimersByTimeAsync(600_000).then(() => result);
}

const spec = { on: ['old'], image: 'wiki' };
const withPath = { ...spec, grant: { write: ['/srv/photos'] } };
const backup = { from: '/backup', at: 0 };

test.each([
  ['no copy has its data', {}, { volumes: 'lost' }, {}, 'no disk, standby or backup has its data'],
  [
    'its data disk is absent',
    { dataDisk: '0' },
    { volumes: 'lost', backup },
    { 'disks.list': { path: null } },
    'on the data disk',
  ],
  [
    'a host path is missing',
    {},
    { spec: withPath },
    { 'services.missing-paths': ['/srv/photos'] },
    'attic lacks /srv/photos',
  ],
  [
    'it has changed since the plan',
    {},
    {},
    { 'services.definitions': [{ name: 'wiki', spec: { ...spec, image: 'new' } }] },
    'changed meanwhile',
  ],
])('an app does not return to a new board if %s', async (_, fields, app, answers, message) => {
  const { performer, changes } = performerWith(answers);
  await expect(
    returnApp(performer, { ...board, ...fields }, { name: 'wiki', spec, volumes: 'none', ...app }),
  ).rejects.toThrow(message);
  expect(changes).toEqual([]);
});

const plan = { board, apps: [], sets: [], names: [], schedules: [] };

test.each([
  ['may be running', { formerAid: 'old', former: { name: 'attic', mayBeRunning: true } }, 'may still be running'],
  ['is not the one in the plan', { formerAid: 'other', former: {} }, 'the plan has changed'],
])('a node that %s is not replaced', async (_, known, message) => {
  const { performer, changes } = performerWith({ 'config.reflashed': [{ aid: 'new', ...known }] });
  await expect(replace(performer, plan)).rejects.toThrow(message);
  expect(changes).toEqual([]);
});

test('the new board is not made a voter while the mesh is adding one', async () => {
  const status = { nodes: [READY], approvals: [{ operation: 'voter-add' }] };
  const { performer, changes } = performerWith({ status });
  const failures = await withFakeTime(() => replace(performer, { ...plan, board: { ...board, wasVoter: true } }));
  expect([failures, changes]).toEqual([[expect.stringContaining('it has not become a voter')], []]);
});

test('passwords that the backup lacks are reported', async () => {
  const secrets = [{ name: 'app.wiki.0123456789ab', from: null }];
  const { performer } = performerWith({ 'services.node-needs': { ...NEEDS, secrets } });
  expect(await replace(performer, plan)).toEqual([expect.stringContaining('the backup lacks them')]);
});

test('a step that takes too long fails', async () => {
  const isDone = vi.fn(async () => isDone.mock.calls.length > 400);
  expect(await withFakeTime(() => until(performerWith({}).performer, 'too slow', isDone))).toContain('too slow');
});
