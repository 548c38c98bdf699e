import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { startUi } from '#test/kit/ui.ts';
import { startWebhook } from '#test/kit/webhook.ts';
import { readFacts } from './apps/facts.ts';
import { targetFields } from '#agent/features/maintenance/backups/page/target-form.ts';
import { backupDiskActions } from '#agent/features/maintenance/disks/public/actions.ts';

const route = { panel: 'apps' };
let mesh, api, ui;

beforeAll(async () => {
  mesh = await startAgents(['attic']);
  api = mesh.agents[0].client;
  ui = await startUi(['--socket', api.path], { HOME: mesh.folder });
}, 60_000);

afterAll(async () => {
  await ui.stop();
  await mesh.stop();
});

const buttons = async () => (await ui.post('page', route)).blocks.flatMap(({ actions = [] }) => actions);

async function press(step, label, values = {}) {
  const { id } = (await buttons()).find((button) => button.label === label);
  const { id: plan } = step === 'action' ? await ui.post('preview', { route, id, values }) : {};
  let result = await ui.post(step, { route, id, values, plan });
  while (result.job !== undefined) result = await ui.post('job', { job: result.job });
  return result;
}

test('a recovery key takes effect only with its saved copy, and comes before the backup', async () => {
  const label = 'Make the recovery key';
  const [{ value: earlier }] = await press('form', label);
  const [{ value: key }] = await press('form', label);
  expect(await press('action', label, { key, copy: earlier })).toMatchObject({ error: { changedNothing: true } });
  expect(await api.call('backups.recovery-key', {})).toMatchObject({ key: null });
  expect(JSON.stringify(await buttons())).not.toContain('Set up a backup');
  await press('action', label, { key, copy: key.toUpperCase() });
  expect(JSON.stringify(await buttons())).toContain('Set up a backup');
});

test('a receiver is added beside the present rules, and a test that fails says so', async () => {
  const webhook = await startWebhook();
  onTestFinished(webhook.close);
  const stepsDone = async () => (await ui.post('page', route)).blocks.find(({ kind }) => kind === 'checklist').done;
  const before = await stepsDone();
  const add = (url) => press('action', 'Add a receiver', { kind: 'webhook', url });
  expect((await add('my-topic')).error.message).toContain('http://');
  expect((await add(webhook.url)).message).toContain('was delivered');
  expect(JSON.stringify(webhook.received())).toContain('test notification');
  expect(await stepsDone()).toBe(before + 1);
  await press('action', 'Edit', { 'alerts.yaml': '# mine\nrepeat: 2h\nreceivers:\n' });
  webhook.status = 500;
  expect(await add(`${webhook.url}/other`)).toMatchObject({ tone: 'warning' });
  await eventually(async () => expect((await api.call('alerts.source', {})).source).toMatch(/# mine\nrepeat: 2h/));
}, 60_000);

test("no backup is offered on the data's own disk, and a restore erases no disk", async () => {
  const disk = (name, mountedAt, type = 'ext4') => ({
    name,
    device: name,
    id: name,
    contents: [{ type, mountedAt, uuid: '0'.repeat(36), bytes: 1, label: null }],
  });
  const disks = [disk('card', '/'), disk('data', '/mnt/a'), disk('spare', '/mnt/b'), disk('photos', null, 'exfat')];
  const results = { status: { nodes: [{ self: true }] }, 'disks.list': { node: 'a', path: '/mnt/a', disks } };
  const fake = { call: async (method) => results[method] };
  const [{ choices }] = await targetFields(fake, false);
  expect(choices.map(({ label }) => label)).toEqual(['Disk spare on a', 'S3 storage']);
  expect(await backupDiskActions(fake, false)).toMatchObject([{ confirm: expect.stringContaining('erase every') }]);
  expect(await backupDiskActions(fake, true)).toEqual([]);
});

test('an app whose catalogue cannot be asked is not shown as current', async () => {
  const app = { name: 'a', replicas: [], spec: { containers: { web: { image: 'a:1', pin: { digest: 'd' } } } } };
  const call = async (method) =>
    method === 'images.newest' ? { 'a:1': { state: 'known', digest: 'd' } } : Promise.reject(new Error('no answer'));
  expect((await readFacts({ api: { call } }, [app])).checkFailureOf(app)).toBe('no answer');
});
