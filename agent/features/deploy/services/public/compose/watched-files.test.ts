import { appendFileSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { stageFacts } from '#test/kit/stage-facts.ts';
import { ContextFiles } from './context-files.ts';
import { readApp } from './load.ts';
import { syncBuildsOf } from './synced-files.ts';
import { changedFiles, stampFiles, watchedPaths } from './watched-files.ts';

/** Returns those of `paths` whose change would be deployed. */
function noticed(service, paths) {
  const folder = mkdtempSync(join(tmpdir(), 'watch-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const append = (path, text = '\n') => {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    appendFileSync(join(folder, path), text);
  };
  append('compose.yaml', `services: {base: {build: ., volumes: ['./params:/params:ro'], ${service}}}`);
  append('Dockerfile', 'FROM scratch');
  append('.dockerignore', '**/*.log\nbags\nparams\n');
  append('params/speed.yaml');
  const watched = watchedPaths(readApp({ workingDirectory: folder, files: [], environment: {} }));
  return paths.filter((path) => {
    const before = stampFiles(watched);
    append(path);
    return changedFiles(before, stampFiles(watched)).length > 0;
  });
}

const ALWAYS = ['compose.yaml', '.env', 'Dockerfile', '.dockerignore', 'params/speed.yaml', 'params/new.yaml'];
const NEVER = ['src/run.log', 'bags/1.db3', '.git/index', 'src/.main.c.swp', 'src/main.c~'];
const SOURCES = ['src/main.c', 'src/deep/pid.c', 'src/notes.md', 'src/generated/a.c', 'README.md'];

test('the build context is watched, without what .dockerignore lists', () => {
  expect(noticed('', [...ALWAYS, ...NEVER, ...SOURCES])).toEqual([...ALWAYS, ...SOURCES]);
});

test('develop.watch narrows that to its paths', () => {
  const rule = "develop: {watch: [{path: src, action: rebuild, ignore: [generated/], include: ['**/*.c', '*.log']}]}";
  expect(noticed(rule, [...ALWAYS, ...NEVER, ...SOURCES])).toEqual([...ALWAYS, 'src/main.c', 'src/deep/pid.c']);
});

/** Returns what a service's sync rule delivers after these edits. `built` are the files that its own build was sent. */
function synced(service, rule, edits, built = []) {
  const folder = mkdtempSync(join(tmpdir(), 'watch-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const watch = `develop: {watch: [{action: sync, target: /www, ${rule}}]}`;
  const compose = `{name: p, volumes: {data: {}}, services: {web: {${service}, ${watch}}}}`;
  stageFacts(folder, { 'compose.yaml': compose, 'site/a': '', 'site/b': '', 'site/old/c': '' });
  const reading = readApp({ workingDirectory: folder, files: [], environment: {} });
  const initial = stampFiles(watchedPaths(reading));
  stageFacts(folder, edits);
  const session = { initial, built: new Map([['web', new Set(built.map((path) => join(folder, path)))]]) };
  const [build] = syncBuildsOf(reading.project, reading.app, session);
  const listing = new ContextFiles(build?.contexts ?? []).at(Array(100).keys());
  return listing.flatMap(([path, type]) => (type === 'file' ? path.slice('1/'.length) : [])).join(' ');
}

test.each([
  ['nothing before the first save', 'image: a', 'path: site', {}, ''],
  ['everything with initial_sync', 'image: a', 'path: site, initial_sync: true, ignore: [b]', {}, 'a old/c'],
  ['saved files', 'image: a', 'path: site', { 'site/a': 'new', 'site/new/d': '' }, 'a new/d'],
  ['deletions', 'image: a', 'path: site', { 'site/b': null, 'site/old': null }, '.wh.b .wh.old'],
  [
    'a file in place of a folder',
    'image: a',
    'path: site',
    { 'site/old/c': null, 'site/old': null, 'site/./old': '' },
    'old',
  ],
  ['a single file', 'image: a', 'path: site/a', { 'site/a': 'new', 'site/b': 'new' }, 'a'],
  ['what the build does not use', 'build: .', 'path: site', { 'site/a': 'new', 'site/b': 'new' }, 'a'],
  ['nothing that a mount delivers', "image: a, volumes: ['./site:/www:ro']", 'path: site', { 'site/a': 'new' }, ''],
])('a sync rule delivers %s', (_title, service, rule, edits, expected) => {
  expect(synced(service, rule, edits, ['site/b'])).toBe(expected);
});

test('a sync rule whose files a volume would hide is refused', () => {
  expect(() => synced("image: a, volumes: ['data:/www']", 'path: site', {})).toThrow('cannot be synced into the mount');
});
