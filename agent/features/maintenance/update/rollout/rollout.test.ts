/** These agents run from source, so each restart comes back with the old version, as after a rollback. */
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import { afterAll, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { EXIT } from '#core/errors/exit-codes.ts';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { maintainerIn } from '#test/kit/release-folder.ts';
import { startWebhook } from '#test/kit/webhook.ts';
import { EXECUTABLE } from '../install/executable.ts';
import { incomingPath } from '../install/kept.ts';
import { startUpdate } from '../public/start-change.ts';
import { checkChannel } from './checks.ts';
import { streamRelease } from './pass-on.ts';
import { CHECK_KEY, CONFIRMED_KEY, NOTIFIED_PREFIX, PROGRESS_KEY, readRecords, SCHEDULED_KEY } from './records.ts';
import { readFile } from './source.ts';

const top = mkdtempSync(join(tmpdir(), 'rollout-'));
const { folder, publish, publicKey } = maintainerIn(top);
const served = (name) => readFileSync(join(folder, name), 'utf8');
const requests = [];
let isServerSlow = false;
async function serve({ url }, response) {
  requests.push(url);
  while (isServerSlow && response.write(' ')) await sleep(1_000);
  response.end(served(url));
}
const server = createServer((request, response) => void serve(request, response)).listen(0, '127.0.0.1');
await once(server, 'listening');
const url = `http://127.0.0.1:${server.address().port}`;
vi.stubGlobal('ROBONET_PUBLISHER', JSON.stringify({ url, keys: [publicKey()], formerKeys: [] }));

const webhook = await startWebhook();
const installed = [];
vi.spyOn(EXECUTABLE, 'linux').mockImplementation(({ stateDirectory }) => ({
  checkReplaceable: () => undefined,
  replace: ({ offer }) =>
    installed.push(`${stateDirectory.split('/').at(-2)}: ${readFileSync(incomingPath(stateDirectory, offer), 'utf8')}`),
}));
const mesh = await startAgents(['a', 'b']);
const [a, b] = mesh.agents;
beforeEach(() => void installed.splice(0));
afterAll(async () => {
  await mesh.stop();
  server.close();
  webhook.close();
  vi.unstubAllGlobals();
  rmSync(top, { recursive: true });
});

const update = (...words) => a.robonet(['update', ...words, '--yes']);
const status = () => a.client.call('update.status', {});
const codes = () =>
  a
    .platform('update')
    .problems('update')
    .map(({ code }) => code);
const scheduled = (fields) => {
  const signed = { manifest: served('manifest.json'), signatures: served('manifest.json.minisig') };
  const value = { id: 'own', version: '9.0.0', source: { url }, isCancelled: false, ...signed, ...fields };
  return b.platform('update').store.put(SCHEDULED_KEY, value);
};

async function failOnCanary(version) {
  await eventually(() => expect(installed).toEqual([`b: agent ${version}`]));
  const { rollout } = readRecords(b.platform('update').store);
  const early = b.platform('update').rpc.call('a', 'update.install-here', { rollout: rollout.id });
  await expect(early).rejects.toThrow('no approved rollout has reached this node');
  await b.stop();
  await b.start();
  await eventually(() => expect(codes()).toEqual(['UPDATE_STOPPED']));
  const { warnings } = await startUpdate.plan({ source: rollout.source }, { api: a.client });
  expect(warnings).toContainEqual(expect.stringContaining('has already failed on b'));
  await sleep(15_000);
  expect(installed).toHaveLength(1);
}

test('without consent nothing contacts the address, and a member starts no rollout', async () => {
  await publish('9.0.0');
  await expect(b.client.call('update.start', { dryRun: true })).rejects.toThrow('only an admin');
  await scheduled({});
  expect(await status()).toMatchObject({ defaultUrl: url, rollout: null });
  await sleep(15_000);
  expect([requests, installed]).toEqual([[], []]);
});

test("an altered manifest and a stranger's are refused, and a former key may sign beside the next", async () => {
  writeFileSync(join(folder, 'manifest.json'), served('manifest.json').replace('9.0.0', '9.0.1'));
  expect(await update('start', '--dry-run')).toMatchObject({
    code: EXIT.badInput,
    err: expect.stringContaining('modified'),
  });
  await publish('9.0.0', { keys: ['next'] });
  expect(await update('start', '--dry-run')).toMatchObject({
    code: EXIT.badInput,
    err: expect.stringContaining('trusted key'),
  });
  await publish('9.0.0', { keys: ['next', 'release'] });
  expect((await update('start', '--dry-run')).out).toContain('install roboNet 9.0.0');
  await expect(a.client.call('update.start', { build: 'earlier' })).rejects.toThrow('has changed');
  expect((await status()).rollout).toBeNull();
});

test('a download resumes from a server that ignores ranges', async () => {
  const reading = { source: { url }, signal: new AbortController().signal };
  expect(await text(readFile(reading, `robonet-linux-${process.arch}.gz`, 6, 100))).toBe('9.0.0');
});

test.each([
  ['empty', () => ''],
  ['cut short', (archive) => archive.slice(0, archive.lastIndexOf('agent 9') + 3)],
  ['altered', (archive) => archive.replace('agent 9', 'agent 8')],
  ['compressed', (archive) => gzipSync(archive)],
])('an archive that is %s is refused, by the command before it is stored', async (_name, damage) => {
  const content = Buffer.from(damage(served('robonet-update.tar')));
  writeFileSync(join(top, 'damaged.tar'), content);
  expect(await update('start', join(top, 'damaged.tar'))).toMatchObject({ code: EXIT.badInput });
  const file = 'robonet-releases/from-the-page.tar';
  await a.client.call('objects.put', { name: file }, { body: [content] });
  await expect(a.client.call('update.start', { source: { file }, dryRun: true })).rejects.toThrow('is damaged');
  expect((await a.client.call('objects.list', {})).objects).toMatchObject([{ name: file }]);
});

test('an uploaded release that fails on the canary reaches no other node', async () => {
  await publish('1.0.0', { keys: ['next', 'release'] });
  requests.length = 0;
  writeFileSync(join(top, 'alerts.yaml'), `receivers: [{ webhook: "${webhook.url}" }]`);
  expect(await a.robonet(['alerts', 'apply', join(top, 'alerts.yaml')])).toMatchObject({ code: EXIT.ok });
  const started = update('start', join(folder, 'robonet-update.tar'));
  await failOnCanary('1.0.0');
  expect(await started).toMatchObject({ code: EXIT.failed });
  expect(requests).toEqual([]);
  await eventually(() => expect(JSON.stringify(webhook.received())).toContain('1.0.0 has stopped at b'));
});

test("a refused upload leaves the rollout's own file alone", async () => {
  await publish('1.0.1', { keys: ['next'] });
  expect(await update('start', join(folder, 'robonet-update.tar'))).toMatchObject({ code: EXIT.badInput });
  const { source } = (await status()).rollout;
  expect(await a.client.call('update.start', { source, dryRun: true })).toMatchObject({ version: '1.0.0' });
  await update('cancel');
  expect(codes()).toEqual([]);
});

test('an uploaded release needs no backup, unlike a file beside it', async () => {
  await a.platform('backups').use('backups');
  const problems = () => a.platform('backups').problems('backups');
  await sleep(35_000);
  expect(problems()).toEqual([]);
  await a.client.call('objects.put', { name: 'taxes' }, { body: Readable.from([Buffer.from('1')]) });
  await sleep(35_000);
  expect(problems()).toMatchObject([{ code: 'BACKUP_MISSING' }]);
});

test('a folder that has been replaced is named, and its agent is not fetched', async () => {
  await publish('1.1.0');
  const { agents } = JSON.parse(served('manifest.json'));
  const signed = { manifest: served('manifest.json'), signatures: served('manifest.json.minisig') };
  const value = { id: 'own', version: '1.1.0', source: { url }, isCancelled: false, ...signed };
  const store = { at: () => ({ local: { get: (key) => (key === CONFIRMED_KEY ? { value } : undefined) } }) };
  const read = () =>
    text(streamRelease({ store, stateDirectory: top }, { ...agents[0], offset: 0 }, new AbortController().signal));
  expect(await read()).toBe('agent 1.1.0');
  await publish('1.2.0');
  await expect(read()).rejects.toThrow(`${url} no longer has this release`);
});

test('following an address that has never given a release is reported at once', async () => {
  await publish('9.0.0', { keys: ['next'] });
  expect(await update('follow', `${url}/`)).toMatchObject({ code: EXIT.partlyFailed });
  expect(codes()).toEqual(['RELEASE_CHECK_FAILING']);
  await a.platform('update').store.put(CHECK_KEY, { url: `${url}/`, at: 0, version: null, error: '', failures: 3 });
  await checkChannel(a.platform('update'));
  await eventually(() => expect(JSON.stringify(webhook.received())).toContain('gets no updates'));
  expect(await update('follow', '--off')).toMatchObject({ code: EXIT.ok });
  await publish('9.0.0');
  expect(await update('follow', `${url}/`, '--report-only')).toMatchObject({ code: EXIT.ok });
  await update('follow', '--off');
});

test('following is no success while its first check has not ended', async () => {
  isServerSlow = true;
  const followed = await update('follow', '--report-only');
  isServerSlow = false;
  expect(followed).toMatchObject({ code: EXIT.partlyFailed, err: expect.stringContaining('not been checked yet') });
  await eventually(async () => expect((await status()).check).not.toBeNull());
  await update('follow', '--off');
});

test('a mesh that only reports installs nothing, whatever a member writes', async () => {
  await publish('9.0.0');
  await update('follow', '--report-only');
  await scheduled({});
  await eventually(() => expect(codes()).toEqual(['RELEASE_AVAILABLE']));
  expect((await status()).rollout).toBeNull();
});

test('under a schedule, a member cannot get a release installed from another URL, version or signing key', async () => {
  await scheduled({ source: { url: `${url}/other` } });
  await update('follow', '--cron', '0 0 29 2 *');
  expect((await status()).rollout).toBeNull();
  await scheduled({ version: '1.0.0' });
  expect((await status()).rollout, 'it was cancelled').toBeNull();
  for (const [id, version, keys] of [
    ['misnamed', '8.0.0', ['release']],
    ['stranger', '9.0.0', ['next']],
  ]) {
    await publish(version, { keys });
    await scheduled({ id });
    await eventually(async () => expect((await status()).rollout.state).toBe('incomplete'));
    expect(installed).toEqual([]);
  }
  for (const key of [SCHEDULED_KEY, PROGRESS_KEY]) await a.platform('update').store.delete(key);
});

test('a schedule installs a new release, and does not repeat one that has failed', async () => {
  await publish('2.0.0');
  await update('follow', '--cron', '* * * * *');
  await sleep(120_000);
  await failOnCanary('2.0.0');
  await sleep(150_000);
  expect(installed).toHaveLength(1);
});

test('a failure that an earlier leader has only recorded is sent, and only once', async () => {
  const { store } = a.platform('update');
  const onSent = vi.fn();
  onTestFinished(store.onChange(NOTIFIED_PREFIX, onSent));
  await publish('2.0.0', { keys: ['next'] });
  const failure = { error: 'nobody was told', failures: 5, failingSince: 1 };
  await store.put(CHECK_KEY, { url, at: Date.now(), version: null, ...failure });
  await eventually(() => expect(JSON.stringify(webhook.received())).toContain('nobody was told'));
  await sleep(150_000);
  expect(readRecords(store).check.failures).toBeGreaterThan(5);
  expect(onSent).toHaveBeenCalledOnce();
});

test('a withdrawn release is no longer named once the owner has cancelled it', async () => {
  await update('follow', '--cron', '0 0 29 2 *');
  await publish('1.5.0');
  await update('cancel');
  await eventually(async () => expect((await status()).check.version).toBe('1.5.0'));
});
