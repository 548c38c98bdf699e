import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parseInhibitors } from './inhibitors.ts';
import { LockFiles } from './lock-files.ts';

function container() {
  const root = mkdtempSync(join(tmpdir(), 'locks-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const paths = { locks: join(root, 'locks'), tmp: join(root, 'tmp'), memory: join(root, 'memory') };
  const [folder, tmp] = [paths.locks, paths.tmp].map((parent) => join(parent, 'robot.motor.driver'));
  for (const each of [folder, tmp]) mkdirSync(each, { recursive: true });
  chmodSync(tmp, 0o1777);
  return { files: new LockFiles(paths), paths, tmp, folder, lock: join(folder, 'updates.lock') };
}

test.each([
  ['a file', 'updates.lock', (path) => writeFileSync(path, '', { flag: 'wx' })],
  ['a folder', 'updates.lock', (path) => mkdirSync(path)],
  ['a dangling link', 'updates.lock', (path) => symlinkSync('/nowhere', path)],
  ['a file of early releases', 'resin-updates.lock', (path) => writeFileSync(path, '')],
])('%s is a hold until it is removed', (_kind, name, create) => {
  const { files, folder } = container();
  writeFileSync(join(folder, 'other'), '');
  expect(files.read()).toEqual([]);
  create(join(folder, name));
  expect(files.read()).toMatchObject([{ app: 'robot', holder: 'container motor.driver' }]);
  expect(files.read()).toEqual(files.read());
  rmSync(join(folder, name), { recursive: true });
  expect(files.read()).toEqual([]);
});

test('the hold of flock ends with its process, although its file stays', async () => {
  const { files, lock } = container();
  for (let round = 0; round < 2; round += 1) {
    const child = spawn('flock', [lock, 'sh', '-c', 'echo locked; cat']);
    await once(child.stdout, 'data');
    expect(files.read()).toHaveLength(1);
    child.stdin.end();
    await once(child, 'close');
    expect(existsSync(lock)).toBe(true);
    expect(files.read()).toEqual([]);
  }
});

async function flock(path) {
  const child = spawn('flock', [path, 'sh', '-c', 'echo locked; cat']);
  await once(child.stdout, 'data');
  return () => (child.stdin.end(), once(child, 'close'));
}

test('a lock that has ended is no hold for the next agent', async () => {
  const { files, paths, lock } = container();
  const release = await flock(lock);
  const holds = files.read();
  expect(new LockFiles(paths).read()).toEqual(holds);
  await release();
  expect(new LockFiles(paths).read()).toEqual([]);
});

test('the hold of flock outlasts the deletion of its file', async () => {
  const { files, lock } = container();
  const release = await flock(lock);
  const holds = files.read();
  rmSync(lock);
  expect([holds.length, files.read()]).toEqual([1, holds]);
  await release();
  expect(files.read()).toEqual([]);
});

test('after /tmp was emptied, the links are missing, and a folder in place of one counts', () => {
  const { files, tmp, folder } = container();
  expect(files.missingLinks()).toEqual([join(tmp, 'balena'), join(tmp, 'resin')]);
  mkdirSync(join(tmp, 'balena'));
  writeFileSync(join(tmp, 'balena/updates.lock'), '');
  symlinkSync(join(tmp, 'balena'), join(tmp, 'resin'));
  expect(files.missingLinks()).toEqual([]);
  expect(files.read()).toMatchObject([{ app: 'robot' }]);
  rmSync(folder, { recursive: true });
  expect(files.read()).toEqual([]);
});

test('a machine without containers has no lock files', () => {
  expect(new LockFiles({ locks: '/nowhere', tmp: '/nowhere', memory: '/nowhere' }).read()).toEqual([]);
});

test('only an inhibitor that blocks a shutdown is a hold', () => {
  const inhibitors = [
    ['shutdown:sleep:idle', 'sleep 60', 'Unknown reason', 'block', 0, 41],
    ['shutdown', 'survey', 'mapping\u001b[2J', 'block-weak', 1000, 42],
    ['shutdown', 'Unattended Upgrades Shutdown', 'Stop ongoing upgrades', 'delay', 0, 43],
    ['sleep:handle-power-key', 'GNOME', 'handling keys', 'block', 1000, 44],
  ];
  const holders = parseInhibitors(JSON.stringify({ type: 'a(ssssuu)', data: [inhibitors] })).map(
    ({ holder }) => holder,
  );
  expect(holders).toEqual(['sleep (process 41)', expect.stringMatching(/^survey \(process 42: mapping\P{Cc}+$/u)]);
});

test("an inhibitor's hold does not name the arguments of its command", () => {
  const inhibitor = ['shutdown', './upload --password hunter2', 'barn', 'block', 0, 41];
  expect(parseInhibitors(JSON.stringify({ data: [[inhibitor]] }))[0].holder).toBe('./upload (process 41: barn)');
});
