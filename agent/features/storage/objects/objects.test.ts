import { randomBytes } from 'node:crypto';
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  watch,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { buffer } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { documents } from './documents.ts';
import { panels } from './panels.ts';

const MIB = 1024 * 1024;
let mesh, a, b, c;
beforeAll(async () => {
  mesh = await startAgents(['a', 'b', 'c']);
  [a, b, c] = mesh.agents;
});
afterAll(() => mesh.stop());

const path = (name) => join(mesh.folder, 'files', name);
const file = (name, content) => {
  mkdirSync(dirname(path(name)), { recursive: true });
  writeFileSync(path(name), content);
  return path(name);
};
const store = (agent, ...words) => agent.robonet(['store', ...words]);
const json = async (agent, ...words) => {
  const document = JSON.parse((await store(agent, ...words, '--json')).out);
  return documents[document.type]?.parse(document) ?? document;
};
const put = (agent, name, content) => agent.client.call('objects.put', { name }, { body: [Buffer.from(content)] });
const get = (agent, name, more = {}) => buffer(agent.client.stream('objects.get', { name, ...more }));
const storeFolder = (agent) => {
  const { directory } = agent.platform('objects');
  return join(directory, readdirSync(directory)[0]);
};
const chunkFiles = (agent) =>
  readdirSync(join(storeFolder(agent), 'chunks')).map((name) => join(storeFolder(agent), 'chunks', name));
/** Lists the chunks that arrive from now on. Older ones may belong to an earlier test, and be collected at any moment. */
const newChunksOf = (agent) => {
  const earlier = chunkFiles(agent);
  return () => chunkFiles(agent).filter((name) => !earlier.includes(name));
};

test('reading an unused store creates nothing, and a watch waits for the first write', async () => {
  expect((await store(b, 'ls')).err).toContain('the store is empty');
  expect((await store(b, 'get', 'x')).err).toContain('there is no object "x"');
  expect(await json(b, 'status')).toMatchObject({ objects: 0, copiesWanted: 3, nodes: [] });
  expect(existsSync(b.platform('objects').directory)).toBe(false);
  const changes = c.client.stream('objects.watch', { prefix: 'first/' })[Symbol.asyncIterator]();
  const next = changes.next();
  const [one, other] = await Promise.all([put(a, 'first/one', 'x'), put(b, 'other', 'y')]);
  expect([one.copies, other.copies]).toEqual([3, 3]);
  expect((await next).value).toMatchObject({ name: 'first/one', version: one.version });
  await changes.return();
});

test.each([0, 1, 4096, 4097, MIB, 2 * MIB + 1])(
  '%i bytes are readable at once on another node, whole and by range',
  async (size) => {
    const content = randomBytes(size);
    await put(a, 'sized', content);
    expect((await get(b, 'sized')).equals(content)).toBe(true);
    const offset = Math.floor(size / 3);
    expect(
      (await get(c, 'sized', { offset, length: offset + 1 })).equals(content.subarray(offset, 2 * offset + 1)),
    ).toBe(true);
  },
);

test('a folder comes back with its Unicode names, empty files and modes, and a second run copies nothing', async () => {
  const names = ['empty', 'grüße 🐈/猫.txt', 'a/..b/c..'];
  for (const name of names) file(`tree/${name}`, name === 'empty' ? '' : name);
  writeFileSync(path('tree/run'), '#!/bin/sh', { mode: 0o755 });
  expect(await store(a, 'put', path('tree'), '--dry-run')).toMatchObject({
    out: expect.stringContaining('as tree/empty'),
  });
  expect(await store(a, 'put', path('tree'))).toMatchObject({
    code: 0,
    out: expect.stringMatching(/stored 4 objects .*3 copies/),
  });
  expect((await json(b, 'put', path('tree'))).unchanged).toHaveLength(4);
  expect(await json(c, 'ls', 'tree')).toMatchObject({
    folders: ['tree/a/', 'tree/grüße 🐈/'],
    objects: [{ name: 'tree/empty' }, { name: 'tree/run' }],
  });
  expect((await json(c, 'get', 'tree', path('back'))).done).toHaveLength(4);
  for (const name of names) expect(readFileSync(path(`back/${name}`))).toEqual(readFileSync(path(`tree/${name}`)));
  expect(statSync(path('back/run')).mode & 0o100).toBe(0o100);
  expect((await json(c, 'get', 'tree', path('back'))).unchanged).toHaveLength(4);
});

test('no download writes outside its target folder', async () => {
  for (const name of ['evil/../escaped', 'evil//absolute', 'evil/link/through', 'evil/fine']) await put(a, name, 'x');
  mkdirSync(path('target'));
  symlinkSync(path(''), path('target/link'));
  const { code, err } = await store(b, 'get', 'evil', path('target'));
  expect(code).toBe(2);
  expect(err.match(/^failed: /gm)).toHaveLength(3);
  expect(readdirSync(path('target')).sort()).toEqual(['fine', 'link']);
  expect(['escaped', 'through'].filter((name) => existsSync(path(name)))).toEqual([]);
  expect((await store(b, 'get', 'evil/../escaped', path('named'))).code).toBe(0);
});

test('bad input names its cause', async () => {
  expect((await store(a, 'put', path('absent'))).err).toMatch(/absent: no such file/);
  expect((await store(a, 'put', file('x', 'x'), 'two\nlines')).err).toContain('control character');
  expect((await store(a, 'put', '-')).err).toContain('needs a name');
  expect((await store(a, 'rm', 'tree')).err).toContain('Add -r');
  expect((await store(a, 'restore', 'other')).err).toContain('no earlier version');
});

test('an upload that is cut off leaves the old version, and its chunks are collected', async () => {
  await put(a, 'cut', 'old');
  const newChunks = newChunksOf(b);
  async function* body() {
    yield randomBytes(2 * MIB);
    await eventually(() => expect(newChunks()).toHaveLength(2));
    expect(String(await get(b, 'cut'))).toBe('old');
    throw new Error('cable pulled');
  }
  await expect(a.client.call('objects.put', { name: 'cut' }, { body: body() })).rejects.toThrow('cable pulled');
  await eventually(() => expect(newChunks()).toEqual([]));
  expect(String(await get(c, 'cut'))).toBe('old');
});

test('a file that changes during the upload is refused', async () => {
  const growing = file('growing', Buffer.alloc(4 * MIB));
  const timer = setInterval(() => appendFileSync(growing, 'x'), 1);
  const { err } = await store(a, 'put', growing).finally(() => clearInterval(timer));
  expect(err).toContain('changed while it was being read');
  expect(await a.client.call('objects.stat', { name: 'growing' })).toBeNull();
});

test('a download resumes in its partial file, and replaces wrong bytes there', async () => {
  const { version } = await put(a, 'resumed', 'hello world');
  file(`resume/.robonet-${version}.part`, 'HELLO');
  const { ino } = statSync(path(`resume/.robonet-${version}.part`));
  await store(b, 'get', 'resumed', path('resume'));
  expect(readdirSync(path('resume'))).toEqual(['resumed']);
  expect([statSync(path('resume/resumed')).ino, readFileSync(path('resume/resumed'), 'utf8')]).toEqual([
    ino,
    'hello world',
  ]);
});

test('versions are restored, and purging frees their chunks', async () => {
  const newChunks = newChunksOf(c);
  const first = randomBytes(5_000);
  const { version } = await put(a, 'doc', first);
  await put(b, 'doc', 'second');
  await store(c, 'rm', 'doc');
  expect((await json(a, 'ls', '--deleted')).objects).toMatchObject([{ name: 'doc' }]);
  await store(a, 'restore', 'doc');
  expect(String(await get(b, 'doc'))).toBe('second');
  await store(a, 'restore', 'doc', '--version-id', version);
  expect(await get(b, 'doc')).toEqual(first);
  expect((await json(c, 'versions', 'doc')).objects.map(({ size }) => size)).toEqual([5_000, 6, 0, 6, 5_000]);
  expect((await json(c, 'conflicts')).objects).toEqual([]);
  await eventually(() => expect(newChunks()).not.toEqual([]));
  await store(b, 'rm', '--purge', 'doc');
  expect((await store(a, 'versions', 'doc')).code).toBe(1);
  await eventually(() => expect(newChunks()).toEqual([]));
  await store(a, 'rm', '-r', 'tree');
  expect((await json(b, 'restore', '-r', 'tree')).done).toHaveLength(4);
});

test('a scrub names the disk of a damaged copy, which is then replaced', async () => {
  const newChunks = newChunksOf(b);
  await put(b, 'scrubbed', randomBytes(5_000));
  const chunk = await eventually(() => {
    const added = newChunks();
    expect(added).toHaveLength(1);
    return added[0];
  });
  const intact = readFileSync(chunk);
  writeFileSync(chunk, intact.subarray(1));
  expect(await json(a, 'scrub')).toMatchObject({
    damaged: [{ node: 'b', disk: storeFolder(b), copies: 1 }],
    unavailable: [],
  });
  await eventually(() => expect(readFileSync(chunk).equals(intact)).toBe(true));
  await eventually(() =>
    expect(c.platform('objects').problems()).toContainEqual(expect.objectContaining({ code: 'OBJECT_DAMAGED' })),
  );
});

test('an interrupted upload of a large file resumes after its last whole part', async () => {
  const alone = await startAgents(['alone']);
  try {
    const [agent] = alone.agents;
    const content = randomBytes(44 * MIB);
    const interrupt = new AbortController();
    await put(agent, 'x', 'x');
    const watcher = watch(join(storeFolder(agent), 'chunks'), () => chunkFiles(agent).length > 32 && interrupt.abort());
    await agent.robonet(['store', 'put', file('video', content)], interrupt.signal).finally(() => watcher.close());
    expect((await json(agent, 'ls')).objects).toMatchObject([{ name: 'x' }]);
    expect((await store(agent, 'put', path('video'))).err).toContain('1 of 2 parts are already stored');
    expect((await get(agent, 'video')).equals(content)).toBe(true);
  } finally {
    await alone.stop();
  }
});

test('a record that has rotted in the index is fetched again', async () => {
  const { version } = await put(a, 'inline', 'small');
  const database = new DatabaseSync(join(storeFolder(c), 'index.sqlite'), { timeout: 5_000 });
  database.prepare('UPDATE records SET body = zeroblob(length(body)) WHERE id = ?').run(version);
  database.close();
  expect(String(await get(c, 'inline'))).toBe('small');
  expect((await json(c, 'status')).nodes[2]).toMatchObject({ name: 'c', damaged: 1 });
});

test('one scrub finds an object whose copies are all damaged, and tells it from a lost old version', async () => {
  const content = randomBytes(5_000);
  const earlier = chunkFiles(b);
  await put(b, 'rotten', content);
  const chunk = basename(chunkFiles(b).find((name) => !earlier.includes(name)));
  const damageAll = () => [a, b, c].forEach((agent) => writeFileSync(join(storeFolder(agent), 'chunks', chunk), 'x'));
  damageAll();
  expect(await json(a, 'scrub')).toMatchObject({ unavailable: ['rotten'], onlyOldVersions: [] });
  expect((await store(a, 'get', 'rotten', path('rotten-copy/rotten'))).code).not.toBe(0);
  expect(readdirSync(path('rotten-copy'))).toEqual([]);
  await put(a, 'rotten', content);
  expect(await json(a, 'scrub')).toMatchObject({ unavailable: [] });
  await put(a, 'rotten', 'other');
  damageAll();
  expect((await store(a, 'scrub')).out).toContain('no intact copy is reachable: rotten (old versions only)');
  await store(a, 'rm', '--purge', 'rotten');
});

test('a node that has lost the key takes the recovery key', async () => {
  const alone = await startAgents(['alone']);
  try {
    const [agent] = alone.agents;
    await put(agent, 'x', 'kept');
    const key = file('recovery', (await store(agent, 'key')).out);
    rmSync(join(storeFolder(agent), 'key'));
    await agent.stop();
    await agent.start();
    expect((await store(agent, 'ls')).err).toContain('--import');
    expect((await store(agent, 'key', '--import', file('wrong', '0'.repeat(64)))).err).toContain('not the key');
    await store(agent, 'key', '--import', key);
    expect(String(await get(agent, 'x'))).toBe('kept');
  } finally {
    await alone.stop();
  }
});

test('status, sentences, the panel and the metrics show the store', async () => {
  expect((await a.robonet(['status', '--verbose'])).out).toMatch(/store: \d+ objects/);
  expect((await a.robonet(['do', 'is my data safe'])).out).toMatch(/The store has \d+ objects/);
  expect((await a.robonet(['do', 'where is tree/run stored'])).out).toContain('tree/run is on a, b and c: 3 copies');
  const load = (id, item?) =>
    panels.find((panel) => panel.id === id).load({ api: a.client, item, query: '', formatDate: String });
  const [figures, disks] = await load('store');
  const [, objects] = await load('files');
  expect(figures.figures[0].value).toBeGreaterThan(5);
  expect(disks.rows).toHaveLength(3);
  expect(objects.rows[0].cells[0].link.item).toBe('evil/');
  expect((await load('files', 'sized'))[1].rows[1].actions[1].method).toBe('objects.restore');
  expect(a.platform('objects').metrics()).toContainEqual(
    expect.objectContaining({ name: 'robonet_objects_current', value: figures.figures[0].value }),
  );
});
