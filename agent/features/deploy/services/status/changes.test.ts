/** Definitions without replicas, so that no process starts. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { runRobonet } from '#test/kit/command-line.ts';

let mesh, a, b;
beforeAll(async () => {
  mesh = await startAgents(['a', 'b']);
  [a, b] = mesh.agents;
});
afterAll(() => mesh.stop());

async function run(agent, line) {
  const { code, out, err } = await agent.robonet(line.split(' '));
  expect(code, out + err).toBe(0);
  return out + err;
}
const viewOf = async (name) => (await a.client.call('services.list', { name }))[0];
const needsApproval = async (name, spec) =>
  (await a.client.call('services.apply', { name, spec, dryRun: true })).needsApproval;

test('a stopped service is restored, and each change is recorded with its author', async () => {
  await run(a, 'service run web --replicas 0 --stop-timeout 30s -- httpd');
  const { spec } = await viewOf('web');
  await run(a, 'service stop web');
  expect((await a.robonet(['service', 'list', 'web'])).err).toContain('robonet service restore web');
  await run(a, 'service restore web');
  expect((await viewOf('web')).spec).toEqual(spec);
  const { changes } = JSON.parse(await run(a, 'service history web --json'));
  expect(changes).toMatchObject(
    ['created', 'stopped', 'restored'].map((action) => ({ action, author: expect.any(String) })),
  );
  await eventually(async () => expect(await run(a, 'timeline')).toMatch(/service web was stopped by /));
});

test('an approval covers a number of replicas, and ends when its grant is withdrawn', async () => {
  await run(a, 'service run cam --replicas 0 --user root --yes -- record');
  const { spec } = await viewOf('cam');
  expect(await needsApproval('cam', { ...spec, replicas: 2 })).toBe(true);
  await run(a, 'service update cam --yes -- record-2');
  expect(await needsApproval('cam', spec)).toBe(false);
  await run(a, 'service update cam --unset grant');
  const { previous, version } = await viewOf('cam');
  expect(await needsApproval('cam', previous)).toBe(true);
  expect((await b.client.call('services.rollback', { name: 'cam' })).request).not.toBeNull();
  expect((await viewOf('cam')).version).toBe(version);
});

test('a member without a key reaches neither the definition nor the data of a protected service', async () => {
  await run(a, 'service run db --replicas 0 --volume data -- postgres');
  const { spec, isProtected } = await viewOf('db');
  const apply = (changed) =>
    b.client.call('services.apply', { name: 'db', spec: { ...spec, ...changed }, dryRun: true });
  expect([isProtected, (await viewOf('web')).isProtected]).toEqual([true, false]);
  expect(await apply({})).toMatchObject({ change: 'unchanged', needsApproval: false });
  for (const changed of [{ command: ['cat', 'data/rows'] }, { volumes: undefined }, { generation: 1 }])
    expect((await apply(changed)).needsApproval).toBe(true);
  await expect(b.client.call('services.stop', { name: 'db' })).rejects.toMatchObject({ code: 'RN-SERVICE-004' });
  expect(await b.client.call('services.request-stop', { name: 'db', dryRun: true })).toMatchObject({
    needsApproval: true,
    request: null,
  });
  const volume = 'db/data';
  const attempts = [
    () => Array.fromAsync(b.client.stream('services.exec', { name: 'db', node: 'b', command: ['env'] })),
    () =>
      Array.fromAsync(
        b
          .platform('services')
          .streams.open('a', 'services.exec-here', { name: 'db', command: ['env'] }, { upload: [] }),
      ),
    () => b.client.call('services.restart-container', { name: 'db', dryRun: true }),
    () => Array.fromAsync(b.client.stream('volumes.export', { volume })),
    () => b.client.call('volumes.checkpoint', { volume }),
    () => b.client.call('volumes.import', { volume, dryRun: true }),
    () => b.client.call('volumes.restore', { volume, at: 0 }),
    () => b.client.call('volumes.move', { volume, to: 'b' }),
    () => b.client.call('services.missing-paths', { node: 'a', paths: ['/etc'] }),
  ];
  for (const attempt of attempts)
    await expect(attempt(), String(attempt)).rejects.toMatchObject({ code: 'RN-MESH-131' });
  const files = [{ path: '/etc/passwd', digest: '0'.repeat(64) }];
  expect((await b.client.call('apply.compare', { node: 'a', packages: [], files })).files).toEqual([
    { path: '/etc/passwd' },
  ]);
  expect(await run(b, 'volume import db/data /etc --dry-run')).toContain('would fill');

  const stopping = runRobonet(b.client.path, ['service', 'stop', 'db']);
  await eventually(async () => {
    const { approvals } = JSON.parse(await run(a, 'requests --json'));
    await run(
      a,
      `approve ${approvals.find((each) => JSON.stringify(each).includes('stop the service db')).id.slice(0, 8)}`,
    );
  });
  expect(await stopping).toMatchObject({ code: 0, out: 'Removed db.\n' });
  expect(await apply({ command: ['cat', 'data/rows'] })).toMatchObject({ change: 'created', needsApproval: true });
});

test('a scheduled backup acts as the agent only while it runs', async () => {
  const { authority } = b.platform('backups');
  const token = await authority.withToken(
    () => authority.ofAgent('backups'),
    async (given) => {
      const words = ['volume', 'import', 'db/data', '/etc', '--dry-run'];
      expect((await runRobonet(b.client.path, words, undefined, { ROBONET_SESSION: given })).code).toBe(0);
      return given;
    },
  );
  expect(authority.ofClient(undefined, token).kind).toBe('node');
});

test("one node's changes are previewed and reverted", async () => {
  const since = Date.now();
  await b.client.call('services.apply', { name: 'miner', spec: { command: ['mine'], replicas: 0 } });
  await b.client.call('services.restart', { name: 'web' });
  await b.client.call('services.stop', { name: 'web' });
  const revert = (dryRun) => a.client.call('services.revert-node', { node: b.node.status().self.aid, since, dryRun });
  const names = async () => (await a.client.call('services.list', {})).map(({ name }) => name);
  const preview = await revert(true);
  expect(await a.client.call('services.dependants', { node: b.node.status().self.aid })).toMatchObject([
    { what: 'service miner', ends: true },
  ]);
  expect([preview.reverted, await names()]).toEqual([2, ['cam', 'miner']]);
  expect(await revert(false)).toEqual(preview);
  expect([await names(), (await viewOf('web')).spec.generation]).toEqual([['cam', 'web'], undefined]);
  expect(await revert(false)).toMatchObject({ reverted: 0, skipped: 0 });
});

test('a member that erases a service and its history is named, and the service comes back', async () => {
  const since = Date.now();
  const { spec } = await viewOf('web');
  await b.platform('services').store.transact({
    writes: ['definitions', 'histories'].map((table) => ({ kind: 'delete', key: `trusted/${table}/web` })),
  });
  await eventually(async () =>
    expect((await a.client.call('services.history', { name: 'web' })).slice(-2)).toMatchObject([
      { spec },
      { action: 'stopped' },
    ]),
  );
  expect(a.node.recentEvents(3).map(({ text }) => text)).toContain('service web was stopped by b');
  expect(await a.client.call('services.revert-node', { node: b.node.status().self.aid, since })).toMatchObject({
    changes: [{ name: 'web' }],
    skipped: 0,
  });
  expect((await viewOf('web')).spec).toEqual(spec);
});

test("the agent's rollbacks to a member's version do not hide that version from an undo", async () => {
  const since = Date.now();
  const { spec } = await viewOf('web');
  const define = (api, program) => api.call('services.apply', { name: 'web', spec: { ...spec, command: [program] } });
  await define(b.client, 'theirs');
  for (let count = 0; count < 6; count += 1) {
    await define(b.client, 'failing');
    await define(a.platform('services').api, 'theirs');
  }
  await a.client.call('services.revert-node', { node: b.node.status().self.aid, since });
  expect((await viewOf('web')).spec).toEqual(spec);
});

test('a definition that an older agent stored is listed, and can be adopted and rolled back', async () => {
  const spec = { command: ['old'], replicas: 0, needs: '', on: [], env: {}, secrets: {} };
  await a
    .platform('services')
    .store.put('trusted/definitions/old', { spec, previous: { ...spec, command: ['older'] } });
  await a
    .platform('services')
    .store.put('trusted/placements/old', { replicas: [], versions: {}, proven: [(await viewOf('old')).version] });
  expect(await viewOf('old')).toMatchObject({ author: null, stalled: null, state: 'healthy' });
  await run(a, 'service update old --adopt');
  await run(a, 'service update old --rollback');
  expect(await viewOf('old')).toMatchObject({ author: expect.any(String), spec: { command: ['older'] } });
});
