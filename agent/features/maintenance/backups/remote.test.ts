/** Real rclone, with another mesh's S3 endpoint and with a folder behind an alias. */
import { randomBytes } from 'node:crypto';
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { startAgents } from '#test/kit/agents.ts';
import { startFaultyProxy } from '#test/kit/faulty-proxy.ts';
import { Fault } from '#core/errors/fault.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { errors } from './storage/errors.ts';
import { Rclone } from './storage/rclone.ts';
import { withLock } from './target/target-lock.ts';

// A process would load the whole source again.
vi.mock('./worker/start-worker.ts', () => ({
  runWorker: ({ authority, features, stateDirectory }, { task, by, signal }, onEvent) =>
    authority.withToken(by, async (token) => {
      const { work } = await import('./worker/main.ts');
      await work({ socket: join(stateDirectory, '../agent.sock'), token, task }, async () => features, onEvent, signal);
    }),
}));

let mesh, a;
const path = (name) => join(mesh.folder, name);
const store = (...words) => a.robonet(['store', ...words]);
const backups = (...words) => a.robonet(['backup', ...words]);
const backup = (name, ...words) => backups('run', `my-disk:${name}`, '--credentials', path('rclone.conf'), ...words);
const put = (content) => a.client.call('objects.put', { name: 'doc' }, { body: [Buffer.from(content)] });
const intercept = (handle) => {
  const { request } = Rclone.prototype;
  vi.spyOn(Rclone.prototype, 'request').mockImplementation(async function (...values) {
    if (handle(...values) === 'fail') throw new Fault(errors.backupCredentialsRefused, 'denied');
    return request.apply(this, values);
  });
};
const shortenWaits = () => {
  const sleep = systemClock.sleep.bind(systemClock);
  vi.spyOn(systemClock, 'sleep').mockImplementation((ms, options) => sleep(options ? ms : Math.min(ms, 20), options));
};

beforeAll(async () => {
  mesh = await startAgents(['a']);
  [a] = mesh.agents;
  mkdirSync(path('disk'));
  writeFileSync(path('rclone.conf'), `[my-disk]\ntype = alias\nremote = ${path('disk')}\n`);
});
afterAll(() => mesh.stop());
afterEach(() => vi.restoreAllMocks());

test("the address and the recovery key are enough to restore from another mesh's S3 endpoint", async () => {
  const other = await startAgents(['friend']);
  onTestFinished(() => other.stop());
  const [friend] = other.agents;
  writeFileSync(
    path('s3.env'),
    (await friend.robonet(['store', 's3', '--listen', '127.0.0.1:19452', '--tls', '--env'])).out,
  );
  const content = randomBytes(2_500_000);
  await put(content);
  expect((await backups('run', 's3://bucket/home', '--credentials', path('s3.env'))).err).toContain('--print-cert');
  const certificate = (await friend.robonet(['store', 's3', '--print-cert'])).out;
  appendFileSync(path('s3.env'), certificate);
  writeFileSync(path('wrong.env'), `${certificate}AWS_ACCESS_KEY_ID=wrong\nAWS_SECRET_ACCESS_KEY=wrong`);
  const refused = await backups('run', 's3:https://127.0.0.1:19452/bucket/home', '--credentials', path('wrong.env'));
  expect(refused.err).toContain('refuses these credentials');
  const first = await backups('run', 's3://bucket/home', '--credentials', path('s3.env'));
  expect(first).toMatchObject({ code: 0, err: expect.stringContaining('Your recovery key is in') });
  expect(first.out).toContain('backed up doc');
  expect(await a.client.call('operations.list', {})).toMatchObject([{ kind: 'backups.single-run', state: 'done' }]);
  writeFileSync(path('key'), (await store('key')).out);
  const restored = await friend.robonet([
    'backup',
    'restore',
    '--yes',
    '--from',
    's3://bucket/home',
    '--key-file',
    path('key'),
  ]);
  expect(restored.code, restored.err).toBe(0);
  expect((await buffer(friend.client.stream('objects.get', { name: 'doc' }))).equals(content)).toBe(true);
});

test('a bucket with Object Lock takes a backup and returns it, although requests fail or break off', async () => {
  const other = await startAgents(['friend']);
  onTestFinished(() => other.stop());
  const { out } = await other.agents[0].robonet(['store', 's3', '--listen', '127.0.0.1:19453', '--env']);
  const proxy = await startFaultyProxy(19_453, { failsOneIn: 12, hasObjectLock: true });
  onTestFinished(() => proxy.close());
  writeFileSync(path('faulty.env'), out.replaceAll('19453', String(proxy.port)));
  const options = ['s3://locked/home', '--credentials', path('faulty.env')];
  const content = randomBytes(2_500_000);
  await put(content);
  const made = await backups('run', ...options);
  expect(made.code, made.err).toBe(0);
  await put('other');
  proxy.faults.cutsLargeDownloads = 2;
  const restored = await backups('restore', '--files', 'doc', '--yes', '--from', ...options);
  expect(restored.code, restored.err).toBe(0);
  expect((await buffer(a.client.stream('objects.get', { name: 'doc' }))).equals(content)).toBe(true);
  expect(proxy.faults.cutsLargeDownloads).toBe(0);
}, 60_000);

test('a target that refuses deletes and overwrites keeps every generation, in the layout of a folder', async () => {
  intercept((method, file) => method !== 'GET' && existsSync(path(`disk/locked/${file}`)) && 'fail');
  await put('first');
  await backup('locked', '--keep', '1');
  await put('second');
  expect(await backup('locked')).toMatchObject({ code: 0, err: expect.stringContaining('refuses deletes') });
  expect((await backup('locked', '--keep', '2')).code).toBe(0);
  expect((await backups('restore', '--yes', '--from', path('disk/locked'), '--generation', '1')).code).toBe(0);
  expect((await store('get', 'doc', '-')).out).toBe('first');
  vi.restoreAllMocks();
  await backup('locked', '--keep', '1');
  expect(readdirSync(path('disk/locked/data'))).toHaveLength(1);
});

test('a cut upload of a generation is no damage, and a repair never overwrites the only intact copy', async () => {
  await put('content');
  await backup('cut');
  truncateSync(path('disk/cut/generations/1.b'), 5);
  writeFileSync(path('disk/cut/generations/2.a'), 'cut');
  const written = [];
  intercept((method, file) => method === 'POST' && file.startsWith('generations/') && written.push(file));
  expect((await backup('cut')).code).toBe(0);
  expect(written).toEqual(['generations/1.b', 'generations/1.a']);
});

test('a download that fails is not taken for a damaged generation', async () => {
  await backups('run', path('disk/flaky'));
  shortenWaits();
  intercept(
    (method, file) =>
      method === 'GET' && /^generations\/./.test(file) && rmSync(path(`disk/flaky/${file}`), { force: true }),
  );
  expect((await backup('flaky')).err).toContain('cannot be reached');
  expect(readdirSync(path('disk/flaky/generations'))).toEqual(['1.b']);
});

test('a second run to the same target is refused', async () => {
  const second = await withLock(a.client, 'my-disk:busy', new AbortController().signal, () => backup('busy'));
  expect(second.err).toContain('another backup is writing');
});

test('a backup of version 0.2 restores with its store.key, also after it was copied to a remote target', async () => {
  cpSync('test/fixtures/backup-eaa91080', path('disk/old'), { recursive: true });
  const options = ['--key-file', path('disk/old/store.key'), '--credentials', path('rclone.conf')];
  const checked = await backups('restore', '--yes', '--from', path('disk/old/backup'), ...options, '--dry-run');
  expect(checked).toMatchObject({ code: 0, err: expect.stringContaining('an earlier version wrote it') });
  expect((await backups('restore', '--yes', '--from', 'my-disk:old/backup', ...options)).code).toBe(0);
  expect((await store('get', 'note.txt', '-')).out).toBe('written by 0.2');
});

test('the upload of a large object resumes, and only a damaged part is sent again', async () => {
  const content = randomBytes(17 * 1024 ** 2);
  const { version } = await put(content);
  const sent = [];
  intercept((method, file) => {
    const isPart = method === 'POST' && new RegExp(`${version}\\.\\d$`).test(file);
    return isPart && sent.push(file.at(-1)) === 2 && 'fail';
  });
  expect((await backup('large')).code).toBe(1);
  expect((await backup('large')).code).toBe(0);
  writeFileSync(path(`disk/large/data/${version}.1`), 'rot', { flag: 'r+' });
  expect((await backup('large', '--verify')).err).toContain('repaired: doc');
  expect(sent).toEqual(['0', '1', '1', '1']);
  await put('small');
  await backups('restore', '--files', 'doc', '--yes', '--from', path('disk/large'));
  expect((await buffer(a.client.stream('objects.get', { name: 'doc' }))).equals(content)).toBe(true);
  await put('small');
  await backup('large', '--keep', '1', '--allow-shrink');
  expect(readdirSync(path('disk/large/data')).join()).not.toContain(version);
});
