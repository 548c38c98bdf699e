import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { systemClock } from '#agent/platform/time/clock.ts';
import { DAY } from '#core/time/time.ts';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { panels } from './panels.ts';
import { Scheduler } from './scheduler.ts';

const path = '/mnt/usb/backup';
const good = { mountPoint: '/mnt/usb', generation: 1, objects: 1, bytes: 1, apps: ['notes'] };
let mesh, attic;

const record = (outcome) => attic.client.call('backups.record', { path, outcome });
const recordDrill = (ok) => attic.client.call('backups.record-drill', { name: 'notes', ok, text: 'why', target: path });

beforeAll(async () => {
  // A real run needs root. test/lan/phone.test.ts has one.
  vi.spyOn(Scheduler.prototype, 'check').mockReturnValue();
  const sleep = systemClock.sleep.bind(systemClock);
  vi.spyOn(systemClock, 'sleep').mockImplementation((ms, options) => sleep(ms === 1_000 ? 10 : ms, options));
  mesh = await startAgents(['attic']);
  [attic] = mesh.agents;
  await attic.client.call('services.apply', { name: 'notes', spec: { command: ['true'], replicas: 0 } });
}, 60_000);

afterAll(async () => {
  await mesh.stop();
  vi.restoreAllMocks();
});

async function press(label, run) {
  const call = async (method, input) => {
    if (method === 'backups.run' && !input.dryRun) await run();
    if (method === 'services.definitions') return [{ name: 'notes', spec: { containers: {} } }];
    return attic.client.call(method, input);
  };
  const [, targets] = await panels[0].load({ api: attic.client, formatDate: String });
  return targets.rows[0].actions.find((action) => action.label === label).run({ api: { call }, progress() {} });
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
  ['Back up now', 'without a result', 'critical', () => {}],
  ['Back up now', 'the disk is full', 'critical', () => record({ failure: { cause: 'the disk is full', next: '' } })],
  ['Run a drill', 'notes failed', 'critical', () => record({ good }).then(() => recordDrill(false))],
  ['Run a drill', 'notes passed', 'good', () => record({ good }).then(() => recordDrill(true))],
  ['Run a drill', 'ended before it had checked', 'critical', () => record({ good })],
])('"%s" reports the result of its own run: %s', async (label, text, tone, run) => {
  expect(await press(label, run)).toEqual({ message: expect.stringContaining(text), tone });
});

test('an app whose host path is left out counts as backed up in part', async () => {
  const partial = { ...good, partialApps: ['notes'], omitted: ['/srv of notes'] };
  expect(await press('Back up now', () => record({ good: partial }))).toMatchObject({ tone: 'warning' });
  expect(await attic.client.call('backups.apps', {})).toMatchObject([{ name: 'notes', isPartial: true }]);
});
