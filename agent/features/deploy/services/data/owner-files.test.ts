import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { LocalFiles } from '../public/compose/local-files.ts';
import { APP_LIMITS } from '#agent/lib/compose/limits.ts';
import { SourceTree } from '../public/compose/source-tree.ts';
import { compareHere } from './deliver-files.ts';
import { planFolders } from '../deployment/folders.ts';
import { refuseStaleFiles } from '../deployment/replaced-files.ts';
import { readSource } from '../public/compose/read-source.ts';
import { compareFiles, mergeFiles } from './owner-files.ts';
import { VOLUME_EDITOR } from './volume-editor.ts';

const editor = VOLUME_EDITOR.linux();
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
  return mergeFiles(
    editor,
    volume,
    '1',
    new SourceTree({ host, files: { ...Object.fromEntries(files), '.': root } }),
    '.',
  );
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
  expect(JSON.stringify(await compareFiles(editor, volume, { hashes, unread: [] }))).not.toContain('private');
  expect([readdirSync(outside), ...read('file')]).toEqual([['key'], 'private']);
});

test('a restored volume does not get back what the app had deleted, but gets later edits', async () => {
  writeFileSync(join(volume, 'settings'), '1');
  await merge({ settings: '1', journal: 'old' });
  await merge({ settings: '2', journal: 'old' });
  expect([readdirSync(volume), ...read('settings')]).toEqual([['settings'], '2']);
});

test('a file that the owner removed is deleted, and returns with the earlier version', async () => {
  await merge({ main: '1' });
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
  await merge({ main: '1' });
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

test("`chmod +x` arrives, and does not replace the app's version of a file", async () => {
  await merge({ script: '1', state: '1' });
  writeFileSync(join(volume, 'state'), 'app');
  expect(await merge({ script: '1', state: '1' }, { mode: 0o755 })).toEqual([]);
  expect(statSync(join(volume, 'script')).mode & 0o777).toBe(0o755);
  expect(read('state')).toEqual(['app']);
});

test('configuration is read although another subfolder exceeds the file limit, and omitted paths are listed newest first', () => {
  for (const path of ['cache', 'sites/enabled']) mkdirSync(join(volume, path), { recursive: true });
  for (let index = 0; index < APP_LIMITS.ownerFilesMax; index += 1) writeFileSync(join(volume, `cache/${index}`), '');
  writeFileSync(join(volume, 'sites/enabled/wiki'), '1');
  writeFileSync(join(volume, 'large'), 'x'.repeat(11));
  utimesSync(join(volume, 'large'), 1, 1);
  const local = new LocalFiles(folder);
  local.addOwnerFiles(volume, 10);
  expect(local.files.has(join(volume, 'sites/enabled/wiki'))).toBe(true);
  expect(local.files.get(volume)).toMatchObject({ isPartial: true, unread: ['cache', 'large'] });
});

/** Plans for a running app whose volume is the test's folder. */
async function plan(files, ownerFiles?, by = {}) {
  const platform = { machine: { use: () => editor }, use: () => ({ folderOf: () => volume }) };
  const draft = {
    name: 'home',
    by,
    current: { containers: { web: { mounts: [{ type: 'volume', source: 'dir.config', ownerFiles }] } } },
    effects: [],
    steps: [],
    parts: { permissions: { isClosedTo: () => false }, nodes: { isOnline: () => true } },
    acting: { streams: { open: (_node, _method, query, { upload }) => [compareHere(platform, query, upload[0])] } },
  };
  const app = { seeds: new Map([['dir.config', { path: '.' }]]), folders: new Map() };
  const tree = new SourceTree({ host: 'laptop', files });
  const digests = await planFolders(draft, { app, tree }, { names: ['dir.config'], holder: 'a' }, true);
  return { ...draft, digest: digests.get('dir.config') };
}

test('a plan asks before it deletes, refuses a conflict, and names one that arose after the last plan', async () => {
  await merge({ main: 'first' });
  await merge({ main: 'first', site: '1' });
  const { effects, digest } = await plan({ main: 'edited' });
  expect(effects).toContainEqual(expect.objectContaining({ kind: 'file-deleted', level: 'confirm' }));
  writeFileSync(join(volume, 'main'), 'saved on exit');
  await expect(plan({ main: 'edited' })).rejects.toThrow(/yours: edited\s+the app's: saved on exit/);
  // The app's file may hold a password.
  await expect(plan({ main: 'edited' }, undefined, { isManager: true })).rejects.toThrow(/have changed \S+$/);
  await merge({ main: 'edited' });
  expect((await plan({ main: 'edited' }, digest)).effects).toMatchObject([
    { kind: 'file-conflict', subject: './main' },
  ]);
});

test('a settled conflict stays settled when the app saves the file again on exit', async () => {
  await merge({ main: 'first' });
  writeFileSync(join(volume, 'main'), 'a\nb');
  await expect(plan({ main: 'b\na' })).rejects.toThrow(/yours: b\s+yours: a\s+the app's: a/);
  for (const step of (await plan({ main: 'a\nb' })).steps) await step({});
  writeFileSync(join(volume, 'main'), 'saved on exit');
  expect(await merge({ main: 'a\nb' })).toEqual([]);
  expect(read('main')).toEqual(['saved on exit']);
});

test.each(['imported', 'sent', 'tracked by release 0.3'])(
  'clearing a folder that was %s deletes nothing',
  async (how) => {
    const library = { '.marker': '', 'old.jpg': '1' };
    if (how === 'imported') for (const [path, text] of Object.entries(library)) writeFileSync(join(volume, path), text);
    await merge(library);
    await merge({ ...library, 'new.jpg': '2' });
    const { added: _, ...released } = JSON.parse(await editor.readManifest(volume));
    if (how.endsWith('0.3')) await editor.writeManifest(volume, JSON.stringify(released));
    expect((await plan({ '.marker': '' })).effects).toMatchObject([{ kind: 'file-kept' }]);
    for (const text of ['', 'edited']) await merge({ '.marker': text });
    expect(read('old.jpg', 'new.jpg')).toEqual(['1', '2']);
  },
);

test.each([
  ['one is a photo', { settings: '1' }, { 'beach.jpg': '1', 'beach.json': '1' }],
  ['only hidden files are left', { 'upload/.marker': '' }, { '3fa9': '1' }],
])('files that were added and then removed stay if %s', async (_why, first, later) => {
  for (const files of [first, { ...first, ...later }, first]) await merge(files);
  expect(read(...Object.keys(later))).toEqual(Object.values(later));
});

test("an image's folder moves into the volume, and replaces only data that is older", async () => {
  const local = join(folder, 'node', '_db');
  const keepOnNode = (text) => {
    mkdirSync(local, { recursive: true });
    writeFileSync(join(local, 'orders'), text);
  };
  keepOnNode('one');
  await editor.takeFolder(volume, local, false);
  expect([read('orders'), readdirSync(join(folder, 'node'))]).toEqual([['one'], []]);

  await editor.returnFolder(volume, local);
  expect(readFileSync(join(local, 'orders'), 'utf8')).toBe('one');
  keepOnNode('two');
  await editor.returnFolder(volume, local);
  await editor.takeFolder(volume, local, false);
  expect(read('orders')).toEqual(['one']);
  await editor.takeFolder(volume, local, true);
  expect(read('orders')).toEqual(['two']);
});

test("a node's copy of a file moves into the volume, and returns for an earlier version", async () => {
  const copy = { path: join(folder, 'web.0'), origin: 'first' };
  writeFileSync(copy.path, 'written under 0.6');
  expect(await editor.hasCopy(copy)).toBe(true);
  await editor.takeCopy(volume, 'state.json', copy, undefined);
  expect(read('state.json')).toEqual(['written under 0.6']);

  rmSync(copy.path);
  await editor.returnCopy(volume, 'state.json', copy);
  expect(readFileSync(copy.path, 'utf8')).toBe('written under 0.6');
  expect(await editor.hasCopy({ ...copy, origin: 'second' })).toBe(false);
});

test.each([
  ['./app.db:/app.db:ro', /app cp shop web:\/app.db \.\/app.db/],
  ['./db/app.db:/app.db', /renamed: \{file\.db\.app\.db-\w+: file\.app\.db-\w+\}/],
])("%s does not replace the app's changes with an older file", async (mount, advice) => {
  const read = (volumes, text, existing = []) => {
    const compose = JSON.stringify({ services: { web: { image: 'web', volumes } } });
    return readSource('shop', { files: { 'compose.yaml': compose, 'app.db': text, 'db/app.db': text } }, existing);
  };
  const current = read(['./app.db:/app.db'], 'first').app.spec;
  const names = Object.keys(current.volumes);
  const draft = {
    name: 'shop',
    current,
    parts: { nodes: { isOnline: () => true }, permissions: { isClosedTo: () => false } },
    acting: { streams: { open: (_node, _method, _input, { upload }) => [compareFiles(editor, volume, upload[0])] } },
  };
  const plan = (text) => refuseStaleFiles(draft, read([mount], text, names), { names, holder: 'a' });
  await merge({ 'app.db': 'first' });
  await plan('edited');
  writeFileSync(join(volume, 'app.db'), 'row');
  await expect(plan('first')).rejects.toMatchObject({ next: expect.stringMatching(advice) });
  await plan('row');
});
