/** `volume get` with a pattern, against the real scripts of a volume's holder. */
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeEach, expect, test, vi } from 'vitest';
import { startFakeAgent } from '#test/kit/fake-agent.ts';
import { linuxFolders } from '../disk/linux-folders.ts';
import { deleteCopied, listFiles, readFile, readFiles } from '../node/files.ts';
import { refused } from './errors.ts';

vi.mock('#agent/platform/workloads/root-script.ts', () => {
  const runAsRoot = async ({ script, words }) => {
    try {
      return execFileSync('sh', ['-euc', script, 'sh', ...words], { encoding: 'utf8', stdio: 'pipe' });
    } catch (error) {
      throw new Error(error.stderr.trim(), { cause: error });
    }
  };
  return {
    runAsRoot,
    async *streamAsRoot(order) {
      yield Buffer.from(await runAsRoot(order));
    },
  };
});

const root = fs.mkdtempSync(join(tmpdir(), 'robonet-fetch-'));
const volume = join(root, 'volume');
const target = join(root, 'target');
const local = {
  holder: () => ({ epoch: 1, folderOf: async () => volume }),
  get: () => ({
    set: { record: { epoch: 1 }, parts: { pool: { disk: linuxFolders, beginRead: () => () => undefined } } },
  }),
};
const data = { service: 'rover', name: 'data' };
let beforeDeletion;
let beforeBatch;
let afterBatch;
let batchBreaksAt;
const reads = [];
const agent = await startFakeAgent({
  'volumes.files': (input) => listFiles(local, { ...data, ...input }),
  'volumes.read-file': (input) => {
    reads.push(input.path);
    return readFile(local, { ...data, ...input });
  },
  async *'volumes.read-files'(input) {
    beforeBatch?.();
    const archive = Buffer.concat(await Array.fromAsync(readFiles(local, { ...data, ...input })));
    yield archive.subarray(0, batchBreaksAt);
    afterBatch?.();
  },
  'volumes.delete-copied': async (input) => {
    beforeDeletion?.(input.path);
    await deleteCopied(local, { ...data, ...input });
    return null;
  },
});
afterAll(async () => {
  await agent.stop();
  fs.rmSync(root, { recursive: true });
});
beforeEach(() => {
  beforeDeletion = undefined;
  beforeBatch = undefined;
  afterBatch = undefined;
  batchBreaksAt = undefined;
  reads.length = 0;
  for (const folder of [volume, target]) fs.rmSync(folder, { recursive: true, force: true });
});

function record(files) {
  for (const [name, content] of Object.entries(files)) {
    fs.mkdirSync(dirname(join(volume, name)), { recursive: true });
    fs.appendFileSync(join(volume, name), content);
  }
}
const contentsOf = (folder) =>
  Object.fromEntries(
    fs
      .globSync('**', { cwd: folder })
      .flatMap((name) =>
        fs.lstatSync(join(folder, name)).isFile() ? [[name, fs.readFileSync(join(folder, name), 'utf8')]] : [],
      ),
  );
const fetch = (pattern, ...options) => agent.robonet(['volume', 'get', 'rover/data', pattern, target, ...options]);

test('it copies the matches, and then only what is new', async () => {
  record({ 'runs/a 1.log': 'one', 'runs/a2/part.db': 'two', 'runs/other': 'x' });
  expect(await fetch('runs/a*', '--dry-run')).toMatchObject({ code: 0 });
  expect(fs.existsSync(target)).toBe(false);
  expect((await fetch('runs/a*')).out).toContain('copied 2 files (6 B)');
  record({ 'runs/a 1.log': '+' });
  expect((await fetch('runs/a*')).out).toMatch(/copied 1 file \(1 B\).*skipped 1 file/);
  expect(contentsOf(target)).toEqual({ 'a 1.log': 'one+', 'a2/part.db': 'two' });
  expect((await fetch('*.none')).err).toContain('nothing in rover/data matches');
});

test('a name that returns does not replace the only copy of an earlier recording', async () => {
  record({ 'run.log': 'first' });
  expect(await fetch('*.log', '--remove-source-files')).toMatchObject({ code: 0 });
  record({ 'run.log': 'later' });
  expect(await fetch('*.log', '--remove-source-files')).toMatchObject({ code: 0 });
  expect([contentsOf(volume), contentsOf(target)]).toEqual([{}, { 'run.log': 'first', 'run.1.log': 'later' }]);
});

test('a file that has grown since its copy, or is open, is not deleted', async () => {
  record({ 'grows.log': 'a', 'open.log': 'b', 'done.log': 'c' });
  beforeDeletion = (path) => path === 'grows.log' && record({ 'grows.log': '+' });
  const descriptor = fs.openSync(join(volume, 'open.log'), 'a');
  const { code, err } = await fetch('*.log', '--remove-source-files');
  fs.closeSync(descriptor);
  expect([code, contentsOf(volume)]).toEqual([2, { 'grows.log': 'a+', 'open.log': 'b' }]);
  expect(err).toMatch(/grows.log: .*differs[^]*open.log: .*has it open/);
});

test('no link leads out of the volume', async () => {
  record({ file: '' });
  fs.writeFileSync(join(root, 'secret'), 'key');
  fs.symlinkSync(root, join(volume, 'folder'));
  fs.symlinkSync(join(root, 'secret'), join(volume, 'link'));
  for (const path of ['folder/secret', 'link']) {
    await expect(Array.fromAsync(readFile(local, { ...data, path }))).rejects.toThrow();
    await expect(deleteCopied(local, { ...data, path, sha256: hash('sha256', 'key') })).rejects.toThrow();
  }
  await expect(Array.fromAsync(readFiles(local, { ...data, folder: 'folder', names: ['secret'] }))).rejects.toThrow();
  expect((await agent.robonet(['volume', 'files', 'rover/data', '-R'])).out).not.toContain('secret');
  expect((await agent.robonet(['volume', 'files', 'rover/data', 'folder/secret'])).code).not.toBe(0);
});

test('a file is not deleted as its own copy, but is if a real copy was there already', async () => {
  record({ 'run.log': 'only' });
  const { code, err } = await agent.robonet(['volume', 'get', 'rover/data', '*.log', volume, '--remove-source-files']);
  expect([code, contentsOf(volume)]).toEqual([1, { 'run.log': 'only' }]);
  expect(err).toContain('the file in the volume itself');
  await fetch('*.log');
  await fetch('*.log', '--remove-source-files');
  expect([contentsOf(volume), contentsOf(target)]).toEqual([{}, { 'run.log': 'only' }]);
});

test("a numbered copy does not take the name of another file's copy", async () => {
  record({ 'run.log': 'first' });
  await fetch('*.log', '--remove-source-files');
  record({ 'run.log': 'later', 'run.1.log': 'other' });
  expect(await fetch('*.log', '--remove-source-files')).toMatchObject({ code: 0 });
  expect(contentsOf(target)).toEqual({ 'run.log': 'first', 'run.1.log': 'other', 'run.2.log': 'later' });
});

test('names that some file systems take for the same are copied one after another', async () => {
  record({ 'RUN.log': 'upper', 'run.log': 'lower' });
  const readsAtDeletion = [];
  beforeDeletion = () => readsAtDeletion.push([...reads]);
  await fetch('*.log', '--remove-source-files');
  expect(readsAtDeletion).toEqual([['RUN.log'], ['RUN.log', 'run.log']]);
});

const manyFiles = (count, folder = '') =>
  Object.fromEntries(Array.from({ length: count }, (_, index) => [`${folder}${index}.log`, `line ${index}`]));

test('many small files are read together, whatever their names', async () => {
  const odd = {
    '--help.log': 'a',
    'back\\n.log': 'b',
    'größe.log': '',
    [`${'long'.repeat(50)}.log`]: 'c',
    '@x.log': 'd',
  };
  const files = { ...manyFiles(10), ...manyFiles(300, 'deep/er/'), ...odd, 'large.log': 'x'.repeat(200_000) };
  record(files);
  fs.linkSync(join(volume, '1.log'), join(volume, 'twin.log'));
  expect(await fetch('**/*.log')).toMatchObject({ code: 0 });
  expect(contentsOf(target)).toEqual({ ...files, 'twin.log': 'line 1' });
  expect(reads).toEqual(['large.log']);
});

test('a file that has vanished since the listing is reported, and the others are copied', async () => {
  record(manyFiles(10));
  beforeBatch = () => fs.rmSync(join(volume, '9.log'));
  const { code, err } = await fetch('*.log');
  expect([code, contentsOf(target)]).toEqual([2, manyFiles(9)]);
  expect(err).toContain('9.log: it is no longer there');
});

test('a file that has become a link since the listing gives no copy', async () => {
  record(manyFiles(10));
  fs.writeFileSync(join(root, 'secret'), 'key');
  beforeBatch = () => {
    fs.rmSync(join(volume, '9.log'));
    fs.symlinkSync(join(root, 'secret'), join(volume, '9.log'));
  };
  expect((await fetch('*.log')).code).not.toBe(0);
  expect(contentsOf(target)).not.toHaveProperty(['9.log']);
});

test.each([
  ['inside a header', 100],
  ['inside a file', 515],
  ['after its last byte', undefined],
])('an archive is not used if its node reports a failure %s', async (_, position) => {
  record(manyFiles(10));
  batchBreaksAt = position;
  afterBatch = () => {
    fs.writeFileSync(join(volume, '0.log'), 'whole');
    throw refused('0.log: file changed as we read it', 'Try again.');
  };
  expect(await fetch('*.log')).toMatchObject({ code: 0 });
  expect(contentsOf(target)['0.log']).toBe('whole');
});
