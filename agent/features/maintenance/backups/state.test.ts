import { execFile } from 'node:child_process';
import fs, { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { readRecoveryFile } from '#agent/features/storage/objects/public/recovery-file.ts';
import { StoreKey } from '#agent/features/storage/objects/public/store-key.ts';
import { drillLabel } from '#agent/features/deploy/services/public/drill-copy.ts';
import { joinParts } from '#agent/platform/codec/parts-stream.ts';
import { serviceSpec } from '#agent/features/deploy/services/public/spec.ts';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { freePort } from '#test/kit/ui.ts';
import { tinyImage } from '#test/lan/stage/container-image.ts';
import { replaceBuiltins } from '#test/kit/builtins.ts';
import { unpack } from '#agent/platform/codec/payload.ts';
import { BackupFolder } from './format/backup-folder.ts';
import { checkNeeds } from './drill/drill-needs.ts';
import { coversRequest, signedWritesOf } from './public/signed-writes.ts';
import { findApp, substitutesOf } from './restore/restore-plan.ts';
import { SavedState } from './format/saved-state.ts';
import { Scheduler } from './operations/scheduler.ts';
import { LocalStorage } from './storage/local-storage.ts';
import { VolumeBackup } from './run/volume-backup.ts';

vi.mock('./public/signed-writes.ts', { spy: true });

const stagedFiles = new Map();
replaceBuiltins(fs, (real) => ({ openSync: (name, ...rest) => real.openSync(stagedFiles.get(name) ?? name, ...rest) }));

const KIM = `rnop1.${Buffer.from('d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a', 'hex').toString('base64url')}`;
const WIKI = `services: {web: {image: localhost/wiki, ports: ['80:80'], environment: {UMASK: 022}}}
x-casaos: {title: {en_US: Wiki}, port_map: '80', tips: {before_install: {en_US: Read me}}}`;

let mesh, a, b, s3Key;
const path = (name) => join(mesh.folder, name);
const file = (name, content) => {
  writeFileSync(path(name), content);
  return path(name);
};
const must = async (agent, line) => {
  const result = await agent.robonet(line.split(' '));
  expect(result.code, `${line}: ${result.out}${result.err}`).toBe(0);
  return result;
};
const blankNode = async () => {
  const blank = await startAgents(['new']);
  onTestFinished(() => blank.stop());
  return blank.agents[0];
};
const restore = (agent, key, ...words) =>
  agent.robonet(['backup', 'restore', '--from', path('backup'), '--key-file', key, ...words]);
const problemsOf = async (agent) =>
  JSON.stringify(JSON.parse((await agent.robonet(['status', '--json'])).out).problems);
const itemsOf = async ({ client }) =>
  (await Array.fromAsync(client.stream('backups.state', {}))).flatMap(({ item }) => item ?? []);
const drillOnB = async (copy) => {
  const upload = joinParts([[Buffer.from(JSON.stringify(copy))]]);
  const results = b
    .platform('backups')
    .streams.open('b', 'services.drill-here', { name: 'idle', bytes: 0 }, { upload });
  return (await Array.fromAsync(results))[0].text;
};
/** Those whose transactions the signature of the last restore would not cover. */
const unsignedFeatures = (calls) => {
  const signed = vi.mocked(signedWritesOf).mock.results.at(-1).value;
  const transactions = calls.map(([{ writes }]) =>
    writes.map((each) => ({ ...each, value: each.value && unpack(each.value) })),
  );
  const unsigned = transactions.filter((writes) => !coversRequest(signed, { writes, stored: () => undefined }));
  return [...new Set(unsigned.map(([{ key }]) => key.split('/')[0]))].sort((a, b) => a.localeCompare(b));
};
const savedState = () => {
  const key = new StoreKey(Buffer.from(readRecoveryFile(path('key')).storeKey, 'hex'));
  return SavedState.open(new BackupFolder(new LocalStorage(path('backup')), key), undefined, []);
};

beforeAll(async () => {
  mesh = await startAgents(['a', 'b']);
  [a, b] = mesh.agents;
  const workflow = 'name: tidy\nsteps:\n  one:\n    run: echo hello\n    on: b\n';
  const body = [Buffer.from(`${JSON.stringify({ folder: 'Wiki', text: WIKI })}\n`)];
  await a.client.call('catalog.add', { source: '/gone/store' }, { body });
  s3Key = await a.client.call('s3.add-key', { name: 'frame', buckets: ['photos'], readOnly: true });
  for (const line of [
    `secret set token --on b --file ${file('token', 'hunter2')}`,
    'kv put colour green',
    'config set images.insecure 127.0.0.1:5000',
    'node label b room=attic',
    `operator add kim ${KIM} --role user`,
    'store retention photos 90d --yes',
    'sentinel mode observe --yes',
    `workflow apply ${file('tidy.yaml', workflow)}`,
    `alerts apply ${file('alerts.yaml', 'rules: [{name: busy, when: cpu > 90, on: [b]}]\n')}`,
    'service run idle --replicas 0 --on b --secret TOKEN=token --yes -- sleep 1000',
  ])
    await must(a, line);
  for (const { request } of [
    await a.client.call('ui.add-device', { key: KIM, role: 'manager' }),
    await a.client.call('ui.reserve', { name: 'idle' }),
    await a.client.call('autoupdate.schedule-nodes', { on: ['b'], cron: '0 2 29 2 *' }),
  ])
    await eventually(async () => expect((await a.client.call('request', { request })).phase).toBe('done'));
  await must(a, `backup run ${path('backup')}`);
  file('key', (await must(a, 'store key')).out);
});
afterAll(() => mesh.stop());

test('a smaller mesh with other names gets the same state, and a second restore changes nothing', async () => {
  const node = await blankNode();
  const blank = await itemsOf(node);
  expect((await restore(node, path('key'), '--dry-run')).out).toContain(
    'would restore service idle, with secret token',
  );
  expect(await itemsOf(node)).toEqual(blank);
  const requests = vi.spyOn(node.node.store, 'requestApproval');
  const result = await restore(node, path('key'), '--yes');
  expect(result.code, result.err).toBe(0);
  expect(unsignedFeatures(requests.mock.calls)).toEqual([]);
  const comparable = (items) =>
    JSON.stringify(
      items.map(({ kind, name, value }) => [kind, name, kind === 'secret' || value.role === 'admin' || value]).sort(),
    );
  expect(comparable(await itemsOf(node))).toBe(
    comparable(await itemsOf(a)).replaceAll(/\bb(?="| on the schedule )/g, 'new'),
  );
  const wiki = ({ client }) => client.call('catalog.render', { app: 'wiki', name: 'wiki' });
  expect(await wiki(node)).toEqual(await wiki(a));
  const { urls } = await node.client.call('s3.enable', {
    listen: { host: '127.0.0.1', port: await freePort(), tls: 'off', allowedHosts: [] },
  });
  const signed = ['--aws-sigv4', 'aws:amz:us-east-1:s3', '-u', `${s3Key.accessKeyId}:${s3Key.secretAccessKey}`];
  const { stdout } = await promisify(execFile)('curl', [
    '-s',
    '--noproxy',
    '*',
    '-H',
    'x-amz-content-sha256: UNSIGNED-PAYLOAD',
    ...signed,
    urls[0],
  ]);
  expect(stdout).toContain('ListAllMyBucketsResult');
  expect(await problemsOf(node)).not.toContain('RESTORE_INCOMPLETE');
  expect(await (await node.platform('backups').use('secrets')).read('token', 'test')).toBe('hunter2');
  await must(node, 'kv put colour red');
  expect((await restore(node, path('key'), '--yes')).code).toBe(0);
  expect((await node.client.call('kv.get', { key: 'colour' })).value).toBe('red');

  // The same key opens the later generations, and so does the output of `store key`.
  cpSync(path('backup'), path('shared'), { recursive: true });
  await must(node, `backup run ${path('shared')} --keep 1`);
  const check = `backup restore --from ${path('shared')} --dry-run`;
  expect((await must(node, check)).err).not.toContain('colour exists');
  for (const key of [path('key'), file('later-key', (await must(node, 'store key')).out)])
    expect((await must(node, `${check} --key-file ${key}`)).err).not.toContain('colour exists');
  const mistyped = file('mistyped', readFileSync(path('key'), 'utf8').replace(/^\w{8}/, '00000000'));
  expect((await node.robonet(['backup', 'key', '--key-file', mistyped])).err).toMatch(
    /typing error in group 1.*opens nothing/s,
  );
});

test("the store's key opens no secret, and a script without --yes grants nothing", async () => {
  const node = await blankNode();
  const handedOver = JSON.parse((await must(a, 'backup key --json')).out).path;
  expect(await restore(node, handedOver)).toMatchObject({ code: 64, err: expect.stringContaining('--yes') });
  expect((await itemsOf(node)).map(({ kind }) => kind)).toEqual(['operator']);
  const { code, err } = await restore(
    node,
    file('store.key', readFileSync(path('key'), 'utf8').split('\n')[0]),
    '--yes',
  );
  expect(code).toBe(2);
  expect(err).toContain('secret token: this key lacks');
  expect(err).toContain('service idle: it needs the secret token');
  expect(await problemsOf(node)).toContain('RESTORE_INCOMPLETE');
  await must(node, 'backup restore --dismiss');
  expect(await problemsOf(node)).not.toContain('RESTORE_INCOMPLETE');
});

test('an unchanged mesh adds no generation, and a new recovery key seals the secrets again', async () => {
  const generations = () => readdirSync(path('backup/mesh/generations')).length / 2;
  await must(a, `backup run ${path('backup')}`);
  expect(generations()).toBe(1);
  expect(await problemsOf(a)).not.toContain('BACKUP_INCOMPLETE');
  const replaced = JSON.parse((await must(a, 'backup key --new --json')).out).path;
  expect(readRecoveryFile(replaced).secretsKeys).toEqual([
    ...readRecoveryFile(path('key')).secretsKeys,
    expect.any(String),
  ]);
  expect(await problemsOf(a)).toContain('needs another run');
  expect((await a.robonet(['backup', 'key', '--key-file', path('key')])).code).toBe(1);
  await must(a, `backup run ${path('backup')}`);
  expect(generations()).toBe(2);
  expect(await problemsOf(a)).not.toContain('BACKUP_INCOMPLETE');
  expect((await must(a, 'status --verbose')).out).toMatch(/idle: backed up .* ago, never restored in a drill/);
});

test('a restore fails if the state is damaged or was never written', async () => {
  cpSync(path('backup'), path('cut'), { recursive: true });
  const check = () => a.robonet(['backup', 'restore', '--yes', '--from', path('cut'), '--dry-run']);
  for (const copy of ['a', 'b']) file(`cut/mesh/generations/2.${copy}`, 'rot');
  expect(await check()).toMatchObject({ code: 2, out: expect.stringContaining('2 of apps and settings: damaged') });
  rmSync(path('cut/mesh'), { recursive: true });
  expect(await check()).toMatchObject({ code: 2, out: expect.stringContaining('did not finish') });
});

test('a dry run finds damage in each part of the state that the mesh still has', async () => {
  await must(a, `backup run ${path('rotten')}`);
  const check = () => a.robonet(['backup', 'restore', '--yes', '--from', path('rotten'), '--dry-run']);
  expect(await check()).toMatchObject({ code: 0, err: expect.stringContaining('is intact') });
  const chunks = readdirSync(path('rotten/mesh/data')).map((name) => `rotten/mesh/data/${name}`);
  const outputs = await Array.fromAsync(chunks, async (chunk) => {
    const intact = readFileSync(path(chunk));
    file(chunk, 'rot');
    const { code, out, err } = await check();
    file(chunk, intact);
    expect(code, out + err).toBe(2);
    expect(err).not.toContain('is intact');
    return out;
  });
  expect(outputs.join()).toContain('secret token: damaged');
});

test('a backup and its restore both name an app whose volumes are from different times', async () => {
  const counts = { bytes: 0, copiedBytes: 0, verifiedBytes: 0, lostChunks: 0, lostGenerations: 0 };
  const run = vi.spyOn(VolumeBackup.prototype, 'run');
  onTestFinished(() => run.mockRestore());
  run.mockResolvedValueOnce({
    ...counts,
    names: [],
    failed: [],
    torn: [{ set: 'idle', text: 'idle/data/db changed' }],
  });
  for (const line of [`backup run ${path('busy')}`, `backup restore --from ${path('busy')} --dry-run`]) {
    const { out, err, code } = await a.robonet(line.split(' '));
    expect(out + err).toContain('not in the backup: one point in time for idle: idle/data/db changed');
    expect(code).toBe(line.startsWith('backup run') ? 2 : 0);
  }
  await must(a, `backup run ${path('busy')} --off`);
});

test("a dry run and the next backup both notice that the volumes' folder is gone", async () => {
  // The state then refers to a generation of volumes that is not on the disk.
  const copied = { generation: 3, names: [], failed: [], bytes: 0, copiedBytes: 0, verifiedBytes: 0 };
  const run = vi.spyOn(VolumeBackup.prototype, 'run');
  onTestFinished(() => run.mockRestore());
  run.mockResolvedValueOnce({ ...copied, torn: [], lostChunks: 0, lostGenerations: 0 });
  await must(a, `backup run ${path('bare')}`);
  expect(await a.robonet(['backup', 'restore', '--yes', '--from', path('bare'), '--dry-run'])).toMatchObject({
    code: 2,
    out: expect.stringContaining('generation 3 of volumes: missing'),
  });
  expect(await a.robonet(['backup', 'run', path('bare')])).toMatchObject({
    code: 2,
    err: expect.stringContaining('generation 3 of the volumes has vanished'),
  });
  await must(a, `backup run ${path('bare')}`);
  await must(a, `backup restore --from ${path('bare')} --dry-run`);
});

test('a member without a key can neither redirect a backup, change its key, nor read what is private', async () => {
  const { key } = await a.client.call('backups.recovery-key', {});
  const requests = [
    await b.client.call('backups.set-recovery-key', { key: 'A'.repeat(43) }),
    await b.client.call('backups.schedule', { path: 'other:home', everyMs: 86_400_000, keep: 1, systemDisk: false }),
  ];
  for (const { request } of requests) expect((await b.client.call('request', { request })).phase).toBe('open');
  expect(await b.client.call('backups.recovery-key', {})).toMatchObject({ key, canSetAtOnce: false });
  await expect(b.client.call('backups.credentials', { path: 'other:home' })).rejects.toThrow('only an admin');
  const read = (id) => text(b.client.stream('backups.blob', { kind: 'secret', id }));
  await expect(read('token outdated')).rejects.toThrow('another version');
  const sealed = await read((await itemsOf(b)).find(({ name }) => name === 'token').blobs[0].id);
  expect(JSON.parse(sealed).readers).toMatchObject([{ key }]);
  await expect(b.client.call('services.drill', { name: 'idle', bytes: 0 }, { body: [] })).rejects.toThrow(
    'only an admin',
  );
});

test("a member without a key cannot end the warning about an admin's restore", async () => {
  const result = { from: '/mnt/usb', isSuccessor: false, isFinished: true, missing: ['service wiki'], more: 0 };
  await a.client.call('backups.record-restore', result);
  await expect(b.client.call('backups.record-restore', { ...result, missing: [] })).rejects.toThrow('only an admin');
  await must(a, 'backup restore --dismiss');
  await b.client.call('backups.record-restore', { ...result, missing: [] });
});

test('a definition that nobody approved gets no host path and no secret', async () => {
  const spec = serviceSpec.parse({ command: ['true'], replicas: 0, grant: { write: ['/srv/robonet-test'] } });
  await b.platform('services').store.put('trusted/definitions/forged', { spec, previous: null });
  await eventually(async () =>
    expect((await must(a, 'status --verbose')).out).toContain('forged has data and no backup'),
  );
  const blob = { kind: 'service', id: 'host forged /srv/robonet-test' };
  const { streams } = b.platform('backups');
  await expect(text(streams.open('a', 'backups.blob-here', blob))).rejects.toThrow('only an admin');
  await expect(text(a.client.stream('backups.blob', blob))).rejects.toThrow('not an approved host path');
  const job = { source: { ...blob, node: a.platform('backups').members.self().aid }, excludes: [] };
  const restic = ({ client }) => text(client.stream('backups.restic', { job }, { body: [] }));
  const here = streams.open('a', 'backups.restic-here', { ...job, isScheduled: true });
  await expect(text(here)).rejects.toThrow('only an admin');
  await expect(restic(b)).rejects.toThrow('only an admin');
  await expect(restic(a)).rejects.toThrow('not an approved host path');
  const fill = ({ client }) =>
    client.call('services.fill-host-path', { name: 'forged', node: 'a', path: '/srv/robonet-test' }, { body: [] });
  await expect(fill(b)).rejects.toThrow('only an admin');
  await expect(fill(a)).rejects.toThrow('not an approved host path');
  expect(await drillOnB({ spec: { command: ['env'], secrets: { TOKEN: 'token' } } })).toContain('no longer approved');
});

test('only an admin reads the files of a protected or removed app, or of a host path', async () => {
  const job = { source: { service: 'idle', volume: 'data' }, excludes: [] };
  await expect(text(b.client.stream('backups.restic', { job }, { body: [] }))).rejects.toThrow('only an admin');
  for (const wanted of ['idle/data', 'forged/../idle/data', 'removed/data', '/srv/films']) {
    const request = { target: path('backup'), path: wanted, isListing: false };
    const here = b.platform('backups').streams.open('a', 'backups.browse-here', request);
    await expect(text(here)).rejects.toThrow('only an admin');
  }
  const listing = a.client.call('backups.files', { target: path('backup'), path: 'idle/data' });
  await expect(listing).rejects.toThrow('the backup has no idle/data');
});

test("a drill uses the backup's secrets if it has the recovery key, and otherwise only unchanged ones", async () => {
  const saved = await savedState();
  const app = findApp('idle', saved.manifest.items);
  const { key: recoveryKey } = await a.client.call('backups.recovery-key', {});
  const check = async (changes) =>
    checkNeeds(app, { client: a.client, saved, current: await itemsOf(a), recoveryKey, ...changes });
  expect(await check({})).toEqual({ caveats: [expect.stringContaining('recovery key')] });
  const partial = { ...app, omitted: ['/srv/films of idle'] };
  const sources = { client: a.client, saved, current: await itemsOf(a), recoveryKey };
  expect((await checkNeeds(partial, sources)).caveats).toContain('not in the backup: /srv/films of idle');
  await expect(check(readRecoveryFile(path('key')))).rejects.toThrow('another secrets key');
  await expect(check({ recoveryKey: 'other' })).rejects.toThrow('earlier recovery key');
  await must(a, `secret set token --file ${file('token', 'changed')}`);
  await expect(check({})).rejects.toThrow('has changed since');

  const { secrets } = await check(readRecoveryFile(file('key', (await must(a, 'store key')).out)));
  const openOn = async (agent) =>
    (await agent.platform('backups').use('secrets')).open(drillLabel('token'), secrets.token);
  expect([await openOn(a), await openOn(b)]).toEqual([undefined, 'hunter2']);
  expect(await drillOnB({ spec: app.value.spec, secrets })).toBe('it has no containers');
  expect(await drillOnB({ spec: app.value.spec, secrets: {} })).toBe('b may not read the secret token');
});

test('on another architecture, an app returns with its source once its image is pushed again', async () => {
  const prepare = async (agent, architecture) => {
    agent.platform('apps').announce({ skills: [CONTAINERS_SKILL] });
    const archive = await tinyImage({ name: 'localhost/tiny:1', text: 'tiny', architecture });
    await must(agent, `image push ${file('image.tar', archive)}`);
  };
  await prepare(a, process.arch);
  file('compose.yaml', 'services: {web: {image: localhost/tiny:1}}\nx-robonet: {replicas: 0, on: [a]}');
  await must(a, `app up ${mesh.folder} --name notes --yes`);
  await must(a, `backup run ${path('backup')} --exclude /srv/robonet-test`);
  const key = file('key', (await must(a, 'store key')).out);
  const saved = await savedState();
  const checkImage = () => checkNeeds(findApp('notes', saved.manifest.items), { saved, ...readRecoveryFile(key) });
  expect((await checkImage()).caveats).toEqual([]);
  vi.spyOn(saved, 'read').mockReturnValueOnce([Buffer.from('other content')]);
  await expect(checkImage()).rejects.toThrow('does not match its digest');

  const other = process.arch === 'x64' ? 'arm64' : 'x64';
  stagedFiles.set('/proc/sys/kernel/arch', file('arch', other === 'x64' ? 'x86_64' : 'aarch64'));
  onTestFinished(() => stagedFiles.clear());
  const node = await blankNode();
  const restoreApp = () => restore(node, key, 'notes', '--yes');
  expect(await restoreApp()).toMatchObject({ code: 2, err: expect.stringContaining(`push it for ${other}`) });
  await prepare(node, other);
  const { code, err } = await restoreApp();
  expect(code, err).toBe(0);
  expect((await node.client.call('services.source', { name: 'notes' })).source.on).toEqual(['new']);
});

test("a schedule's reads are no activity for Sentinel, and another target does not hide its failed drill", async () => {
  const paused = vi.spyOn(Scheduler.prototype, 'check').mockReturnValue();
  onTestFinished(() => paused.mockRestore());
  const seen = [];
  onTestFinished(a.platform('volumes').activity.subscribe((_from, kind) => kind === 'files' && seen.push(kind)));
  const countsAsRead = async (isScheduledBackup) => {
    const input = { service: 'none', name: 'data', isScheduledBackup };
    await expect(text(b.platform('volumes').streams.open('a', 'volumes.pack', input))).rejects.toThrow('none');
    return seen.splice(0).length > 0;
  };
  const settled = ({ request }) => a.platform('backups').approvals.settled(request);
  const place = { node: 'b', path: '/mnt/usb' };
  expect(await countsAsRead(true)).toBe(true);
  await settled(await a.client.call('backups.schedule', { ...place, everyMs: 60_000, keep: 1, systemDisk: false }));
  expect([await countsAsRead(true), await countsAsRead(false)]).toEqual([false, true]);

  await a.client.call('backups.record-drill', { name: 'idle', ok: false, text: 'rot', target: place.path });
  await a.client.call('backups.record-drill', { name: 'idle', ok: true, text: '', target: 'other:home' });
  expect(await problemsOf(a)).toContain('BACKUP_DRILL_FAILED');
  await settled(await a.client.call('backups.forget', place));
  expect(await problemsOf(a)).not.toContain('BACKUP_DRILL_FAILED');
  await b.node.store.get('store/');
});

test('a secret whose only reader is offline keeps its earlier copy, and fails the run', async () => {
  await must(a, `secret set token --file ${file('token', 'hunter3')}`);
  await b.stop();
  onTestFinished(() => b.start());
  const run = await a.robonet(['backup', 'run', path('backup'), '--keep', '1']);
  expect(run).toMatchObject({ code: 2, err: expect.stringContaining('secret token could not be copied') });
  const key = file('key', (await must(a, 'store key')).out);
  const { out, err } = await restore(await blankNode(), key, '--dry-run');
  expect(out).toContain('would restore secret token');
  expect(err).toContain('not in the backup: the latest changes of secret token');

  await a.robonet(['backup', 'run', path('without-secret')]);
  const check = await a.robonet(['backup', 'restore', '--yes', '--from', path('without-secret'), '--dry-run']);
  expect(check.err).toContain('not in the backup: content of the secret token');
});

test('a schedule whose node has left is reported at once, and can be ended', async () => {
  const pair = await startAgents(['stays', 'goes']);
  onTestFinished(() => pair.stop());
  const [stays, goes] = pair.agents;
  const paused = vi.spyOn(Scheduler.prototype, 'check').mockReturnValue();
  onTestFinished(() => paused.mockRestore());
  const settings = { node: 'goes', path: '/mnt/usb', everyMs: 86_400_000, keep: 1, systemDisk: false };
  await stays.platform('backups').approvals.settled((await stays.client.call('backups.schedule', settings)).request);
  expect(await problemsOf(stays)).not.toContain('BACKUP_FAILED');
  await must(goes, 'leave');
  await eventually(async () => expect(await problemsOf(stays)).toContain('its node is no longer a member'));
  await must(stays, /end it with `robonet (.*?)`/.exec(await problemsOf(stays))[1]);
  expect(await problemsOf(stays)).not.toContain('BACKUP_FAILED');
});

test('nodes keep their names, and new nodes take the place of the others', () => {
  expect(Object.fromEntries(substitutesOf(['a', 'b', 'c'], ['b', 'x']))).toEqual({ a: 'x', b: 'b', c: 'x', x: 'x' });
});
