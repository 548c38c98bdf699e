import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { compareFiles, mergeFiles } from './owner-files.ts';

let folder, volume;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'owner-files-'));
  volume = join(folder, 'dir.config');
  mkdirSync(volume);
});
afterEach(() => rmSync(folder, { recursive: true }));

const merge = (files, mode = 0o644) =>
  mergeFiles(
    volume,
    '1',
    Object.entries(files).map(([path, text]) => ({ path, mode, content: btoa(text) })),
  );
const read = (...paths) => paths.map((path) => readFileSync(join(volume, path), 'utf8'));

test("the owner's edits arrive, and what the app wrote stays", async () => {
  const odd = 'a b/-c/$(d) %n*\n.conf';
  await merge({ empty: '', owner: '1', app: '1', both: '1', removed: '1' }, 0o600);
  for (const path of ['app', 'both', 'database']) writeFileSync(join(volume, path), 'app');
  const large = 'x'.repeat(200_001);
  expect(await merge({ empty: '', large, owner: '2', app: '1', both: '2', [odd]: '2' })).toEqual(['both']);
  expect(read('owner', odd, 'app', 'both', 'database', 'removed', 'large')).toEqual([
    '2',
    '2',
    'app',
    'app',
    'app',
    '1',
    large,
  ]);
  expect(statSync(join(volume, 'owner')).mode & 0o777).toBe(0o600);
  expect(await merge({ both: '2' })).toEqual(['both']);
});

test('no link that the app made is read or written through', async () => {
  await merge({});
  const outside = join(folder, 'outside');
  mkdirSync(outside);
  writeFileSync(join(outside, 'key'), 'private');
  symlinkSync(outside, join(volume, 'folder'));
  symlinkSync(join(outside, 'key'), join(volume, 'file'));
  const paths = ['file', 'folder/key', 'folder/new', '../outside/key'];
  expect(await merge(Object.fromEntries(paths.map((path) => [path, 'x'])))).toEqual(paths);
  expect(JSON.stringify(await compareFiles(volume, new Map(paths.map((path) => [path, 'x']))))).not.toContain(
    'private',
  );
  expect([readdirSync(outside), ...read('file')]).toEqual([['key'], 'private']);
});

test('a restored volume does not get back what the app had deleted, but gets later edits', async () => {
  writeFileSync(join(volume, 'settings'), '1');
  await merge({ settings: '1', journal: 'old' });
  await merge({ settings: '2', journal: 'old' });
  expect([readdirSync(volume), ...read('settings')]).toEqual([['settings'], '2']);
});
