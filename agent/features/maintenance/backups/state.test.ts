import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { joinParts } from '#agent/lib/services/parts-stream.ts';
import { serviceSpec } from '#agent/lib/services/spec.ts';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { substitutesOf } from './restore-plan.ts';

let mesh, a, b;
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
  agent.robonet(['store', 'restore', '--from', path('backup'), '--key-file', key, ...words]);
const itemsOf = async ({ client }) =>
  (await Array.fromAsync(client.stream('backups.state', {}))).flatMap(({ item }) => item ?? []);

beforeAll(async () => {
  mesh = await startAgents(['a', 'b']);
  [a, b] = mesh.agents;
  const workflow = 'name: tidy\nsteps:\n  one:\n    run: echo hello\n';
  for (const line of [
    `secret set token --on b --file ${file('token', 'hunter2')}`,
    'kv put colour green',
    'config set images.insecure 127.0.0.1:5000',
    'node label b room=attic',
    `operator add kim rnop1.${Buffer.from('d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a', 'hex').toString('base64url')} --role user`,
    'store retention photos 90d --yes',
    'sentinel mode observe --yes',
    `workflow apply ${file('tidy.yaml', workflow)}`,
    `alerts apply ${file('alerts.yaml', 'repeat: 2h\n')}`,
    'service run idle --replicas 0 --on b --secret TOKEN=token --yes -- sleep 1000',
    `store backup ${path('backup')}`,
  ])
    await must(a, line);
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
  const result = await restore(node, path('key'), '--yes');
  expect(result.code, result.err).toBe(0);
  const comparable = (items) =>
    JSON.stringify(
      items.map(({ kind, name, value }) => [kind, name, kind === 'secret' || value.role === 'admin' || value]).sort(),
    );
  expect(comparable(await itemsOf(node))).toBe(comparable(await itemsOf(a)).replaceAll(/\bb"/g, 'new"'));
  expect(await (await node.platform('backups').use('secrets')).read('token', 'test')).toBe('hunter2');
  await must(node, 'kv put colour red');
  expect((await restore(node, path('key'), '--yes')).code).toBe(0);
  expect((await node.client.call('kv.get', { key: 'colour' })).value).toBe('red');
});

test("the store's key opens no secret, and a script without --yes grants nothing", async () => {
  const node = await blankNode();
  expect((await restore(node, path('key'))).err).toContain('NOT restored');
  expect((await itemsOf(node)).map(({ kind }) => kind)).toEqual(['operator']);
  const { code, err } = await restore(
    node,
    file('store.key', readFileSync(path('key'), 'utf8').split('\n')[0]),
    '--yes',
  );
  expect(code).toBe(2);
  expect(err).toContain('secret token: this key lacks');
  expect(err).toContain('service idle: it needs the secret token');
});

test('an unchanged mesh adds no generation, and a new recovery key seals the secrets again', async () => {
  const generations = () => readdirSync(path('backup/mesh/generations')).length / 2;
  await must(a, `store backup ${path('backup')}`);
  expect(generations()).toBe(1);
  await must(a, 'store recovery-key --new');
  expect((await a.robonet(['store', 'recovery-key', '--key-file', path('key')])).code).toBe(1);
  await must(a, `store backup ${path('backup')}`);
  expect(generations()).toBe(2);
  expect((await must(a, 'status')).out).toMatch(/idle: backed up .* ago, never restored in a drill/);
});

test('a restore fails if the state is damaged or was never written', async () => {
  cpSync(path('backup'), path('cut'), { recursive: true });
  const check = () => a.robonet(['store', 'restore', '--from', path('cut'), '--dry-run']);
  for (const copy of ['a', 'b']) file(`cut/mesh/generations/2.${copy}`, 'rot');
  expect(await check()).toMatchObject({ code: 2, out: expect.stringContaining('2 of apps and settings: damaged') });
  rmSync(path('cut/mesh'), { recursive: true });
  expect(await check()).toMatchObject({ code: 2, out: expect.stringContaining('did not finish') });
});

test('a member without a key can neither redirect a backup, change its key, nor read what is private', async () => {
  const { key } = await a.client.call('backups.recovery-key', {});
  const requests = [
    await b.client.call('backups.set-recovery-key', { key: 'A'.repeat(43) }),
    await b.client.call('backups.schedule', { path: 'other:home', everyMs: 86_400_000, keep: 1, systemDisk: false }),
  ];
  for (const { request } of requests) expect((await b.client.call('request', { request })).phase).toBe('open');
  expect(await b.client.call('backups.recovery-key', {})).toEqual({ key, canSetAtOnce: false });
  await expect(b.client.call('backups.credentials', { path: 'other:home' })).rejects.toThrow("admin's key");
  const sealed = await text(b.client.stream('backups.blob', { kind: 'secret', id: 'token x' }));
  expect(JSON.parse(sealed).readers).toMatchObject([{ key }]);
  await expect(b.client.call('services.drill', { name: 'idle', bytes: 0 }, { body: [] })).rejects.toThrow(
    'only an admin',
  );
});

test('a definition that nobody approved gets no host path and no secret', async () => {
  const spec = serviceSpec.parse({ command: ['true'], replicas: 0, grant: { write: ['/srv/robonet-test'] } });
  await b.platform('services').store.put('trusted/definitions/forged', { spec, previous: null });
  await eventually(async () => expect((await must(a, 'status')).out).toContain('forged has data and no backup'));
  const blob = { kind: 'service', id: 'host forged /srv/robonet-test' };
  const { streams } = b.platform('backups');
  await expect(text(streams.open('a', 'backups.blob-here', blob))).rejects.toThrow('only an admin');
  await expect(text(a.client.stream('backups.blob', blob))).rejects.toThrow('not an approved host path');
  const fill = ({ client }) =>
    client.call('services.fill-host-path', { name: 'forged', node: 'a', path: '/srv/robonet-test' }, { body: [] });
  await expect(fill(b)).rejects.toThrow('only an admin');
  await expect(fill(a)).rejects.toThrow('not an approved host path');
  const upload = joinParts([[Buffer.from(JSON.stringify({ command: ['env'], secrets: { TOKEN: 'token' } }))]]);
  const results = await Array.fromAsync(
    streams.open('b', 'services.drill-here', { name: 'idle', bytes: 0 }, { upload }),
  );
  expect(results).toMatchObject([{ ok: false, text: expect.stringContaining('no longer approved') }]);
});

test('a secret whose only reader is offline keeps its earlier copy, and fails the run', async () => {
  await must(a, `secret set token --file ${file('token', 'hunter3')}`);
  await b.stop();
  onTestFinished(() => b.start());
  const run = await a.robonet(['store', 'backup', path('backup'), '--keep', '1']);
  expect(run).toMatchObject({ code: 2, err: expect.stringContaining('secret token could not be copied') });
  const key = file('key', (await must(a, 'store key')).out);
  expect((await restore(await blankNode(), key, '--dry-run')).out).toContain('would restore secret token');
});

test('nodes keep their names, and new nodes take the place of the others', () => {
  expect(Object.fromEntries(substitutesOf(['a', 'b', 'c'], ['b', 'x']))).toEqual({ a: 'x', b: 'b', c: 'x', x: 'x' });
});
