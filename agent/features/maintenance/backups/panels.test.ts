import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { DAY } from '#core/time/time.ts';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { DEFAULT_PERIODS } from './model/history.ts';
import { SCHEDULES } from './model/keys.ts';
import { panels } from './panels.ts';
import { rules } from './request-text.ts';
import { runWorker } from './worker/start-worker.ts';

// A real run needs root. test/lan/phone.test.ts has one.
vi.mock('./worker/start-worker.ts', () => ({ runWorker: vi.fn(async () => 'was killed') }));

const path = '/mnt/usb/backup';
const good = { mountPoint: '/mnt/usb', generation: 1, objects: 1, bytes: 1, apps: ['notes'] };
let mesh, attic;

const record = (outcome) => attic.client.call('backups.record', { path, outcome });
const drilled = (ok) => record({ good }).then(() => [{ name: 'notes', ok, text: 'why' }]);

beforeAll(async () => {
  mesh = await startAgents(['attic']);
  [attic] = mesh.agents;
  // This call loads the services feature through Vite's module runner, which is slow while its cache is empty.
  await attic.client.call(
    'services.apply',
    { name: 'notes', spec: { command: ['true'], replicas: 0 } },
    { timeoutMs: 0 },
  );
});

afterAll(async () => {
  await mesh.stop();
  vi.restoreAllMocks();
});

async function press(label, run) {
  vi.mocked(runWorker).mockImplementation(async (_platform, _spec, onEvent) => {
    const drills = await run();
    if (drills !== undefined) onEvent({ kind: 'backed-up', report: { drills: drills ?? undefined } });
    return 'was killed';
  });
  const [, targets] = await panels[0].load({ api: attic.client, formatDate: String });
  const button = targets.rows[0].actions.find((action) => action.label === label);
  const { id: plan } = await button.preview({});
  const { message, tone = 'good' } = await button.run({ api: attic.client, values: {}, plan, progress() {} });
  return { message, tone };
}

beforeAll(async () => {
  await record({ good });
  await attic.client.call('backups.schedule', { node: 'attic', path, everyMs: DAY, keep: 3, systemDisk: true });
  await eventually(async () =>
    expect(JSON.stringify(await attic.client.call('backups.list', {}))).toContain('everyMs'),
  );
});

test.each([
  ['Back up now', 'has finished', 'good', () => record({ good })],
  ['Back up now', 'its process was killed', 'critical', () => {}],
  ['Back up now', 'the disk is full', 'critical', () => record({ failure: { cause: 'the disk is full', next: '' } })],
  ['Run a drill', 'notes failed', 'critical', () => drilled(false)],
  ['Run a drill', 'notes passed', 'good', () => drilled(true)],
  ['Back up now', 'could not be recorded', 'critical', () => null],
  ['Run a drill', 'its process was killed', 'critical', () => record({ good }).then(() => undefined)],
])('"%s" reports the result of its own run: %s', async (label, text, tone, run) => {
  expect(await press(label, run)).toEqual({ message: expect.stringContaining(text), tone });
});

test('an app whose host path is left out counts as backed up in part', async () => {
  const partial = { ...good, partialApps: ['notes'], omitted: ['/srv of notes'] };
  expect(await press('Back up now', () => record({ good: partial }))).toMatchObject({ tone: 'warning' });
  expect(await attic.client.call('backups.apps', {})).toMatchObject([{ name: 'notes', isPartial: true }]);
});

test('a sudden loss is one notification, however many runs record it', async () => {
  const loss = { path: 'notes/data', cause: 'files', bytesBefore: 9, bytesAfter: 9, heldFrom: 0, isRoutine: false };
  const losses = [{ ...loss, at: Date.now() }];
  await record({ good: { ...good, losses } });
  await record({ failure: { cause: 'the disk is full', next: '' } });
  await record({ good: { ...good, losses } });
  await eventually(async () => {
    const alerts = JSON.stringify(await attic.client.call('alerts.list', { all: true }));
    expect(alerts.match(/"summary":"notes\/data has lost most of its files/g)).toHaveLength(1);
  });
});

test('a button adds weeks and months to a schedule, which version 0.4 then sees as keeping 1,000', async () => {
  const button = async () => {
    const [, targets] = await panels[0].load({ api: attic.client, formatDate: String });
    return targets.rows[0].actions.find(({ label }) => label === 'Keep a year of backups');
  };
  const { method, input } = await button();
  await attic.client.call(method, input);
  await eventually(async () => expect(await button()).toBeUndefined());
  const [{ schedule }] = await attic.client.call('backups.list', {});
  expect(schedule).toMatchObject({ keep: 3, periods: DEFAULT_PERIODS, systemDisk: true, ended: null });
  expect(attic.platform('backups').store.local.list('approved/schedules/').entries[0].value.keep).toBe(1_000);
});

test('a new schedule keeps weeks and months, unless it has a count', async () => {
  const input = { node: 'attic', path: '/mnt/other', everyMs: DAY, dryRun: true };
  expect(await attic.client.call('backups.set-up', input)).toMatchObject({ keep: 30, periods: DEFAULT_PERIODS });
  expect((await attic.client.call('backups.set-up', { ...input, keep: 7 })).periods).toBeUndefined();
});

test('a time of day is set by a button or by --at, and stays until the interval is no whole day', async () => {
  const [, targets] = await panels[0].load({ api: attic.client, formatDate: String, timeZone: 'Europe/Oslo' });
  const button = targets.rows[0].actions.find(({ label }) => label === 'Set the time');
  expect((await button.preview({ time: '03:00' })).steps[0]).toContain('every 24h at 03:00 (Europe/Oslo), keeping');

  const timeOfDay = { time: '03:00', timezone: 'Europe/Oslo' };
  const settings = { node: 'attic', path, everyMs: DAY, keep: 3, systemDisk: true };
  await attic.client.call('backups.schedule', { ...settings, timeOfDay });
  await eventually(async () => expect((await attic.robonet(['backup', 'list'])).out).toContain('at 03:00'));
  const [{ key, value }] = attic.platform('backups').store.local.list(SCHEDULES).entries;
  const approval = rules[0].explain(key.slice(SCHEDULES.length), value, { nameOf: () => 'attic' });
  expect(JSON.stringify(approval)).toContain('on attic every 24h at 03:00 (Europe/Oslo), keeping');
  const plan = async (...words) => {
    const { out, err } = await attic.robonet(['backup', 'run', path, '--on', 'attic', ...words, '--dry-run']);
    return out + err;
  };
  expect(await plan('--every', '7d')).toContain(' at 03:00 (Europe/Oslo)');
  expect(await plan('--every', '1d', '--at', '4:30')).toContain('every 24h at 04:30');
  expect(await plan('--every', '1d', '--at', 'any')).toContain('every 24h, keeping');
  expect(await plan('--every', '6h')).toContain('every 6h, keeping');
  expect(await plan('--every', '6h', '--at', '03:00')).toContain('has no time of day');
  expect(await plan('--every', '1d', '--at', '25:00')).toContain('00:00 to 23:59');
  const onMars = { ...settings, timeOfDay: { ...timeOfDay, timezone: 'Mars/Olympus' } };
  await expect(attic.client.call('backups.schedule', onMars)).rejects.toThrow('is unknown');
});
