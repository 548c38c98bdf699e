import { randomBytes } from 'node:crypto';
import {
  closeSync,
  existsSync,
  mkdtempSync,
  openSync,
  readdirSync,
  renameSync,
  rmSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { runRobonet } from '#test/kit/command-line.ts';
import { documents } from './documents.ts';
import { StoreCopy } from './store-files.ts';

let mesh, a, b, c, disk;
const photo = randomBytes(50_000);
beforeAll(async () => {
  mesh = await startAgents(['a', 'b', 'c']);
  [a, b, c] = mesh.agents;
  // Another file system than the state folders'.
  disk = mkdtempSync('/dev/shm/disk-');
  await put(a, 'kept', photo);
  // Nodes agree on who reports a purge only once each knows that the others have the key.
  for (const { client } of mesh.agents)
    await eventually(async () =>
      expect((await client.call('objects.status', {})).nodes.map(({ hasKey }) => hasKey)).toEqual([true, true, true]),
    );
});
afterAll(async () => {
  await mesh.stop();
  for (const path of [disk, `${disk}.away`]) rmSync(path, { recursive: true, force: true });
});

const store = (agent, ...words) => agent.robonet(['store', ...words]);
const withoutKey = (agent, ...words) =>
  runRobonet(agent.client.path, ['store', ...words], undefined, { HOME: join(mesh.folder, 'nobody') });
const json = async (agent, ...words) => {
  const document = JSON.parse((await store(agent, ...words, '--json')).out);
  return documents[document.type]?.parse(document) ?? document;
};
const put = (agent, name, content) => agent.client.call('objects.put', { name }, { body: [Buffer.from(content)] });
const get = (agent, name) => buffer(agent.client.stream('objects.get', { name }));
const folderOf = (agent) =>
  join(agent.platform('objects').directory, readdirSync(agent.platform('objects').directory)[0]);
const chunkCount = (agent) => readdirSync(join(folderOf(agent), 'chunks')).length;
const codes = (agent) =>
  agent
    .platform('objects')
    .problems()
    .map(({ code }) => code)
    .filter((code) => /^(OBJECT|STATE)_/.test(code));

test("a lone node's purge is hidden, named in the timeline and restorable; an admin's frees the space", async () => {
  const events = [];
  const unsubscribe = [a, b, c].map(({ node }) =>
    node.onEvent(({ code, text }) => code === 'OBJECT_PURGED' && events.push(text)),
  );
  const content = randomBytes(9_000);
  await put(a, 'photos/cat', content);
  expect(await withoutKey(c, 'rm', '--purge', '-r', 'photos')).toMatchObject({
    code: 0,
    err: expect.stringContaining('keep the data'),
  });
  expect((await json(a, 'ls', 'photos')).objects).toEqual([]);
  await eventually(() =>
    expect(events).toEqual(Array(2).fill('1 stored version of "photos/cat" (8.8 KiB) was purged by c')),
  );
  for (const stop of unsubscribe) stop();
  expect((await json(b, 'purged')).versions).toMatchObject([
    { object: { name: 'photos/cat', author: 'a' }, purgedBy: 'c' },
  ]);
  const user = a.platform('objects').as({ kind: 'key', name: 'app', node: '', role: 'user' });
  await expect(user.api.call('objects.restore', { name: 'photos/cat' })).rejects.toThrow('only an admin');
  await expect(c.client.call('objects.restore', { name: 'photos/cat' })).rejects.toThrow('only an admin');
  const undone = await b.client.call('objects.revert-node', { node: c.node.status().self.aid, since: 0, dryRun: true });
  expect(undone.skips).toContainEqual({ name: 'photos/cat', reason: expect.stringContaining('only an admin') });
  expect((await store(a, 'restore', '-r', 'photos')).code).toBe(0);
  await eventually(() =>
    expect(a.node.recentEvents(50).map(({ text }) => text)).toContainEqual(
      expect.stringMatching(/"photos\/cat" .* was restored by \S+ on a/),
    ),
  );
  expect(await get(b, 'photos/cat')).toEqual(content);
  expect(await json(a, 'rm', '--purge', '-r', 'photos')).toMatchObject({ held: false });
  await eventually(() => expect([a, b, c].map(chunkCount)).toEqual([1, 1, 1]));
});

test('status accounts for old versions, purged versions and uploads, and each is freed alone', async () => {
  for (const size of [5_000, 6_000]) await put(a, 'docs/x', randomBytes(size));
  await put(a, 'docs/y', randomBytes(7_000));
  await withoutKey(c, 'rm', '--purge', 'docs/y');
  const upload = { name: 'docs/z', upload: '1'.repeat(32) };
  await a.client.call('objects.upload-begin', { ...upload, metadata: {} });
  await a.client.call('objects.upload-part', { ...upload, number: 1 }, { body: [randomBytes(8_000)] });
  const sizes = async () =>
    json(b, 'status').then(({ bytes, oldVersions, purged, uploads }) => [
      bytes,
      oldVersions.bytes,
      purged.bytes,
      uploads.bytes,
    ]);
  expect((await store(a, 'prune', '--old-versions', '--dry-run')).out).toContain('1 old version');
  expect(await json(a, 'prune', '--old-versions', '--purged', '--uploads', 'doc')).toMatchObject({ versions: 0 });
  expect(await sizes()).toEqual([56_000, 5_000, 7_000, 8_000]);
  for (const [flag, left] of [
    ['--uploads', [5_000, 7_000, 0]],
    ['--old-versions', [0, 7_000, 0]],
    ['--purged', [0, 0, 0]],
  ] as const) {
    expect((await store(a, 'prune', flag, 'docs')).code).toBe(0);
    await eventually(async () => expect(await sizes()).toEqual([56_000, ...left]));
  }
  await eventually(() => expect([a, b, c].map(chunkCount)).toEqual([2, 2, 2]));
  await store(a, 'rm', 'docs/x');
  expect((await store(a, 'prune', '--old-versions', 'docs', '--dry-run')).out).toContain('1 old version ');
  await store(a, 'restore', 'docs/x');
  expect(await json(a, 'retention', 'docs/', '2d')).toMatchObject({
    folders: [{ folder: 'docs', keepMs: 172_800_000 }],
  });
  expect((await store(a, 'retention', 'docs/sub', '2d')).err).toContain('not a top-level folder');
});

test('a damaged index is set aside and rebuilt, and so is one that is deleted while the agent runs', async () => {
  await b.stop();
  const descriptor = openSync(join(folderOf(b), 'index.sqlite'), 'r+');
  writeSync(descriptor, Buffer.alloc(4_096), 0, 4_096, 8_192);
  closeSync(descriptor);
  await b.start();
  await eventually(async () => expect(await get(b, 'kept')).toEqual(photo));
  expect(readdirSync(folderOf(b))).toContain('index.sqlite.damaged-1');
  rmSync(join(folderOf(b), 'index.sqlite'));
  await eventually(() => expect(existsSync(join(folderOf(b), 'index.sqlite'))).toBe(true));
  await eventually(async () => expect([await get(b, 'kept'), codes(b), chunkCount(b)]).toEqual([photo, [], 2]));
});

test('the store moves to a data disk, stops while that is missing, and moves back', async () => {
  expect((await store(b, 'disk', mesh.folder)).err).toContain('is on the system disk');
  expect((await store(b, 'disk', disk, '--dry-run')).out).toContain('move');
  expect(readdirSync(disk)).toEqual([]);
  expect(await json(b, 'disk', disk)).toMatchObject({ path: disk, problem: null });
  const stored = () => readdirSync(folderOf(b)).filter((name) => !name.includes('damaged'));
  expect([stored(), await get(b, 'kept')]).toEqual([['key'], photo]);
  renameSync(disk, `${disk}.away`);
  await eventually(() => expect(codes(b)).toEqual(['OBJECT_DISK_MISSING']));
  await expect(get(b, 'kept')).rejects.toThrow('is not mounted');
  expect((await store(b, 'disk', '--system')).err).toContain('--replace');
  await put(a, 'meanwhile', randomBytes(5_000));
  expect([existsSync(disk), stored()]).toEqual([false, ['key']]);
  renameSync(`${disk}.away`, disk);
  await eventually(async () =>
    expect([(await json(b, 'where', 'meanwhile')).holders.length, codes(b)]).toEqual([3, []]),
  );
  expect(await json(b, 'disk', '--system')).toMatchObject({ path: null });
  expect([chunkCount(b), await get(b, 'kept')]).toEqual([3, photo]);
});

test('a move fails if the old or the new disk is unmounted meanwhile, and the store stays whole', async () => {
  const { finish } = StoreCopy.prototype;
  for (const [target, path] of [
    [disk, null],
    ['--system', disk],
  ]) {
    const unmounting = vi.spyOn(StoreCopy.prototype, 'finish').mockImplementation(function () {
      renameSync(disk, `${disk}.away`);
      return finish.call(this);
    });
    const { err } = await store(b, 'disk', target);
    unmounting.mockRestore();
    rmSync(disk, { recursive: true, force: true });
    renameSync(`${disk}.away`, disk);
    expect([err, await json(b, 'disk')]).toMatchObject([
      expect.stringContaining('was unmounted'),
      { path, problem: null },
    ]);
    expect((await store(b, 'disk', target)).code).toBe(0);
  }
  expect([chunkCount(b), await get(b, 'kept')]).toEqual([3, photo]);
});

test("holders count a node's overwrites, and its changes are reverted", async () => {
  const since = Date.now();
  const seen = [];
  const unsubscribe = a
    .platform('objects')
    .activity.subscribe((from, kind, { harmsOthers }) => seen.push([from, kind, harmsOthers]));
  await put(c, 'kept', 'bad');
  await withoutKey(c, 'rm', 'kept');
  unsubscribe();
  const node = c.node.status().self.aid;
  expect(seen).toEqual([
    [node, 'overwrites', true],
    [node, 'deletions', false],
  ]);
  for (const [dryRun, reverted] of [
    [true, 1],
    [false, 1],
    [false, 0],
  ])
    expect(await a.client.call('objects.revert-node', { node, since, dryRun })).toMatchObject({ reverted, skipped: 0 });
  expect(await get(b, 'kept')).toEqual(photo);
});

test("what an operator stored through a node is not that node's own", async () => {
  const file = join(mesh.folder, 'letter');
  writeFileSync(file, 'good');
  for (const name of ['relayed/one', 'relayed/two']) expect((await store(c, 'put', file, name)).code).toBe(0);
  const seen = [];
  const unsubscribe = a
    .platform('objects')
    .activity.subscribe((_from, kind, { harmsOthers }) => seen.push([kind, harmsOthers]));
  await put(c, 'relayed/one', 'bad');
  await put(c, 'relayed/one', 'worse');
  await withoutKey(c, 'rm', '--purge', 'relayed/two');
  await eventually(() =>
    expect(seen).toEqual([
      ['overwrites', true],
      ['overwrites', false],
      ['deletions', true],
    ]),
  );
  unsubscribe();
});

test('a quarantined node is told so when it writes or reads', async () => {
  const restrict = (entries) => [a, b].forEach(({ node }) => node.restrict(new Map(entries)));
  await put(c, 'before', 'x');
  restrict([[c.node.status().self.aid, 'quarantine']]);
  const errors = [];
  for (const content of ['x', 'x', photo]) errors.push(await put(c, 'refused', content).catch((error) => error));
  // It would otherwise answer from an index that misses the others' changes.
  const own = await c.platform('s3').use('objects');
  errors.push(await c.client.call('objects.stat', { name: 'before' }).catch((error) => error));
  errors.push(await own.open({ name: 'S3', via: 's3' }).catch((error) => error));
  expect((await own.open()).stat('before')).toMatchObject({ size: 1 });
  restrict([]);
  expect(errors).toMatchObject(
    Array(5).fill({ code: 'RN-MESH-030', message: expect.stringContaining('robonet sentinel release c') }),
  );
  await eventually(() => put(c, 'after', 'x'));
});

test('removing a holder rotates the key for new data, and the recovery key then covers both', async () => {
  // The mesh makes b and c voters by itself. While it has promoted only c, stopping c would take the quorum.
  await eventually(() => expect(mesh.agents.map(({ node }) => node.status().mesh.voters)).toEqual([3, 3, 3]));
  await c.stop();
  // If c was leading, the command says to try again until another voter is elected.
  await eventually(async () => {
    const { code, err } = await a.robonet(['node', 'forget', 'c', '--yes']);
    expect(code, err).toBe(0);
  });
  await eventually(async () =>
    expect(await Promise.all([a, b].map(({ client }) => client.call('objects.data-keys', {})))).toMatchObject([
      { length: 1 },
      { length: 1 },
    ]),
  );
  const before = chunkCount(b);
  await put(a, 'again', photo);
  // Under the old key, equal content would share its chunk.
  expect([chunkCount(b), await get(b, 'again'), await get(b, 'kept')]).toEqual([before + 1, photo, photo]);
  const file = join(mesh.folder, 'store.key');
  writeFileSync(file, (await store(a, 'key')).out);
  for (const agent of [a, b]) await agent.stop();
  for (const agent of [a, b])
    for (const name of readdirSync(folderOf(agent))) if (name.startsWith('key')) rmSync(join(folderOf(agent), name));
  for (const agent of [a, b]) await agent.start();
  await eventually(async () => expect((await store(a, 'key', '--import', file)).code).toBe(0));
  await eventually(async () => expect([await get(b, 'again'), await get(b, 'kept')]).toEqual([photo, photo]));
});

test('a sole node frees its purges itself, and never lists an index that it could not rebuild', async () => {
  const alone = await startAgents(['alone']);
  try {
    const [agent] = alone.agents;
    await put(agent, 'purged', randomBytes(5_000));
    await agent.client.call('objects.remove', { name: 'purged', purge: true });
    await eventually(() => expect(chunkCount(agent)).toBe(0));
    await put(agent, 'x', photo);
    const restartWithout = async (...names) => {
      await agent.stop();
      for (const name of names) rmSync(join(folderOf(agent), name));
      await agent.start();
    };
    await restartWithout('index.sqlite');
    expect(await get(agent, 'x')).toEqual(photo);
    await restartWithout('index.sqlite', 'journal');
    expect(await store(agent, 'ls')).toMatchObject({ code: 75, err: expect.stringContaining('RN-OBJECT-009') });
    expect((await store(agent, 'status')).out).toContain('the index is being rebuilt');
    expect(await json(agent, 'rebuild', '--accept-loss')).toMatchObject({ complete: true, objects: 0 });
    expect([chunkCount(agent), codes(agent)]).toEqual([1, []]);
    expect(await json(agent, 'prune', '--unreferenced', '--yes')).toMatchObject({ bytes: 50_020 });
    await eventually(() => expect(chunkCount(agent)).toBe(0));
  } finally {
    await alone.stop();
  }
});
