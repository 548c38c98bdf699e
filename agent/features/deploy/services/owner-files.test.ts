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
import { SourceTree } from '#agent/lib/compose/source-tree.ts';
import { compareFiles, mergeFiles } from './owner-files.ts';

let folder, volume;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'owner-files-'));
  volume = join(folder, 'dir.config');
  mkdirSync(volume);
});
afterEach(() => rmSync(folder, { recursive: true }));

function merge(texts, { mode = 0o644, host = 'laptop', unread = [] } = {}) {
  const files = Object.entries(texts).map(([path, text]) => [path, { mode, content: btoa(text) }]);
  const root = { content: null, isPartial: unread.length > 0, unread };
  return mergeFiles(volume, '1', new SourceTree({ host, files: { ...Object.fromEntries(files), '.': root } }), '.');
}
const read = (...paths) => paths.map((path) => readFileSync(join(volume, path), 'utf8'));

test("the owner's edits arrive, and what the app wrote stays", async () => {
  const odd = 'a b/-c/$(d) %n*\n.conf';
  await merge({ empty: '', owner: '1', app: '1', both: '1' }, { mode: 0o600 });
  for (const path of ['app', 'both', 'database']) writeFileSync(join(volume, path), 'app');
  const large = 'x'.repeat(200_001);
  expect(await merge({ empty: '', large, owner: '2', app: '1', both: '2', [odd]: '2' })).toEqual(['both']);
  expect(read('owner', odd, 'app', 'both', 'database', 'large')).toEqual(['2', '2', 'app', 'app', 'app', large]);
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
  const paths = ['file', 'folder/key', 'folder/new'];
  expect(await merge(Object.fromEntries(paths.map((path) => [path, 'x'])))).toEqual(paths);
  const hashes = [...paths, '../outside/key'].map((path) => [path, 'x']);
  expect(JSON.stringify(await compareFiles(volume, { hashes, unread: [] }))).not.toContain('private');
  expect([readdirSync(outside), ...read('file')]).toEqual([['key'], 'private']);
});

test('a restored volume does not get back what the app had deleted, but gets later edits', async () => {
  writeFileSync(join(volume, 'settings'), '1');
  await merge({ settings: '1', journal: 'old' });
  await merge({ settings: '2', journal: 'old' });
  expect([readdirSync(volume), ...read('settings')]).toEqual([['settings'], '2']);
});

test('a file that the owner removed is deleted, and returns with the earlier version', async () => {
  await merge({ main: '1', site: '1' });
  await merge({ main: '1' }, { unread: ['large'] });
  expect(readdirSync(volume)).toEqual(['main']);
  await merge({ main: '1', site: '1' });
  expect(read('site')).toEqual(['1']);
});

test.each([
  ['the project is another copy', { host: 'desktop' }, '1'],
  ['their folder was not read', { unread: ['db'] }, '1'],
  ['the app has changed one of them', {}, '2'],
])('missing files stay if %s', async (_why, options, index) => {
  await merge({ main: '1', 'db/table': '1', 'db/index': '1' });
  writeFileSync(join(volume, 'db/index'), index);
  for (const main of ['2', '3']) await merge({ main }, options);
  expect(read('db/table', 'db/index')).toEqual(['1', index]);
});

test("a rollback keeps a file of the app's that the owner had copied and edited", async () => {
  await merge({ main: '1' });
  writeFileSync(join(volume, 'key'), 'app');
  for (const more of [{ key: 'app' }, { key: 'edited' }, {}]) await merge({ main: '1', ...more });
  expect(read('key')).toEqual(['edited']);
});
