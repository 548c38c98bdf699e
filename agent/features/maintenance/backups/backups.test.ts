import { hash, randomBytes } from 'node:crypto';
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { StoreKey } from '#agent/features/storage/objects/public/store-key.ts';
import { startAgents } from '#test/kit/agents.ts';
import { BackupFolder } from './format/backup-folder.ts';
import { DataFiles } from './format/data-files.ts';
import { lockFolder } from './target/disk.ts';

let mesh, a, key;
beforeAll(async () => {
  mesh = await startAgents(['a']);
  [a] = mesh.agents;
  key = new StoreKey(Buffer.from(await a.client.call('objects.key', {}), 'hex'));
});
afterAll(() => mesh.stop());
afterEach(async () => {
  vi.restoreAllMocks();
  await store('rm', '-r', '--purge', 'f');
  for (const backup of await a.client.call('backups.list', {}))
    await backups('run', backup.path, '--on', backup.host, '--off');
});

const path = (name) => join(mesh.folder, name);
const store = (...words) => a.robonet(['store', ...words]);
const backups = (...words) => a.robonet(['backup', ...words]);
const json = async (...words) => JSON.parse((await backups(...words, '--json')).out);
const put = (name, content) => a.client.call('objects.put', { name: `f/${name}` }, { body: [Buffer.from(content)] });
const putWithClockOff = (offset, name, content) => {
  const { clock } = a.platform('objects');
  const now = clock.now.bind(clock);
  const wrong = vi.spyOn(clock, 'now').mockImplementation(() => ({ ...now(), wall: now().wall + offset }));
  return put(name, content).finally(() => wrong.mockRestore());
};
const contentOf = async (agent = a) => {
  const { objects } = await agent.client.call('objects.list', { prefix: 'f/' });
  const read = async ({ name }) => [name.slice(2), String(await buffer(agent.client.stream('objects.get', { name })))];
  return Object.fromEntries(await Promise.all(objects.map(read)));
};
const restored = async (folder, ...words) => {
  await store('rm', '-r', '--purge', 'f');
  await backups('restore', '--yes', '--from', folder, ...words);
  return contentOf();
};
const flipByte = (file) => {
  const bytes = readFileSync(file);
  bytes[bytes.length - 2] ^= 1;
  writeFileSync(file, bytes);
};
const writeFormat1 = (folder, objects) => {
  mkdirSync(join(folder, 'data'), { recursive: true });
  writeFileSync(join(folder, 'backup.json'), `${JSON.stringify({ format: 1, key: key.id })}\n`);
  const index = objects.map(({ name, version, content, etag = version }) => ({
    name,
    version,
    size: content.length,
    etag,
    metadata: {},
  }));
  writeFileSync(join(folder, 'index'), key.seal('backup index', Buffer.from(JSON.stringify(index)), randomBytes(12)));
  for (const { version, content } of objects)
    writeFileSync(
      join(folder, 'data', version),
      key.seal(`backup ${version} 0`, Buffer.from(content), randomBytes(12)),
    );
};

test('each change makes a generation, and the oldest go by count whatever the clock says', async () => {
  const folder = path('generations');
  await put('stays', 'x');
  for (const [index, year] of [2030, 1970, 2099, 2031].entries()) {
    await put('changes', `v${index + 1}`);
    const write = BackupFolder.prototype.writeGeneration;
    const dated = vi.spyOn(BackupFolder.prototype, 'writeGeneration').mockImplementation(function (generation) {
      return write.call(this, { ...generation, time: Date.UTC(year, 0) });
    });
    expect((await json('run', folder, ...(index === 0 ? ['--keep', '3'] : []))).backup.generation).toBe(index + 1);
    dated.mockRestore();
  }
  expect(await json('run', folder)).toMatchObject({
    done: [],
    backup: { generation: 4, generations: 3, pruned: [] },
  });
  expect((await json('list', folder)).generations.map(({ number }) => number)).toEqual([2, 3, 4]);
  expect(readdirSync(join(folder, 'data'))).toHaveLength(4);
  expect((await backups('run', folder, '--keep', '2', '--dry-run')).out).toContain('would delete generation 2');
  await store('rm', '-r', '--purge', 'f');
  expect(await json('run', folder)).toMatchObject({ failed: [], backup: { generation: 5, pruned: [2] } });
  expect(await restored(folder, '--generation', '3')).toEqual({ stays: 'x', changes: 'v3' });
  expect(await restored(folder, '--as-of', '2040-01-01')).toEqual({});
  expect((await backups('restore', '--yes', '--from', folder, '--generation', '2')).err).toContain(
    'no intact generation 2',
  );
});

test('a backup of format 1 restores and continues, and keeps what the store has no record of', async () => {
  const folder = path('format-1');
  const { version } = await put('known', 'old');
  writeFormat1(folder, [
    { name: 'f/known', version, content: 'old' },
    { name: 'f/lost', version: '0'.repeat(32), content: 'only here' },
  ]);
  expect((await backups('restore', '--yes', '--from', folder, '--dry-run')).out).toContain('would restore f/lost');
  await put('known', 'new');
  const run = await backups('run', folder, '--keep', '1');
  expect(run).toMatchObject({ code: 2, err: expect.stringContaining('no record of 1 object') });
  expect(existsSync(join(folder, 'index'))).toBe(false);
  cpSync(folder, path('shrunk'), { recursive: true });
  expect((await backups('run', path('shrunk'), '--allow-shrink')).code).toBe(0);
  expect(readdirSync(path('shrunk/data'))).toHaveLength(1);
  await put('known', 'newest');
  await backups('restore', '--yes', '--from', folder, '--missing');
  expect(await contentOf()).toEqual({ known: 'newest', lost: 'only here' });
  expect((await backups('run', folder)).code).toBe(0);
});

test('--missing keeps a later change and cures a loss, also after a wrong clock', async () => {
  const folder = path('missing');
  writeFormat1(folder, [
    { name: 'f/lost', version: 'f'.repeat(32), content: 'from the future', etag: hash('md5', 'from the future') },
  ]);
  await put('edited', 'old');
  expect((await backups('run', folder)).code).toBe(2);
  // The id of the next version begins with a time before that of the version which it replaces.
  const edit = await putWithClockOff(-600_000, 'edited', 'new');
  expect(Number.parseInt(edit.version.slice(0, 12), 16)).toBeLessThan(edit.previousAt);
  expect((await json('restore', '--yes', '--from', folder, '--missing')).done).toMatchObject([{ name: 'f/lost' }]);
  expect(await contentOf()).toEqual({ edited: 'new', lost: 'from the future' });
  expect((await backups('restore', '--yes', '--from', folder, '--missing', '--dry-run')).err).toContain(
    'The backup was not read',
  );
  expect((await backups('run', folder)).code).toBe(0);
});

test('a generation is not dated before the objects that it adds', async () => {
  const { storedAt } = await putWithClockOff(60_000, 'ahead', 'x');
  await backups('run', path('dated'));
  expect(
    (await backups('restore', '--yes', '--from', path('dated'), '--as-of', new Date(storedAt - 1).toISOString())).err,
  ).toContain('generation from that time');
});

test('a run that fails at any write leaves every object restorable, and the next one finishes', async () => {
  const start = path('interrupted');
  for (const name of ['one', 'two']) await put(name, 'old');
  await backups('run', start, '--keep', '1');
  for (const name of ['one', 'two', 'three']) await put(name, 'new');
  const folders = [];
  for (let allowed = 0, code = 1; code !== 0; allowed += 1) {
    const folder = `${start}-${allowed}`;
    cpSync(start, folder, { recursive: true });
    let left = allowed;
    for (const method of ['write', 'writeGeneration', 'remove', 'removeGeneration']) {
      const { prototype } = method.endsWith('Generation') ? BackupFolder : DataFiles;
      const real = prototype[method];
      vi.spyOn(prototype, method).mockImplementation(function (...values) {
        left -= 1;
        return left < 0
          ? Promise.reject(Object.assign(new Error('full'), { code: 'ENOSPC', syscall: 'write' }))
          : real.apply(this, values);
      });
    }
    const result = await backups('run', folder);
    ({ code } = result);
    vi.restoreAllMocks();
    if (code !== 0) expect(result.err).toContain('is full');
    folders.push([folder, Math.min(3, Math.max(0, allowed - 1))]);
    cpSync(folder, `${folder}-resumed`, { recursive: true });
    expect((await backups('run', `${folder}-resumed`)).code).toBe(0);
    expect(readdirSync(`${folder}-resumed/data`)).toHaveLength(3);
  }
  expect(folders.length).toBeGreaterThan(7);
  for (const [folder, copied] of folders) {
    const content = await restored(folder);
    expect(Object.keys(content)).toEqual(expect.arrayContaining(['one', 'two']));
    expect(Object.values(content).filter((text) => text === 'new')).toHaveLength(copied);
  }
});

test('a first run is listed before it has finished', async () => {
  await put('doc', 'x');
  const { write } = DataFiles.prototype;
  let during;
  vi.spyOn(DataFiles.prototype, 'write').mockImplementation(async function (...values) {
    during = (await backups('list')).out;
    return write.apply(this, values);
  });
  await backups('run', path('first'));
  expect(during).toMatch(/the first run to .*first on a has not finished/);
  expect((await backups('list')).out).not.toContain('has not finished');
});

test('a version that is current again is copied again when a lower --keep has deleted its file', async () => {
  const folder = path('returned');
  await put('doc', 'first');
  await backups('run', folder);
  const { version } = await put('doc', 'second');
  await backups('run', folder);
  await (await (await a.platform('backups').use('objects')).open()).purge('f/doc', version);
  expect((await backups('run', folder, '--keep', '1')).code).toBe(0);
  expect(await restored(folder)).toEqual({ doc: 'first' });
});

test('--as-of names a generation that it passes over because of a date in the future', async () => {
  const folder = path('future');
  await put('doc', 'first');
  await backups('run', folder);
  await putWithClockOff(40 * 86_400_000, 'doc', 'second');
  await backups('run', folder);
  const restore = () =>
    backups('restore', '--yes', '--from', folder, '--as-of', new Date(Date.now()).toISOString(), '--dry-run');
  expect(await restore()).toMatchObject({ code: 2, out: expect.stringContaining('generation 2: dated in the future') });
  await put('doc', 'third');
  await backups('run', folder);
  expect(await restore()).toMatchObject({ code: 0, err: expect.stringContaining('restoring generation 3') });
  expect((await store('get', 'f/doc', '-', '--as-of', new Date(Date.now()).toISOString())).out).toBe('third');
});

test('--as-of does not trust a generation that is dated before an earlier one', async () => {
  const folder = path('behind');
  const write = BackupFolder.prototype.writeGeneration;
  for (const days of [9, 2, 20]) {
    await put('doc', `${days}`);
    const dated = vi.spyOn(BackupFolder.prototype, 'writeGeneration').mockImplementation(function (generation) {
      return write.call(this, { ...generation, time: Date.now() - days * 86_400_000 });
    });
    await backups('run', folder).finally(() => dated.mockRestore());
  }
  const restore = (time) => backups('restore', '--yes', '--from', folder, '--as-of', time, '--dry-run');
  expect(await restore('5d')).toMatchObject({
    code: 2,
    out: expect.stringContaining('generation 2: dated after a later generation'),
  });
  expect((await restore('1d')).code).toBe(0);
});

test('an object that is too large for the disk does not keep the others out', async () => {
  for (const name of ['film', 'photo']) await put(name, name);
  const { write } = DataFiles.prototype;
  vi.spyOn(DataFiles.prototype, 'write').mockImplementation(function (entry, content) {
    return entry.name === 'f/film'
      ? Promise.reject(Object.assign(new Error('EFBIG'), { code: 'EFBIG', syscall: 'write' }))
      : write.call(this, entry, content);
  });
  expect(await json('run', path('fat'))).toMatchObject({
    done: [{ name: 'f/photo' }],
    failed: [{ name: 'f/film' }],
  });
  cpSync(path('fat'), path('fat-without'), { recursive: true });
  vi.restoreAllMocks();
  // The disk never had the file, so it has lost nothing.
  expect(await json('run', path('fat'))).toMatchObject({
    done: [{ name: 'f/film' }],
    backup: { generation: 1, repaired: [] },
  });
  const { version } = await a.client.call('objects.stat', { name: 'f/film' });
  rmSync(join(path('fat'), 'data', version));
  expect((await json('run', path('fat'))).backup.repaired).toEqual(['f/film']);
  await store('rm', '--purge', 'f/film');
  expect(await json('run', path('fat-without'))).toMatchObject({ failed: [], backup: { generation: 2, lost: [] } });
});

test('an object that is purged during a run is no failure', async () => {
  await put('temporary', 'x');
  const { write } = DataFiles.prototype;
  vi.spyOn(DataFiles.prototype, 'write').mockImplementation(async function (...values) {
    await store('rm', '--purge', 'f/temporary');
    return write.apply(this, values);
  });
  expect((await backups('run', path('racing'))).code).toBe(0);
  expect((await json('list', path('racing'))).generations).toMatchObject([{ state: 'complete', objects: 0 }]);
});

test('damaged and missing files are repaired, also those of older generations', async () => {
  const folder = path('damaged');
  const old = await put('doc', 'first');
  const purged = await put('purged', 'x');
  await backups('run', folder);
  await store('rm', '--purge', 'f/purged');
  const current = await put('doc', 'second');
  const other = await put('other', 'y');
  await backups('run', folder);
  for (const file of [
    `data/${old.version}`,
    `data/${current.version}`,
    `data/${purged.version}`,
    'generations/2.a',
    'backup.json',
  ])
    flipByte(join(folder, file));
  rmSync(join(folder, 'data', other.version));
  const { backup } = await json('run', folder);
  expect([backup.repaired.toSorted(), backup.lost]).toEqual([['f/doc', 'f/doc', 'f/other'], ['f/purged']]);
  const problems = () =>
    a
      .platform('backups')
      .problems()
      .filter(({ code }) => code.startsWith('BACKUP_'));
  expect(problems()).toMatchObject([{ code: 'BACKUP_DAMAGED', text: expect.stringContaining('1 older version') }]);
  expect((await backups('run', folder, '--verify')).code).toBe(2);
  expect(readFileSync(join(folder, 'generations/2.a'))).toEqual(readFileSync(join(folder, 'generations/2.b')));

  for (const copy of ['a', 'b']) flipByte(join(folder, `generations/2.${copy}`));
  expect((await backups('restore', '--yes', '--from', folder, '--dry-run')).out).toContain(
    'generation 2: damaged; generation 1 was used',
  );
  expect((await backups('run', folder)).err).toContain('generation 2 was damaged');
  expect(await json('run', folder)).toMatchObject({ failed: [], backup: { generation: 3 } });
  expect(problems()).toMatchObject([{ code: 'BACKUP_DAMAGED', text: expect.stringContaining('1 generation') }]);
  expect(await restored(folder, '--generation', '1')).toEqual({ doc: 'first' });
  for (const copy of [1, 2]) rmSync(join(folder, `generations/2.damaged-${copy}`));
  await backups('run', folder, '--keep', '1');
  expect(problems()).toEqual([]);
});

test('--verify reads what it has just written, and a plain run reads the files that no generation lists', async () => {
  const folder = path('adopted');
  const { version } = await put('doc', 'content');
  expect((await json('run', folder, '--verify')).backup.verifiedBytes).toBe(7);
  flipByte(join(folder, 'data', version));
  rmSync(join(folder, 'generations'), { recursive: true });
  expect((await backups('restore', '--yes', '--from', folder)).err).toContain('are missing');
  expect((await json('run', folder)).backup).toMatchObject({ generation: 2, repaired: ['f/doc'], vanished: 1 });
  const { write } = DataFiles.prototype;
  vi.spyOn(DataFiles.prototype, 'write').mockImplementation(function (entry, content) {
    return write.call(this, entry, content).then(() => flipByte(join(folder, 'data', entry.version)));
  });
  await put('doc', 'changed');
  expect(await json('run', folder, '--verify')).toMatchObject({ failed: [{ name: 'f/doc' }] });
  expect(await restored(folder)).toEqual({ doc: 'content' });
});

test('a vanished generation and a blank disk are warnings, and the return of a rotated disk is not', async () => {
  const folder = path('rotated');
  const warnings = () =>
    a
      .platform('backups')
      .problems()
      .flatMap(({ code, text }) => (code === 'BACKUP_DAMAGED' ? [text] : []));
  for (const content of ['first', 'second', 'third']) {
    await put('doc', content);
    await backups('run', folder);
  }
  for (const copy of ['a', 'b']) rmSync(join(folder, `generations/3.${copy}`));
  expect(await backups('restore', '--yes', '--from', folder, '--dry-run')).toMatchObject({
    code: 2,
    out: expect.stringContaining('generation 3: missing'),
  });
  expect(await backups('run', folder)).toMatchObject({
    code: 2,
    err: expect.stringContaining('generation 3 has vanished'),
  });
  expect(warnings()).toEqual([expect.stringContaining('1 generation had vanished')]);
  expect((await a.robonet(['do', 'are my photos safe?'])).out).toContain('1 generation had vanished');

  renameSync(folder, path('shelf'));
  vi.spyOn(DataFiles.prototype, 'write').mockRejectedValueOnce(
    Object.assign(new Error('full'), { code: 'ENOSPC', syscall: 'write' }),
  );
  expect((await backups('run', folder)).code).toBe(1);
  expect(await backups('run', folder)).toMatchObject({ code: 0, err: expect.stringContaining('was found empty') });
  expect(warnings()).toEqual([expect.stringContaining('found its folder empty')]);
  rmSync(folder, { recursive: true });
  renameSync(path('shelf'), folder);
  expect((await backups('run', folder)).code).toBe(0);
  expect(warnings()).toEqual([]);
});

test('a restore names the retention that the backup had', async () => {
  const folder = path('retention');
  const write = BackupFolder.prototype.writeGeneration;
  await put('doc', 'x');
  vi.spyOn(BackupFolder.prototype, 'writeGeneration').mockImplementation(function (generation) {
    return write.call(this, {
      ...generation,
      retention: { ...generation.retention, folders: [{ folder: 'f', keepMs: 90 * 86_400_000 }] },
    });
  });
  await backups('run', folder);
  expect((await backups('restore', '--yes', '--from', folder)).err).toContain('`robonet store retention f 90d`');
});

test('a backup restores on another mesh with its key, and names what is damaged', async () => {
  const folder = path('elsewhere');
  const rotten = await put('rotten', 'x');
  const absent = await put('absent', 'y');
  await put('large', 'z'.repeat(2 * 1024 * 1024 + 1));
  await backups('run', folder);
  writeFileSync(path('key'), `\uFEFF# home\r\n${(await store('key')).out.toUpperCase().replace('-', '\r\n')}`);
  rmSync(join(folder, 'data', absent.version));
  flipByte(join(folder, 'data', rotten.version));
  const fresh = await startAgents(['new']);
  try {
    const run = (...words) => fresh.agents[0].robonet(['backup', ...words]);
    expect((await run('restore', '--yes', '--from', folder)).err).toContain('--key-file');
    expect((await run('run', folder)).err).toContain('another store');
    const { failed } = JSON.parse(
      (await run('restore', '--yes', '--from', folder, '--key-file', path('key'), '--json')).out,
    );
    expect(failed.map(({ name, error }) => `${name}: ${error}`).sort()).toEqual([
      'f/absent: missing from the backup',
      'f/rotten: damaged in the backup',
    ]);
    expect((await contentOf(fresh.agents[0])).large).toHaveLength(2 * 1024 * 1024 + 1);
  } finally {
    await fresh.stop();
  }
});

test('a folder with other files, or one that another run uses, is refused', async () => {
  expect((await backups('run', mesh.folder)).err).toContain('is not empty');
  mkdirSync(path('busy'));
  const unlock = await lockFolder(path('busy'));
  expect(await backups('run', path('busy')).finally(unlock)).toMatchObject({ code: 75 });
  expect(await a.client.call('backups.list', {})).toEqual([]);
});

function enterNewFolder(name) {
  const before = process.cwd();
  mkdirSync(path(name));
  process.chdir(path(name));
  onTestFinished(() => process.chdir(before));
}

test.each([
  's3://bucket/home',
  'sftp://admin@127.0.0.1:9/home',
  'remote:home',
  'sftp://admin:hunter2@127.0.0.1:9/home',
])('the address %s, which cannot be used, never becomes a folder or a schedule', async (address) => {
  enterNewFolder(hash('sha1', address));
  await put('note', 'precious');
  for (const words of [
    ['run', address],
    ['run', address, '--dry-run'],
    ['run', address, '--every', '1d'],
    ['list', address],
    ['restore', '--from', address],
    ['restore', '--from', address, '--volume', 'db'],
  ]) {
    const { error } = await json(...words);
    expect(error.next, words.join(' ')).toContain('--credentials');
    expect(error.message).not.toContain('hunter2');
  }
  expect(readdirSync('.')).toEqual([]);
  expect(await a.client.call('backups.list', {})).toEqual([]);
});

test('a local folder that is named like an address is written and restored with ./', async () => {
  enterNewFolder('colons');
  await put('note', 'precious');
  await backups('run', './s3://bucket/home');
  expect(readdirSync('.')).toEqual(['s3:']);
  expect(await restored('./s3://bucket/home')).toEqual({ note: 'precious' });
  await backups('run', './s3://bucket/home', '--off');
  expect(await a.client.call('backups.list', {})).toEqual([]);
});
