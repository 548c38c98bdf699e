/** Writing a file of a volume, against the real scripts of its holder. */
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeEach, expect, test, vi } from 'vitest';
import { linuxFolders } from '../disk/linux-folders.ts';
import { writeFile } from './write-file.ts';

vi.mock('#agent/platform/workloads/root-script.ts', () => {
  const runAsRoot = async ({ script, words, input = [] }) => {
    const options = { input: Buffer.concat(await Array.fromAsync(input)), encoding: 'utf8', stdio: 'pipe' };
    try {
      return execFileSync('sh', ['-euc', script, 'sh', ...words], options);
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

const root = fs.mkdtempSync(join(tmpdir(), 'robonet-write-'));
const volume = join(root, 'data');
const at = (path) => join(volume, path);
const textOf = (path) => fs.readFileSync(at(path), 'utf8');
const OPENED = { replace: true, ifSha256: hash('sha256', 'first') };
let holder, set, snapshots;

afterAll(() => fs.rmSync(root, { recursive: true }));
beforeEach(() => {
  for (const name of fs.readdirSync(root)) fs.rmSync(join(root, name), { recursive: true });
  fs.mkdirSync(at('inbox'), { recursive: true });
  fs.chmodSync(at('inbox'), 0o770);
  fs.writeFileSync(at('settings'), 'first', { mode: 0o600 });
  snapshots = [];
  const snapshot = async () => snapshots.push(textOf('settings'));
  const replicator = { snapshot, hold: () => () => undefined, sendAll() {} };
  holder = { epoch: 1, activity: null, mayWrite: true, folderOf: async () => volume, replicator };
  set = {
    service: 'wiki',
    record: { epoch: 1, waitMs: 0, volumes: { data: 'replicated' } },
    disk: { runExclusive: (work) => work() },
    parts: { pool: { disk: linuxFolders, space: { freeBytes: 100 }, beginRead: () => () => undefined } },
  };
});

/** `meanwhile` runs during the upload. */
function write(path, text, options = {}, meanwhile?) {
  const order = { service: 'wiki', name: 'data', path, bytes: text.length, replace: false, dryRun: false, ...options };
  async function* content() {
    meanwhile?.();
    yield Buffer.from(text);
  }
  return writeFile({ holder: () => holder, get: () => ({ set, holder }) }, order, content());
}

test("a new file gets its folder's permissions, and appears only when it is complete", async () => {
  const isAbsent = () => expect(fs.readdirSync(at('inbox'))).toEqual([]);
  expect(await write('inbox/-a "b"', 'scan', {}, isAbsent)).toEqual({ isReplaced: false });
  expect(textOf('inbox/-a "b"')).toBe('scan');
  expect(fs.statSync(at('inbox/-a "b"')).mode & 0o777).toBe(0o660);
});

test('a replaced file keeps its mode, and a snapshot has its earlier content', async () => {
  expect(await write('settings', 'second', OPENED)).toEqual({ isReplaced: true });
  expect(snapshots).toEqual(['first', 'second']);
  expect(fs.statSync(at('settings')).mode & 0o777).toBe(0o600);
});

test('a file with a second hard link changes under both names', async () => {
  fs.linkSync(at('settings'), at('alias'));
  await write('settings', 'new', OPENED);
  expect(textOf('alias')).toBe('new');
});

test('a dry run changes nothing, and refuses a file that has changed since it was opened', async () => {
  expect(await write('settings', 'second', { ...OPENED, dryRun: true })).toEqual({ isReplaced: true });
  expect(textOf('settings')).toBe('first');
  fs.writeFileSync(at('settings'), 'other');
  await expect(write('settings', '', { ...OPENED, dryRun: true })).rejects.toThrow('changed since it was opened');
});

test.each([
  ['is changed', 'settings', OPENED, () => fs.writeFileSync(at('settings'), 'app'), 'changed since it was opened'],
  ['is created', 'new', {}, () => fs.writeFileSync(at('new'), 'app'), 'exists already'],
])('a file that %s during the upload stays', async (_name, path, options, meanwhile, message) => {
  await expect(write(path, 'mine', options, meanwhile)).rejects.toThrow(message);
  expect(textOf(path)).toBe('app');
  expect(fs.readdirSync(join(root, '.uploads'))).toEqual([]);
});

test.each([
  ['it exists', {}, undefined, 'exists already'],
  ['the upload is incomplete', { replace: true, bytes: 9 }, undefined, 'incomplete'],
  ['the disk lacks the space', { replace: true, bytes: 51 }, undefined, 'free'],
  ['an update begins', OPENED, () => Object.assign(set.record, { trial: { epoch: 1 } }), 'being moved or updated'],
  ['the volume moves', OPENED, () => Object.assign(set.record, { epoch: 2 }), 'being moved or updated'],
  ['the lease ends', OPENED, () => Object.assign(holder, { mayWrite: false }), 'taking over'],
])('a file is not replaced if %s', async (_name, options, meanwhile, message) => {
  await expect(write('settings', 'mine', options, meanwhile)).rejects.toThrow(message);
  expect(textOf('settings')).toBe('first');
});

test.each([
  ['folder', 'inbox', 'inbox/key', ''],
  ['file', 'settings', 'settings', 'key'],
])('a link that replaces the %s during the upload is not followed', async (_name, replaced, path, target) => {
  const outside = join(root, 'outside');
  fs.mkdirSync(outside);
  fs.writeFileSync(join(outside, 'key'), 'secret');
  const plantLink = () => {
    fs.rmSync(at(replaced), { recursive: true });
    fs.symlinkSync(join(outside, target), at(replaced));
  };
  await expect(write(path, 'mine', { replace: true }, plantLink)).rejects.toThrow(/has no "|not a plain file/);
  expect(fs.readFileSync(join(outside, 'key'), 'utf8')).toBe('secret');
});
