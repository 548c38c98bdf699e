/** Writers of user data that bypass `DiskCalls`, so that the power-cut tests do not see their syncs. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { basename, join, relative } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { callbackify } from 'node:util';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { writeSecretFile } from '#agent/features/cluster/identity/secret-file.ts';
import { exportVolume } from '#agent/features/deploy/volumes/archive-command.ts';
import { linuxLogs } from '#agent/features/deploy/volumes/disk/linux-logs.ts';
import { LocalStorage } from '#agent/features/maintenance/backups/storage/local-storage.ts';
import { LocalJournalFile } from '#agent/features/storage/objects/journal-file.ts';
import { LocalDisk } from '#agent/features/storage/objects/local-disk.ts';
import { saveRecoveryFile } from '#agent/features/storage/objects/public/recovery-file.ts';
import { StoreCopy, WRITE_AHEAD_LOG } from '#agent/features/storage/objects/store-files.ts';
import { writeLocalFile } from '#agent/features/work/files/public/local-file.ts';
import { Invocation } from '#core/node/command-line/invocation.ts';

vi.mock('#agent/cli/connection.ts', () => ({ clientFor: () => ({ call: () => [], stream: () => [DATA] }) }));

const DATA = Buffer.from('data');
let top;
/** Each finished sync, as the path and the content or entries that it had at the start. */
let synced;

function stateOf(descriptor) {
  const path = fs.readlinkSync(`/proc/self/fd/${descriptor}`);
  if (!path.startsWith(top)) return [];
  const content = fs.statSync(path).isDirectory() ? fs.readdirSync(path).join() : fs.readFileSync(path, 'utf8');
  return [`/${relative(top, path)}: ${content}`];
}

async function recordSync(descriptor) {
  const state = stateOf(descriptor);
  await setImmediate();
  synced.push(...state);
}

beforeEach(async () => {
  top = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'durable-')));
  synced = [];
  const handle = await fs.promises.open(top);
  await handle.close();
  const methods: typeof handle = Object.getPrototypeOf(handle);
  for (const method of ['sync', 'datasync'] as const)
    vi.spyOn(methods, method).mockImplementation(function () {
      return recordSync(this.fd);
    });
  vi.spyOn(fs, 'fdatasync').mockImplementation(callbackify(recordSync));
  vi.spyOn(fs, 'fsyncSync').mockImplementation((descriptor) => synced.push(...stateOf(descriptor)));
  syncBuiltinESMExports();
});
afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
  fs.rmSync(top, { recursive: true });
});

async function openStore() {
  fs.writeFileSync(join(top, WRITE_AHEAD_LOG), 'commits');
  const disk = await LocalDisk.open({ database: () => ({ close: vi.fn() }) }, 'id', top, vi.fn());
  onTestFinished(() => disk.close());
  synced = [];
  return disk;
}

test('the store syncs a chunk and its folder', async () => {
  const disk = await openStore();
  await disk.write('a', [DATA]);
  expect(synced.toSorted()).toEqual(['/chunks/a: data', '/chunks: a']);
});

test("a flush syncs the index's log", async () => {
  const disk = await openStore();
  await disk.flush();
  expect(synced).toEqual([`/${WRITE_AHEAD_LOG}: commits`]);
});

test('a rewritten journal is synced before its rename, and its folder after it', async () => {
  const journal = new LocalJournalFile(join(top, 'journal'));
  onTestFinished(() => journal.close());
  journal.beginRewrite();
  journal.append(DATA);
  await journal.endRewrite();
  expect(synced).toEqual(['/journal.new: data', '/: journal']);
});

test('a move of the store syncs its copies and their folder', async () => {
  fs.mkdirSync(join(top, 'old/chunks'), { recursive: true });
  fs.writeFileSync(join(top, 'old/chunks/a'), DATA);
  await new StoreCopy(join(top, 'old'), join(top, 'new')).finish();
  expect(synced).toEqual(expect.arrayContaining(['/new/copy.part: data', '/new/chunks: a']));
});

test('a file of a backup is synced before its rename, and its folder after it', async () => {
  await new LocalStorage(top).put('a', DATA.length, [DATA]);
  expect(synced).toEqual(['/a.part: data', '/: a']);
});

test("a standby's new log is synced with its folder", async () => {
  await linuxLogs().writeLog(join(top, 'log'), 0, DATA);
  expect(synced).toEqual(['/log: data', '/: log']);
});

test('a download is synced before its rename', async () => {
  const target = { path: join(top, 'a'), mode: 0o600, signal: new AbortController().signal };
  await writeLocalFile(target, async (write) => write(DATA));
  expect(synced).toContainEqual(expect.stringMatching(/\.part: data$/));
});

test('the recovery key is synced before its rename, and its folder after it', () => {
  const path = saveRecoveryFile({ storeKey: 'ab'.repeat(32), secretsKeys: [], targets: {} }, { HOME: top }, []);
  const name = basename(path);
  expect(synced).toEqual([
    `/.config/robonet/${name}.new: ${fs.readFileSync(path, 'utf8')}`,
    `/.config/robonet: ${name}`,
  ]);
});

test('a secret file is synced', () => {
  writeSecretFile(join(top, 'a'), 'data');
  expect(synced).toContain('/a: data');
});

test("a volume's export is synced before its rename", async () => {
  const output = { document: vi.fn(), line: vi.fn() };
  await exportVolume(new Invocation(['wiki/data', join(top, 'a')], {}, {}), { output });
  expect(synced).toContain('/a.partial: data');
});
